using Cavra.Actors.Domain.Journal;
using Cavra.Actors.Identity;
using Cavra.Actors.Journal;
using Cavra.Actors.Sessions;
using Cavra.Actors.Storage.Failover;
using Cavra.Actors.Storage.Sessions;

namespace Cavra.Actors.Storage.Journal;

/// <summary>Stores session events in PostgreSQL.</summary>
internal sealed class SessionJournal(GroupCommitWriter groupCommit, SessionHistoryLoader histories, StoredPlanCache plans, CommitWitness? witness)
    : ISessionJournal
{
    public async ValueTask<AppendResult> AppendCommitAsync(SessionCommit commit)
    {
        var result = await groupCommit.AppendCommitAsync(commit);
        if (result.Outcome != AppendOutcome.Committed) return result;
        if (!commit.Events.IsEmpty) witness?.RecordHead(commit.Session, commit.Events[^1].EventId, isOwnCommit: true);

        // Lists then share the new session's plan instead of loading a second copy.
        if (commit.Plan is { } plan && SessionPlan.IsLarge(plan.Steps))
            plans.GetOrAddPlan(commit.Tenant, commit.Row.Static?.PlanDigest ?? plan.Digest, plan);
        return result;
    }

    public Task<SessionHistory?> LoadHistoryAsync(SessionId session) => histories.LoadHistoryAsync(session);

    public Task<long> GetLastSequenceAsync(SessionId session) => histories.GetLastSequenceAsync(session);
}
