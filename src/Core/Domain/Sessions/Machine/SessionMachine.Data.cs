using Cavra.Actors.Domain.Sessions.Events;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Runbooks.StepData;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Domain.Sessions.Machine;

internal static partial class SessionMachine
{
    /// <summary>The result of preparing the next step.</summary>
    private enum Readiness
    {
        /// <summary>The step is final and can be approved and dispatched.</summary>
        Ready,

        /// <summary>The step was skipped or received new values, so the next step must be determined again.</summary>
        Changed,

        /// <summary>The step cannot run, and its failure has already been handled.</summary>
        Failed,
    }

    /// <summary>
    /// Evaluates the step's condition and substitutes values from earlier steps. This happens before the gate, so that skipped steps need
    /// no approval and approvers see the final values.
    /// </summary>
    private static Readiness Prepare(SessionTurn turn, int number)
    {
        var session = turn.Session;
        var step = session.Plan.Steps[number - 1];
        var progress = session.Steps[number - 1];
        if (step.Omitted is { } omitted)
            return Skip(turn, number, omitted);
        if (Waves.HasNoHost(session, step))
            return Skip(turn, number, $"an earlier step failed on {string.Join(", ", step.Wave!.Hosts.Take(3))}");
        if (step.Template is not { } template)
            return Readiness.Ready;
        if (StepDataFold.Holds(session, template, turn.Budget, out var problem) is not { } holds)
            return Miss(turn, number, $"its condition cannot be evaluated: {problem}");
        if (!holds)
            return Skip(turn, number, $"its condition is false: {template.When}");
        if (template.Needs.IsEmpty)
            return Readiness.Ready;
        var values = StepDataFold.Values(session, template);
        var ofHosts = StepDataFold.HostValues(session, step, out var lack);
        if (lack is not null)
            return Miss(turn, number, lack);
        if (
            template
                .Needs.Except(values.Concat(ofHosts.IsDefaultOrEmpty ? [] : ofHosts[0].Values).Select(v => v.Name), StringComparer.Ordinal)
                .FirstOrDefault() is
            { } missing
        )
            return Miss(turn, number, $"{missing} is not available: the step that provides it did not run or did not succeed");
        if (StepTemplates.Problem(step, values, ofHosts) is { } refused)
            return Miss(turn, number, refused);
        if (progress.IsFilled && progress.Values.SequenceEqual(values) && StepDataFold.Covers(step.HostValues, ofHosts))
            return Readiness.Ready;
        turn.Emit(
            new StepFilled
            {
                Step = number,
                Attempt = progress.Attempt + (progress.IsFilled ? 1 : 0),
                Values = values,
                AwaitsOpinion = turn.DecisionContext.HasSecondJudge,
            }
        );
        return Readiness.Changed;
    }

    /// <summary>
    /// Substitutes preview results into all steps that a gate covers, so that one approval for all hosts covers exactly those results. The
    /// commands stay as the external policy engine evaluated them.
    /// </summary>
    private static bool FillAhead(SessionTurn turn, PlannedGate gate)
    {
        var isFilled = false;
        foreach (var number in gate.StepNumbers)
        {
            var (step, progress) = (turn.Session.Plan.Steps[number - 1], turn.Session.Steps[number - 1]);
            if (!progress.IsAhead || !StepTemplates.AwaitsPreviewAlone(step)) continue;
            var values = StepDataFold.Values(turn.Session, step.Template!);
            var ofHosts = StepDataFold.HostValues(turn.Session, step, out _);
            // Missing values are reported later, when the step is prepared.
            if (values.IsEmpty && ofHosts.IsDefaultOrEmpty) continue;
            if (progress.IsFilled && progress.Values.SequenceEqual(values) && StepDataFold.Covers(step.HostValues, ofHosts)) continue;
            turn.Emit(new StepFilled { Step = number, Attempt = progress.Attempt + (progress.IsFilled ? 1 : 0), Values = values });
            isFilled = true;
        }

        return isFilled;
    }

    /// <summary>
    /// Applies the external policy engine's decision on the final command. A decision that is stricter than the plan denies the step,
    /// because existing approvals do not cover it.
    /// </summary>
    private static Decision SeeOpinion(SessionTurn turn, SessionInput.OpinionSeen seen)
    {
        var progress = turn.Session.Steps[seen.Step - 1];
        if (!progress.AwaitsOpinion || progress.Attempt != seen.Attempt) return SessionTurn.NoOp("not_waiting");
        var step = turn.Session.Plan.Steps[seen.Step - 1];
        var decision = seen.Decision ?? step.Decision;
        if (PolicyStrictness.Exceeds(decision, step, turn.Session.Plan.ValidationMode))
        {
            DenyStep(turn, seen.Step, Redecided.Found(decision));
            return turn.Done();
        }

        turn.Emit(new PolicyDecided
        {
            Step = seen.Step,
            Verdict = decision.Verdict,
            Rules = decision.Rules,
            Revision = decision.Revision,
            Digest = step.Digest,
            Attempt = seen.Attempt,
        });
        GoOn(turn, dueNow: true);
        return turn.Done();
    }

    private static Readiness Skip(SessionTurn turn, int number, string why)
    {
        turn.Emit(new StepSkipped { Step = number, Detail = why });
        return Readiness.Changed;
    }

    private static Readiness Miss(SessionTurn turn, int number, string why)
    {
        turn.Emit(
            new StepFailed
            {
                Step = number,
                Attempt = turn.Session.Steps[number - 1].Attempt,
                Outcome = StepOutcome.NotRun,
                Reason = StepReason.ValueMissing,
                Detail = why,
            }
        );
        AfterFailure(turn, number, SessionReason.StepFailed);
        return Readiness.Failed;
    }
}
