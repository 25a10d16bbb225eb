using Cavra.Actors.Domain.Journal;

namespace Cavra.Actors.Storage.Notifications;

/// <summary>
/// Maps event types to the notification providers that subscribe to them. One outbox row is written per subscriber, so events without
/// subscribers cost nothing.
/// </summary>
public sealed class NotificationRoutingTable(ImmutableDictionary<string, ImmutableArray<string>> providersByEvent)
{
    /// <summary>A routing table without any subscribers.</summary>
    public static NotificationRoutingTable None { get; } = new(ImmutableDictionary<string, ImmutableArray<string>>.Empty);

    /// <summary>The names of the providers that keep an incident open until it is resolved.</summary>
    public ImmutableArray<string> IncidentTrackers { get; init; } = [];

    /// <summary>Returns the names of the providers that receive a notification, each once.</summary>
    public ImmutableArray<string> GetProviderNames(OutboxRow row)
    {
        var names = GetSubscribers(row.EventType);
        if (row.AlsoSentAs is { } other) names = [.. names.Union(GetSubscribers(other), StringComparer.Ordinal)];
        if (row.Resolves.IsEmpty) return names;
        var trackers = IncidentTrackers.Where(name => row.Resolves.Any(type => GetSubscribers(type).Contains(name, StringComparer.Ordinal)));
        return [.. names.Union(trackers, StringComparer.Ordinal)];
    }

    private ImmutableArray<string> GetSubscribers(string eventType) => providersByEvent.TryGetValue(eventType, out var names) ? names : [];
}
