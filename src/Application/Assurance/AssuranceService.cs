using System.Text.Json.Nodes;
using Cavra.Actors.Assurance;
using Cavra.Actors.Identity;
using Cavra.Actors.Journal;
using Cavra.Actors.Queries;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Application.Assurance;

/// <summary>
/// Operations shared by the assurance grains: selecting notification providers, delivering events to them, and storing evidence rows.
/// </summary>
internal sealed class AssuranceService(IAssuranceStore store, IAssuranceReader reader, IAssuranceConnectors connectors, TimeProvider time)
{
    public IAssuranceStore Store => store;

    public IAssuranceReader Reader => reader;

    /// <summary>Returns the current time truncated to milliseconds, which is the precision of the API contract.</summary>
    public DateTimeOffset Now()
    {
        var now = time.GetUtcNow();
        return new DateTimeOffset(now.UtcTicks - (now.UtcTicks % TimeSpan.TicksPerMillisecond), TimeSpan.Zero);
    }

    /// <summary>Returns the configured providers that a delivery order requests, or a refusal if there are none.</summary>
    public (ImmutableArray<string> Providers, AssuranceReply? No) Eligible(DeliveryOrder order)
    {
        if (connectors.Providers.IsEmpty)
            return ([], AssuranceReply.No(ApiError.ValidationFailed, "connector config is not configured: no connector has assurance: true"));
        ImmutableArray<string> eligible = [.. connectors.Providers.Where(p => order.Providers.IsEmpty || order.Providers.Contains(p))];
        return eligible.IsEmpty
            ? (
                [],
                AssuranceReply.No(
                    ApiError.ValidationFailed,
                    $"provider {string.Join(", ", order.Providers)} is not configured; configured: {string.Join(", ", connectors.Providers)}"
                )
            )
            : (eligible, null);
    }

    /// <summary>Returns a not-found refusal if the drill schedule is not stored and has no notification history; otherwise null.</summary>
    public async Task<AssuranceReply?> WithoutSchedule(TenantId tenant, string? schedule) =>
        schedule is null or DrillRules.DefaultSchedule || await store.Load(tenant, StoredState.DrillSchedule, schedule) is not null
            || await Any(tenant, AssuranceNames.NotificationPlan, "schedule_id", schedule)
                ? null
                : NoSchedule(schedule);

    public static AssuranceReply NoSchedule(string schedule) => AssuranceReply.No(ApiError.NotFound, $"Drill schedule {schedule} was not found.");

    /// <summary>Returns whether an evidence row of the given kind has the given field value.</summary>
    public async Task<bool> Any(TenantId tenant, string kind, string field, string value)
    {
        var fields = ImmutableSortedDictionary<string, string>.Empty.Add(field, value);
        var filter = new EvidenceFilter { Kinds = [AssuranceNames.Metadata(kind)], Fields = fields };
        return (await reader.List(tenant, filter, 1, 0, CancellationToken.None)).Total > 0;
    }

    /// <summary>Delivers an event to the providers and returns the results. Sends nothing if the list is empty.</summary>
    public async Task<ConnectorDelivery> Tell(ImmutableArray<string> providers, AssuranceEvent told, DeliveryOrder order)
    {
        var results = providers.IsEmpty ? [] : await connectors.Deliver(providers, told, order);
        return ConnectorDelivery.Of(told.EventType, told.EventId, Now(), results);
    }

    /// <summary>
    /// Returns, for each provider, the earlier failed deliveries that this delivery recovers. Call this before the delivery's row is
    /// stored.
    /// </summary>
    /// <param name="row">The delivery's evidence row.</param>
    /// <param name="about">
    /// The field and value that identify earlier deliveries on the same subject, or null to match all deliveries of the source.
    /// </param>
    public async Task<ImmutableArray<ConnectorRecovery>> Recovered(
        TenantId tenant, ConnectorDelivery delivery, EvidenceRow row, string source, string generatedBy, (string Name, string Id)? about,
        Acceptance? by = null)
    {
        var recovered = ImmutableArray.CreateBuilder<ConnectorRecovery>();
        var fields = ImmutableSortedDictionary<string, string>.Empty.Add("connector_delivery_source", source);
        if (about is (var name, var id)) fields = fields.Add(name, id);
        foreach (var provider in delivery.To().Except(delivery.Failed()))
        {
            var filter = new EvidenceFilter { Kinds = [AssuranceNames.Delivery], Provider = provider, Fields = fields };
            var earlier = await reader.List(tenant, filter, RecoveryRules.MostFailures, 0, CancellationToken.None);
            if (RecoveryRules.Close(provider, earlier.Rows, delivery, source, row.Id, generatedBy, by) is { } closed) recovered.Add(closed);
        }

        return recovered.DrainToImmutable();
    }

    public static JsonArray Shown(ImmutableArray<ConnectorRecovery> recoveries) => new([.. recoveries.Select(AssuranceJson.Node)]);

    /// <summary>
    /// Stores evidence rows. Returns null on success, or an unavailable reply. Rows that already exist count as success: their IDs derive
    /// from the idempotency key, so the request is a retry after a lost response.
    /// </summary>
    public async Task<AssuranceReply?> Keep(AuditEntry audit, params IReadOnlyList<EvidenceRow> rows) =>
        await store.Add(rows, audit) == AppendOutcome.Unavailable ? Unavailable : null;

    /// <summary>The reply for a write that the store did not confirm.</summary>
    public static AssuranceReply Unavailable { get; } = AssuranceReply.No(ApiError.Unavailable, "The record could not be saved. Try again.");

    public static AuditEntry Audit(Actor actor, DateTimeOffset now, string action, string about, string? traceId, string? detail = null) =>
        new(now, actor.Subject, actor.Tenant, action, about, "ok", actor.Ip, traceId, detail);

    /// <summary>Returns the ID of the evidence row for a delivery.</summary>
    public static string DeliveryRowId(string about, DateTimeOffset now, string provider = "") =>
        AssuranceNames.Fingerprint("connector-delivery-", about, $"{now.UtcTicks}", provider);

    public static JsonNode? Row(EvidenceRow? row) => row is null ? null : JsonNode.Parse(row.Json);
}
