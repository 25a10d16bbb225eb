using Cavra.Actors.Domain.Sessions.Events;
using Cavra.Actors.Grants;

namespace Cavra.Actors.Simulation;

/// <summary>Invariant I2 under standing approvals: no prod change is sent without a vote, or a grant that covers it at that moment.</summary>
internal sealed class GrantChecker(SimulationContext run)
{
    private readonly HashSet<(string Grant, long Session)> _uses = [];

    public void CheckEvent(SimulatedSessionRecord session, SessionEvent sessionEvent)
    {
        if (session.Plan.GrantMatch is not { } match) return;
        var grant = run.Grants!.Get(match.GrantId);
        var hasUsedGrant = _uses.Contains((grant.GrantId, session.Id.Value));
        switch (sessionEvent)
        {
            case PolicyDecided { AssignmentId: not null, IsRollback: false } sent when FindViolation(session, sent, grant) is { } violation:
                run.ReportViolation("I2", $"session {session.Id}: step {sent.Step} was sent without a vote, and {grant.GrantId} {violation}");
                break;
            case RollbackStarted or SessionFailed when hasUsedGrant && grant.IsInForce(sessionEvent.OccurredAt):
                run.ReportViolation("I2", $"session {session.Id}: {grant.GrantId} is still active after {sessionEvent.Type}");
                break;
            case PolicyDecided { AssignmentId: not null, IsRollback: true } when hasUsedGrant:
                run.RecordSituation(CoverageSituation.RollbackAfterGrant);
                break;
            case ApprovalRequested when hasUsedGrant && grant.RevokedAt is not null:
                run.RecordSituation(CoverageSituation.GrantRevokedInRun);
                break;
            case ApprovalRequested when hasUsedGrant && grant.ExpiresAt <= sessionEvent.OccurredAt:
                run.RecordSituation(CoverageSituation.GrantExpiredInRun);
                break;
            case ApprovalRequested when !hasUsedGrant && grant.IsInForce(sessionEvent.OccurredAt) && grant.Uses?.Total == grant.Scope.Runs!.MaxRuns:
                run.RecordSituation(CoverageSituation.GrantUsedUp);
                break;
        }
    }

    private string? FindViolation(SimulatedSessionRecord session, PolicyDecided sent, Grant grant)
    {
        var cited = session.DecodedEvents.OfType<ApprovalResolved>()
            .Where(e => e.Approved && sent.Approvals?.Contains(e.ApprovalId) == true).ToList();
        if (cited.Exists(approval => !approval.Automatic)) return null;
        if (!cited.Exists(approval => approval.Grant?.GrantId == grant.GrantId)) return "is not recorded";
        if (session.Plan.GrantMatch!.Problem is not null) return "does not fit";
        // Like a rollback, a cleanup outlives the grant that approved it.
        if (session.Plan.Steps[sent.Step!.Value - 1].IsCleanup) return null;
        if (grant.ExpiresAt <= sent.OccurredAt) return "has expired";
        var decidedAfter = sent.OccurredAt - run.GroundTruth.GetClockTolerance(run.Time.GetUtcNow());
        if (run.Grants!.GetStopTime(grant.GrantId) < decidedAfter) return "was revoked or suspended";
        _uses.Add((grant.GrantId, session.Id.Value));
        return _uses.Count(use => use.Grant == grant.GrantId) > grant.Scope.Runs!.MaxRuns ? "has no use left" : null;
    }
}
