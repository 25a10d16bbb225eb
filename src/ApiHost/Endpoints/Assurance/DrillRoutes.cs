using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.ApiHost.Http.OpenApi;
using Cavra.Actors.Assurance;
using Cavra.Actors.Identity;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Endpoints.Assurance;

/// <summary>
/// Endpoints for rollback drill schedules, notifications and acknowledgements, and for the list and dashboard of all assurance evidence.
/// </summary>
internal sealed class DrillRoutes(IGrainFactory grains, IAssuranceReader reader, AssuranceEdge edge, TimeProvider time)
{
    /// <summary>The path prefix of the rollback drill endpoints (part B of the assurance contract).</summary>
    public const string Base = "/runtime/go-pilot/rollback-drill-notifications";

    private const int AcknowledgementMinutes = 60;
    private const string ScheduleExample =
        """{"title":"Payments rollback","owner":"payments","environment":"production","cadence":"monthly","next_drill_at":"2026-01-31T12:00:00Z","providers":["slack","pagerduty"]}""";

    public void Map(IEndpointRouteBuilder routes)
    {
        var group = routes.MapGroup(Base).RequireAuthorization(AccessPolicies.Read);
        group.Get(
            "",
            List,
            new RouteDoc("List release assurance evidence, newest first")
            {
                AnswerExample = AssuranceExamples.List,
                PlainErrors = true,
                Query =
                [
                    new("schedule_id", "Filter by drill schedule"),
                    new("provider", "Filter by provider"),
                    new("metadata_kind", "Filter by kind"),
                    new("acknowledgement_state", "Filter by state"),
                    new("connector_delivery_source", "Filter deliveries by source"),
                    new("delivery_success", "Filter deliveries by whether they succeeded", Schema: Field.Boolean),
                    new("alert_level", "Filter by alert level"),
                    new("audit_id", "Filter by audit package"),
                    new("delivery_id", "Filter by audit delivery"),
                    new("cadence", "Filter by cadence"),
                    .. Paged,
                ],
            }
        );
        group.Get(
            "/dashboard",
            Dashboard,
            new RouteDoc("Get release assurance statistics") { AnswerExample = AssuranceExamples.Dashboard, PlainErrors = true }
        );
        group.Get(
            "/schedules/{id}",
            Schedule,
            new RouteDoc("Get a drill schedule and its status")
            {
                AnswerExample = AssuranceExamples.Schedule,
                PlainErrors = true,
                Codes = [ApiError.NotFound],
            }
        );
        group
            .Put(
                "/schedules/{id}",
                context => edge.Act(context, PutSchedule),
                new RouteDoc("Create or update a drill schedule")
                {
                    AnswerExample = AssuranceExamples.Schedule,
                    PlainErrors = true,
                    Body = AssuranceEdge.Body("DrillScheduleRequest", PutSchedule),
                    BodyExample = ScheduleExample,
                }
            )
            .RequireAuthorization(AccessPolicies.Operator);
        edge.Post(group, "/deliver", "DrillNotificationRequest", Deliver, new("Send notifications for a drill schedule")
        {
            AnswerExample = AssuranceExamples.Notified,
            Codes = [ApiError.NotFound],
            BodyExample = """{"schedule_id":"payments","provider":"all","retries":2}""",
        }).RequireAuthorization(AccessPolicies.Operator);
        edge.Post(group, "/{id}/acknowledgements", "AcknowledgementRequest", Acknowledge, new("Acknowledge a drill notification")
        {
            AnswerExample = AssuranceExamples.Acknowledged,
            Codes = [ApiError.NotFound],
            BodyExample = """{"provider":"slack","acknowledged_by":"release-manager"}""",
        }).RequireAuthorization(AccessPolicies.Operator);
        edge.Post(group, "/acknowledgements/bulk", "AcknowledgementsRequest", AcknowledgeAll, new(
            "Acknowledge multiple drill notifications atomically")
        {
            AnswerExample = AssuranceExamples.AllAcknowledged,
            Codes = [ApiError.NotFound],
            BodyExample = """{"acknowledged_by":"release-manager","routes":[{"schedule_id":"payments","provider":"slack"}]}""",
        }).RequireAuthorization(AccessPolicies.Operator);
    }

