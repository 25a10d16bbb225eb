using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Copying;
using Cavra.Actors.Cli.Editing;
using Cavra.Actors.Cli.Runs.AdHoc;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Client.Models;
using Cavra.Actors.Hosts.FileEdits;
using Cavra.Actors.Hosts.Prompts;

namespace Cavra.Actors.Cli.Shell;

/// <summary>Follows the run of a queue, lets its author decide about failures, and leaves in the queue only what can safely run later.</summary>
internal sealed class SubmittedQueue(ApiCommandContext call, ShellRunner runner, ChangeQueue queue)
{
    private readonly List<QueuedChange> _entries = [.. queue.Items];
    private readonly HashSet<long> _acceptedFailures = [];
    private List<QueuedChange> _kept = [];
    private bool _isAbandoned;
    private bool _shouldEnd;
    private FailedStatement? _skipped;

    internal LineResult Detach(SessionView run)
    {
        if (_entries.Exists(entry => entry.Plan.Shell.ChangesState))
            call.Printer.PrintStatus("later lines get the expected directory, but not the variables and options of this queue");
        foreach (var shell in _entries.Select(entry => entry.Shell).OfType<UserShell>())
            shell.Directory = queue.GetDirectory(shell) ?? shell.Directory;
        if (_entries.Exists(entry => entry.Destination is not null))
            call.Printer.PrintStatus($"to save the download afterwards: {CliExecutable.Name} cp --run {run.SessionId} PATH");
        _entries.ForEach(queue.Remove);
        return new(DoCommand.ReportDetached(call, run));
    }

    /// <summary>Returns null if the rest of the queue must be submitted again.</summary>
    internal async Task<LineResult?> FollowAsync(SessionView run)
    {
        try
        {
            var exitCode = await WatchAndDecideAsync(run);
            run = await runner.SettleAsync(call, run.SessionId, _shouldEnd);
            if (_skipped is not null)
            {
                _kept = _skipped.Skip();
                return _kept.Count == 0 ? new(exitCode) : null;
            }
            var progress = new QueueProgress(run);
            var steps = progress.Steps;
            foreach (var (entry, _) in _entries.Zip(steps).Where(pair => pair is { First.Destination: not null, Second.Outcome: "succeeded" }))
                await new FileDownloader(call).FetchAsync(run.SessionId, entry.Destination!);

            var restart = _isAbandoned ? null : FindRestart(run, steps);
            var result = RecordLines(run, steps, restart);
            if (restart is not null)
            {
                call.Printer.PrintStatus("the remaining lines need a new approval");
                queue.ForLaterHosts.AddRange(progress.SplitByHost(run, _entries, _kept));
                _kept[0].Status = result.Status ?? 1;
                return null;
            }
            if (run.State == "completed" && queue.ForLaterHosts.Count > 0)
            {
                call.Printer.PrintStatus("the remaining hosts need a new approval");
                queue.AddLaterHosts();
                return null;
            }

            var isPartial = run.State is "failed" or "cancelled" && progress.IsUneven && _kept.Count == 0;
            if (isPartial)
                call.Printer.PrintStatus(progress.Describe());
            await ReportAsync(run, steps);
            return result with { ExitCode = exitCode, EndsInput = result.EndsInput || isPartial };
        }
        finally
        {
            _entries.Except(_kept).ToList().ForEach(queue.Remove);
        }
    }

    private static List<string> ListUnstartedHosts(StepView step) =>
        [.. step.Hosts.Where(host => host.Outcome is "" or "not_run").Select(host => host.Host)];

    private static StepView? FindFailedLine(SessionView run)
    {
        var isKnown = run.Steps.All(step => step is { Outcome: not "unknown", Rollback.Outcome: "" or "succeeded" });
        return isKnown && run is { State: "paused", Reason: "step_failed" } ? run.Steps.LastOrDefault(step => step.Outcome.Length > 0) : null;
    }

    private async Task<int> WatchAndDecideAsync(SessionView run)
    {
        var resource = call.Client.Executions[run.SessionId];
        var exitCode = await runner.WatchAsync(call, run);
        while (exitCode != 0 && call is { IsInteractive: true, CancellationToken.IsCancellationRequested: false })
        {
            run = await resource.GetAsync(call.CancellationToken);
            var statement = await FailedStatement.FindAsync(call, run, _entries);
            var failed = statement is { LeavesWork: true } ? run.Steps.Last(step => step.State == "failed") : FindFailedLine(run);
            if (failed is null)
                break;
            var choice = await AskAsync(run, failed, statement);
            _isAbandoned = choice != "continue";
            _acceptedFailures.Add(failed.StepNumber);
            // Resuming would skip the step's other statements, and the hosts that it has not reached.
            _skipped = _isAbandoned || (statement is { IsWholeStep: true } && run.State == "paused") ? null : statement;
            if (choice == "stop" || _skipped is not null || (choice == "continue" && ListUnstartedHosts(failed).Count > 0))
            {
                _shouldEnd = true;
                break;
            }
            var directive = new DirectiveRequest { Directive = _isAbandoned ? "rollback" : "resume", Reason = $"the requester chose to {choice}" };
            exitCode = await runner.WatchAsync(call, await resource.Directive.PostAsync(directive, call.CancellationToken), run);
        }
        return exitCode;
    }

