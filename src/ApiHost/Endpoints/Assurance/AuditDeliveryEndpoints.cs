using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.ApiHost.Http.Requests;
using Cavra.Actors.Assurance;
using Cavra.Actors.Identity;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Endpoints.Assurance;

/// <summary>Endpoints that export and deliver audit packages, plan retries of failed deliveries and run the retry worker.</summary>
internal sealed class AuditDeliveryEndpoints(IGrainFactory grains, IAssuranceReader reader, AssuranceRequestHandler handler, TimeProvider time)
{
    public const string BasePath = DrillEndpoints.BasePath + "/acknowledgements/audit-delivery";

    private const string DryRunDescription = "Report the planned actions without performing them. To perform them, set this to false or set execute to true";

    public void Map(IEndpointRouteBuilder routes)
    {
        handler.MapPost(routes, DrillEndpoints.BasePath + "/acknowledgements/audit-package", "AuditPackageRequest", BindExportAudit)
            .WithSummary("Export an audit package of notifications and acknowledgements")
            .WithRequestExample("""{"owner":"payments"}""")
            .WithResponseExample(AssuranceExamples.ExportedAuditPackage)
            .ProducesErrors(ApiError.NotFound)
            .RequireAuthorization(AccessPolicies.Operator);
        var group = routes.MapGroup(BasePath).WithPlainErrors().RequireAuthorization(AccessPolicies.Read);
        handler.MapPost(group, "", "AuditDeliveryRequest", BindDeliverAudit)
            .WithSummary("Export an audit package and deliver it to connectors")
            .WithRequestExample("""{"delivery_provider":"splunk","cadence":"hourly"}""")
            .ProducesJson<AuditDeliveryResponse>()
            .ProducesErrors(ApiError.NotFound)
            .RequireAuthorization(AccessPolicies.Operator);
        handler.MapPost(group, "/retry-plan", "RetryPlanRequest", BindPlanRetries)
            .WithSummary("Create a retry plan for failed deliveries")
            .WithRequestExample("""{"retry_policy":{"max_retry_attempts":3}}""")
            .ProducesJson<RetryPlanResponse>()
            .RequireAuthorization(AccessPolicies.Operator);
        handler.MapPost(group, "/retry-plans/{id}/acknowledgements", "RetryAcknowledgementRequest", BindAcknowledgeRetry)
            .WithSummary("Record a decision, such as acceptance or deferral, on a plan to retry failed deliveries. This request does not start the retries")
            .WithRequestExample("""{"provider":"splunk","acknowledged_by":"release-manager","acknowledgement_state":"accepted"}""")
            .ProducesJson<AcknowledgementResponse>()
            .ProducesErrors(ApiError.NotFound, ApiError.RetryPlanOutdated)
            .RequireAuthorization(AccessPolicies.HumanOperator);
        handler.MapPost(group, "/worker-run", "RetryWorkerRequest", BindRunRetryWorker)
            .WithSummary("Run the worker that retries failed deliveries. By default, this is a dry run. Otherwise, only retries that have been accepted are performed")
            .WithRequestExample("""{"dry_run":true,"schedule":{"interval_minutes":30}}""")
            .ProducesJson<RetryWorkerResponse>()
            .RequireAuthorization(AccessPolicies.Operator);
        group.MapGet("/worker-runs", ListRetryWorkerRunsAsync)
            .WithSummary("List runs of the retry worker, newest first")
            .WithResponseExample(AssuranceExamples.EvidenceList);
        group.MapGet("/worker-dashboard", GetRetryWorkerDashboardAsync)
            .WithSummary("Get statistics for runs of the retry worker")
            .WithResponseExample(AssuranceExamples.WorkerDashboard);
    }

    private Func<Task<AssuranceReply>> BindExportAudit(AssuranceRequestContext input)
    {
        var (request, filter) = (input.ToAssuranceRequest(), AssuranceFieldParser.ReadAuditFilter(input.Fields));
        return () => GetAuditWorker(input.Actor).ExportAuditAsync(request, input.DeriveResourceId("gordackaudit-"), filter);
    }

