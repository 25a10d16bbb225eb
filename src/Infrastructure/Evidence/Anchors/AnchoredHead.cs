using Cavra.Actors.Identity;

namespace Cavra.Actors.Evidence.Anchors;

/// <summary>The head of a session's hash chain at some event: the hash covers that event and all before it.</summary>
/// <param name="Session">The session.</param>
/// <param name="EventId">The event.</param>
/// <param name="Hash">Its hash.</param>
public readonly record struct AnchoredHead(SessionId Session, long EventId, ImmutableArray<byte> Hash)
{
    /// <summary>Same session, event and hash.</summary>
    public bool Equals(AnchoredHead other) =>
        Session == other.Session && EventId == other.EventId && Hash.AsSpan().SequenceEqual(other.Hash.AsSpan());

    /// <inheritdoc/>
    public override int GetHashCode() => HashCode.Combine(Session, EventId);
}
