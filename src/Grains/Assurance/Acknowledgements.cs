using System.Text.Json.Nodes;
using Cavra.Actors.Application.Assurance;
using Cavra.Actors.Assurance;
using Cavra.Actors.Grains.Assurance.Workers;
using Cavra.Actors.Identity;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Grains.Assurance;

/// <summary>Records users' acknowledgements of notification routes, health alerts and retry plans. Unknown IDs are refused.</summary>
internal static class Acknowledgements
{
    public static async Task<AssuranceReply> Routes(
        AssuranceService assurance,
        Actor actor,
        ImmutableArray<Acknowledge> said,
        bool bulk,
        string? traceId
    )
    {
        foreach (var schedule in said.Select(a => a.About).Distinct(StringComparer.Ordinal))
        {
            if (await assurance.WithoutSchedule(actor.Tenant, schedule) is not null)
                return AssuranceReply.No(ApiError.NotFound, "Schedule not found.");
        }

        return await Keep(assurance, actor, AssuranceNames.NotificationAck, said, bulk, traceId);
    }

    public static async Task<AssuranceReply> Health(AssuranceService assurance, Actor actor, Acknowledge said, string? traceId)
    {
        var known = await assurance.Any(actor.Tenant, AssuranceNames.HealthAlertPlan, "health_id", said.About)
            || WorkerHealthRules.Judge(await HealthFacts.Of(assurance, actor.Tenant), new(), assurance.Now()).HealthId == said.About;
        return known
            ? await Keep(assurance, actor, AssuranceNames.HealthAlertAck, [said], bulk: false, traceId)
            : AssuranceReply.No(ApiError.NotFound, "The worker health report was not found.");
    }

    public static async Task<AssuranceReply> Retry(AssuranceService assurance, IGrainFactory grains, Actor actor, Acknowledge said, string? traceId)
    {
        var page = await assurance.Reader.List(
            actor.Tenant,
            new() { Kinds = [AssuranceNames.Metadata(AssuranceNames.RetryPlan)], Ids = [said.About] },
            1,
            0,
            CancellationToken.None
        );
        if (page.Rows is not [var row])
            return AssuranceReply.No(ApiError.NotFound, "Retry plan not found.");
        var plan = EvidenceRows.Document<RetryPlan>(AssuranceNames.RetryPlan, row);
        var named = plan
            .RetryDecisions.Where(d => (said.DeliveryId ?? d.DeliveryId) == d.DeliveryId && (said.AuditId ?? d.AuditId) == d.AuditId)
            .ToArray();
        if (named.Length == 0 && (said.DeliveryId ?? said.AuditId) is { } id)
            return AssuranceReply.No(ApiError.NotFound, $"The retry plan does not include {id}.");
        named = [.. named.Where(d => d.Provider == said.Provider)];
        if (named.Length == 0) return AssuranceReply.No(ApiError.NotFound, $"The retry plan does not include any deliveries to {said.Provider}.");

        if (said.State == AssuranceNames.Accepted && !await AnyRetryIsDue(assurance, actor.Tenant, named))
            return AssuranceReply.No(ApiError.RetryPlanOutdated,
                "These deliveries were retried after the plan was created. Create a new retry plan.");

        // Save the acknowledgement before applying it, so that no acceptance exists without evidence.
        var reply = await Keep(assurance, actor, AssuranceNames.RetryAck, [said], bulk: false, traceId);
        if (reply.Refusal is not null) return reply;
        foreach (var decision in named)
        {
            var delivery = grains.GetGrain<IAuditDelivery>(AssuranceKey.Of(actor.Tenant, decision.DeliveryId));
            var reviewed = await delivery.Review(actor, decision.Provider, decision.RetryCount, said.State, traceId, said.Id);
            if (reviewed.Refusal is { } refusal) return new(null, refusal);
        }

        return reply;
    }

    /// <summary>
    /// Returns whether accepting the plan would still allow a retry. A delivery that has been retried since then needs a new plan.
    /// </summary>
    private static async Task<bool> AnyRetryIsDue(AssuranceService assurance, TenantId tenant, IEnumerable<RetryDecision> decisions)
    {
        foreach (var decision in decisions)
        {
            if (await assurance.Store.Load(tenant, StoredState.AuditDelivery, decision.DeliveryId) is not { } stored) continue;
            using var json = JsonDocument.Parse(stored.Json);
            var state = AssuranceJson.Read<AuditDeliveryState>(json.RootElement).Settled(assurance.Now());
            if (state.Reviewed(decision.Provider, decision.RetryCount, AssuranceNames.Accepted) is not null) return true;
        }

        return false;
    }

    private static async Task<AssuranceReply> Keep(
        AssuranceService assurance,
        Actor actor,
        string kind,
        ImmutableArray<Acknowledge> said,
        bool bulk,
        string? traceId
    )
    {
        var now = assurance.Now();
        ImmutableArray<Acknowledgement> documents = [.. said.Select(a => Acknowledgement.Of(kind, a, actor.Subject, now))];
        ImmutableArray<EvidenceRow> rows = [.. documents.Select(d => EvidenceRows.Of(kind, d))];
        var about = said.Length == 1 ? said[0].About : $"{said.Length} routes";
        if (
            await assurance.Keep(AssuranceService.Audit(actor, now, "assurance.acknowledge", $"{kind}:{about}", traceId, said[0].State), rows) is
            { } failure
        )
            return failure;
        return new(
            AssuranceJson.Text(
                !bulk
                    ? new JsonObject { ["acknowledgement"] = AssuranceJson.Node(documents[0]), ["metadata"] = AssuranceService.Row(rows[0]) }
                    : new JsonObject
                    {
                        ["acknowledgement_count"] = documents.Length,
                        ["acknowledgements"] = new JsonArray([.. documents.Select(AssuranceJson.Node)]),
                        ["metadata"] = new JsonArray([.. rows.Select(AssuranceService.Row)]),
                    }
            )
        );
    }
}
