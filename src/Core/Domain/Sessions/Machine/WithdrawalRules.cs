using Cavra.Actors.Sessions;

namespace Cavra.Actors.Domain.Sessions.Machine;

/// <summary>Decides which runs end because their requester or target was removed. Stopping halfway through a change could do harm.</summary>
internal static class WithdrawalRules
{
    public static bool CanWithdraw(Session session) =>
        session is { Cleanup: null, State: not SessionState.Rollback } && !RunControlRules.HasStartedChange(session);

    /// <summary>Returns whether the run is waiting for a worker or an approval, or is preparing an approval.</summary>
    public static bool IsWaiting(Session session) =>
        session.Run is { IsInspection: true }
        || session.State is SessionState.Queued or SessionState.AssigningWorker or SessionState.WaitingForApproval;

    /// <summary>Returns whether a step that has not started needs an approval, or can make a change.</summary>
    public static bool MayAskLater(Session session)
    {
        var gated = session.Plan.Gates.Where(gate => !gate.Automatic).SelectMany(gate => gate.StepNumbers).ToHashSet();
        return session.Plan.Steps.Any(step => step.Omitted is null && session.Steps[step.Number - 1].IsAhead
            && (step.IsChange || gated.Contains(step.Number)));
    }

    /// <summary>Returns why the run must not continue, or null.</summary>
    public static string? FindReason(Session session, DecisionContext context)
    {
        if (context.Removals?.DescribeRemoval(session.Tenant, session.RequestedBy, session.RequestedByOwner) is not { } removal)
            return null;
        return CanWithdraw(session) && !SampleRunRules.IsSample(session) ? FormatReason(removal) : null;
    }

    public static string FormatReason(string removal) => $"{removal} The run was withdrawn before it changed anything.";
}
