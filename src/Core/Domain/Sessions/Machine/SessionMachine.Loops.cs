using Cavra.Actors.Domain.Sessions.Events;
using Cavra.Actors.Domain.Sessions.Loops;
using Cavra.Actors.Policy.StepChecks;
using Cavra.Actors.Runbooks.StepData;
using Cavra.Actors.Sessions;
using Cavra.Actors.Workers.Channel;

namespace Cavra.Actors.Domain.Sessions.Machine;

/// <summary>Runs the steps of a loop item by item. A step is approved, and ends, as a whole.</summary>
internal static partial class SessionMachine
{
    /// <summary>Prepares the whole step before its first item, and then each item. Ends the loop if no item may run.</summary>
    private static StepReadiness PrepareLoopStep(SessionTurn turn, PlannedStep step)
    {
        var session = turn.Session;
        var progress = session.Steps[step.Number - 1];
        var schedule = new LoopSchedule(session, step);
        var hasBegun = schedule.Steps.Any(other => !session.Steps[other.Number - 1].Items.IsEmpty);
        var next = schedule.FindTurn();
        if (next is null && hasBegun)
            return EndLoop(turn, schedule);
        if (progress.Items.IsEmpty && PrepareWholeStep(turn, step) is not StepReadiness.Ready and var readiness)
            return readiness;

        var items = new ItemBinder(session, step).CreateItems(next?.Places ?? []);
        if (items.IsEmpty)
            return SkipStep(turn, step.Number, StepDataPlanner.EmptyListReason);
        var isTooLong = !hasBegun && schedule.CountCommands(host => CountItems(step, host)) > PlannedLoop.MaxCommands;
        if (isTooLong || PlannedInspection.IsAttempt(progress.Attempt))
            return FailStepForMissingValue(turn, step.Number,
                $"a step of a loop can run at most {PlannedLoop.MaxCommands} commands in a row. Raise rollout.at_once, or pass the whole list to one command");

        ImmutableArray<ItemResult> decided = [.. items.Select(item => DecideWithoutRunning(turn, step, item)).OfType<ItemResult>()];
        if (decided.IsEmpty)
            return StepReadiness.Ready;
        turn.EmitEvent(new StepItems { Step = step.Number, Items = decided });
        return StepReadiness.Changed;
    }

    private static int CountItems(PlannedStep step, string? host) => LoopItems.List(step, host) is { IsDefault: false } items ? items.Length : 0;

    /// <summary>Returns the result of an item that is skipped or lacks a value, or null if it runs.</summary>
    private static ItemResult? DecideWithoutRunning(SessionTurn turn, PlannedStep step, ItemResult item)
    {
        var binder = new ItemBinder(turn.Session, step);
        var skipped = item with { State = StepState.Skipped, Outcome = StepOutcome.NotRun };
        var failed = skipped with { State = StepState.Failed, Reason = StepReason.ValueMissing, Continues = ContinuesAfterItem(step) };
        if (binder.FindAbandoningStep(item) is { } earlier)
            return skipped with { Detail = $"{turn.Session.Labels.Mention(earlier.Number)} failed for this item" };
        if (step.Loop!.Item is { When: { } when } template)
        {
            // One turn can skip a whole list, so each item has a cost limit of its own.
            var evaluator = new StepConditionEvaluator(binder.ProjectItem(item), step with { Template = template }, new());
            if (evaluator.Evaluate(item.Host, out var error, item.Item) is not { } shouldRun)
                return failed with { Detail = $"its condition cannot be evaluated: {error}" };
            if (!shouldRun)
                return skipped with { Detail = $"its condition is false: {when}" };
        }

        return binder.FindProblem(item) is { } problem ? failed with { Detail = problem } : null;
    }

    /// <summary>For a single step, <c>continue</c> leaves the loop, as it does for a script.</summary>
    private static bool ContinuesAfterItem(PlannedStep step) =>
        step is { FailsRunAtEnd: true } or { OnFailure: OnFailure.Continue, Loop.IsNested: true };

    /// <summary>Lists the items that the step would run now. It is empty for any other step.</summary>
    private static ImmutableArray<ItemResult> ListNextItems(Session session, int number)
    {
        if (LoopSchedule.FindLoop(session, number) is null)
            return [];
        var next = new LoopSchedule(session, session.Plan.Steps[number - 1]).FindTurn();
        return next?.Step.Number == number ? new ItemBinder(session, next.Step).CreateItems(next.Places) : [];
    }

    /// <summary>Checks the whole step when it needs an approval, and the item's own command every time.</summary>
    private static StepCheckResult? CheckItems(Session session, PlannedStep step, DecisionContext context)
    {
        var whole = session.Steps[step.Number - 1].Gate == RetryGate.None ? null : CheckCommand(session, step.Number, context);
        if (whole is not (null or StepCheckResult.Allowed) || ListNextItems(session, step.Number) is not [_, ..] items)
            return whole;

        var plan = session.Plan with { Steps = session.Plan.Steps.SetItem(step.Number - 1, new ItemBinder(session, step).Bind(items)) };
        var result = CheckCommand(session.WithStep(step.Number, s => s with { IsFilled = true }) with { Plan = plan }, step.Number, context);
        return result is StepCheckResult.Denied denied
            ? denied with { Decision = denied.Decision with { Reason = $"At {ItemFormatter.MentionAll(items)}: {denied.Decision.Reason}" } }
            : result;
    }

