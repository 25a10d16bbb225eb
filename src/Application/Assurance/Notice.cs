using System.Text.Json.Nodes;
using Cavra.Actors.Assurance;
using Cavra.Actors.Identity;
using Cavra.Actors.Queries;

namespace Cavra.Actors.Application.Assurance;

/// <summary>A planned notification about an upcoming drill or about the health of the audit retry worker.</summary>
/// <param name="Source">The delivery source name that is recorded in the evidence.</param>
/// <param name="GeneratedBy">Who generated the plan.</param>
/// <param name="Plan">The plan's evidence row.</param>
/// <param name="Providers">The providers that the plan selected.</param>
/// <param name="Told">The event to deliver.</param>
/// <param name="About">The field name and ID by which the related evidence rows are found.</param>
internal sealed record Notice(
    string Source, string PlanId, string GeneratedBy, EvidenceRow Plan, ImmutableArray<string> Providers, AssuranceEvent Told,
    (string Name, string Id) About)
{
    /// <summary>
    /// Whether a successful delivery recovers only earlier failures on the same subject. If false, it recovers all earlier failures of the
    /// source.
    /// </summary>
    public bool RecoversItsOwn { get; init; }

    /// <summary>Delivers the event to the providers, then stores the plan, the delivery results and any recoveries as evidence.</summary>
    /// <param name="answer">The response to add the results to. It already contains the subject and the plan.</param>
    public async Task<AssuranceReply> Send(AssuranceService assurance, TenantId tenant, DeliveryOrder order, AuditEntry audit, JsonObject answer)
    {
        var delivery = await assurance.Tell(Providers, Told, order);
        var row = delivery.Deliveries.IsEmpty
            ? null
            : EvidenceRows.Of(delivery, AssuranceService.DeliveryRowId(PlanId, audit.At), Source, GeneratedBy, About, ("plan_id", PlanId));
        var recovered = row is null
            ? []
            : await assurance.Recovered(tenant, delivery, row, Source, GeneratedBy, RecoversItsOwn ? About : null);
        var closures = recovered.Select(r => EvidenceRows.Of(r, About, ("plan_id", PlanId)));
        if (await assurance.Keep(audit, row is null ? [Plan] : [Plan, row, .. closures]) is { } failure) return failure;
        answer["delivery"] = AssuranceJson.Node(delivery);
        answer["plan_metadata"] = AssuranceService.Row(Plan);
        answer["metadata"] = AssuranceService.Row(row);
        answer["success"] = delivery.Success;
        answer["event_id"] = delivery.EventId;
        answer["recoveries"] = AssuranceService.Shown(recovered);
        return new(AssuranceJson.Text(answer));
    }
}
