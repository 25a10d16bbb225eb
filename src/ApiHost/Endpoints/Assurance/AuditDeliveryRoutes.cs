using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.ApiHost.Http.OpenApi;
using Cavra.Actors.Assurance;
using Cavra.Actors.Identity;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Endpoints.Assurance;

/// <summary>Endpoints that export and deliver audit packages, plan retries of failed deliveries and run the retry worker.</summary>
internal sealed class AuditDeliveryRoutes(IGrainFactory grains, IAssuranceReader reader, AssuranceEdge edge, TimeProvider time)
{
    public const string Base = DrillRoutes.Base + "/acknowledgements/audit-delivery";

    private const string DryText = "Report the planned actions without performing them (default: true, unless execute is true)";

    public void Map(IEndpointRouteBuilder routes)
    {
        edge.Post(routes, DrillRoutes.Base + "/acknowledgements/audit-package", "AuditPackageRequest", Export, new(
            "Export an audit package of notifications and acknowledgements")
        {
            AnswerExample = AssuranceExamples.Exported,
            Codes = [ApiError.NotFound],
            BodyExample = """{"owner":"payments"}""",
        }).RequireAuthorization(AccessPolicies.Operator);
        var group = routes.MapGroup(Base).RequireAuthorization(AccessPolicies.Read);
        edge.Post(group, "", "AuditDeliveryRequest", Deliver, new("Export an audit package and deliver it to connectors")
        {
            AnswerExample = AssuranceExamples.Audited,
            Codes = [ApiError.NotFound],
            BodyExample = """{"delivery_provider":"splunk","cadence":"hourly"}""",
        }).RequireAuthorization(AccessPolicies.Operator);
        edge.Post(group, "/retry-plan", "RetryPlanRequest", PlanRetries, new("Create a retry plan for failed deliveries")
        {
            AnswerExample = AssuranceExamples.Planned,
            BodyExample = """{"retry_policy":{"max_retry_attempts":3}}""",
        }).RequireAuthorization(AccessPolicies.Operator);
        edge.Post(group, "/retry-plans/{id}/acknowledgements", "RetryAcknowledgementRequest", AcknowledgeRetry, new(
            "Record a decision about planned retries. No retries are sent")
        {
            AnswerExample = AssuranceExamples.Acknowledged,
            Codes = [ApiError.NotFound, ApiError.RetryPlanOutdated],
            BodyExample = """{"provider":"splunk","acknowledged_by":"release-manager","acknowledgement_state":"accepted"}""",
        }).RequireAuthorization(AccessPolicies.Acceptance);
        edge.Post(group, "/worker-run", "RetryWorkerRequest", Run, new(
            "Run the retry worker. By default, this is a dry run. A live run sends only the retries that were accepted")
        {
            AnswerExample = AssuranceExamples.Ran,
            BodyExample = """{"dry_run":true,"schedule":{"interval_minutes":30}}""",
        }).RequireAuthorization(AccessPolicies.Operator);
        group.Get(
            "/worker-runs",
            Runs,
            new RouteDoc("List retry worker runs, newest first")
            {
                AnswerExample = AssuranceExamples.List,
                PlainErrors = true,
                Query = [new("dry_run", "Set to true for dry runs only, or false for live runs only", Schema: Field.Boolean), .. DrillRoutes.Paged],
            }
        );
        group.Get(
            "/worker-dashboard",
            Dashboard,
            new RouteDoc("Get statistics for retry worker runs")
            {
                AnswerExample = AssuranceExamples.WorkerDashboard,
                PlainErrors = true,
                Query = [new("dry_run", "Set to true for dry runs only, or false for live runs only", Schema: Field.Boolean), .. DrillRoutes.Paged],
            }
        );
    }

    private Func<Task<AssuranceReply>> Export(AssuranceAsk ask)
    {
        var (request, filter) = (ask.Request(), AssuranceFields.Filter(ask.Fields));
        return () => Worker(ask.Actor).ExportAudit(request, ask.NewId("gordackaudit-"), filter);
    }