    /// <summary>Records the results of the running items and goes on. Returns false if the whole step fails, as it does before a retry.</summary>
    private static bool TryFinishItems(SessionTurn turn, ref StepResultFrame frame, StepExecutionVerdict verdict, StopRequest? stop)
    {
        var (step, progress) = (turn.Session.Plan.Steps[frame.StepNumber - 1], turn.Session.Steps[frame.StepNumber - 1]);
        if (ItemFold.ListRunning(progress).IsEmpty)
            return false;

        var results = ReadItemResults(progress, frame, verdict);
        if (verdict.Reason is not null && FailsAsStep(turn.Session, frame, verdict, stop))
        {
            var failed = results.RemoveAll(item => item.State != StepState.Failed);
            frame = failed.IsEmpty ? frame : frame with { Detail = ItemFormatter.DescribeFailures(failed) };
            return false;
        }

        // A command that cannot start would fail in the same way for every other item.
        results = [.. results.Select(item => item with
        {
            Continues = item.State == StepState.Failed && ContinuesAfterItem(step)
                && item.Reason is StepReason.ExitCode or StepReason.Timeout or StepReason.ExpectationFailed or StepReason.ValueMissing,
        })];
        var execution = turn.Session.Run!;
        turn.EmitEvent(new StepItems { Step = step.Number, Items = results, Truncated = frame.Truncated });
        if (TryFinishCancellation(turn, execution))
            return true;
        if (stop is { Pauses: false })
            StartRequestedRollback(turn, stop.RollbackStep, workerLost: false);
        else
            AdvanceSession(turn);
        return true;
    }

    private static ImmutableArray<ItemResult> ReadItemResults(StepProgress progress, StepResultFrame frame, StepExecutionVerdict verdict) =>
        ItemFold.ReadResults(progress, item => item with
        {
            State = verdict.Reason is null ? StepState.Succeeded : StepState.Failed,
            Outcome = verdict.Outcome,
            Reason = verdict.Reason,
            ExitCode = frame.ExitCode,
            ExecutionMs = frame.ExecutionMs,
            Detail = frame.Detail,
            Outputs = verdict.Reason is null && !frame.Outputs.IsDefaultOrEmpty ? frame.Outputs : default,
        });

    private static bool FailsAsStep(Session session, StepResultFrame frame, StepExecutionVerdict verdict, StopRequest? stop)
    {
        var (step, progress) = (session.Plan.Steps[frame.StepNumber - 1], session.Steps[frame.StepNumber - 1]);
        var mayMove = verdict.Reason == StepReason.Unreachable && !ItemFold.ListAll(progress).Any(item => item.IsFinished)
            && WorkerMoveRules.DecideAfterStep(session, step, verdict) is not (null, null);
        return stop is not null || mayMove || verdict is { Outcome: StepOutcome.Unknown } or { Reason: StepReason.Cancelled }
            || (frame.IsPartial && CouldReverseOrRepeat(step))
            || progress.Hosts.Values.Any(host => host.IsUndoRefused || host.Outcome == StepOutcome.Unknown)
            || CanRetryAutomatically(session, step, verdict.Reason);
    }

    /// <summary>If a failure stops the run, the loop's other steps stay pending for a retry.</summary>
    private static StepReadiness EndLoop(SessionTurn turn, LoopSchedule schedule)
    {
        var stopped = schedule.Steps.FirstOrDefault(step => step.OnFailure != OnFailure.Continue
            && turn.Session.Steps[step.Number - 1] is { IsAhead: true } progress && ItemFold.ListOpenFailures(progress).Any());
        if (stopped is null)
        {
            EndLoopSteps(turn, schedule.Steps[0].Number);
            return StepReadiness.Changed;
        }

        EndLoopStep(turn, stopped.Number);
        var isDenied = turn.Session.Steps[stopped.Number - 1].Reason == StepReason.PolicyDenied;
        HandleFinalFailure(turn, stopped, isDenied ? SessionReason.PolicyDenied : SessionReason.StepFailed);
        return StepReadiness.Halted;
    }

    private static void EndLoopSteps(SessionTurn turn, int number)
    {
        foreach (var step in LoopSchedule.ListSteps(turn.Session, turn.Session.Plan.Steps[number - 1]))
        {
            if (turn.Session.Steps[step.Number - 1].IsAhead)
                EndLoopStep(turn, step.Number);
        }
    }

    private static void EndLoopStep(SessionTurn turn, int number)
    {
        var progress = turn.Session.Steps[number - 1];
        var items = ItemFold.ListAll(progress).Where(item => item.State != StepState.Skipped).ToList();
        if (items.Count == 0)
        {
            SkipStep(turn, number, progress.Items.IsEmpty ? "the loop ended before it" : "it was skipped for every item");
            return;
        }

        var failed = items.FindAll(item => item.State == StepState.Failed);
        var failure = failed.Find(ItemFold.IsOpenFailure) ?? failed.FirstOrDefault();
        var count = items.Count - failed.Count;
        var succeeded = $"{count} {(count == 1 ? "item" : "items")} succeeded";
        var attempt = items.Max(item => item.Attempt);
        RunEnded ended = failure is null
            ? new StepCompleted { Attempt = attempt, Outcome = StepOutcome.Succeeded, ExitCode = items[^1].ExitCode, Detail = succeeded }
            : new StepFailed
            {
                Attempt = attempt,
                Outcome = items.TrueForAll(item => item.Outcome == StepOutcome.NotRun) ? StepOutcome.NotRun : StepOutcome.Failed,
                Reason = failure.Reason ?? StepReason.ExitCode,
                ExitCode = failure.ExitCode,
                Detail = $"{ItemFormatter.DescribeFailures(failed)}; {succeeded}",
            };
        // The hosts of one command run in parallel.
        var duration = items.GroupBy(item => item.Attempt).Sum(command => command.Max(item => item.ExecutionMs) ?? 0);
        turn.EmitEvent(ended with { Step = number, ExecutionMs = duration, Truncated = progress.OutputTruncated });
    }
}
