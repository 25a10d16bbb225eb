using System.Text.Json.Nodes;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.ApiHost.Http.OpenApi;
using Cavra.Actors.Assurance;
using Cavra.Actors.Identity;

namespace Cavra.Actors.ApiHost.Endpoints.Assurance;

/// <summary>The retry worker's health and alerts about it.</summary>
internal sealed class WorkerHealthRoutes(IGrainFactory grains, IAssuranceReader reader, AssuranceEdge edge, TimeProvider time)
{
    private const int MostMinutes = 525_600;
    private const string ExpectedText = "A run is expected this often; 30 when absent";
    private const string StaleText = "A retry plan is old after this; 120 when absent";
    private static readonly string[] Kinds =
    [
        AssuranceNames.Metadata(AssuranceNames.HealthAlertPlan),
        AssuranceNames.Metadata(AssuranceNames.HealthAlertAck),
        AssuranceNames.Delivery,
    ];

    /// <summary>Maps the routes.</summary>
    public void Map(IEndpointRouteBuilder routes)
    {
        Field[] thresholds =
        [
            new("expected_interval_minutes", ExpectedText, Schema: Field.Integer),
            new("stale_metadata_minutes", StaleText, Schema: Field.Integer),
        ];
        var group = routes.MapGroup(AuditDeliveryRoutes.Base).WithMetadata(Access.Read);
        group.Get(
            "/worker-health",
            Health,
            new RouteDoc("How the retry worker is, now")
            {
                AnswerExample = AssuranceExamples.Health,
                PlainErrors = true,
                Query = [.. thresholds],
            }
        );
        group.Get(
            "/worker-health-alerts",
            List,
            new RouteDoc("Alerts about the worker's health, their deliveries and acknowledgements, newest first")
            {
                AnswerExample = AssuranceExamples.List,
                PlainErrors = true,
                Query =
                [
                    new("health_id", "About this health state"),
                    new("provider", "About this provider"),
                    new("metadata_kind", "Of this kind"),
                    new("acknowledgement_state", "With this state"),
                    new("suppressed", "Plans that suppressed somebody, or the others", Schema: Field.Boolean),
                    .. DrillRoutes.Paged,
                ],
            }
        );
        group.Get(
            "/worker-health-alert-dashboard",
            Dashboard,
            new RouteDoc("Alerts about the worker's health in numbers") { AnswerExample = AssuranceExamples.Dashboard, PlainErrors = true }
        );
        edge.Post(group, "/worker-health-alerts/deliver", "HealthAlertRequest", Deliver, new(
            "Tell connectors of the worker's health, unless it is healthy or they know")
        {
            AnswerExample = AssuranceExamples.Alerted,
            BodyExample = """{"provider":"all","suppression_window_minutes":60}""",
        }).WithMetadata(Access.Operator);
        edge.Post(group, "/worker-health-alerts/{id}/acknowledgements", "HealthAcknowledgementRequest", Acknowledge, new(
            "Acknowledge an alert about the worker's health")
        {
            AnswerExample = AssuranceExamples.Acknowledged,
            Codes = ["not_found"],
            BodyExample = """{"provider":"slack","acknowledged_by":"release-manager"}""",
        }).WithMetadata(Access.Operator);
    }

    private Task Health(HttpContext context) =>
        AssuranceEdge.Read(context, async (query, tenant) =>
            (
                await Worker(tenant)
                    .Health(
                        new(
                            query.Number("expected_interval_minutes", 30, 1, MostMinutes),
                            query.Number("stale_metadata_minutes", 120, 1, MostMinutes)
                        )
                    )
            ).Json
        );

    private Task List(HttpContext context) => AssuranceEdge.Read(context, async (query, tenant) =>
        {
            var filter = new EvidenceFilter
            {
                Kinds = query.Text("metadata_kind") is { } kind ? [kind] : [.. Kinds],
                OfHealth = true,
                Provider = query.Word("provider"),
                Suppressed = query.Flag("suppressed"),
                Fields = AssuranceQuery.Fields(
                    ("health_id", query.Text("health_id")),
                    ("acknowledgement_state", query.Word("acknowledgement_state"))
                ),
            };
            var (limit, offset) = (query.Limit, query.Offset);
            return AssuranceJson.Text(
                Dashboards.List(
                    "acknowledgement-audit-delivery-worker-health-alert-history",
                    await reader.List(tenant, filter, limit, offset, context.RequestAborted),
                    limit,
                    offset
                )
            );
        });

    private Task Dashboard(HttpContext context) => AssuranceEdge.Read(context, async (_, tenant) =>
        {
            var newest = await reader.List(tenant, new() { Kinds = [Kinds[0]] }, 1, 0, context.RequestAborted);
            var suppressed = newest.Rows is [var plan] ? JsonNode.Parse(plan)!["suppressed_providers"]!.AsArray().Count : 0;
            var latest = await reader.List(tenant, new() { Kinds = [.. Kinds], OfHealth = true }, Dashboards.MostLatest, 0, context.RequestAborted);
            return AssuranceJson.Text(
                Dashboards.HealthAlerts(
                    await reader.Counts(tenant, context.RequestAborted),
                    suppressed,
                    await reader.Outstanding(tenant, Kinds[0], Kinds[1], context.RequestAborted),
                    latest.Rows,
                    time.GetUtcNow()
                )
            );
        });

    private Func<Task<AssuranceReply>> Deliver(AssuranceAsk ask)
    {
        var fields = ask.Fields;
        var command = new DeliverHealthAlert(
            ask.Request(),
            ask.NewId("gordackhealthalert-"),
            AssuranceFields.Order(fields),
            new(
                fields.Integer("expected_interval_minutes", ExpectedText, 30, 1, MostMinutes),
                fields.Integer("stale_metadata_minutes", StaleText, 120, 1, MostMinutes)),
            fields.Integer(
                "suppression_window_minutes", "Who was told of the same within this is not told again; 60 when absent", 60, 1, MostMinutes),
            fields.Flag("force", "Tell them all the same") ?? false,
            fields.Integer("max_alerts", "Alerts that are named; 20 when absent", 20, 1, 100)
        );
        return () => Worker(ask.Actor.Tenant).DeliverHealthAlert(command);
    }

    private Func<Task<AssuranceReply>> Acknowledge(AssuranceAsk ask)
    {
        var said = AssuranceFields.Acknowledge(
            ask.Fields,
            ask.NewId("gordackhealthack-"),
            ask.Id,
            AssuranceNames.AcknowledgementStates,
            "acknowledged"
        );
        return () => Worker(ask.Actor.Tenant).AcknowledgeHealth(ask.Actor, said, ask.TraceId);
    }

    private IAuditWorker Worker(TenantId tenant) => grains.GetGrain<IAuditWorker>(tenant.Value);
}
