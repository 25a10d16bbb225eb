using System.Text.Json.Nodes;
using Cavra.Actors.Application.Assurance;
using Cavra.Actors.Assurance;
using Cavra.Actors.Identity;

namespace Cavra.Actors.Grains.Assurance.Workers;

/// <summary>Loads the stored runs, retry plans and failed deliveries from which the audit worker's health is evaluated.</summary>
internal static class AuditWorkerHealthReader
{
    private const int MaxRows = 10;

    public static async Task<RetryWorkerHealthInput> LoadFactsAsync(AssuranceService assurance, TenantId tenant)
    {
        var runs = await assurance.Reader.ListEvidenceAsync(
            tenant,
            new() { Kinds = [AssuranceNames.GetMetadataKind(AssuranceNames.WorkerRun)] },
            MaxRows,
            0,
            CancellationToken.None
        );
        var plans = await assurance.Reader.ListEvidenceAsync(
            tenant,
            new() { Kinds = [AssuranceNames.GetMetadataKind(AssuranceNames.RetryPlan)] },
            1,
            0,
            CancellationToken.None
        );
        var failing = ParseDeliveryStates(
            await assurance.Store.ListActiveOrChangedStatesAsync(tenant, StoredAssuranceState.AuditDelivery, DateTimeOffset.MaxValue));
        var failures = failing.IsEmpty
            ? []
            : (
                await assurance.Reader.ListEvidenceAsync(
                    tenant,
                    new()
                    {
                        Kinds = [AssuranceNames.DeliveryMetadataKind],
                        Ids =
                        [
                            .. failing.SelectMany(f => f.Providers).Where(p => p.IsFailing).Select(p => p.RecordId).Distinct(StringComparer.Ordinal),
                        ],
                    },
                    MaxRows,
                    0,
                    CancellationToken.None
                )
            ).Rows;
        return new RetryWorkerHealthInput
        {
            RunCount = runs.Total,
            RetryPlanCount = plans.Total,
            LatestRun = runs.Rows.IsEmpty ? null : EvidenceRowMapper.ReadDocument<WorkerRun>(AssuranceNames.WorkerRun, runs.Rows[0]),
            LatestPlan = plans.Rows.IsEmpty ? null : EvidenceRowMapper.ReadDocument<RetryPlan>(AssuranceNames.RetryPlan, plans.Rows[0]),
            FailingDeliveries = failing,
            FailureRows = [.. failures.Select(RedactProviderUrls)],
            RunRows = [.. runs.Rows.Select(RedactProviderUrls)],
        };
    }

    /// <summary>Returns the providers that accepted an alert for this health state, each with the time of its latest delivery.</summary>
    public static async Task<IEnumerable<ToldProvider>> ListNotifiedProvidersAsync(IAssuranceReader reader, TenantId tenant, string healthId)
    {
        var fields = ImmutableSortedDictionary<string, string>
            .Empty.Add("connector_delivery_source", AssuranceNames.HealthAlertSource)
            .Add("health_id", healthId);
        var page = await reader.ListEvidenceAsync(
            tenant, new() { Kinds = [AssuranceNames.DeliveryMetadataKind], Fields = fields }, 200, 0, CancellationToken.None);
        return from row in page.Rows
               let json = ParseJsonElement(row)
               let failed = json.GetProperty("failed_providers").EnumerateArray().Select(p => p.GetString()).ToArray()
               from provider in json.GetProperty("providers").EnumerateArray().Select(p => p.GetString()!)
               where !failed.Contains(provider)
               group json.GetProperty("created_at").GetDateTimeOffset() by provider into times
               select new ToldProvider(times.Key, times.Max());
    }

    public static ImmutableArray<AuditDeliveryState> ParseDeliveryStates(ImmutableArray<string> stored) =>
        [.. stored.Select(s => AssuranceJsonSerializer.Deserialize<AuditDeliveryState>(ParseJsonElement(s)))];

    /// <summary>
    /// Removes provider URLs from a row. The row is included in notifications, and one provider must not learn the URLs of the others.
    /// </summary>
    private static JsonElement RedactProviderUrls(string row)
    {
        var json = JsonNode.Parse(row)!;
        SensitiveDataGuard.RedactProviderAddresses(json);
        return JsonSerializer.SerializeToElement(json);
    }

    private static JsonElement ParseJsonElement(string json)
    {
        using var document = JsonDocument.Parse(json);
        return document.RootElement.Clone();
    }
}
