using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Databases;
using Cavra.Actors.Cli.Editing;
using Cavra.Actors.Cli.Investigations;
using Cavra.Actors.Cli.Runs;
using Cavra.Actors.Cli.Runs.Watching;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Client.Models;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Runbooks.FileEdits;

namespace Cavra.Actors.Cli.Shell;

/// <summary>Starts and follows the runs of one shell.</summary>
internal sealed class ShellRunner(CommandSubmitter submitter, string? defaultReason)
{
    private readonly List<long> _changeRuns = [];

    /// <summary>Whether rows are printed with one line per column.</summary>
    internal bool IsExpanded { get; set; }

    internal async Task<int> ReadAsync(ApiCommandContext call, CommandOfHandRequest request)
    {
        request.Reason = defaultReason;
        var run = await submitter.StartAsync(call, request);
        var exitCode = await WatchAsync(call, run);
        if (exitCode == ExitCodes.NeedsHuman)
            await SettleAsync(call, run.SessionId);
        return exitCode;
    }

    /// <summary>Runs the queue. Only what certainly has no effect afterward stays in it, so that nothing runs twice.</summary>
    internal async Task<int> SubmitAsync(ApiCommandContext call, ChangeQueue queue, string? reason, bool shouldDetach = false)
    {
        List<QueuedChange> changes = [.. queue.Items];
        var run = await StartAsync(call, queue, reason);
        _changeRuns.Add(run.SessionId);
        List<QueuedChange> kept = [];
        try
        {
            if (shouldDetach)
                return DoCommand.ReportDetached(call, run);
            var exitCode = await WatchAsync(call, run);
            run = await SettleAsync(call, run.SessionId);
            kept = UnappliedChangeFinder.Find(changes, run);
            MarkRefusedEdit(call, kept, run);
            foreach (var change in run.State == "completed" ? changes : [])
                await queue.DiscardAsync(call, change);
            if (run.State == "completed")
                call.Printer.PrintStatus($"run {run.SessionId} completed" + (run.UndoableUntil is null ? "" : "; to reverse this shell's changes: :undo"));
            return exitCode;
        }
        finally
        {
            foreach (var change in changes.Except(kept))
                queue.Remove(change);
        }
    }

    internal async Task<int> UndoAsync(ApiCommandContext call, string? reason)
    {
        if (_changeRuns.Count == 0)
            throw new CliFailureException($"this shell has changed nothing. For earlier work: {CliExecutable.Name} run undo --all TICKET");
        var run = await CommandInterrupter.FinishRequestAsync(call, patient => JobUndoStarter.StartAsync(patient, null, _changeRuns, reason));
        var exitCode = await WatchAsync(call, run);
        if ((await SettleAsync(call, run.SessionId)).State == "completed")
            call.Printer.PrintStatus($"run {run.SessionId} completed the undo");
        return exitCode;
    }

    /// <summary>Ends a run that a rejection or a plain failure has paused, because it would block the next change. Returns the run.</summary>
    private static Task<SessionView> SettleAsync(ApiCommandContext call, long id) => CommandInterrupter.FinishRequestAsync(call, async patient =>
    {
        var resource = call.Client.Executions[id];
        var run = await resource.GetAsync(patient.CancellationToken);
        var isPlainFailure = run is { Reason: "step_failed", RunbookId: AdHocCommand.RunbookId } && run.Steps.All(step => step.Outcome != "unknown");
        // Whether to roll back past an irreversible change is the user's decision.
        isPlainFailure &= run.Directives.All(directive => directive.IrreversibleStep is null);
        if (run.State == "paused" && (isPlainFailure || run.Reason == "rejected"))
        {
            call.Printer.PrintStatus(isPlainFailure ? $"run {id} failed, and what it did until then stays" : $"run {id} was rejected");
            var request = new CancelRequest { Reason = isPlainFailure ? "the command failed" : "the request was rejected" };
            return await resource.Cancel.PostAsync(request, patient.CancellationToken);
        }

        if (run.State is "paused" or "failed" && !IsSql(run))
            new WatchedSession(run, run.LastEventSeq).PrintSummary(call.Printer.PrintStatus);
        if (run.State == "paused")
            call.Printer.PrintStatus($"decide in another terminal or in the console. Until then, further changes wait for run {id}");
        return run;
    });

    private static void MarkRefusedEdit(ApiCommandContext call, List<QueuedChange> kept, SessionView run)
    {
        var edits = kept.Select(change => change.Edit).OfType<PendingEdit>().ToList();
        if (edits.Count == 0 || run.Steps.All(step => step.ExitCode != FileEditScript.UnchangedExitCode))
            return;
        edits.ForEach(edit => edit.MayBeOutdated = true);
        call.Printer.PrintStatus("open the file again to apply your edit to its current content, then use :submit");
    }

    private static bool IsSql(SessionView run) => run.Steps.All(step => step.Connector == "database");

    private async Task<SessionView> StartAsync(ApiCommandContext call, ChangeQueue queue, string? reason)
    {
        if (queue.Items.Count == 0)
            throw new CliFailureException("nothing is queued.", ExitCodes.Usage);
        var request = QueuedChange.Combine(queue.Items);
        request.Reason = reason ?? defaultReason;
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

    private async Task<int> WatchAsync(ApiCommandContext call, SessionView session)
    {
        if (IsSql(session))
            return await SqlRunWatcher.WatchAsync(call, session, IsExpanded);
        var run = new WatchedSession(session, 0);
        try
        {
            await using var view = new RemoteCommandView(call, run, session);
            await new SessionEventWatcher(call, run, view, stopWhenPaused: true) { ShouldReloadCompletedRun = false }.WatchAsync();
            if (view.IsTruncated)
                call.Printer.PrintStatus("the output was too large, and is incomplete. For a whole file, use :get");
        }
        catch (OperationCanceledException) when (call.CancellationToken.IsCancellationRequested)
        {
            return await CommandInterrupter.InterruptAsync(call, session);
        }

        var exitCode = run.Steps.Select(step => step.ExitCode).FirstOrDefault(code => code > 0);
        if (exitCode is not null)
            call.Printer.PrintStatus($"exit code {exitCode}");
        else if (run.State == "cancelled" || (run.State == "failed" && run.Steps.All(step => step.State != "failed")))
            run.PrintSummary(call.Printer.PrintStatus);
        return exitCode ?? ExitCodes.FromSessionState(run.State);
    }
}
