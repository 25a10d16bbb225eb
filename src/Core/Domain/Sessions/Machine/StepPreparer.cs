using Cavra.Actors.Domain.Sessions.Events;
using Cavra.Actors.Hosts.Guards;
using Cavra.Actors.Runbooks.StepData;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Domain.Sessions.Machine;

/// <summary>Evaluates a step's condition, and records the values that it takes from earlier steps.</summary>
internal sealed class StepPreparer(SessionTurn turn)
{
    /// <summary>Returns null if the step is final, so that it can be approved and dispatched.</summary>
    public Continuation? PrepareStep(int number) =>
        turn.Session.Plan.Steps[number - 1] is { RunsByItem: true } step
            ? turn.Loops.PrepareStep(step)
            : PrepareWholeStep(turn.Session.Plan.Steps[number - 1]);

    /// <summary>
    /// Evaluates the step's condition and substitutes values from earlier steps. This happens before the gate, so that skipped steps need
    /// no approval and approvers see the final values.
    /// </summary>
    public Continuation? PrepareWholeStep(PlannedStep step)
    {
        var (session, number) = (turn.Session, step.Number);
        if (step.Omitted is { } omitted)
            return SkipStep(number, omitted);
        if (WaveRules.HaveAllHostsFailed(session, step))
            return SkipStep(number, $"an earlier step failed on {string.Join(", ", step.Wave!.Hosts.Take(3))}");
        if (step.Terminal?.Line is not null)
            return PrepareLine(step);
        if (step.IsCleanup && SkipHosts(step, CleanupRules.CreateUnreachedTest(session, step), "no change had started") is { } unreached)
            return unreached;
        var needsShellState = step.Terminal is { Sources.IsEmpty: false };
        if ((step.Template ?? (needsShellState ? new StepTemplate() : null)) is not { } template)
            return null;
        if (template.When is not null && ApplyCondition(step) is { } decided)
            return decided;
        return template.Needs.IsEmpty && !needsShellState ? null : FillStep(step, template);
    }

    /// <summary>Returns null if the step runs on all of its remaining hosts.</summary>
    private Continuation? ApplyCondition(PlannedStep step)
    {
        var evaluator = new StepConditionEvaluator(turn.Session, step, turn.Budget);
        var reason = $"its condition is false: {step.Template!.When}";
        if (!evaluator.IsPerHost)
        {
            if (evaluator.Evaluate(host: null, out var error) is not { } shouldRun)
                return FailStepForMissingValue(step.Number, $"its condition cannot be evaluated: {error}");
            return shouldRun ? null : SkipStep(step.Number, reason);
        }

        var skipped = new HashSet<string>(StringComparer.Ordinal);
        foreach (var host in StepHostFold.SelectHostsForCommand(turn.Session, step, isRollback: false))
        {
            if (evaluator.Evaluate(host, out var error) is not { } shouldRun)
                return FailStepForMissingValue(step.Number, $"its condition cannot be evaluated for {host}: {error}");
            if (!shouldRun)
                skipped.Add(host);
        }

        return SkipHosts(step, skipped.Contains, reason);
    }

    /// <summary>Takes hosts out of the step, and skips it if none is left. Returns null if all stay.</summary>
    private Continuation? SkipHosts(PlannedStep step, Func<string, bool> shouldSkip, string reason)
    {
        if (StepHostFold.SelectHostsForCommand(turn.Session, step, isRollback: false) is not { IsDefault: false } remaining)
            return null;
        var skipped = remaining.Where(shouldSkip).ToList();
        if (skipped.Count == 0)
            return null;
        if (skipped.Count == remaining.Length)
            return SkipStep(step.Number, reason);

        var template = new HostProgress { Host = "", State = StepState.Skipped, Outcome = StepOutcome.NotRun, Detail = reason };
        turn.EmitEvent(new StepHosts
        {
            Step = step.Number,
            StreamSeq = 0,
            Attempt = turn.Session.Steps[step.Number - 1].Attempt,
            Hosts = [.. skipped.Select(host => template with { Host = host })],
        });
        return Continuation.Repeat;
    }

