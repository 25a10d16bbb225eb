using Cavra.Actors.Identity;

namespace Cavra.Actors.Evidence.Anchors;

/// <summary>The head of a session's hash chain at a specific event.</summary>
/// <param name="Hash">The event's chain hash, which covers that event and all earlier events.</param>
public readonly record struct AnchoredHead(SessionId Session, long EventId, ImmutableArray<byte> Hash)
{
    /// <summary>Compares the session, the event ID and the contents of the hash.</summary>
    public bool Equals(AnchoredHead other) =>
        Session == other.Session && EventId == other.EventId && Hash.AsSpan().SequenceEqual(other.Hash.AsSpan());

    /// <inheritdoc/>
    public override int GetHashCode() => HashCode.Combine(Session, EventId);
}
