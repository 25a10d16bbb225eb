using Cavra.Actors.Cli.Terminal;
using System.CommandLine;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Runs.Watching;

namespace Cavra.Actors.Cli.Runs;

/// <summary>Implements <c>cavra run watch</c>, which streams a run's events until the run finishes.</summary>
internal static class RunWatchCommand
{
    internal static Command Create(CliContext context)
    {
        var id = RunCommands.CreateIdArgument();
        var exitStatus = CreateExitStatusOption();
        var since = new Option<long>("--since") { Description = "Show only events after this event ID", HelpName = "EVENT" };
        var command = new Command(
            "watch",
            "Watch a run until it finishes, and exit with its outcome\n"
                + "Without a terminal, it also stops at a pause. If you press Ctrl-C, the run continues in the background. "
                + "With -o json, the command prints one event per line."
        )
        {
            id,
            exitStatus,
            since,
        };
        return command.WithApiHandler(
            context, "operator", call => WatchSessionAsync(call, call.GetValue(id), call.GetValue(exitStatus), call.GetValue(since)));
    }

    internal static Option<bool> CreateExitStatusOption() =>
        new("--exit-status")
        {
            Description = "Set the exit code according to the state of the run. A command that starts or watches a run waits until "
                + "the run finishes or pauses, even without --watch. `run show` does not wait. " + ExitCodes.HelpText,
        };

    /// <summary>Returns the exit code for the run's state.</summary>
    /// <param name="stopsAtPause">Whether to stop at a pause even at a terminal, where a person can continue the run.</param>
    internal static async Task<int> WatchSessionAsync(ApiCommandContext call, long sessionId, bool stopsAtPause, long since = 0)
    {
        var session = await BriefResponseReader.GetRunAsync(call, sessionId);
        var watched = new WatchedSession(session, since);
        await using var view = SessionWatchView.Create(call, watched);
        var watcher = new SessionEventWatcher(call, watched, view, stopsAtPause || !(call.Context.IsTerminal || call.Context.IsPlainTerminal));
        try
        {
            await watcher.WatchAsync();
        }
        catch (OperationCanceledException) when (call.CancellationToken.IsCancellationRequested)
        {
            await view.CloseAsync();
            call.Printer.PrintStatus(
                $"stopped watching; run {sessionId} is still active. Watch again: {CliExecutable.Name} run watch {sessionId}   Cancel: {CliExecutable.Name} run cancel "
                    + $"{sessionId} --reason ...");
            return ExitCodes.StillRunning;
        }
        await view.CloseAsync();
        foreach (var warning in watched.LeaseWarnings) call.Printer.PrintStatus(warning);
        if (!call.Printer.IsJson) watched.PrintSummary(call.Printer.PrintLine);
        return ExitCodes.FromSessionState(watched.State);
    }
}