    /// <summary>The paging parameters that all assurance list endpoints accept.</summary>
    public static readonly ImmutableArray<Field> Paged =
    [
        new("limit", "Page size, from 1 to 500 (default: 50)", Schema: Field.Integer),
        new("offset", "Number of items to skip", Schema: Field.Integer),
    ];

    private Task List(HttpContext context) => AssuranceEdge.Read(context, async (query, tenant) =>
        {
            var filter = new EvidenceFilter
            {
                Kinds = query.Text("metadata_kind") is { } kind ? [kind] : null,
                Provider = query.Word("provider"),
                Fields = AssuranceQuery.Fields(
                    ("schedule_id", query.Text("schedule_id")),
                    ("acknowledgement_state", query.Word("acknowledgement_state")),
                    ("connector_delivery_source", query.Text("connector_delivery_source")),
                    ("delivery_success", Text(query.Flag("delivery_success"))),
                    ("alert_level", query.Word("alert_level")),
                    ("audit_id", query.Text("audit_id")),
                    ("delivery_id", query.Text("delivery_id")),
                    ("cadence", query.Text("cadence"))
                ),
            };
            var (limit, offset) = (query.Limit, query.Offset);
            return AssuranceJson.Text(
                Dashboards.List("notification-history", await reader.List(tenant, filter, limit, offset, context.RequestAborted), limit, offset)
            );
        });

    private Task Dashboard(HttpContext context) => AssuranceEdge.Read(context, async (_, tenant) =>
        {
            var counts = await reader.Counts(tenant, context.RequestAborted);
            var outstanding = await reader.Outstanding(
                tenant,
                AssuranceNames.Metadata(AssuranceNames.NotificationPlan),
                AssuranceNames.Metadata(AssuranceNames.NotificationAck),
                context.RequestAborted
            );
            var latest = await reader.List(tenant, new(), Dashboards.MostLatest, 0, context.RequestAborted);
            return AssuranceJson.Text(Dashboards.Notifications(counts, outstanding, latest.Rows, time.GetUtcNow()));
        });

    private Task Schedule(HttpContext context) => AssuranceEdge.Read(context, async (_, tenant) =>
        {
            var id = AssuranceEdge.Id(context);
            if (await reader.State(tenant, "drill-schedule", id, context.RequestAborted) is not { } stored)
                return id == DrillRules.DefaultSchedule ? AssuranceJson.Text(DrillRules.View(DrillRules.Unplanned(id), time.GetUtcNow())) : null;
            using var json = JsonDocument.Parse(stored);
            return AssuranceJson.Text(DrillRules.View(AssuranceJson.Read<DrillSchedule>(json.RootElement), time.GetUtcNow()));
        });

    private Func<Task<AssuranceReply>> PutSchedule(AssuranceAsk ask)
    {
        var (fields, id) = (ask.Fields, ask.Id);
        if (id.Length == 0)
            throw new ContractViolationException("schedule_id must be 1 to 200 characters long and contain no control characters");
        var schedule = new DrillSchedule
        {
            ScheduleId = id,
            Title = fields.LabelOrNull("title", "The display name") ?? id,
            Owner = fields.Label("owner", "The team responsible for the drill", "release-governance"),
            Environment = fields.Label("environment", "The environment that the drill covers", "production"),
            Cadence = fields.OneOf("cadence", "How often the drill is due", "quarterly", DrillRules.Cadences.AsSpan()),
            NextDrillAt = fields.Moment("next_drill_at", "When the next drill is due (default: one cadence period after the last drill)"),
            LastDrillAt = fields.Moment("last_drill_at", "When the last drill took place"),
            Providers = Known(fields, "providers", "Providers to notify (default: all)"),
            MaintenanceWindows = Windows(fields, "maintenance_windows", "Maintenance windows, during which no notifications are sent"),
            OwnerCalendar = Windows(fields, "owner_calendar", "Periods when the owner is unavailable"),
        };
        return () => ScheduleOf(ask.Actor, id).Put(ask.Actor, schedule, ask.TraceId);
    }