    private Func<Task<AssuranceReply>> BindDeliverAudit(AssuranceRequestContext request)
    {
        var command = new DeliverAudit(
            request.ToAssuranceRequest(),
            request.DeriveResourceId("gordackaudit-"),
            AssuranceFieldParser.ReadAuditFilter(request.Fields),
            AssuranceFieldParser.ReadDeliveryOptions(request.Fields, "delivery_provider"),
            request.Fields.ReadLabel("cadence", "How often the retry worker runs (default: on_demand)", "on_demand"),
            request.Fields.ReadOptionalLabel("schedule_ref", "An optional label that identifies the schedule") ?? ""
        );
        return () => grains.GetGrain<IAuditDelivery>(AssuranceGrainKey.Create(request.Actor.Tenant, request.DeriveResourceId("gordackdelivery-")))
            .DeliverPackageAsync(command);
    }

    private Func<Task<AssuranceReply>> BindPlanRetries(AssuranceRequestContext input)
    {
        var (request, policy) = (input.ToAssuranceRequest(), AssuranceFieldParser.ReadRetryPolicy(input.Fields));
        return () => GetAuditWorker(input.Actor).PlanRetriesAsync(request, policy);
    }

    private Func<Task<AssuranceReply>> BindAcknowledgeRetry(AssuranceRequestContext request)
    {
        var acknowledgement = AssuranceFieldParser.ReadAcknowledgement(
            request.Fields,
            request.DeriveResourceId("gordackretryack-"),
            request.Id,
            AssuranceNames.RetryStates,
            "accepted"
        );
        return () => GetAuditWorker(request.Actor).AcknowledgeRetryAsync(request.Actor, acknowledgement, request.TraceId);
    }

    private Func<Task<AssuranceReply>> BindRunRetryWorker(AssuranceRequestContext request)
    {
        var (fields, schedule) = (request.Fields, request.Fields.ReadObject("schedule", "The worker's schedule"));
        var (dryRun, execute) = (fields.Flag("dry_run", DryRunDescription), fields.Flag("execute", "Set to true to perform the accepted retries instead of a dry run") ?? false);
        if (dryRun == true && execute)
            throw new ContractViolationException("dry_run and execute cannot both be true");
        var intervalMinutes = schedule.Integer(
            "interval_minutes", "Interval between runs, in minutes (default: 60)", 60, 1, RetryWorkerPlanner.MaxIntervalMinutes);
        var command = new RunAuditWorker(
            request.ToAssuranceRequest(),
            dryRun ?? !execute,
            fields.Integer("max_retry_deliveries", "Maximum number of retries per run (default: 5)", 5, 1, 25),
            AssuranceFieldParser.ReadRetryPolicy(fields),
            intervalMinutes,
            schedule.Flag("enabled", "Whether the schedule is enabled (default: true)") ?? true,
            schedule.ReadOptionalLabel("cadence", "How often the schedule runs (default: derived from the interval)")
                ?? $"every_{intervalMinutes}_minutes",
            AssuranceFieldParser.ReadDeliveryOptions(fields)
        );
        return () => GetAuditWorker(request.Actor).RunOnceAsync(command);
    }

    private async Task<IResult> ListRetryWorkerRunsAsync(Query<RetryWorkerRunQuery> query, ApiCaller caller, CancellationToken token)
    {
        const string Kind = "acknowledgement-audit-delivery-worker-history";
        var request = query.Value;
        var page = await ListRunsAsync(request, caller.Tenant, token);
        return AssuranceResults.FromDocument(AssuranceDashboardBuilder.BuildListResponse(Kind, page, request.Limit, request.Offset), caller);
    }

    private async Task<IResult> GetRetryWorkerDashboardAsync(Query<RetryWorkerRunQuery> query, ApiCaller caller, CancellationToken token)
    {
        var request = query.Value;
        var newest = await ListRunsAsync(request with { Limit = 1, Offset = 0 }, caller.Tenant, token);
        var limit = Math.Min(request.Limit, AssuranceDashboardBuilder.MaxLatestRows);
        var latest = await ListRunsAsync(request with { Limit = limit }, caller.Tenant, token);
        var dryRunCount = request.DryRun == false ? 0 : (await ListRunsAsync(new() { DryRun = true, Limit = 1 }, caller.Tenant, token)).Total;
        var dashboard = AssuranceDashboardBuilder.BuildRetryWorkerDashboard(newest, dryRunCount, latest.Rows, time.GetUtcNow());
        return AssuranceResults.FromDocument(dashboard, caller);
    }

    private Task<EvidencePage> ListRunsAsync(RetryWorkerRunQuery query, TenantId tenant, CancellationToken token) =>
        reader.ListEvidenceAsync(tenant, query.ToFilter(), query.Limit, query.Offset, token);

    private IAuditWorker GetAuditWorker(Actor actor) => grains.GetGrain<IAuditWorker>(actor.Tenant.Value);
}
