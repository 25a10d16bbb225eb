using System.Text.Json.Nodes;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.ApiHost.Http.OpenApi;
using Cavra.Actors.Assurance;
using Cavra.Actors.Identity;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Endpoints.Assurance;

/// <summary>Endpoints that report the retry worker's health and that send, list and acknowledge health alerts.</summary>
internal sealed class WorkerHealthRoutes(IGrainFactory grains, IAssuranceReader reader, AssuranceEdge edge, TimeProvider time)
{
    private const int MostMinutes = 525_600;
    private const string ExpectedText = "Expected interval between worker runs, in minutes (default: 30)";
    private const string StaleText = "Age in minutes after which a retry plan is stale (default: 120)";
    private static readonly string[] Kinds =
    [
        AssuranceNames.Metadata(AssuranceNames.HealthAlertPlan),
        AssuranceNames.Metadata(AssuranceNames.HealthAlertAck),
        AssuranceNames.Delivery,
    ];

    public void Map(IEndpointRouteBuilder routes)
    {
        Field[] thresholds =
        [
            new("expected_interval_minutes", ExpectedText, Schema: Field.Integer),
            new("stale_metadata_minutes", StaleText, Schema: Field.Integer),
        ];
        var group = routes.MapGroup(AuditDeliveryRoutes.Base).RequireAuthorization(AccessPolicies.Read);
        group.Get(
            "/worker-health",
            Health,
            new RouteDoc("Get the current health of the retry worker")
            {
                AnswerExample = AssuranceExamples.Health,
                PlainErrors = true,
                Query = [.. thresholds],
            }
        );
        group.Get(
            "/worker-health-alerts",
            List,
            new RouteDoc("List worker health alerts with their deliveries and acknowledgements, newest first")
            {
                AnswerExample = AssuranceExamples.List,
                PlainErrors = true,
                Query =
                [
                    new("health_id", "Filter by health report ID"),
                    new("provider", "Filter by provider"),
                    new("metadata_kind", "Filter by kind"),
                    new("acknowledgement_state", "Filter by state"),
                    new("suppressed", "Filter alert plans by whether they suppressed a notification", Schema: Field.Boolean),
                    .. DrillRoutes.Paged,
                ],
            }
        );
        group.Get(
            "/worker-health-alert-dashboard",
            Dashboard,
            new RouteDoc("Get statistics for worker health alerts") { AnswerExample = AssuranceExamples.Dashboard, PlainErrors = true }
        );
        edge.Post(group, "/worker-health-alerts/deliver", "HealthAlertRequest", Deliver, new(
            "Send a worker health alert to connectors. Nothing is sent if the worker is healthy or the alert is a duplicate")
        {
            AnswerExample = AssuranceExamples.Alerted,
            BodyExample = """{"provider":"all","suppression_window_minutes":60}""",
        }).RequireAuthorization(AccessPolicies.Operator);
        edge.Post(group, "/worker-health-alerts/{id}/acknowledgements", "HealthAcknowledgementRequest", Acknowledge, new(
            "Acknowledge a worker health alert")
        {
            AnswerExample = AssuranceExamples.Acknowledged,
            Codes = [ApiError.NotFound],
            BodyExample = """{"provider":"slack","acknowledged_by":"release-manager"}""",
        }).RequireAuthorization(AccessPolicies.Operator);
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
                "suppression_window_minutes", "Period in minutes during which duplicate alerts are suppressed (default: 60)", 60, 1, MostMinutes),
            fields.Flag("force", "Send the alert even if it would be suppressed") ?? false,
            fields.Integer("max_alerts", "Maximum number of alerts to include (default: 20)", 20, 1, 100)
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
