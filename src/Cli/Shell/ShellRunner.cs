using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Databases;
using Cavra.Actors.Cli.Runs;
using Cavra.Actors.Cli.Runs.AdHoc;
using Cavra.Actors.Cli.Runs.Watching;
using Cavra.Actors.Cli.Shell.Input;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Client.Models;
using Cavra.Actors.Runbooks;

namespace Cavra.Actors.Cli.Shell;

/// <summary>Starts and follows the runs of one shell.</summary>
internal sealed class ShellRunner(CommandSubmitter submitter, string? defaultReason)
{
    private readonly List<long> _changeRuns = [];

    /// <summary>Whether rows are printed with one line per column.</summary>
    internal bool IsExpanded { get; set; }

    internal LineReader? Reader { get; set; }

    /// <summary>Whether a grant has approved one of this shell's reads, so the next ones probably need no approval.</summary>
    internal bool HasGrant { get; private set; }

    /// <summary>Whether the commands of the last watched run have printed something.</summary>
    internal bool HasShownOutput { get; private set; }

    internal async Task<LineResult> ReadAsync(ApiCommandContext call, QueuedChange line)
    {
        var request = QueuedChange.Combine([line]);
        request.Reason = defaultReason;
        request.Diff = null;
        request.ReadOnly = line.Sql is null ? true : null;
        var run = await submitter.StartAsync(call, request);
        var exitCode = await WatchAsync(call, run);
        var step = run.Steps[^1];
        var isPlain = !step.Shell.ChangesState && (exitCode == 0 || step.Hosts.Count <= 1) && (HasGrant || step.ApprovalPolicy == "automatic");
        if (isPlain && exitCode != ExitCodes.NeedsHuman)
            return new(exitCode);
        run = await SettleAsync(call, run.SessionId);
        return LineResult.Record(line, run, run.Steps[^1]) with { ExitCode = exitCode };
    }

    internal Task<int> ExportAsync(ApiCommandContext call, SqlExportCommand export, CommandOfHandRequest request) => export.RunAsync(call, download =>
    {
        request.Reason = defaultReason;
        request.Diff = true;
        request.Set("download", download);
        return submitter.StartAsync(call, request);
    });

    internal async Task<int> ImportAsync(ApiCommandContext call, ImportRows file, CommandOfHandRequest request)
    {
        request.Reason = defaultReason;
        request.Diff = true;
        var upload = await SqlImportCommand.UploadAsync(call, file, request, submitter);
        var run = await submitter.StartAsync(call, request);
        _changeRuns.Add(run.SessionId);
        var exitCode = await SqlRunWatcher.WatchAsync(call, run);
        if (exitCode == ExitCodes.Ok)
            await upload.ReleaseAsync(call);
        return exitCode;
    }

    /// <summary>Runs the queue, and asks again for the lines that have turned out to start in another state than the approved one.</summary>
    internal async Task<LineResult> SubmitAsync(
        ApiCommandContext call, ChangeQueue queue, string? reason, bool shouldDetach = false, bool isLineByLine = false)
    {
        await queue.SplitFollowAsync(call);
        queue.PrintMissingUndos(call);
        try
        {
            while (true)
            {
                var run = await StartAsync(call, queue, reason, pauses: call.IsInteractive && !shouldDetach, isLineByLine);
                if (run.Steps.Any(step => step.Effect.Action != "read"))
                    _changeRuns.Add(run.SessionId);
                var submitted = new SubmittedQueue(call, this, queue);
                if (shouldDetach)
                    return submitted.Detach(run);
                if (await submitted.FollowAsync(run) is { } result)
                    return result;
            }
        }
        finally
        {
            queue.DropLaterHosts(call);
        }
    }

    internal async Task<int> UndoAsync(ApiCommandContext call, string? reason)
    {
        if (_changeRuns.Count == 0)
            throw new CliFailureException($"this shell has changed nothing. For earlier work: {CliExecutable.Name} run undo --all TICKET");
        var request = new JobUndoRequest { SessionIds = _changeRuns, Reason = reason };
        await new UndoQuestion(call, Reader!.AskAsync).SelectAsync(request);
        var run = await CommandInterrupter.FinishRequestAsync(
            call, patient => JobUndoStarter.SendAsync(patient, request, RunStartCommand.CreateIdempotencyKey()));
        JobUndoStarter.PrintRemaining(call, run.NotUndone);
        var exitCode = await WatchAsync(call, run);
        var ended = await SettleAsync(call, run.SessionId);
        var isEmpty = ended.Steps.All(step => step.IsGenerated() || step.State == "skipped");
        if (ended.State == "completed")
            call.Printer.PrintStatus(isEmpty ? $"run {run.SessionId} found nothing to undo" : $"run {run.SessionId} completed the undo");
        return exitCode;
    }

