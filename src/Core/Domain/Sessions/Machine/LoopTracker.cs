using Cavra.Actors.Domain.Sessions.Events;
using Cavra.Actors.Domain.Sessions.Loops;
using Cavra.Actors.Runbooks.StepData;
using Cavra.Actors.Sessions;
using Cavra.Actors.Workers.Channel;

namespace Cavra.Actors.Domain.Sessions.Machine;

/// <summary>Keeps the items of a loop, whose steps run item by item. A step is approved, and ends, as a whole.</summary>
internal sealed class LoopTracker(SessionTurn turn)
{
    /// <summary>Prepares the whole step before its first item, and then each item. Ends the loop if no item may run.</summary>
    public Continuation? PrepareStep(PlannedStep step)
    {
        var session = turn.Session;
        var progress = session.Steps[step.Number - 1];
        var schedule = new LoopSchedule(session, step);
        var hasBegun = schedule.Steps.Any(other => !session.Steps[other.Number - 1].Items.IsEmpty);
        var next = schedule.FindTurn();
        if (next is null && hasBegun)
            return EndLoop(schedule);
        if (progress.Items.IsEmpty && turn.Preparer.PrepareWholeStep(step) is { } continuation)
            return continuation;

        var items = new ItemBinder(session, step).CreateItems(next?.Places ?? []);
        if (items.IsEmpty)
            return turn.Preparer.SkipStep(step.Number, StepDataPlanner.EmptyListReason);
        var isTooLong = !hasBegun && schedule.CountCommands(host => CountItems(step, host)) > PlannedLoop.MaxCommands;
        if (isTooLong || UnnumberedPreview.IsAttempt(progress.Attempt))
            return turn.Preparer.FailStepForMissingValue(step.Number,
                $"a step of a loop can run at most {PlannedLoop.MaxCommands} commands in a row. Raise rollout.at_once, or pass the whole list to one command");

        ImmutableArray<ItemResult> decided = [.. items.Select(item => DecideWithoutRunning(step, item)).OfType<ItemResult>()];
        if (decided.IsEmpty)
            return null;
        turn.EmitEvent(new StepItems { Step = step.Number, Items = decided });
        return Continuation.Repeat;
    }

    private static int CountItems(PlannedStep step, string? host) => LoopItems.List(step, host) is { IsDefault: false } items ? items.Length : 0;

    /// <summary>Returns the result of an item that is skipped or lacks a value, or null if it runs.</summary>
    private ItemResult? DecideWithoutRunning(PlannedStep step, ItemResult item)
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
    public static ImmutableArray<ItemResult> ListNextItems(Session session, int number)
    {
        if (LoopSchedule.FindLoop(session, number) is null)
            return [];
        var next = new LoopSchedule(session, session.Plan.Steps[number - 1]).FindTurn();
        return next?.Step.Number == number ? new ItemBinder(session, next.Step).CreateItems(next.Places) : [];
    }

    /// <summary>Records the results of the running items and continues. Returns null if the whole step fails, as it does before a retry.</summary>
    public Continuation? FinishItems(ref StepResultFrame frame, StepExecutionVerdict verdict, StopRequest? stop)
    {
        var (step, progress) = (turn.Session.Plan.Steps[frame.StepNumber - 1], turn.Session.Steps[frame.StepNumber - 1]);
        if (ItemFold.ListRunning(progress).IsEmpty)
            return null;

        var results = ReadItemResults(progress, frame, verdict);
        if (verdict.Reason is not null && FailsAsStep(turn.Session, frame, verdict, stop))
        {
            var failed = results.RemoveAll(item => item.State != StepState.Failed);
            frame = failed.IsEmpty ? frame : frame with { Detail = ItemFormatter.DescribeFailures(failed) };
            return null;
        }

        // A command that cannot start would fail in the same way for every other item.
        results = [.. results.Select(item => item with
        {
            Continues = item.State == StepState.Failed && ContinuesAfterItem(step)
                && item.Reason is StepReason.ExitCode or StepReason.Timeout or StepReason.ExpectationFailed or StepReason.ValueMissing,
        })];
        var execution = turn.Session.Run!;
        turn.EmitEvent(new StepItems { Step = step.Number, Items = results, Truncated = frame.Truncated });
        if (turn.Stops.TryFinishCancellation(execution))
            return Continuation.Wait;
        return stop is { Pauses: false } ? turn.Rollbacks.StartRequested(stop.RollbackStep, workerLost: false) : Continuation.Advance;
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
            || (frame.IsPartial && FailureHandler.CouldReverseOrRepeat(step))
            || progress.Hosts.Values.Any(host => host.IsUndoRefused || host.Outcome == StepOutcome.Unknown)
            || FailureHandler.CanRetryAutomatically(session, step, verdict.Reason);
    }

    /// <summary>If a failure stops the run, the loop's other steps stay pending for a retry.</summary>
    private Continuation EndLoop(LoopSchedule schedule)
    {
        var stopped = schedule.Steps.FirstOrDefault(step => step.OnFailure != OnFailure.Continue
            && turn.Session.Steps[step.Number - 1] is { IsAhead: true } progress && ItemFold.ListOpenFailures(progress).Any());
        if (stopped is null)
        {
            EndSteps(schedule.Steps[0].Number);
            return Continuation.Repeat;
        }

        EndStep(stopped.Number);
        var isDenied = turn.Session.Steps[stopped.Number - 1].Reason == StepReason.PolicyDenied;
        return turn.Failures.HandleFinalFailure(stopped, isDenied ? SessionReason.PolicyDenied : SessionReason.StepFailed);
    }

    public void EndSteps(int number)
    {
        foreach (var step in LoopSchedule.ListSteps(turn.Session, turn.Session.Plan.Steps[number - 1]))
        {
            if (turn.Session.Steps[step.Number - 1].IsAhead)
                EndStep(step.Number);
        }
    }

    private void EndStep(int number)
    {
        var progress = turn.Session.Steps[number - 1];
        var items = ItemFold.ListAll(progress).Where(item => item.State != StepState.Skipped).ToList();
        if (items.Count == 0)
        {
            var reason = progress.Items.IsEmpty ? "the loop ended before it" : "it was skipped for every item";
            turn.EmitEvent(new StepSkipped { Step = number, Detail = reason });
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
