using System.Text.Json.Serialization;

namespace Cavra.Actors.Assurance;

/// <summary>Evidence that a provider accepted a previously failing delivery, which closes the earlier failures.</summary>
/// <param name="EventId">The ID of the delivered event's subject: a schedule, an audit delivery or a health state.</param>
/// <param name="FailedDeliveryIds">
/// The row IDs of the failed deliveries, newest first, up to <see cref="DeliveryRecoveryBuilder.MaxFailures"/>.
/// </param>
/// <param name="RecoveredDeliveryId">The row ID of the successful delivery.</param>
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
    /// <summary>For a retried audit delivery, the acknowledgement that allowed the last retry.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? AcknowledgementId { get; init; }

    /// <summary>The signed-in user who accepted that retry.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? AcknowledgedBy { get; init; }
}

/// <summary>Determines which earlier failures a successful delivery resolves. All methods are pure.</summary>
public static class DeliveryRecoveryBuilder
{
    /// <summary>The maximum number of consecutive failures examined. Longer sequences are reported as this number.</summary>
    public const int MaxFailures = 100;

    /// <summary>Builds the recovery record that closes a provider's consecutive failures. Returns null if there were no failures.</summary>
    /// <param name="earlierRows">The JSON rows of earlier deliveries of the same event to this provider, newest first.</param>
    /// <param name="source">The <c>connector_delivery_source</c> of the deliveries.</param>
    /// <param name="rowId">The row ID of the successful delivery.</param>
    public static ConnectorRecovery? BuildRecovery(
        string provider, IEnumerable<string> earlierRows, ConnectorDelivery delivery, string source, string rowId, string generatedBy,
        Acceptance? acceptance = null)
    {
        var failures = earlierRows.Select(ParseDeliveryRow).TakeWhile(e => e.Failed.Contains(provider)).ToArray();
        if (failures.Length == 0) return null;
        return new(
            AssuranceNames.GetSchemaVersion(AssuranceNames.Recovery), AssuranceNames.Product,
            AssuranceNames.CreateDeterministicId("gordrecovery-", rowId, provider),
            delivery.GeneratedAt, generatedBy, provider, source, delivery.EventId, failures.Length, failures[^1].At, failures[0].At,
            [.. failures.Select(f => f.Id)], rowId, ["closes-failures-that-a-delivery-made-good", "holds-no-connector-secrets"])
        {
            AcknowledgementId = acceptance?.AcknowledgementId,
            AcknowledgedBy = acceptance?.Subject,
        };
    }

    private static (string Id, DateTimeOffset At, ImmutableArray<string?> Failed) ParseDeliveryRow(string row)
    {
        using var json = JsonDocument.Parse(row);
        var fields = json.RootElement;
        return (
            fields.GetProperty("session_id").GetString()!, fields.GetProperty("created_at").GetDateTimeOffset(),
            [.. fields.GetProperty("failed_providers").EnumerateArray().Select(p => p.GetString())]);
    }
}
