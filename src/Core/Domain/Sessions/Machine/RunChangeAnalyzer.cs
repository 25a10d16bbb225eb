using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Runbooks.Previews;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Domain.Sessions.Machine;

/// <summary>Determines which of a run's steps can have changed something, so that no message attributes changes to a read.</summary>
internal static class RunChangeAnalyzer
{
    /// <summary>Returns whether the step can make changes. Previews and steps that the worker restricts to reading never do.</summary>
    public static bool CanMakeChanges(SessionTurn turn, int number)
    {
        var plan = turn.Session.Plan;
        var step = plan.Steps[number - 1];
        if (step.EnforceReadOnly || (step.StepId is { } id && plan.Steps.Any(s => s.Preview?.PreviewStepId == id))) return false;
        return turn.DecisionContext.Policy is not { } policy || StepEffectAnalyzer.CanMakeChanges(step, plan.EnvironmentProfile, policy);
    }

    /// <summary>Returns whether the step belongs to a scheduled run that has only read so far, and its failure ends the run.</summary>
    public static bool IsScheduledCheck(SessionTurn turn, int number) =>
        turn.Session is { Origin.Source: SessionSource.Schedule } session
        && session.Plan.Steps[number - 1].OnFailure == OnFailure.Fail
        && !session.Steps.Any(s => (s.Dispatched || s.State == StepState.Succeeded) && CanMakeChanges(turn, s.Number));

    /// <summary>Returns how much of the step's changes its latest preview showed.</summary>
    public static PreviewCoverage GetPreviewCoverage(Session session, PlannedStep step)
    {
        if (!PreviewStepFactory.ShowsEffect(step) || PreviewFold.HasBecomeEstimate(session, step))
            return PreviewCoverage.None;
        return PreviewFold.FindProgress(session, step) switch
        {
            { State: StepState.Failed } or { State: StepState.Succeeded, IsPreviewComplete: false } => PreviewCoverage.Incomplete,
            { State: StepState.Succeeded, IsPreviewComplete: true } => PreviewCoverage.Complete,
            { State: StepState.Succeeded } => PreviewCoverage.Unknown,
            _ => PreviewCoverage.Pending,
        };
    }
}
