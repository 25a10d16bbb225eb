namespace Cavra.Actors.Assurance;

/// <summary>Evidence of a delivery to notification providers. It contains no request body, secrets or query strings.</summary>
/// <param name="EventId">The ID of the event's subject: a schedule, an audit delivery or a health state.</param>
/// <param name="Success">Whether every provider accepted the delivery.</param>
/// <param name="Deliveries">The result for each provider, in order.</param>
public sealed record ConnectorDelivery(
    string SchemaVersion,
    string Product,
    string EventType,
    string EventId,
    DateTimeOffset GeneratedAt,
    bool Success,
    ImmutableArray<ProviderDelivery> Deliveries
)
{
    /// <summary>Creates the evidence record from the per-provider results of sending an event.</summary>
    public static ConnectorDelivery FromResults(string eventType, string eventId, DateTimeOffset now, ImmutableArray<ProviderDelivery> deliveries) =>
        new("cavra.connector.delivery.v1", AssuranceNames.Product, eventType, eventId, now, deliveries.All(d => d.Success), deliveries);

    /// <summary>Returns the providers that the event was sent to.</summary>
    public ImmutableArray<string> GetProviders() => [.. Deliveries.Select(d => d.Provider).Distinct(StringComparer.Ordinal)];

    public ImmutableArray<string> GetFailedProviders() =>
        [.. Deliveries.Where(d => !d.Success).Select(d => d.Provider).Distinct(StringComparer.Ordinal)];
}

/// <summary>The result of all attempts to deliver to one provider.</summary>
/// <param name="StatusCode">The HTTP status code of the last response; null if there was no response.</param>
/// <param name="Error">The failure reason, with secrets removed; null on success.</param>
public sealed record ProviderDelivery(
    string Provider,
    bool Success,
    int? StatusCode,
    int AttemptCount,
    DateTimeOffset StartedAt,
    DateTimeOffset CompletedAt,
    string? Error,
    DeliveryRequest Request
);

/// <summary>The parts of a delivery's HTTP request that are safe to show.</summary>
public sealed record DeliveryRequest(string Method, string Url, ImmutableSortedDictionary<string, string> Headers);
