using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.ApiHost.Http.OpenApi;
using Cavra.Actors.Assurance;
using Cavra.Actors.Identity;

namespace Cavra.Actors.ApiHost.Endpoints.Assurance;

/// <summary>Rollback drills: schedules, notifications, their acknowledgements, and all evidence as a list and a dashboard.</summary>
internal sealed class DrillRoutes(IGrainFactory grains, IAssuranceReader reader, AssuranceEdge edge, TimeProvider time)
{
    /// <summary>Where part B begins.</summary>
    public const string Base = "/runtime/go-pilot/rollback-drill-notifications";

    private const int AcknowledgementMinutes = 60;
    private const string ScheduleExample =
        """{"title":"Payments rollback","owner":"payments","environment":"production","cadence":"monthly","next_drill_at":"2026-01-31T12:00:00Z","providers":["slack","pagerduty"]}""";

    /// <summary>Maps the routes.</summary>
    public void Map(IEndpointRouteBuilder routes)
    {
        var group = routes.MapGroup(Base).WithMetadata(Access.Read);
        group.Get(
            "",
            List,
            new RouteDoc("Evidence of release assurance, newest first")
            {
                AnswerExample = AssuranceExamples.List,
                PlainErrors = true,
                Query =
                [
                    new("schedule_id", "About this schedule"),
                    new("provider", "About this provider"),
                    new("metadata_kind", "Of this kind"),
                    new("acknowledgement_state", "With this state"),
                    new("connector_delivery_source", "Deliveries about this"),
                    new("delivery_success", "Deliveries that succeeded, or not", Schema: Field.Boolean),
                    new("alert_level", "At this level"),
                    new("audit_id", "About this audit package"),
                    new("delivery_id", "About this audit delivery"),
                    new("cadence", "Of this cadence"),
                    .. Paged,
                ],
            }
        );
        group.Get(
            "/dashboard",
            Dashboard,
            new RouteDoc("Release assurance in numbers") { AnswerExample = AssuranceExamples.Dashboard, PlainErrors = true }
        );
        group.Get(
            "/schedules/{id}",
            Schedule,
            new RouteDoc("A drill schedule with its status")
            {
                AnswerExample = AssuranceExamples.Schedule,
                PlainErrors = true,
                Codes = ["not_found"],
            }
        );
        group
            .Put(
                "/schedules/{id}",
                context => edge.Act(context, PutSchedule),
                new RouteDoc("Store a drill schedule")
                {
                    AnswerExample = AssuranceExamples.Schedule,
                    PlainErrors = true,
                    Body = AssuranceEdge.Body("DrillScheduleRequest", PutSchedule),
                    BodyExample = ScheduleExample,
                }
            )
            .WithMetadata(Access.Operator);
        edge.Post(group, "/deliver", "DrillNotificationRequest", Deliver, new("Notify the routes of a drill schedule")
        {
            AnswerExample = AssuranceExamples.Notified,
            Codes = ["not_found"],
            BodyExample = """{"schedule_id":"payments","provider":"all","retries":2}""",
        }).WithMetadata(Access.Operator);
        edge.Post(group, "/{id}/acknowledgements", "AcknowledgementRequest", Acknowledge, new("Acknowledge a schedule's notification")
        {
            AnswerExample = AssuranceExamples.Acknowledged,
            Codes = ["not_found"],
            BodyExample = """{"provider":"slack","acknowledged_by":"release-manager"}""",
        }).WithMetadata(Access.Operator);
        edge.Post(group, "/acknowledgements/bulk", "AcknowledgementsRequest", AcknowledgeAll, new("Acknowledge several, all or none")
        {
            AnswerExample = AssuranceExamples.AllAcknowledged,
            Codes = ["not_found"],
            BodyExample = """{"acknowledged_by":"release-manager","routes":[{"schedule_id":"payments","provider":"slack"}]}""",
        }).WithMetadata(Access.Operator);
    }

    /// <summary>The parameters of every list.</summary>
    public static readonly ImmutableArray<Field> Paged =
    [
        new("limit", "Items on a page, 1 to 500; 50 when absent", Schema: Field.Integer),
        new("offset", "Items before the page", Schema: Field.Integer),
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
            throw new ContractViolationException("schedule_id must have 1 to 200 characters, none of them a control character");
        var schedule = new DrillSchedule
        {
            ScheduleId = id,
            Title = fields.LabelOrNull("title", "For people") ?? id,
            Owner = fields.Label("owner", "The team that answers for it", "release-governance"),
            Environment = fields.Label("environment", "What is drilled", "production"),
            Cadence = fields.OneOf("cadence", "How often", "quarterly", DrillRules.Cadences.AsSpan()),
            NextDrillAt = fields.Moment("next_drill_at", "When the next drill is due; one cadence after the last when absent"),
            LastDrillAt = fields.Moment("last_drill_at", "When the last one was"),
            Providers = Known(fields, "providers", "Whom to notify; all when absent"),
            MaintenanceWindows = Windows(fields, "maintenance_windows", "When nobody is notified"),
            OwnerCalendar = Windows(fields, "owner_calendar", "When the owner is away"),
        };
        return () => ScheduleOf(ask.Actor, id).Put(ask.Actor, schedule, ask.TraceId);
    }

    private Func<Task<AssuranceReply>> Deliver(AssuranceAsk ask)
    {
        var fields = ask.Fields;
        var routes = fields.Object("routing_policy", "Who is notified for whom").Members("owner_routes", "By owner", route => new OwnerRoute(
            Known(route, "providers", "Whom to notify; all when absent"),
            route.Integer("acknowledgement_minutes", "How soon they must answer; 60 when absent", AcknowledgementMinutes, 1, 525_600),
            route.LabelOrNull("escalation_owner", "Who is told when nobody answers")));
        var isForced = fields.Flag("force", "Also when no drill is due") ?? false;
        var command = new NotifyDrill(ask.Request(), ask.NewId("gordn-"), AssuranceFields.Order(fields), isForced, routes);
        var schedule = fields.LabelOrNull("schedule_id", "Which; the tenant's rollback-drill when absent") ?? DrillRules.DefaultSchedule;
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
        var all = ask.Fields.Objects("routes", "What is acknowledged", (route, index) => AssuranceFields.Acknowledge(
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
            : throw fields.Wrong(name, "must be some of: " + string.Join(", ", AssuranceNames.Providers.Order(StringComparer.Ordinal)));
    }

    private static ImmutableArray<TimeWindow> Windows(PublicFields fields, string name, string meaning) =>
        fields.Objects(name, meaning, (window, _) =>
        {
            var (from, to) = (window.Moment("start", "Its beginning"), window.Moment("end", "Its end"));
            return from is { } start && to is { } end && start < end
                ? new TimeWindow(start, end)
                : throw fields.Wrong(name, "must hold {start, end}, the start before the end");
        });

    private static string? Text(bool? flag) => flag is { } given ? (given ? "true" : "false") : null;

    private IDrillSchedule ScheduleOf(Actor actor, string id) => grains.GetGrain<IDrillSchedule>(AssuranceKey.Of(actor.Tenant, id));

    private IAuditWorker Worker(Actor actor) => grains.GetGrain<IAuditWorker>(actor.Tenant.Value);
}
