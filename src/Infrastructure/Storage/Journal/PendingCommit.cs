using System.Runtime.InteropServices;
using Cavra.Actors.Access;
using Cavra.Actors.Domain.Journal;
using Cavra.Actors.Journal;

namespace Cavra.Actors.Storage.Journal;

/// <summary>Tracks a journal append from submission until its result is known.</summary>
internal sealed class PendingCommit
{
    private readonly TaskCompletionSource<AppendResult> _outcome = new(TaskCreationOptions.RunContinuationsAsynchronously);

    internal PendingCommit(SessionCommit commit, long expiresAt)
    {
        Commit = commit;
        ScopeId = commit.Plan is { } plan ? AccessScope.ForPlan(plan).ComputeId() : null;
        ExpiresAt = expiresAt;
        NewSeq = commit.ExpectedSeq + commit.Events.Length;
        HeadHash = commit.Events.IsEmpty ? null : ImmutableCollectionsMarshal.AsArray(commit.Events[^1].Hash);
        foreach (var stored in commit.Events) PayloadBytes += stored.Payload.Length;
    }

    internal SessionCommit Commit { get; }

    /// <summary>The access scope of a new run.</summary>
    internal long? ScopeId { get; }

    internal long NewSeq { get; }

    /// <summary>The hash of the last event, used to recognize an append whose response was lost. Null if the append has no events.</summary>
    internal byte[]? HeadHash { get; }

    internal long PayloadBytes { get; }

    /// <summary>The clock timestamp after which the append fails because the database is unavailable.</summary>
    internal long ExpiresAt { get; }

    internal bool IsCreate => Commit.ExpectedSeq == 0;

    /// <summary>Whether the append was sent but the response was lost, so it may already be committed.</summary>
    internal bool IsInDoubt { get; set; }

    /// <summary>The number of times that the append conflicted with a concurrent transaction.</summary>
    internal int CollisionCount { get; set; }

    internal Task<AppendResult> Completion => _outcome.Task;

    /// <summary>The outcome of the append, or null while it is pending or if it failed with an internal error.</summary>
    internal AppendOutcome? FinalOutcome { get; private set; }

    internal bool TrySetResult(AppendResult result)
    {
        FinalOutcome ??= result.Outcome;
        return _outcome.TrySetResult(result);
    }

    internal bool TrySetException(Exception error) => _outcome.TrySetException(error);
}