    private Continuation? PrepareLine(PlannedStep step)
    {
        var exit = PromptStateFold.FindExitBefore(turn.Session, step.Number);
        var problem = exit is null
            ? PromptStateFold.FindDifference(turn.Session, step)
            : $"the shell exited in {turn.Session.Labels.Mention(exit.Number)}";
        if (problem is null)
            return null;
        // Hosts revert a unit of guarded changes that stays unfinished.
        return exit is null || GuardUnits.Contain(turn.Session.Plan.Steps, step.Number)
            ? FailStepForMissingValue(step.Number, problem)
            : SkipStep(step.Number, problem);
    }

    /// <summary>Gives the step the outputs and the shell state of earlier steps, unless it already has their current values.</summary>
    private Continuation? FillStep(PlannedStep step, StepTemplate template)
    {
        var (session, number) = (turn.Session, step.Number);
        var withState = ShellStateFold.BindState(session, step);
        if (ShellStateFold.ValidateState(withState) is { } stateError)
            return FailStepForMissingValue(number, stateError);
        var values = new StepValues(session, step, template);
        if (values.FindMissing() is { } missing)
            return FailStepForMissingValue(number, missing);
        if (values.HasNoItems)
            return SkipStep(number, StepDataPlanner.EmptyListReason);
        if (values.ListHostsWithoutItems() is { Count: > 0 } empty
            && SkipHosts(step, empty.Contains, StepDataPlanner.EmptyListReason) is { } some)
            return some;
        if (values.Validate() is { } valueError)
            return FailStepForMissingValue(number, valueError);
        if (values.AreSubstituted && (step.Terminal is null || step.Terminal.State.AsSpan().SequenceEqual(withState.Terminal!.State.AsSpan())))
            return null;

        var awaitsOpinion = turn.DecisionContext.HasExternalPolicy && !StepOutputSubstitution.DependsOnlyOnTimestamp(step);
        turn.EmitEvent(values.ToEvent() with { AwaitsOpinion = awaitsOpinion });
        return Continuation.Repeat;
    }

    /// <summary>
    /// Substitutes the values that are known into the later steps of a gate, so that one approval covers exactly those commands and previews.
    /// A value that is missing or invalid is reported when its step is prepared.
    /// </summary>
    public bool FillKnownValues(ImmutableArray<int> steps, int next)
    {
        var anyFilled = false;
        foreach (var number in steps.Where(number => number != next && turn.Session.Steps[number - 1].IsAhead))
        {
            var step = turn.Session.Plan.Steps[number - 1];
            if (step is not { Template: { Needs.IsEmpty: false } template, Terminal: null or { Sources.IsEmpty: true } })
                continue;
            // An external engine decides on each final command just before its step.
            var isFixed = StepOutputSubstitution.DependsOnlyOnPreview(step) || StepOutputSubstitution.DependsOnlyOnTimestamp(step);
            if (turn.DecisionContext.HasExternalPolicy && !isFixed)
                continue;
            var values = new StepValues(turn.Session, step, template);
            if (values.AreSubstituted || values.FindMissing() is not null || values.HasNoItems || values.Validate() is not null)
                continue;
            turn.EmitEvent(values.ToEvent());
            anyFilled = true;
        }

        return anyFilled;
    }

    public Continuation SkipStep(int number, string reason)
    {
        turn.EmitEvent(new StepSkipped { Step = number, Detail = reason });
        return Continuation.Repeat;
    }

    public Continuation FailStepForMissingValue(int number, string reason)
    {
        turn.EmitEvent(
            new StepFailed
            {
                Step = number,
                Attempt = turn.Session.Steps[number - 1].Attempt,
                Outcome = StepOutcome.NotRun,
                Reason = StepReason.ValueMissing,
                Detail = reason,
            }
        );
        return turn.Failures.HandleStepFailure(number, SessionReason.StepFailed);
    }
}
