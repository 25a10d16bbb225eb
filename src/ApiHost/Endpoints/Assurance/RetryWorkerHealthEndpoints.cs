using System.Text.Json.Nodes;
using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.Assurance;
using Cavra.Actors.Identity;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Endpoints.Assurance;

/// <summary>Endpoints that report the retry worker's health and that send, list and acknowledge health alerts.</summary>
internal sealed class RetryWorkerHealthEndpoints(IGrainFactory grains, IAssuranceReader reader, AssuranceRequestHandler handler, TimeProvider time)
{
    private const int MaxMinutes = 525_600;
    private static readonly string[] HealthEvidenceKinds =
    [
        AssuranceNames.GetMetadataKind(AssuranceNames.HealthAlertPlan),
        AssuranceNames.GetMetadataKind(AssuranceNames.HealthAlertAck),
        AssuranceNames.DeliveryMetadataKind,
    ];

    public void Map(IEndpointRouteBuilder routes)
    {
        var group = routes.MapGroup(AuditDeliveryEndpoints.BasePath).WithPlainErrors().RequireAuthorization(AccessPolicies.Read);
        group.MapGet("/worker-health", GetHealthAsync)
            .WithSummary("Get the current health of the retry worker")
            .ProducesJson<WorkerHealth>()
            .WithQuery<HealthQuery>(isChecked: false);
        group.MapGet("/worker-health-alerts", ListHealthAlertsAsync)
            .WithSummary("List health alerts for the retry worker, with their deliveries and acknowledgements, newest first")
            .WithResponseExample(AssuranceExamples.EvidenceList)
            .WithQuery<HealthAlertQuery>(isChecked: false);
        group.MapGet("/worker-health-alert-dashboard", GetHealthAlertDashboardAsync)
            .WithSummary("Get statistics for alerts about the health of the retry worker")
            .WithResponseExample(AssuranceExamples.Dashboard);
        handler.MapPost(group, "/worker-health-alerts/deliver", "HealthAlertRequest", BindDeliverHealthAlert)
            .WithSummary("Send an alert about the health of the retry worker to notification connectors. Nothing is sent if the worker is healthy or the alert is a duplicate")
            .WithRequestExample("""{"provider":"all","suppression_window_minutes":60}""")
            .ProducesJson<HealthAlertResponse>()
            .RequireAuthorization(AccessPolicies.Operator);
        handler.MapPost(group, "/worker-health-alerts/{id}/acknowledgements", "HealthAcknowledgementRequest", BindAcknowledgeHealthAlert)
            .WithSummary("Acknowledge an alert about the health of the retry worker")
            .WithRequestExample("""{"provider":"slack","acknowledged_by":"release-manager"}""")
            .ProducesJson<AcknowledgementResponse>()
            .ProducesErrors(ApiError.NotFound)
            .RequireAuthorization(AccessPolicies.Operator);
    }

    private Task GetHealthAsync(HttpContext context) =>
        AssuranceRequestHandler.HandleQueryAsync(context, async (query, tenant) =>
            (
                await GetAuditWorker(tenant)
                    .GetHealthAsync(
                        new(
                            query.GetInteger("expected_interval_minutes", 30, 1, MaxMinutes),
                            query.GetInteger("stale_metadata_minutes", 120, 1, MaxMinutes)
                        )
                    )
            ).Json
        );

    private Task ListHealthAlertsAsync(HttpContext context) => AssuranceRequestHandler.HandleQueryAsync(context, async (query, tenant) =>
        {
            var filter = new EvidenceFilter
            {
                Kinds = query.ReadText("metadata_kind") is { } kind ? [kind] : [.. HealthEvidenceKinds],
                HealthOnly = true,
                Provider = query.GetNormalizedName("provider"),
                Suppressed = query.GetBoolean("suppressed"),
                Fields = AssuranceQueryReader.BuildFieldFilters(
                    ("health_id", query.ReadText("health_id")),
                    ("acknowledgement_state", query.GetNormalizedName("acknowledgement_state"))
                ),
            };
            var (limit, offset) = (query.Limit, query.Offset);
            return AssuranceJsonSerializer.Serialize(
                AssuranceDashboardBuilder.BuildListResponse(
                    "acknowledgement-audit-delivery-worker-health-alert-history",
                    await reader.ListEvidenceAsync(tenant, filter, limit, offset, context.RequestAborted),
                    limit,
                    offset
                )
            );
        });

    private Task GetHealthAlertDashboardAsync(HttpContext context) => AssuranceRequestHandler.HandleQueryAsync(context, async (_, tenant) =>
        {
            var newestPlan = await reader.ListEvidenceAsync(tenant, new() { Kinds = [HealthEvidenceKinds[0]] }, 1, 0, context.RequestAborted);
            var suppressedCount = newestPlan.Rows is [var plan] ? JsonNode.Parse(plan)!["suppressed_providers"]!.AsArray().Count : 0;
            var latest = await reader.ListEvidenceAsync(tenant, new() { Kinds = [.. HealthEvidenceKinds], HealthOnly = true },
                AssuranceDashboardBuilder.MaxLatestRows, 0, context.RequestAborted);
            return AssuranceJsonSerializer.Serialize(
                AssuranceDashboardBuilder.BuildHealthAlertDashboard(
                    await reader.CountEvidenceByKindAsync(tenant, context.RequestAborted),
                    suppressedCount,
                    await reader.GetOutstandingAcknowledgementsAsync(tenant, HealthEvidenceKinds[0], HealthEvidenceKinds[1], context.RequestAborted),
                    latest.Rows,
                    time.GetUtcNow()
                )
            );
        });

    private Func<Task<AssuranceReply>> BindDeliverHealthAlert(AssuranceRequestContext request)
    {
        var fields = request.Fields;
        var command = new DeliverHealthAlert(
            request.ToAssuranceRequest(),
            request.DeriveResourceId("gordackhealthalert-"),
            AssuranceFieldParser.ReadDeliveryOptions(fields),
            new(
                fields.Integer("expected_interval_minutes", HealthQuery.IntervalDescription, 30, 1, MaxMinutes),
                fields.Integer("stale_metadata_minutes", HealthQuery.StaleAgeDescription, 120, 1, MaxMinutes)),
            fields.Integer(
                "suppression_window_minutes", "Period in minutes during which duplicate alerts are suppressed (default: 60)", 60, 1, MaxMinutes),
            fields.Flag("force", "Send the alert even if it would be suppressed") ?? false,
            fields.Integer("max_alerts", "Maximum number of alerts to include (default: 20)", 20, 1, 100)
        );
        return () => GetAuditWorker(request.Actor.Tenant).DeliverHealthAlertAsync(command);
    }

    private Func<Task<AssuranceReply>> BindAcknowledgeHealthAlert(AssuranceRequestContext request)
    {
        var acknowledgement = AssuranceFieldParser.ReadAcknowledgement(
            request.Fields,
            request.DeriveResourceId("gordackhealthack-"),
            request.Id,
            AssuranceNames.AcknowledgementStates,
            "acknowledged"
        );
        return () => GetAuditWorker(request.Actor.Tenant).AcknowledgeHealthAsync(request.Actor, acknowledgement, request.TraceId);
    }

    private IAuditWorker GetAuditWorker(TenantId tenant) => grains.GetGrain<IAuditWorker>(tenant.Value);
}
