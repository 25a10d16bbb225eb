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
public sealed class ChainWalk(TenantId tenant, SessionId session, bool isArchived = false)
{
    private ImmutableArray<byte> _previous = EventChain.Genesis(tenant, session);

    /// <summary>The ID of the last event processed.</summary>
    public long Last { get; private set; }

    /// <summary>Verifies the next event. Returns null if the chain is still intact.</summary>
    public ChainBreak? Take(StoredEvent stored)
    {
        var expected = ++Last;
        if (stored.EventId != expected)
            return new(
                expected,
                stored.EventId > expected ? $"event {expected} is missing" : $"found event {stored.EventId} where event {expected} was expected"
            );
        if (isArchived && IsRemoved(stored))
        {
            _previous = stored.Hash;
            return null;
        }

        _previous = EventChain.Next(_previous, stored);
        return _previous.AsSpan().SequenceEqual(stored.Hash.AsSpan()) ? null : new(expected, $"event {expected} was modified after it was written");
    }

    /// <summary>Returns true if retention removed the payload of this output event.</summary>
    public static bool IsRemoved(StoredEvent stored) =>
        stored.EventType == EventTypes.StepOutput && stored.Payload.EndsWith(""" "removed" : true}""", StringComparison.Ordinal);

    /// <summary>
    /// Compares the last hash with the separately stored chain head. This detects truncation, because a truncated chain is still internally
    /// consistent.
    /// </summary>
    public ChainBreak? End(ImmutableArray<byte> head) => head.AsSpan().SequenceEqual(_previous.AsSpan())
        ? null
        : new(Last + 1, $"the run's latest recorded hash does not match event {Last}: either later events are missing or the "
            + "recorded hash was modified");
}
