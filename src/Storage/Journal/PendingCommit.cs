using System.Runtime.InteropServices;
using Cavra.Actors.Journal;
using Cavra.Actors.Operations;

namespace Cavra.Actors.Storage.Journal;

/// <summary>An append on its way, from the caller's hand to its outcome.</summary>
internal sealed class PendingCommit
{
    private readonly TaskCompletionSource<AppendResult> _outcome = new(TaskCreationOptions.RunContinuationsAsynchronously);

    internal PendingCommit(SessionCommit commit, long expiresAt, int formatLevel)
    {
        Commit = commit;
        UsesHead = SharesRows = formatLevel >= FormatLevel.Sixth;
        ExpiresAt = expiresAt;
        NewSeq = commit.ExpectedSeq + commit.Events.Length;
        HeadHash = commit.Events.IsEmpty ? null : ImmutableCollectionsMarshal.AsArray(commit.Events[^1].Hash);
        foreach (var stored in commit.Events) PayloadBytes += stored.Payload.Length;
    }

    internal SessionCommit Commit { get; }

    internal long NewSeq { get; }

    /// <summary>Hash of the last event: by it an append whose answer was lost is recognised. Null without events.</summary>
    internal byte[]? HeadHash { get; }

    internal long PayloadBytes { get; }

    /// <summary>Timestamp of the clock at which the caller is told that the database is unavailable.</summary>
    internal long ExpiresAt { get; }

    internal bool IsCreate => Commit.ExpectedSeq == 0;

    /// <summary>Whether its events may share rows.</summary>
    internal bool SharesRows { get; }

    /// <summary>
    /// Whether its fence is the session's head and not its row. A session keeps the fence that it was created with; an append that tried the other
    /// one loses, and is sent again (<see cref="LostCommits"/>).
    /// </summary>
    internal bool UsesHead { get; set; }

    /// <summary>Whether the session has a head afterwards.</summary>
    internal bool KeepsHead => UsesHead && Commit.Row.Live;

    /// <summary>True once it was sent and the answer was lost: it may have been kept.</summary>
    internal bool InDoubt { get; set; }

    /// <summary>How often it met other transactions.</summary>
    internal int Collisions { get; set; }

    internal Task<AppendResult> Outcome => _outcome.Task;

    /// <summary>How it ended, once it has; null after an error of ours.</summary>
    internal AppendOutcome? Known { get; private set; }

    internal bool Complete(AppendResult result)
    {
        Known ??= result.Outcome;
        return _outcome.TrySetResult(result);
    }

    internal bool Fail(Exception error) => _outcome.TrySetException(error);
}
