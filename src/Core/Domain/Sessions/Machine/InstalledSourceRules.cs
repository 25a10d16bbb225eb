using Cavra.Actors.Identity;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Domain.Sessions.Machine;

/// <summary>Extends the approval of an ad hoc command to the files that it installs.</summary>
internal static class InstalledSourceRules
{
    /// <summary>Returns when a person was first asked for one of the approvals, or null if the step needs no check of its sources.</summary>
    public static DateTimeOffset? FindRequestTime(Session session, PlannedStep step, ImmutableArray<ApprovalId> approvals)
    {
        if (session.Plan.RunbookId != AdHocCommand.RunbookId || step.Hosts.IsDefaultOrEmpty)
            return null;
        var request = session.Approvals.FirstOrDefault(approval => !approval.Request.Automatic && approvals.Contains(approval.Id))?.Request;
        // An approver may have examined the files before the request expired and was renewed.
        while (request?.EscalatedFrom is { } id && session.Approvals.FirstOrDefault(approval => approval.Id == id) is { } expired)
            request = expired.Request;
        return request?.RequestedAt;
    }
}
