using Cavra.Actors.Identity;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Journal;

/// <summary>Follows a session's chain from its first event on, one event at a time: a long session need not be held whole.</summary>
/// <param name="tenant">The tenant.</param>
/// <param name="session">The session.</param>
/// <param name="isArchived">
/// Whether retention may have removed what output events held. Their hashes stand for them: the next event is hashed after the last of them.
/// </param>
public sealed class ChainWalk(TenantId tenant, SessionId session, bool isArchived = false)
{
    private ImmutableArray<byte> _previous = EventChain.Genesis(tenant, session);

    /// <summary>The number of the last event that was taken.</summary>
    public long Last { get; private set; }

    /// <summary>Takes the next event. Null while the chain holds.</summary>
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

    /// <summary>Whether retention removed what an output event held.</summary>
    public static bool IsRemoved(StoredEvent stored) =>
        stored.EventType == EventTypes.StepOutput && stored.Payload.EndsWith(""" "removed" : true}""", StringComparison.Ordinal);

    /// <summary>Holds the end against the head that is kept elsewhere: a chain that was cut off holds in itself.</summary>
    public ChainBreak? End(ImmutableArray<byte> head) => head.AsSpan().SequenceEqual(_previous.AsSpan())
        ? null
        : new(Last + 1, $"the run's latest recorded hash does not match event {Last}: either later events are missing or the "
            + "recorded hash was modified");
}
