namespace Cavra.Actors.Storage.Notifications;

/// <summary>
/// Which connectors are told of which event types. A row is written for each of them and for nobody else: what no connector takes costs nothing.
/// </summary>
public sealed class NoticeRouting(ImmutableDictionary<string, ImmutableArray<string>> connectorsByEvent)
{
    /// <summary>Nobody is told of anything.</summary>
    public static NoticeRouting None { get; } = new(ImmutableDictionary<string, ImmutableArray<string>>.Empty);

    /// <summary>The names of the connectors that take an event type.</summary>
    public ImmutableArray<string> For(string eventType) => connectorsByEvent.TryGetValue(eventType, out var names) ? names : [];
}
