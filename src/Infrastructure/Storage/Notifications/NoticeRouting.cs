namespace Cavra.Actors.Storage.Notifications;

/// <summary>
/// Maps event types to the notification providers that subscribe to them. One outbox row is written per subscriber, so events without
/// subscribers cost nothing.
/// </summary>
public sealed class NoticeRouting(ImmutableDictionary<string, ImmutableArray<string>> connectorsByEvent)
{
    /// <summary>A routing table without any subscribers.</summary>
    public static NoticeRouting None { get; } = new(ImmutableDictionary<string, ImmutableArray<string>>.Empty);

    /// <summary>Returns the names of the providers that subscribe to an event type.</summary>
    public ImmutableArray<string> For(string eventType) => connectorsByEvent.TryGetValue(eventType, out var names) ? names : [];
}
