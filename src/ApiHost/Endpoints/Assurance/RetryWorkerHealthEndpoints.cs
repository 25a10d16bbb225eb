using System.Text.Json.Nodes;
using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.ApiHost.Http.Requests;
using Cavra.Actors.Assurance;
using Cavra.Actors.Identity;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Endpoints.Assurance;

/// <summary>Endpoints that report the retry worker's health and that send, list and acknowledge health alerts.</summary>
internal sealed class RetryWorkerHealthEndpoints(IGrainFactory grains, IAssuranceReader reader, AssuranceRequestHandler handler, TimeProvider time)
{
    private const int MaxMinutes = HealthQuery.MaxMinutes;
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
            .ProducesJson<WorkerHealth>();
        group.MapGet("/worker-health-alerts", ListHealthAlertsAsync)
            .WithSummary("List health alerts for the retry worker, with their deliveries and acknowledgements, newest first")
            .WithResponseExample(AssuranceExamples.EvidenceList);
        group.MapGet("/worker-health-alert-dashboard", GetHealthAlertDashboardAsync)
            .WithSummary("Get statistics for alerts about the health of the retry worker")
            .WithResponseExample(AssuranceExamples.Dashboard)
            .WithQuery<NoQuery>();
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

    private async Task<IResult> GetHealthAsync(Query<HealthQuery> query, ApiCaller caller)
    {
        var reply = await GetAuditWorker(caller.Tenant).GetHealthAsync(new(query.Value.ExpectedIntervalMinutes, query.Value.StaleMetadataMinutes));
        return reply.Json is { } json ? AssuranceResults.FromJson(json, caller) : AssuranceResults.NotFound;
    }

    private async Task<IResult> ListHealthAlertsAsync(Query<HealthAlertQuery> query, ApiCaller caller, CancellationToken token)
    {
        const string Kind = "acknowledgement-audit-delivery-worker-health-alert-history";
        var request = query.Value;
        var filter = request.ToFilter();
        if (request.MetadataKind is null) filter = filter with { Kinds = [.. HealthEvidenceKinds] };
        var page = await reader.ListEvidenceAsync(caller.Tenant, filter, request.Limit, request.Offset, token);
        return AssuranceResults.FromDocument(AssuranceDashboardBuilder.BuildListResponse(Kind, page, request.Limit, request.Offset), caller);
    }

    private async Task<IResult> GetHealthAlertDashboardAsync(ApiCaller caller, CancellationToken token)
    {
        var tenant = caller.Tenant;
        var newestPlan = await reader.ListEvidenceAsync(tenant, new() { Kinds = [HealthEvidenceKinds[0]] }, 1, 0, token);
        var suppressedCount = newestPlan.Rows is [var plan] ? JsonNode.Parse(plan)!["suppressed_providers"]!.AsArray().Count : 0;
        var filter = new EvidenceFilter { Kinds = [.. HealthEvidenceKinds], HealthOnly = true };
        var latest = await reader.ListEvidenceAsync(tenant, filter, AssuranceDashboardBuilder.MaxLatestRows, 0, token);
        var counts = await reader.CountEvidenceByKindAsync(tenant, token);
        var outstanding = await reader.GetOutstandingAcknowledgementsAsync(tenant, HealthEvidenceKinds[0], HealthEvidenceKinds[1], token);
        var dashboard = AssuranceDashboardBuilder.BuildHealthAlertDashboard(counts, suppressedCount, outstanding, latest.Rows, time.GetUtcNow());
        return AssuranceResults.FromDocument(dashboard, caller);
    }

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
