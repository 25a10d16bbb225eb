using Cavra.Actors.Sessions;

namespace Cavra.Actors.Domain.Sessions.Machine;

/// <summary>Ends a scheduled or alert-driven run instead of pausing it, because a pause keeps its locks until a person comes.</summary>
internal static class UnattendedRunRules
{
    /// <summary>Returns whether the step's failure has a known outcome, and leaves nothing to roll back.</summary>
    public static bool CanEnd(Session session, int step) =>
        session.Plan.Steps[step - 1].IsUnattended
        && session.PauseRequested is null
        && !HasUnknownOutcome(session)
        && RollbackStepSelector.SelectAllSteps(session).IsEmpty;

    /// <summary>Returns whether a retry would make a pre-approved run wait for an approver with its locks held.</summary>
    public static bool ShouldSkipRetry(Session session, PlannedStep step) =>
        session.Grant is not null && ApprovalGateEvaluator.RequiresApprovalOnRetry(step) && CanEnd(session, step.Number);

    public static bool HasUnknownOutcome(Session session) => session.Steps.Any(HasUnknownOutcome);

    public static bool HasUnknownOutcome(StepProgress step) =>
        step.Outcome == StepOutcome.Unknown || step.Hosts.Values.Any(host => host.Outcome == StepOutcome.Unknown);
}