    private Func<Task<AssuranceReply>> Deliver(AssuranceAsk ask)
    {
        var command = new DeliverAudit(
            ask.Request(),
            ask.NewId("gordackaudit-"),
            AssuranceFields.Filter(ask.Fields),
            AssuranceFields.Order(ask.Fields, "delivery_provider"),
            ask.Fields.Label("cadence", "How often the retry worker runs (default: on_demand)", "on_demand"),
            ask.Fields.LabelOrNull("schedule_ref", "A reference that identifies the schedule") ?? ""
        );
        return () => grains.GetGrain<IAuditDelivery>(AssuranceKey.Of(ask.Actor.Tenant, ask.NewId("gordackdelivery-"))).Deliver(command);
    }

    private Func<Task<AssuranceReply>> PlanRetries(AssuranceAsk ask)
    {
        var (request, policy) = (ask.Request(), AssuranceFields.Policy(ask.Fields));
        return () => Worker(ask.Actor).PlanRetries(request, policy);
    }

    private Func<Task<AssuranceReply>> AcknowledgeRetry(AssuranceAsk ask)
    {
        var said = AssuranceFields.Acknowledge(
            ask.Fields,
            ask.NewId("gordackretryack-"),
            ask.Id,
            AssuranceNames.RetryStates,
            "accepted"
        );
        return () => Worker(ask.Actor).AcknowledgeRetry(ask.Actor, said, ask.TraceId);
    }

    private Func<Task<AssuranceReply>> Run(AssuranceAsk ask)
    {
        var (fields, schedule) = (ask.Fields, ask.Fields.Object("schedule", "The worker's schedule"));
        var (dry, execute) = (fields.Flag("dry_run", DryText), fields.Flag("execute", "Send the accepted retries") ?? false);
        if (dry == true && execute)
            throw new ContractViolationException("dry_run and execute cannot both be true");
        var interval = schedule.Integer("interval_minutes", "Interval between runs, in minutes (default: 60)", 60, 1, WorkerRules.MostMinutes);
        var command = new RunAuditWorker(
            ask.Request(),
            dry ?? !execute,
            fields.Integer("max_retry_deliveries", "Maximum number of retries per run (default: 5)", 5, 1, 25),
            AssuranceFields.Policy(fields),
            interval,
            schedule.Flag("enabled", "Whether the schedule is enabled (default: true)") ?? true,
            schedule.LabelOrNull("cadence", "The schedule's cadence (default: derived from the interval)") ?? $"every_{interval}_minutes",
            AssuranceFields.Order(fields)
        );
        return () => Worker(ask.Actor).Run(command);
    }

    private Task Runs(HttpContext context) => AssuranceEdge.Read(context, async (query, tenant) =>
        {
            var (limit, offset) = (query.Limit, query.Offset);
            return AssuranceJson.Text(
                Dashboards.List(
                    "acknowledgement-audit-delivery-worker-history",
                    await List(tenant, query.Flag("dry_run"), limit, offset, context.RequestAborted),
                    limit,
                    offset
                )
            );
        });

    private Task Dashboard(HttpContext context) => AssuranceEdge.Read(context, async (query, tenant) =>
    {
        var (dry, limit, offset) = (query.Flag("dry_run"), Math.Min(query.Limit, Dashboards.MostLatest), query.Offset);
        var newest = await List(tenant, dry, 1, 0, context.RequestAborted);
        var latest = await List(tenant, dry, limit, offset, context.RequestAborted);
        var dryRuns = dry == false ? 0 : (await List(tenant, true, 1, 0, context.RequestAborted)).Total;
        return AssuranceJson.Text(Dashboards.Worker(newest, dryRuns, latest.Rows, time.GetUtcNow()));
    });

    private Task<EvidencePage> List(TenantId tenant, bool? dryRun, int limit, int offset, CancellationToken cancellationToken)
    {
        var fields = AssuranceQuery.Fields(("dry_run", dryRun is { } dry ? (dry ? "true" : "false") : null));
        return reader.List(
            tenant,
            new() { Kinds = [AssuranceNames.Metadata(AssuranceNames.WorkerRun)], Fields = fields },
            limit,
            offset,
            cancellationToken
        );
    }

    private IAuditWorker Worker(Actor actor) => grains.GetGrain<IAuditWorker>(actor.Tenant.Value);
}
