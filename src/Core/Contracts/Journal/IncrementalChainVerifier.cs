using Cavra.Actors.Identity;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Journal;

/// <summary>
/// Verifies a session's hash chain one event at a time, starting from the first, so that a long session need not fit in memory.
/// </summary>
/// <param name="isArchived">
/// Whether retention may have removed the payloads of output events. The stored hashes of such events are trusted, and the chain continues
/// from them.
/// </param>
public sealed class IncrementalChainVerifier(TenantId tenant, SessionId session, bool isArchived = false)
{
    private ImmutableArray<byte> _previousHash = EventChain.ComputeGenesisHash(tenant, session);

    /// <summary>The ID of the last event processed.</summary>
    public long LastEventId { get; private set; }

    /// <summary>Verifies the next event. Returns null if the chain is still intact.</summary>
    public ChainBreak? VerifyNext(StoredEvent stored)
    {
        var expectedId = ++LastEventId;
        if (stored.EventId != expectedId)
            return new(
                expectedId,
                stored.EventId > expectedId ? $"event {expectedId} is missing" : $"found event {stored.EventId} where event {expectedId} was expected"
            );
        if (isArchived && IsOutputRemoved(stored))
        {
            _previousHash = stored.Hash;
            return null;
        }

        _previousHash = EventChain.ComputeNextHash(_previousHash, stored);
        return _previousHash.AsSpan().SequenceEqual(stored.Hash.AsSpan())
            ? null
            : new(expectedId, $"event {expectedId} was modified after it was written");
    }

    /// <summary>Returns true if retention removed the payload of this output event.</summary>
    public static bool IsOutputRemoved(StoredEvent stored) =>
        stored.EventType == EventTypes.StepOutput && stored.Payload.EndsWith(""" "removed" : true}""", StringComparison.Ordinal);

    /// <summary>
    /// Compares the last hash with the separately stored chain head. This detects truncation, because a truncated chain is still internally
    /// consistent.
    /// </summary>
    public ChainBreak? VerifyHead(ImmutableArray<byte> head) => head.AsSpan().SequenceEqual(_previousHash.AsSpan())
        ? null
        : new(LastEventId + 1, $"the run's latest recorded hash does not match event {LastEventId}: either later events are missing or the "
            + "recorded hash was modified");
}
