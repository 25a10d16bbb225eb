namespace Cavra.Actors.Storage.Notifications;

/// <summary>
/// Maps event types to the notification providers that subscribe to them. One outbox row is written per subscriber, so events without
/// subscribers cost nothing.
/// </summary>
public sealed class NotificationRoutingTable(ImmutableDictionary<string, ImmutableArray<string>> providersByEvent)
{
    /// <summary>A routing table without any subscribers.</summary>
    public static NotificationRoutingTable None { get; } = new(ImmutableDictionary<string, ImmutableArray<string>>.Empty);

    /// <summary>Returns the names of the providers that subscribe to an event type.</summary>
    public ImmutableArray<string> GetProviderNames(string eventType) => providersByEvent.TryGetValue(eventType, out var names) ? names : [];
}
