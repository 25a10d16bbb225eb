using Cavra.Actors.Domain.Sessions.Events;
using Cavra.Actors.Hosts.Guards;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Policy.StepChecks;
using Cavra.Actors.Runbooks.StepData;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Domain.Sessions.Machine;

internal static partial class SessionMachine
{
    /// <summary>The result of preparing the next step.</summary>
    private enum StepReadiness
    {
        /// <summary>The step is final and can be approved and dispatched.</summary>
        Ready,

        /// <summary>The step was skipped or received new values, so the next step must be determined again.</summary>
        Changed,

        /// <summary>The step cannot run, and its failure or wait has already been handled.</summary>
        Halted,
    }

    /// <summary>
    /// Evaluates the step's condition and substitutes values from earlier steps. This happens before the gate, so that skipped steps need
    /// no approval and approvers see the final values.
    /// </summary>
    private static StepReadiness PrepareStep(SessionTurn turn, int number)
    {
        var session = turn.Session;
        var step = session.Plan.Steps[number - 1];
        if (step.Omitted is { } omitted)
            return SkipStep(turn, number, omitted);
        if (WaveRules.HaveAllHostsFailed(session, step))
            return SkipStep(turn, number, $"an earlier step failed on {string.Join(", ", step.Wave!.Hosts.Take(3))}");
        if (step.Terminal?.Line is not null)
            return PrepareLine(turn, step);
        var needsShellState = step.Terminal is { Sources.IsEmpty: false };
        if ((step.Template ?? (needsShellState ? new StepTemplate() : null)) is not { } template)
            return StepReadiness.Ready;
        if (StepDataFold.EvaluateCondition(session, template, turn.Budget, out var error) is not { } shouldRun)
            return FailStepForMissingValue(turn, number, $"its condition cannot be evaluated: {error}");
        if (!shouldRun)
            return SkipStep(turn, number, $"its condition is false: {template.When}");
        return template.Needs.IsEmpty && !needsShellState ? StepReadiness.Ready : FillStep(turn, step, template);
    }

    private static StepReadiness PrepareLine(SessionTurn turn, PlannedStep step)
    {
        var exit = PromptStateFold.FindExitBefore(turn.Session, step.Number);
        var problem = exit is null
            ? PromptStateFold.FindDifference(turn.Session, step)
            : $"the shell exited in {turn.Session.Labels.Mention(exit.Number)}";
        if (problem is null)
            return StepReadiness.Ready;
        // Hosts revert a unit of guarded changes that stays unfinished.
        return exit is null || GuardUnits.Contain(turn.Session.Plan.Steps, step.Number)
            ? FailStepForMissingValue(turn, step.Number, problem)
            : SkipStep(turn, step.Number, problem);
    }

    /// <summary>Gives the step the outputs and the shell state of earlier steps, unless it already has their current values.</summary>
    private static StepReadiness FillStep(SessionTurn turn, PlannedStep step, StepTemplate template)
    {
        var (session, number) = (turn.Session, step.Number);
        var progress = session.Steps[number - 1];
        var withState = ShellStateFold.BindState(session, step);
        if (ShellStateFold.ValidateState(withState) is { } stateError)
            return FailStepForMissingValue(turn, number, stateError);
        var values = StepDataFold.ResolveValues(session, template);
        var hostValues = StepDataFold.ResolveHostValues(session, step, out var hostError);
        if (hostError is not null)
            return FailStepForMissingValue(turn, number, hostError);
        if (
            template
                .Needs.Except(values.Concat(hostValues.IsDefaultOrEmpty ? [] : hostValues[0].Values).Select(v => v.Name), StringComparer.Ordinal)
                .FirstOrDefault() is
            { } missing
        )
            return FailStepForMissingValue(turn, number, $"{missing} is not available: the step that provides it did not run or did not succeed");
        if (StepOutputSubstitution.ValidateOutputValues(step, values, hostValues) is { } valueError)
            return FailStepForMissingValue(turn, number, valueError);
        if (progress.IsFilled && progress.Values.SequenceEqual(values) && StepDataFold.AreHostValuesCurrent(step.HostValues, hostValues)
            && (step.Terminal is null || step.Terminal.State.AsSpan().SequenceEqual(withState.Terminal!.State.AsSpan())))
            return StepReadiness.Ready;
        turn.EmitEvent(
            new StepFilled
            {
                Step = number,
                Attempt = progress.Attempt + (progress.IsFilled ? 1 : 0),
                Values = values,
                AwaitsOpinion = turn.DecisionContext.HasExternalPolicy,
            }
        );
        return StepReadiness.Changed;
    }

    /// <summary>
    /// Substitutes preview results into all steps that a gate covers, so that one approval for all hosts covers exactly those results. The
    /// commands stay as the external policy engine evaluated them.
    /// </summary>
    private static bool FillPreviewValues(SessionTurn turn, ImmutableArray<int> steps)
    {
        var anyFilled = false;
        foreach (var number in steps)
        {
            var (step, progress) = (turn.Session.Plan.Steps[number - 1], turn.Session.Steps[number - 1]);
            if (!progress.IsAhead || !StepOutputSubstitution.DependsOnlyOnPreview(step)) continue;
            var values = StepDataFold.ResolveValues(turn.Session, step.Template!);
            var hostValues = StepDataFold.ResolveHostValues(turn.Session, step, out _);
            // Missing values are reported later, when the step is prepared.
            if (values.IsEmpty && hostValues.IsDefaultOrEmpty) continue;
            if (progress.IsFilled && progress.Values.SequenceEqual(values) && StepDataFold.AreHostValuesCurrent(step.HostValues, hostValues))
                continue;
            turn.EmitEvent(new StepFilled { Step = number, Attempt = progress.Attempt + (progress.IsFilled ? 1 : 0), Values = values });
            anyFilled = true;
        }

        return anyFilled;
    }

    /// <summary>
    /// Applies the external policy engine's decision on the final command. A decision that is stricter than the plan denies the step,
    /// because existing approvals do not cover it.
    /// </summary>
    private static SessionDecision HandleExternalPolicyDecision(SessionTurn turn, SessionInput.ExternalPolicyEvaluated evaluation)
    {
        var progress = turn.Session.Steps[evaluation.Step - 1];
        if (!progress.AwaitsOpinion || progress.Attempt != evaluation.Attempt) return SessionTurn.CreateNoOp("not_waiting");
        var step = turn.Session.Plan.Steps[evaluation.Step - 1];
        var decision = evaluation.Decision ?? step.Decision;
        if (DecisionStrictnessComparer.IsStricterThanApproved(decision, step, turn.Session.Plan.ValidationMode))
        {
            DenyStep(turn, evaluation.Step, CommandRechecker.CreateValueDenial(decision));
            return turn.ToAcceptedDecision();
        }

        turn.EmitEvent(new PolicyDecided
        {
            Step = evaluation.Step,
            Verdict = decision.Verdict,
            Rules = decision.Rules,
            Revision = decision.Revision,
            Digest = step.Digest,
            Attempt = evaluation.Attempt,
        });
        AdvanceSession(turn, ignoreRetryDelay: true);
        return turn.ToAcceptedDecision();
    }

    private static StepReadiness SkipStep(SessionTurn turn, int number, string reason)
    {
        turn.EmitEvent(new StepSkipped { Step = number, Detail = reason });
        return StepReadiness.Changed;
    }

    private static StepReadiness FailStepForMissingValue(SessionTurn turn, int number, string reason)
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
        HandleStepFailure(turn, number, SessionReason.StepFailed);
        return StepReadiness.Halted;
    }
}
