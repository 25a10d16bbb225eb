using Cavra.Actors.Runbooks;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Domain.Sessions.Machine;

/// <summary>Extends the approval of an ad hoc command to the files that it installs.</summary>
internal static class InstalledSourceRules
{
    /// <summary>Returns when a person was first asked for an approval of the step, or null if the step needs no check of its sources.</summary>
    public static DateTimeOffset? FindRequestTime(Session session, PlannedStep step, Run execution)
    {
        if (session.Plan.RunbookId != AdHocCommand.RunbookId || step.Hosts.IsDefaultOrEmpty || execution.Key.IsRollback)
            return null;

        // The sources were checked before the stop, and the service may have written them since.
        if (RecheckRules.FindCurrent(session, step)?.Accepted is { } accepted)
            return accepted.StartedAt;
        var approvals = ApprovalGateEvaluator.GetCoveringApprovals(session, step.Number, session.Steps[step.Number - 1].Attempt);
        var request = session.Approvals.FirstOrDefault(approval => !approval.Request.Automatic && approvals.Contains(approval.Id))?.Request;
        // An approver may have examined the files before the request expired and was renewed.
        while (request?.EscalatedFrom is { } id && session.Approvals.FirstOrDefault(approval => approval.Id == id) is { } expired)
            request = expired.Request;
        return request?.RequestedAt;
    }
}