    private async Task<string> AskAsync(SessionView run, StepView failed, FailedStatement? statement)
    {
        var undo = run.Directives.FirstOrDefault(directive => directive.Directive == "rollback");
        var canContinue = statement is not null || failed is { Outcome: "failed", Shell: { Exists: true, HasExited: false } };
        canContinue &= run.Steps.All(step => step.Rollback.Outcome.Length == 0);
        List<string> choices = [.. new[] { canContinue ? "continue" : null, "stop", undo is null ? null : "undo" }.OfType<string>()];
        var cause = statement is null && failed.ExitCode is { } code ? $" with exit code {code}" : "";
        var outcome = statement is null && failed.Outcome == "not_run" ? "did not start" : $"failed{cause}";
        call.Printer.PrintStatus($"`{statement?.Text ?? failed.Name}` {outcome}");
        if (undo is not null)
            HealthQuestion.PrintUndoneHosts(call, run);
        if (undo is { IrreversibleStep: not null })
            call.Printer.PrintStatus($"undo: {undo.Effect}");
        if (choices.Count == 1)
            return choices[0];
        var question = string.Join(", ", choices.Select(choice => $"[{choice[0]}]{choice[1..]}")) + "? ";
        return await runner.Reader!.ChooseAsync(question, choices) ?? "stop";
    }

    /// <summary>Returns the position from which the entries go on in a new run, or null. Each such run is shorter, or has fewer hosts.</summary>
    private int? FindRestart(SessionView run, List<StepView> steps)
    {
        var position = steps.FindLastIndex(step => step.State == "failed");
        if (position < 0 || steps.Count != _entries.Count || run.State == "paused" || steps.Exists(step => step.Rollback.Outcome.Length > 0))
            return null;
        var last = steps[position];
        if (_acceptedFailures.Contains(last.StepNumber) && ListUnstartedHosts(last) is [_, ..] hosts)
        {
            _entries[position].Request.Hosts = hosts;
            _entries[position].Shell!.ContinueAfter(run, last);
            return position;
        }
        var hasFailed = steps[..position].Exists(step => step.State == "failed");
        var isMispredicted = last is { Outcome: "not_run", Reason: "value_missing" } || (hasFailed && last is { Reason: "digest_mismatch" });
        var isWanted = steps.Zip(_entries.Skip(1)).Take(position).All(pair =>
            pair.First.State != "failed" || _acceptedFailures.Contains(pair.First.StepNumber) || PromptScript.TestsStatus(pair.Second.Label));
        return position > 0 && last.Outcome == "not_run" && isMispredicted && isWanted ? position : null;
    }

    /// <summary>Selects the entries that stay queued, and moves each shell to the state before the first of them.</summary>
    private LineResult RecordLines(SessionView run, List<StepView> steps, int? restart)
    {
        var unapplied = restart is { } position ? _entries[position..] : UnappliedChangeFinder.Find(_entries, run);
        var result = run.State == "completed" ? LineResult.Ok : new(ExitCodes.Failed);
        var endsInput = _isAbandoned;
        foreach (var (entry, step) in _entries.Zip(steps).Where(pair => pair.Second.Outcome is "succeeded" or "failed"))
        {
            // A failed line that has changed nothing has not changed the shell either.
            if (unapplied.Contains(entry) && (step.Outcome == "succeeded" || entry != unapplied[0]))
                break;
            result = LineResult.Record(entry, run, step);
            endsInput |= result.EndsInput && (!_acceptedFailures.Contains(step.StepNumber) || step.Shell.HasExited);
        }
        _kept = endsInput && restart is null ? [] : unapplied;
        var isUnfinished = run.State != "completed" && (call.IsInteractive || run.State == "paused") && steps[^1].Outcome.Length == 0;
        return result with { EndsInput = endsInput || isUnfinished };
    }

    private async Task ReportAsync(SessionView run, List<StepView> steps)
    {
        var hasEnded = run.State is "completed" or "failed" or "cancelled";
        foreach (var (entry, step) in _entries.Zip(steps).Where(pair => hasEnded && pair.Second.StartedAt is null && !_kept.Contains(pair.First)))
            queue.Print(call, entry, step.LineStep is null ? "not run: " : $"not run on {step.Hosts[0].Host}: ");
        if (await FailedStatement.FindPartialAsync(call, run, _entries) is { } statement)
            call.Printer.PrintStatus($"changes that the server cannot roll back may remain, and the rest did not run. The connection ended at: {statement}");

        var edits = _kept.Select(entry => entry.Edit).OfType<PendingEdit>().ToList();
        if (edits.Count > 0 && steps.Exists(step => step.ExitCode == FileEditScript.UnchangedExitCode))
        {
            edits.ForEach(edit => edit.MayBeOutdated = true);
            call.Printer.PrintStatus("open the file again to apply your edit to its current content, then use :submit");
        }
        var failed = _entries.Zip(steps).LastOrDefault(pair => pair.Second.Outcome == "failed").First;
        if (call.IsInteractive && _kept.Count > 1 && _kept.Contains(failed))
        {
            var advice = failed == _kept[0] ? "to run the queue without the failed line" : "an earlier line may be the cause. To apply it anyway";
            call.Printer.PrintStatus($"{advice}: :drop {_kept.IndexOf(failed) + 1}, then :submit");
        }
        if (run is { State: "failed", UndoableUntil: not null, Recap.Outcome: "partly_applied" })
            call.Printer.PrintStatus("to undo this shell's changes: :undo");
        if (run.State != "completed" || steps.TrueForAll(step => step.Effect.Action == "read"))
            return;
        foreach (var (entry, _) in _entries.Zip(steps).Where(pair => pair.Second.Outcome == "succeeded"))
            await queue.DiscardAsync(call, entry);

        // As with ssh, a command's output and the next prompt show that it has run.
        if (call.IsInteractive && runner.HasShownOutput)
            return;
        var offersUndo = run.UndoableUntil is not null;
        call.Printer.PrintStatus($"run {run.SessionId} completed" + (offersUndo ? "; to undo this shell's changes: :undo" : ""));
    }
}
