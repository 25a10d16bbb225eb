namespace Cavra.Actors.Assurance;

/// <summary>Evidence of a delivery to connectors. Holds no body, no secret and no query.</summary>
/// <param name="EventId">What it told of: a schedule, an audit delivery or a health state.</param>
/// <param name="Success">Everybody took it.</param>
/// <param name="Deliveries">By provider, in order.</param>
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
    /// <summary>Evidence of what became of an event.</summary>
    public static ConnectorDelivery Of(string eventType, string eventId, DateTimeOffset now, ImmutableArray<ProviderDelivery> deliveries) =>
        new("cavra.connector.delivery.v1", AssuranceNames.Product, eventType, eventId, now, deliveries.All(d => d.Success), deliveries);

    /// <summary>Providers that it went to.</summary>
    public ImmutableArray<string> To() => [.. Deliveries.Select(d => d.Provider).Distinct(StringComparer.Ordinal)];

    /// <summary>Providers that did not take it.</summary>
    public ImmutableArray<string> Failed() => [.. Deliveries.Where(d => !d.Success).Select(d => d.Provider).Distinct(StringComparer.Ordinal)];
}

/// <summary>What became of the attempts at one connector.</summary>
/// <param name="StatusCode">Of the last answer; null when there was none.</param>
/// <param name="Error">Why it failed, without secrets; null on success.</param>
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

/// <summary>The request as far as it may be shown.</summary>
public sealed record DeliveryRequest(string Method, string Url, ImmutableSortedDictionary<string, string> Headers);
