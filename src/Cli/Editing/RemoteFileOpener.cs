using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Runs.AdHoc;
using Cavra.Actors.Cli.Runs.Watching;
using Cavra.Actors.Client.Models;
using Cavra.Actors.Hosts.FileEdits;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Cli.Editing;

/// <summary>Reads a file for editing in a recorded run: as the login user if possible, because a read as root can need approval.</summary>
internal sealed class RemoteFileOpener(ApiCommandContext call, CommandSubmitter submitter, string? reason)
{
    /// <summary>Returns the file with the user that writes it.</summary>
    internal async Task<OpenedFile> OpenAsync(string host, EditTarget target)
    {
        var command = new FileEditCommand(FileEditAction.Open, target.Kind, target.Path);
        if (command.FindProblem() is { } problem)
            throw new CliFailureException($"{command.Subject}: {problem}.", ExitCodes.Usage);
        var (run, output) = await WatchAsync(await StartAsync(host, target));
        if (target.User is null && run.Steps.Any(step => step.ExitCode == FileEditScript.DeniedExitCode))
        {
            call.Printer.PrintStatus("opening it as root");
            return await OpenAsync(host, target with { User = "root" });
        }

        if (run.State != "completed")
        {
            if (!run.Steps.Any(step => step.ExitCode > 0))
                run.PrintSummary(call.Printer.PrintStatus);
            throw new CliFailureException($"run {run.Id} did not open {command.Subject} on {host}.");
        }

        var file = OpenedFile.Parse(output)
            ?? throw CliFailureException.WithCode("output_not_intact", $"run {run.Id} did not return every line of {command.Subject}. Use sed -i.");
        if (file.Writer is not null && target.User is not (null or "root"))
            throw new CliFailureException($"{target.User} cannot write {file.Edit.Path}. Edit it as {file.Writer}.");
        return file with { Writer = file.Writer ?? target.User };
    }

    private Task<SessionView> StartAsync(string host, EditTarget target)
    {
        var request = new CommandOfHandRequest
        {
            Open = new() { Kind = target.Kind.ToWireName(), Path = target.Path },
            Hosts = [host],
            Become = target.User,
            Reason = reason,
        };
        return submitter.StartAsync(call, request);
    }

    private async Task<(WatchedSession Run, string Output)> WatchAsync(SessionView session)
    {
        var run = new WatchedSession(session, 0);
        await using var status = new RemoteCommandView(call, run, session);
        await using var view = new CapturingView(status);
        try
        {
            await new SessionEventWatcher(call, run, view, stopWhenPaused: true) { ShouldReloadCompletedRun = false }.WatchAsync();
        }
        catch (OperationCanceledException) when (call.CancellationToken.IsCancellationRequested)
        {
            await CommandInterrupter.InterruptAsync(call, session);
            throw;
        }

        return (run, view.Output.ToString());
    }

    /// <summary>Collects standard output, and shows everything else.</summary>
    private sealed class CapturingView(SessionWatchView status) : SessionWatchView
    {
        internal StringBuilder Output { get; } = new();

        internal override void PrintStatus(string text) => status.PrintStatus(text);

        internal override void PrintEvent(SessionEvent envelope)
        {
            if (envelope.Event == "execution.step.started")
                Output.Clear();
            if (envelope is { Event: "execution.step.output", Payload.ChunkType: "stdout" })
                Output.Append(envelope.Payload.Data);
            else
                status.PrintEvent(envelope);
        }
    }
}