    /// <summary>Ends a run that a rejection or a plain failure has paused, because it would block the next change. Returns the run.</summary>
    internal Task<SessionView> SettleAsync(ApiCommandContext call, long id, bool isDecided = false) =>
        CommandInterrupter.FinishRequestAsync(call, patient => EndIfStuckAsync(patient, id, isDecided));

    private async Task<SessionView> EndIfStuckAsync(ApiCommandContext call, long id, bool isDecided)
    {
        var resource = call.Client.Executions[id];
        var run = await resource.GetAsync(call.CancellationToken);
        HasGrant |= run.Approvals.Any(approval => approval.GrantId.Length > 0)
            || (run is { State: "completed", Approvals.Count: 0 } && run.Steps.Any(step => step.ApprovalPolicy != "automatic"));
        var isPlainFailure = run is { Reason: "step_failed", RunbookId: AdHocCommand.RunbookId } && run.Steps.All(step => step.Outcome != "unknown");
        // Whether to roll back past an irreversible change is the user's decision.
        isPlainFailure &= isDecided || run.Directives.All(directive => directive.IrreversibleStep is null);
        if (run.State == "paused" && (isPlainFailure || run.Reason == "rejected"))
        {
            call.Printer.PrintStatus(isPlainFailure ? $"run {id} failed, and what it did until then stays" : $"run {id} was rejected");
            var request = new CancelRequest { Reason = isPlainFailure ? "the command failed" : "the request was rejected" };
            return await resource.Cancel.PostAsync(request, call.CancellationToken);
        }

        if (!IsSql(run) && (run.State == "paused" || (run.State == "failed" && run.Steps.Any(step => step.Effect.Action != "read"))))
            new WatchedSession(run, run.LastEventSeq).PrintSummary(call.Printer.PrintStatus);
        if (run.State == "paused")
            call.Printer.PrintStatus($"decide in another terminal or in the console. Until then, further changes wait for run {id}");
        return run;
    }

    private static bool IsSql(SessionView run) => run.Steps.All(step => step.Connector == "database");

    private async Task<SessionView> StartAsync(ApiCommandContext call, ChangeQueue queue, string? reason, bool pauses, bool isLineByLine)
    {
        var request = QueuedChange.Combine(queue.Items);
        request.Reason = reason ?? defaultReason;
        request.HostByHost = !isLineByLine && queue.Items is [{ Plan.Hosts.Count: > 1 }, _, ..] ? true : null;
        submitter.AsksWhenUnhealthy = pauses;
        request.PauseOnFailure = pauses && request is not { Shell: null, Then: null } ? true : null;
        try
        {
            return await submitter.StartAsync(call, request);
        }
        catch (UnknownOutcomeException)
        {
            queue.Items.ToList().ForEach(queue.Remove);
            call.Printer.PrintStatus("the queue was emptied, because the server may have received it; drafts of edits are kept");
            throw;
        }
    }

    /// <param name="seen">The run as it was when it paused, if it has been watched before.</param>
    internal async Task<int> WatchAsync(ApiCommandContext call, SessionView session, SessionView? seen = null)
    {
        var exitCode = await WatchUntilStoppedAsync(call, session, seen);
        var question = new HealthQuestion(call, (text, choices) => Reader!.ChooseAsync(text, choices));
        return await question.DecideAsync(session, exitCode, (run, paused) => WatchUntilStoppedAsync(call, run, paused));
    }

    private async Task<int> WatchUntilStoppedAsync(ApiCommandContext call, SessionView session, SessionView? seen)
    {
        HasShownOutput = false;
        if (IsSql(session))
            return await SqlRunWatcher.WatchAsync(call, session, IsExpanded, seen);
        var run = new WatchedSession(session, seen?.LastEventSeq ?? 0);
        try
        {
            var rechecked = seen?.Directives.FirstOrDefault(directive => directive.IsHealthCheck)?.Steps[0];
            await using var view = new RemoteCommandView(call, run, session) { RecheckedStep = rechecked, IsAtPrompt = call.IsInteractive };
            await new SessionEventWatcher(call, run, view, stopWhenPaused: true) { ShouldReloadCompletedRun = false }.WatchAsync();
            HasShownOutput = view.HasOutput;
            if (view.IsTruncated)
                call.Printer.PrintStatus("the output was too large, and is incomplete. For a whole file, use :get");
        }
        catch (OperationCanceledException) when (call.CancellationToken.IsCancellationRequested)
        {
            return await CommandInterrupter.InterruptAsync(call, session);
        }

        var exitCode = run.State == "completed" ? null : run.Steps.Select(step => step.ExitCode).LastOrDefault(code => code > 0);
        if (exitCode is not null && seen is null && run.State != "paused")
            call.Printer.PrintStatus($"exit code {exitCode}");
        else if (run.State == "cancelled" || (run.State == "failed" && seen is null && run.Steps.All(step => step.State != "failed")))
            run.PrintSummary(call.Printer.PrintStatus);
        return exitCode ?? ExitCodes.FromSessionState(run.State);
    }
}
