using System.Text.Json.Serialization;

namespace Cavra.Actors.Assurance;

/// <summary>Evidence that a connector took what it had not taken before: its failures are closed.</summary>
/// <param name="EventId">What was told in the end: a schedule, an audit delivery or a health state.</param>
/// <param name="FailedDeliveryIds">Rows of the failed deliveries, newest first, at most <see cref="RecoveryRules.MostFailures"/>.</param>
/// <param name="RecoveredDeliveryId">The row of the delivery that succeeded.</param>
public sealed record ConnectorRecovery(
    string SchemaVersion,
    string Product,
    string RecoveryId,
    DateTimeOffset GeneratedAt,
    string GeneratedBy,
    string Provider,
    string Source,
    string EventId,
    int FailureCount,
    DateTimeOffset FirstFailedAt,
    DateTimeOffset LastFailedAt,
    ImmutableArray<string> FailedDeliveryIds,
    string RecoveredDeliveryId,
    ImmutableArray<string> Controls)
{
    /// <summary>Retries of audit deliveries: the acknowledgement that allowed the last one.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? AcknowledgementId { get; init; }

    /// <summary>Who was signed in and gave it.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? AcknowledgedBy { get; init; }
}

/// <summary>Which failures a delivery makes good. Pure.</summary>
public static class RecoveryRules
{
    /// <summary>Failures that are looked at; more of them in a row are counted as so many.</summary>
    public const int MostFailures = 100;

    /// <summary>Closes a provider's failures; null when there are none.</summary>
    /// <param name="earlier">Rows of earlier deliveries of the same to this provider, newest first.</param>
    /// <param name="source">What the deliveries were about, as their rows say it.</param>
    /// <param name="row">The row of the delivery that succeeded.</param>
    public static ConnectorRecovery? Close(
        string provider, IEnumerable<string> earlier, ConnectorDelivery delivery, string source, string row, string generatedBy,
        Acceptance? by = null)
    {
        var failures = earlier.Select(Read).TakeWhile(e => e.Failed.Contains(provider)).ToArray();
        if (failures.Length == 0) return null;
        return new(
            AssuranceNames.Schema(AssuranceNames.Recovery), AssuranceNames.Product, AssuranceNames.Fingerprint("gordrecovery-", row, provider),
            delivery.GeneratedAt, generatedBy, provider, source, delivery.EventId, failures.Length, failures[^1].At, failures[0].At,
            [.. failures.Select(f => f.Id)], row, ["closes-failures-that-a-delivery-made-good", "holds-no-connector-secrets"])
        {
            AcknowledgementId = by?.AcknowledgementId,
            AcknowledgedBy = by?.Subject,
        };
    }

    private static (string Id, DateTimeOffset At, ImmutableArray<string?> Failed) Read(string row)
    {
        using var json = JsonDocument.Parse(row);
        var fields = json.RootElement;
        return (
            fields.GetProperty("session_id").GetString()!, fields.GetProperty("created_at").GetDateTimeOffset(),
            [.. fields.GetProperty("failed_providers").EnumerateArray().Select(p => p.GetString())]);
    }
}
