using System.Text.Json.Nodes;
using Cavra.Actors.Assurance;
using Cavra.Actors.Identity;
using Cavra.Actors.Journal;
using Cavra.Actors.Queries;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Application.Assurance;

/// <summary>What the assurance grains share: whom they may tell, telling them with evidence, and keeping rows.</summary>
internal sealed class AssuranceService(IAssuranceStore store, IAssuranceReader reader, IAssuranceConnectors connectors, TimeProvider time)
{
    public IAssuranceStore Store => store;

    public IAssuranceReader Reader => reader;

    /// <summary>The time in the contract's milliseconds.</summary>
    public DateTimeOffset Now()
    {
        var now = time.GetUtcNow();
        return new DateTimeOffset(now.UtcTicks - (now.UtcTicks % TimeSpan.TicksPerMillisecond), TimeSpan.Zero);
    }

    /// <summary>Configured providers that an order asks for; or why there are none.</summary>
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

    /// <summary>The refusal of a schedule that nobody stored and nobody was ever notified of; null for every other.</summary>
    public async Task<AssuranceReply?> WithoutSchedule(TenantId tenant, string? schedule) =>
        schedule is null or DrillRules.DefaultSchedule || await store.Load(tenant, StoredState.DrillSchedule, schedule) is not null
            || await Any(tenant, AssuranceNames.NotificationPlan, "schedule_id", schedule)
                ? null
                : NoSchedule(schedule);

    /// <summary>Refuses a drill schedule that is not stored.</summary>
    public static AssuranceReply NoSchedule(string schedule) => AssuranceReply.No(ApiError.NotFound, $"Drill schedule {schedule} was not found.");

    /// <summary>Whether there is a row of some kind about something.</summary>
    public async Task<bool> Any(TenantId tenant, string kind, string field, string value)
    {
        var fields = ImmutableSortedDictionary<string, string>.Empty.Add(field, value);
        var filter = new EvidenceFilter { Kinds = [AssuranceNames.Metadata(kind)], Fields = fields };
        return (await reader.List(tenant, filter, 1, 0, CancellationToken.None)).Total > 0;
    }

    /// <summary>Tells providers; nobody is told of nothing.</summary>
    public async Task<ConnectorDelivery> Tell(ImmutableArray<string> providers, AssuranceEvent told, DeliveryOrder order)
    {
        var results = providers.IsEmpty ? [] : await connectors.Deliver(providers, told, order);
        return ConnectorDelivery.Of(told.EventType, told.EventId, Now(), results);
    }

    /// <summary>What a delivery made good, provider by provider. To be asked before its row is kept.</summary>
    /// <param name="row">Its row.</param>
    /// <param name="about">By which column earlier deliveries of the same are found; null for all of the source.</param>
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

    /// <summary>Recoveries for an answer.</summary>
    public static JsonArray Shown(ImmutableArray<ConnectorRecovery> recoveries) => new([.. recoveries.Select(AssuranceJson.Node)]);

    /// <summary>
    /// Keeps rows; null when they are there. That they were before is the repeat of a request whose first answer was lost: ids are made from its key.
    /// </summary>
    public async Task<AssuranceReply?> Keep(AuditEntry audit, params IReadOnlyList<EvidenceRow> rows) =>
        await store.Add(rows, audit) == AppendOutcome.Unavailable ? Unavailable : null;

    /// <summary>What is answered when nobody knows whether something was stored.</summary>
    public static AssuranceReply Unavailable { get; } = AssuranceReply.No(ApiError.Unavailable, "The record could not be saved. Try again.");

    public static AuditEntry Audit(Actor actor, DateTimeOffset now, string action, string about, string? traceId, string? detail = null) =>
        new(now, actor.Subject, actor.Tenant, action, about, "ok", actor.Ip, traceId, detail);

    /// <summary>Id of the row with a delivery's evidence.</summary>
    public static string DeliveryRowId(string about, DateTimeOffset now, string provider = "") =>
        AssuranceNames.Fingerprint("connector-delivery-", about, $"{now.UtcTicks}", provider);

    public static JsonNode? Row(EvidenceRow? row) => row is null ? null : JsonNode.Parse(row.Json);
}
