using System.Text.Json.Nodes;
using Cavra.Actors.Assurance;
using Cavra.Actors.Identity;
using Cavra.Actors.Queries;

namespace Cavra.Actors.Application.Assurance;

/// <summary>What providers are told by a plan: that a drill comes near, or how the retry worker is.</summary>
/// <param name="Source">Its name among the sources of deliveries.</param>
/// <param name="PlanId">The plan's id.</param>
/// <param name="GeneratedBy">Who made the plan.</param>
/// <param name="Plan">The plan's row.</param>
/// <param name="Providers">Whom it selects.</param>
/// <param name="Told">What they are told.</param>
/// <param name="About">By which column its rows are found, and whose they are.</param>
internal sealed record Notice(
    string Source, string PlanId, string GeneratedBy, EvidenceRow Plan, ImmutableArray<string> Providers, AssuranceEvent Told,
    (string Name, string Id) About)
{
    /// <summary>Whether a success makes good only what failed about the same; else whatever of the source failed.</summary>
    public bool RecoversItsOwn { get; init; }

    /// <summary>Tells the providers, and keeps the plan, how they took it and what that made good.</summary>
    /// <param name="answer">Begins with what the notice is about, and its plan.</param>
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
