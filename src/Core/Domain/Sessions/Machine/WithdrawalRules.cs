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

    /// <summary>Returns why the run must not continue, or null.</summary>
    public static string? FindReason(Session session, DecisionContext context)
    {
        if (context.Removals?.DescribeRemoval(session.Tenant, session.RequestedBy, session.RequestedByOwner) is not { } removal)
            return null;
        return CanWithdraw(session) && !SampleRunRules.IsSample(session) ? FormatReason(removal) : null;
    }

    public static string FormatReason(string removal) => $"{removal} The run was withdrawn before it changed anything.";
}
