using System.Text.Json.Nodes;
using Cavra.Actors.Application.Assurance;
using Cavra.Actors.Assurance;
using Cavra.Actors.Grains.Assurance.Workers;
using Cavra.Actors.Identity;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Grains.Assurance;

/// <summary>Records users' acknowledgements of notification routes, health alerts and retry plans. Unknown IDs are refused.</summary>
internal static class AcknowledgementRecorder
{
    public static async Task<AssuranceReply> AcknowledgeRoutesAsync(
        AssuranceService assurance,
        Actor actor,
        ImmutableArray<Acknowledge> requests,
        bool bulk,
        string? traceId
    )
    {
        foreach (var schedule in requests.Select(a => a.About).Distinct(StringComparer.Ordinal))
        {
            if (await assurance.CheckScheduleExistsAsync(actor.Tenant, schedule) is not null)
                return AssuranceReply.CreateRefusal(ApiError.NotFound, "Schedule not found.");
        }

        return await SaveAcknowledgementsAsync(assurance, actor, AssuranceNames.NotificationAck, requests, bulk, traceId);
    }

    public static async Task<AssuranceReply> AcknowledgeHealthAlertAsync(
        AssuranceService assurance, Actor actor, Acknowledge request, string? traceId)
    {
        var exists = await assurance.HasEvidenceAsync(actor.Tenant, AssuranceNames.HealthAlertPlan, "health_id", request.About)
            || RetryWorkerHealthEvaluator.Evaluate(await AuditWorkerHealthReader.LoadFactsAsync(assurance, actor.Tenant), new(),
                assurance.GetTruncatedUtcNow()).HealthId == request.About;
        return exists
            ? await SaveAcknowledgementsAsync(assurance, actor, AssuranceNames.HealthAlertAck, [request], bulk: false, traceId)
            : AssuranceReply.CreateRefusal(ApiError.NotFound, "The worker health report was not found.");
    }

    public static async Task<AssuranceReply> AcknowledgeRetryPlanAsync(
        AssuranceService assurance, IGrainFactory grains, Actor actor, Acknowledge request, string? traceId)
    {
        var page = await assurance.Reader.ListEvidenceAsync(
            actor.Tenant,
            new() { Kinds = [AssuranceNames.GetMetadataKind(AssuranceNames.RetryPlan)], Ids = [request.About] },
            1,
            0,
            CancellationToken.None
        );
        if (page.Rows is not [var row])
            return AssuranceReply.CreateRefusal(ApiError.NotFound, "Retry plan not found.");
        var plan = EvidenceRowMapper.ReadDocument<RetryPlan>(AssuranceNames.RetryPlan, row);
        var decisions = plan
            .RetryDecisions.Where(d => (request.DeliveryId ?? d.DeliveryId) == d.DeliveryId && (request.AuditId ?? d.AuditId) == d.AuditId)
            .ToArray();
        if (decisions.Length == 0 && (request.DeliveryId ?? request.AuditId) is { } id)
            return AssuranceReply.CreateRefusal(ApiError.NotFound, $"The retry plan does not include {id}.");
        decisions = [.. decisions.Where(d => d.Provider == request.Provider)];
        if (decisions.Length == 0)
            return AssuranceReply.CreateRefusal(ApiError.NotFound, $"The retry plan does not include any deliveries to {request.Provider}.");

        if (request.State == AssuranceNames.Accepted && !await IsAnyRetryDueAsync(assurance, actor.Tenant, decisions))
            return AssuranceReply.CreateRefusal(ApiError.RetryPlanOutdated,
                "These deliveries were retried after the plan was created. Create a new retry plan.");

        // Save the acknowledgement before applying it, so that no acceptance exists without evidence.
        var reply = await SaveAcknowledgementsAsync(assurance, actor, AssuranceNames.RetryAck, [request], bulk: false, traceId);
        if (reply.Refusal is not null) return reply;
        foreach (var decision in decisions)
        {
            var delivery = grains.GetGrain<IAuditDelivery>(AssuranceGrainKey.Create(actor.Tenant, decision.DeliveryId));
            var reviewed = await delivery.RecordRetryReviewAsync(actor, decision.Provider, decision.RetryCount, request.State, traceId, request.Id);
            if (reviewed.Refusal is { } refusal)
                return new(null, refusal);
        }

        return reply;
    }

    /// <summary>
    /// Returns whether accepting the plan would still allow a retry. A delivery that has been retried since then needs a new plan.
    /// </summary>
    private static async Task<bool> IsAnyRetryDueAsync(AssuranceService assurance, TenantId tenant, IEnumerable<RetryDecision> decisions)
    {
        foreach (var decision in decisions)
        {
            var stored = await assurance.Store.LoadStateAsync(tenant, StoredAssuranceState.AuditDelivery, decision.DeliveryId);
            if (stored is null) continue;
            using var json = JsonDocument.Parse(stored.Json);
            var state = AssuranceJsonSerializer.Deserialize<AuditDeliveryState>(json.RootElement)
                .FailAbandonedRetries(assurance.GetTruncatedUtcNow());
            if (state.ApplyRetryReview(decision.Provider, decision.RetryCount, AssuranceNames.Accepted) is not null) return true;
        }

        return false;
    }

    private static async Task<AssuranceReply> SaveAcknowledgementsAsync(
        AssuranceService assurance,
        Actor actor,
        string kind,
        ImmutableArray<Acknowledge> requests,
        bool bulk,
        string? traceId
    )
    {
        var now = assurance.GetTruncatedUtcNow();
        ImmutableArray<Acknowledgement> documents = [.. requests.Select(a => Acknowledgement.FromCommand(kind, a, actor.Subject, now))];
        ImmutableArray<EvidenceRow> rows = [.. documents.Select(d => EvidenceRowMapper.FromAcknowledgement(kind, d))];
        var subject = requests.Length == 1 ? requests[0].About : $"{requests.Length} routes";
        if (
            await assurance.SaveEvidenceAsync(
                AssuranceService.CreateAuditEntry(actor, now, "assurance.acknowledge", $"{kind}:{subject}", traceId, requests[0].State), rows) is
            { } failure
        )
            return failure;
        return new(
            AssuranceJsonSerializer.Serialize(
                !bulk
                    ? new JsonObject
                    {
                        ["acknowledgement"] = AssuranceJsonSerializer.SerializeToNode(
                        documents[0]),
                        ["metadata"] = AssuranceService.ToJsonNode(rows[0])
                    }
                    : new JsonObject
                    {
                        ["acknowledgement_count"] = documents.Length,
                        ["acknowledgements"] = new JsonArray([.. documents.Select(AssuranceJsonSerializer.SerializeToNode)]),
                        ["metadata"] = new JsonArray([.. rows.Select(AssuranceService.ToJsonNode)]),
                    }
            )
        );
    }
}
