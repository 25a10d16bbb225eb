using Cavra.Actors.Domain.Journal;
using Cavra.Actors.Identity;
using Cavra.Actors.Journal;
using Cavra.Actors.Sessions;
using Cavra.Actors.Storage.Sessions;

namespace Cavra.Actors.Storage.Journal;

/// <summary>Stores session events in PostgreSQL.</summary>
internal sealed class SessionJournal(GroupCommitWriter groupCommit, SessionHistoryLoader histories, StoredPlanCache plans) : ISessionJournal
{
    public ValueTask<AppendResult> AppendCommitAsync(SessionCommit commit) =>
        new(commit.Plan is { } plan && SessionPlan.IsLarge(plan.Steps)
            ? AppendAndCachePlanAsync(commit, plan)
            : groupCommit.AppendCommitAsync(commit));

    public Task<SessionHistory?> LoadHistoryAsync(SessionId session) => histories.LoadHistoryAsync(session);

    public Task<long> GetLastSequenceAsync(SessionId session) => histories.GetLastSequenceAsync(session);

    // Lists then share the new session's plan instead of loading a second copy.
    private async Task<AppendResult> AppendAndCachePlanAsync(SessionCommit commit, SessionPlan plan)
    {
        var result = await groupCommit.AppendCommitAsync(commit);
        if (result.Outcome == AppendOutcome.Committed) plans.GetOrAddPlan(commit.Tenant, commit.Row.Static?.PlanDigest ?? plan.Digest, plan);
        return result;
    }
}
