using System.Text.Json.Nodes;
using Cavra.Actors.Application.Assurance;
using Cavra.Actors.Assurance;
using Cavra.Actors.Identity;

namespace Cavra.Actors.Grains.Assurance.Workers;

/// <summary>Loads the stored runs, retry plans and failed deliveries from which the audit worker's health is evaluated.</summary>
internal static class HealthFacts
{
    private const int MostRows = 10;

    public static async Task<WorkerFacts> Of(AssuranceService assurance, TenantId tenant)
    {
        var runs = await assurance.Reader.List(
            tenant,
            new() { Kinds = [AssuranceNames.Metadata(AssuranceNames.WorkerRun)] },
            MostRows,
            0,
            CancellationToken.None
        );
        var plans = await assurance.Reader.List(
            tenant,
            new() { Kinds = [AssuranceNames.Metadata(AssuranceNames.RetryPlan)] },
            1,
            0,
            CancellationToken.None
        );
        var failing = States(await assurance.Store.Live(tenant, StoredState.AuditDelivery, DateTimeOffset.MaxValue));
        var failures = failing.IsEmpty
            ? []
            : (
                await assurance.Reader.List(
                    tenant,
                    new()
                    {
                        Kinds = [AssuranceNames.Delivery],
                        Ids =
                        [
                            .. failing.SelectMany(f => f.Providers).Where(p => p.IsFailing).Select(p => p.RecordId).Distinct(StringComparer.Ordinal),
                        ],
                    },
                    MostRows,
                    0,
                    CancellationToken.None
                )
            ).Rows;
        return new WorkerFacts
        {
            RunCount = runs.Total,
            RetryPlanCount = plans.Total,
            LatestRun = runs.Rows.IsEmpty ? null : EvidenceRows.Document<WorkerRun>(AssuranceNames.WorkerRun, runs.Rows[0]),
            LatestPlan = plans.Rows.IsEmpty ? null : EvidenceRows.Document<RetryPlan>(AssuranceNames.RetryPlan, plans.Rows[0]),
            Failing = failing,
            FailureRows = [.. failures.Select(WithoutAddresses)],
            RunRows = [.. runs.Rows.Select(WithoutAddresses)],
        };
    }

    /// <summary>Returns the providers that accepted an alert for this health state, each with the time of its latest delivery.</summary>
    public static async Task<IEnumerable<ToldProvider>> Told(IAssuranceReader reader, TenantId tenant, string healthId)
    {
        var fields = ImmutableSortedDictionary<string, string>
            .Empty.Add("connector_delivery_source", AssuranceNames.FromHealthAlert)
            .Add("health_id", healthId);
        var page = await reader.List(tenant, new() { Kinds = [AssuranceNames.Delivery], Fields = fields }, 200, 0, CancellationToken.None);
        return from row in page.Rows
               let json = Element(row)
               let failed = json.GetProperty("failed_providers").EnumerateArray().Select(p => p.GetString()).ToArray()
               from provider in json.GetProperty("providers").EnumerateArray().Select(p => p.GetString()!)
               where !failed.Contains(provider)
               group json.GetProperty("created_at").GetDateTimeOffset() by provider into times
               select new ToldProvider(times.Key, times.Max());
    }

    public static ImmutableArray<AuditDeliveryState> States(ImmutableArray<string> stored) =>
        [.. stored.Select(s => AssuranceJson.Read<AuditDeliveryState>(Element(s)))];

    /// <summary>
    /// Removes provider URLs from a row. The row is included in notifications, and one provider must not learn the URLs of the others.
    /// </summary>
    private static JsonElement WithoutAddresses(string row)
    {
        var json = JsonNode.Parse(row)!;
        PublicScreen.HideAddresses(json);
        return JsonSerializer.SerializeToElement(json);
    }

    private static JsonElement Element(string json)
    {
        using var document = JsonDocument.Parse(json);
        return document.RootElement.Clone();
    }
}