    private Func<Task<AssuranceReply>> Deliver(AssuranceAsk ask)
    {
        var fields = ask.Fields;
        var routes = fields.Object("routing_policy", "Rules for routing notifications").Members("owner_routes",
            "Notification routes, keyed by owner", route => new OwnerRoute(
            Known(route, "providers", "Providers to notify (default: all)"),
            route.Integer("acknowledgement_minutes",
                "Time allowed for acknowledgement, in minutes (default: 60)", AcknowledgementMinutes, 1, 525_600),
            route.LabelOrNull("escalation_owner", "The owner to escalate to if no one acknowledges")));
        var isForced = fields.Flag("force", "Send notifications even if no drill is due") ?? false;
        var command = new NotifyDrill(ask.Request(), ask.NewId("gordn-"), AssuranceFields.Order(fields), isForced, routes);
        var schedule = fields.LabelOrNull("schedule_id",
            "The drill schedule ID (default: the tenant's rollback-drill schedule)") ?? DrillRules.DefaultSchedule;
        return () => ScheduleOf(ask.Actor, schedule).Notify(command);
    }

    private Func<Task<AssuranceReply>> Acknowledge(AssuranceAsk ask)
    {
        var said = AssuranceFields.Acknowledge(
            ask.Fields,
            ask.NewId("gordack-"),
            ask.Id,
            AssuranceNames.AcknowledgementStates,
            "acknowledged"
        );
        return () => Worker(ask.Actor).AcknowledgeRoutes(ask.Actor, [said], bulk: false, ask.TraceId);
    }

    private Func<Task<AssuranceReply>> AcknowledgeAll(AssuranceAsk ask)
    {
        var id = ask.NewId("gordack-");
        var all = ask.Fields.Objects("routes", "The notifications to acknowledge", (route, index) => AssuranceFields.Acknowledge(
            route,
            index == 0 ? id : AssuranceNames.Fingerprint("gordack-", id, $"{index}"),
            null,
            AssuranceNames.AcknowledgementStates,
            "acknowledged",
            ask.Fields), min: 1);
        return () => Worker(ask.Actor).AcknowledgeRoutes(ask.Actor, all, bulk: true, ask.TraceId);
    }

    private static ImmutableArray<string> Known(PublicFields fields, string name, string meaning)
    {
        ImmutableArray<string> providers = [.. fields.Labels(name, meaning).Select(PublicFields.Word).Distinct(StringComparer.Ordinal)];
        return providers.All(p => AssuranceNames.Providers.Contains(p))
            ? providers
            : throw fields.Wrong(name, "must be one or more of: " + string.Join(", ", AssuranceNames.Providers.Order(StringComparer.Ordinal)));
    }

    private static ImmutableArray<TimeWindow> Windows(PublicFields fields, string name, string meaning) =>
        fields.Objects(name, meaning, (window, _) =>
        {
            var (from, to) = (window.Moment("start", "The start time"), window.Moment("end", "The end time"));
            return from is { } start && to is { } end && start < end
                ? new TimeWindow(start, end)
                : throw fields.Wrong(name, "must contain {start, end} objects with start before end");
        });

    private static string? Text(bool? flag) => flag is { } given ? (given ? "true" : "false") : null;

    private IDrillSchedule ScheduleOf(Actor actor, string id) => grains.GetGrain<IDrillSchedule>(AssuranceKey.Of(actor.Tenant, id));

    private IAuditWorker Worker(Actor actor) => grains.GetGrain<IAuditWorker>(actor.Tenant.Value);
}
