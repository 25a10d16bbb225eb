using System.Text.Json.Nodes;
using Cavra.Actors.Application.Assurance;
using Cavra.Actors.Assurance;
using Cavra.Actors.Identity;
using Cavra.Actors.Journal;

namespace Cavra.Actors.Grains.Assurance.Audits;

/// <summary>
/// Hosts the <see cref="AuditDeliveryState"/> of one delivery. The start of a retry is saved before anything is sent, so a repeated request
/// sends only once. The outcome is saved together with its evidence.
/// </summary>
[GrainType("auditdelivery")]
internal sealed class AuditDeliveryGrain(IAssuranceStore store, IAssuranceReader reader, IAssuranceConnectors connectors, TimeProvider time)
    : Grain,
        IAuditDelivery
{
    private readonly AssuranceService _assurance = new(store, reader, connectors, time);

    private AuditDeliveryState? _state;
    private long _version;

    private (TenantId Tenant, string Name) Key => AssuranceKey.Read(this.GetPrimaryKeyString());

    public override async Task OnActivateAsync(CancellationToken cancellationToken)
    {
        if (await _assurance.Store.Load(Key.Tenant, StoredState.AuditDelivery, Key.Name) is not { } stored) return;
        using var json = JsonDocument.Parse(stored.Json);
        (_state, _version) = (AssuranceJson.Read<AuditDeliveryState>(json.RootElement), stored.Version);
    }

    public async Task<AssuranceReply> Deliver(DeliverAudit command)
    {
        var (providers, no) = _assurance.Eligible(command.Order);
        if (no is not null) return no;
        if (_state is not null) return await Stored(_state);
        if (await _assurance.WithoutSchedule(Key.Tenant, command.Filter.ScheduleId) is { } unknown) return unknown;
        var now = _assurance.Now();
        var package = await AuditExport.Package(_assurance.Reader, Key.Tenant, command.AuditId, command.Request.GeneratedBy, command.Filter, now);
        var plan = AuditRules.Plan(Key.Name, package, command, providers, now);
        var delivery = await _assurance.Tell(providers, AssuranceEvents.Of(package, plan), command.Order);
        var (packageRow, planRow, deliveryRow) = (
            EvidenceRows.Of(package),
            EvidenceRows.Of(plan),
            Row(delivery, command.AuditId, command.Request.GeneratedBy, "")
        );
        var state = new AuditDeliveryState(Key.Name, package.AuditId, []).After(delivery, deliveryRow.Id);
        if (!await Save(state, command.Request, "assurance.audit_deliver", packageRow, planRow, deliveryRow)) return AssuranceService.Unavailable;
        return Answer(packageRow.Json, planRow.Json, deliveryRow.Json);
    }

    public async Task<AssuranceReply> Review(Actor actor, string provider, int failures, string state, string? traceId, string? acknowledgementId)
    {
        var by = acknowledgementId is null ? null : new Acceptance(acknowledgementId, actor.Subject);
        if (_state?.Settled(_assurance.Now()).Reviewed(provider, failures, state, by) is not { } after) return new(null);
        return await Save(after, new(actor, actor.Subject, traceId), "assurance.retry_" + state) ? new(null) : AssuranceService.Unavailable;
    }

    public async Task<AssuranceReply> Retry(AssuranceRequest request, string provider, int failures, DeliveryOrder order)
    {
        var only = order with { Providers = [provider] };
        if (_assurance.Eligible(only).No is not null)
            return Skipped("connector_config_not_configured");
        if (_state?.Settled(_assurance.Now()).Retrying(provider, failures, _assurance.Now()) is not { } begun)
            return Skipped("approval_pending");
        if (
            await Read<AuditPackage>(AssuranceNames.AuditPackage, begun.AuditId) is not { } package
            || await Read<AuditDeliveryPlan>(AssuranceNames.AuditDeliveryPlan, begun.DeliveryId) is not { } plan
        )
            return Skipped("audit_package_not_found");
        if (!await Save(begun, request, "assurance.retry_begin")) return AssuranceService.Unavailable;
        var delivery = await _assurance.Tell([provider], AssuranceEvents.Of(package, plan), only);
        var by = begun.Find(provider)!.AcceptedBy;
        var row = Row(delivery, begun.AuditId, request.GeneratedBy, provider, by);
        var recovered = await _assurance.Recovered(
            Key.Tenant, delivery, row, AssuranceNames.FromAudit, request.GeneratedBy, ("delivery_id", Key.Name), by);
        var closures = recovered.Select(r => EvidenceRows.Of(r, ("delivery_id", Key.Name), ("audit_id", begun.AuditId)));
        if (!await Save(begun.After(delivery, row.Id), request, "assurance.retry", [row, .. closures])) return AssuranceService.Unavailable;
        var result = WorkerRules.Result(
            null,
            AssuranceJson.Node(plan),
            AssuranceService.Row(EvidenceRows.Of(plan)),
            AssuranceJson.Node(delivery),
            AssuranceService.Row(row),
            null
        );
        result["recoveries"] = AssuranceService.Shown(recovered);
        return new(AssuranceJson.Text(result));
    }

    /// <summary>Rebuilds the reply from stored rows when a delivery request is repeated after a lost response.</summary>
    private async Task<AssuranceReply> Stored(AuditDeliveryState state)
    {
        var (package, plan) = (
            await Row(AssuranceNames.Metadata(AssuranceNames.AuditPackage), state.AuditId),
            await Row(AssuranceNames.Metadata(AssuranceNames.AuditDeliveryPlan), state.DeliveryId)
        );
        return Answer(package!, plan!, (await Row(AssuranceNames.Delivery, state.Providers[0].RecordId))!);
    }

    private static AssuranceReply Answer(string packageRow, string planRow, string deliveryRow)
    {
        var (package, plan, delivery) = (JsonNode.Parse(packageRow)!, JsonNode.Parse(planRow)!, JsonNode.Parse(deliveryRow)!);
        return new(AssuranceJson.Text(new JsonObject
        {
            ["audit_package"] = package["acknowledgement_audit_package"]!.DeepClone(),
            ["audit_metadata"] = package,
            ["delivery_plan"] = plan["acknowledgement_audit_delivery_plan"]!.DeepClone(),
            ["plan_metadata"] = plan,
            ["delivery"] = delivery["delivery"]!.DeepClone(),
            ["metadata"] = delivery,
            ["success"] = delivery["delivery_success"]!.DeepClone(),
        }));
    }

    private static AssuranceReply Skipped(string reason) => new(AssuranceJson.Text(WorkerRules.Result(null, null, null, null, null, reason)));

    /// <summary>Creates the evidence row for a delivery attempt.</summary>
    /// <param name="by">The acceptance that authorized a retry, or null for the first attempt.</param>
    private EvidenceRow Row(ConnectorDelivery delivery, string auditId, string generatedBy, string provider, Acceptance? by = null)
    {
        var id = AssuranceService.DeliveryRowId(Key.Name, delivery.GeneratedAt, provider);
        (string, string)[] about = [("delivery_id", Key.Name), ("audit_id", auditId)];
        if (by is not null) about = [.. about, ("retry_acknowledgement_id", by.AcknowledgementId), ("retry_accepted_by", by.Subject)];
        return EvidenceRows.Of(delivery, id, AssuranceNames.FromAudit, generatedBy, about);
    }

    private async Task<T?> Read<T>(string kind, string id)
        where T : class => await Row(AssuranceNames.Metadata(kind), id) is { } row ? EvidenceRows.Document<T>(kind, row) : null;

    private async Task<string?> Row(string metadataKind, string id)
    {
        var page = await _assurance.Reader.List(Key.Tenant, new() { Kinds = [metadataKind], Ids = [id] }, 1, 0, CancellationToken.None);
        return page.Rows is [var row] ? row : null;
    }

    private async Task<bool> Save(AuditDeliveryState state, AssuranceRequest request, string action, params EvidenceRow[] evidence)
    {
        var stored = new StoredState(StoredState.AuditDelivery, Key.Name, _version + 1, state.IsFailing, AssuranceJson.Text(state));
        if (
            await _assurance.Store.Save(
                stored,
                evidence,
                AssuranceService.Audit(request.Actor, _assurance.Now(), action, $"audit_delivery:{Key.Name}", request.TraceId)
            ) == AppendOutcome.Committed
        )
        {
            (_state, _version) = (state, stored.Version);
            return true;
        }

        // The stored state is unknown, so deactivate; the next activation reloads it.
        DeactivateOnIdle();
        return false;
    }
}
