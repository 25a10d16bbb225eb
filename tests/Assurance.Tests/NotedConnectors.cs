using System.Collections.Concurrent;

namespace Cavra.Actors.Assurance;

/// <summary>A notifier that records events and reports a configurable delivery result.</summary>
internal sealed class NotedConnectors(TimeProvider time) : IAssuranceNotifier
{
    public ConcurrentQueue<(string Provider, AssuranceEvent Event)> Told { get; } = new();

    public bool Answers { get; set; } = true;

    public ImmutableArray<string> Providers { get; } = ["slack"];

    public Task<ImmutableArray<ProviderDelivery>> DeliverEventAsync(
        ImmutableArray<string> providers, AssuranceEvent assuranceEvent, DeliveryOrder order)
    {
        var at = time.GetUtcNow();
        foreach (var provider in providers)
            Told.Enqueue((provider, assuranceEvent));
        return Task.FromResult<ImmutableArray<ProviderDelivery>>([
            .. providers.Select(p => new ProviderDelivery(
                p,
                Answers,
                Answers ? 200 : 503,
                1,
                at,
                at,
                Answers ? null : "HTTP 503",
                new("POST", "http://slack.test", ImmutableSortedDictionary<string, string>.Empty)
            )),
        ]);
    }
}
