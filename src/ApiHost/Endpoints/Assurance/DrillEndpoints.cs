using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.ApiHost.Http.Requests;
using Cavra.Actors.Assurance;
using Cavra.Actors.Identity;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Endpoints.Assurance;

/// <summary>
/// Endpoints for rollback drill schedules, notifications and acknowledgements, and for the list and dashboard of all assurance evidence.
/// </summary>
internal sealed class DrillEndpoints(IGrainFactory grains, IAssuranceReader reader, AssuranceRequestHandler handler, TimeProvider time)
{
    /// <summary>The path prefix of the rollback drill endpoints (part B of the assurance contract).</summary>
    public const string BasePath = "/runtime/go-pilot/rollback-drill-notifications";

    private const int DefaultAcknowledgementMinutes = 60;
    private const string ScheduleExample =
        """{"title":"Payments rollback","owner":"payments","environment":"production","cadence":"monthly","next_drill_at":"2026-01-31T12:00:00Z","providers":["slack","pagerduty"]}""";

    public void Map(IEndpointRouteBuilder routes)
    {
        var group = routes.MapGroup(BasePath).WithPlainErrors().RequireAuthorization(AccessPolicies.Read);
        group.MapGet("", ListEvidenceAsync)
            .WithSummary("List records of rollback drills and audit package deliveries, newest first")
            .WithResponseExample(AssuranceExamples.EvidenceList);
        group.MapGet("/dashboard", GetDashboardAsync)
            .WithSummary("Get statistics for rollback drill notifications")
            .WithResponseExample(AssuranceExamples.Dashboard)
            .WithQuery<NoQuery>();
        group.MapGet("/schedules/{id}", GetScheduleAsync)
            .WithSummary("Get a drill schedule and its status")
            .ProducesJson<DrillScheduleView>()
            .WithQuery<NoQuery>()
            .ProducesErrors(ApiError.NotFound);

        var changes = group.MapGroup("").RequireAuthorization(AccessPolicies.Operator);
        handler.MapPut(changes, "/schedules/{id}", "DrillScheduleRequest", BindPutSchedule)
            .WithSummary("Create or update a drill schedule")
            .WithRequestExample(ScheduleExample)
            .ProducesJson<DrillScheduleView>();
        handler.MapPost(changes, "/deliver", "DrillNotificationRequest", BindDeliverNotifications)
            .WithSummary("Send notifications for a drill schedule")
            .WithRequestExample("""{"schedule_id":"payments","provider":"all","retries":2}""")
            .ProducesJson<DrillNotificationResponse>()
            .ProducesErrors(ApiError.NotFound);
        handler.MapPost(changes, "/{id}/acknowledgements", "AcknowledgementRequest", BindAcknowledgeNotification)
            .WithSummary("Acknowledge a drill notification")
            .WithRequestExample("""{"provider":"slack","acknowledged_by":"release-manager"}""")
            .ProducesJson<AcknowledgementResponse>()
            .ProducesErrors(ApiError.NotFound);
        handler.MapPost(changes, "/acknowledgements/bulk", "AcknowledgementsRequest", BindBulkAcknowledge)
            .WithSummary("Acknowledge multiple drill notifications in one transaction")
            .WithRequestExample("""{"acknowledged_by":"release-manager","routes":[{"schedule_id":"payments","provider":"slack"}]}""")
            .WithResponseExample(AssuranceExamples.BulkAcknowledgement)
            .ProducesErrors(ApiError.NotFound);
    }

    private async Task<IResult> ListEvidenceAsync(Query<DrillRecordQuery> query, ApiCaller caller, CancellationToken token)
    {
        var request = query.Value;
        var page = await reader.ListEvidenceAsync(caller.Tenant, request.ToFilter(), request.Limit, request.Offset, token);
        var list = AssuranceDashboardBuilder.BuildListResponse("notification-history", page, request.Limit, request.Offset);
        return AssuranceResults.FromDocument(list, caller);
    }

    private async Task<IResult> GetDashboardAsync(ApiCaller caller, CancellationToken token)
    {
        var counts = await reader.CountEvidenceByKindAsync(caller.Tenant, token);
        var planKind = AssuranceNames.GetMetadataKind(AssuranceNames.NotificationPlan);
        var acknowledgementKind = AssuranceNames.GetMetadataKind(AssuranceNames.NotificationAck);
        var outstanding = await reader.GetOutstandingAcknowledgementsAsync(caller.Tenant, planKind, acknowledgementKind, token);
        var latest = await reader.ListEvidenceAsync(caller.Tenant, new(), AssuranceDashboardBuilder.MaxLatestRows, 0, token);
        var dashboard = AssuranceDashboardBuilder.BuildNotificationDashboard(counts, outstanding, latest.Rows, time.GetUtcNow());
        return AssuranceResults.FromDocument(dashboard, caller);
    }

    private async Task<IResult> GetScheduleAsync(string id, ApiCaller caller, CancellationToken token)
    {
        var stored = await reader.FindStateAsync(caller.Tenant, "drill-schedule", AssuranceRequestHandler.SanitizeId(id), token);
        if (stored is null && id != DrillPlanner.DefaultScheduleId) return AssuranceResults.NotFound;
        var schedule = stored is null
            ? DrillPlanner.CreateDefaultSchedule(id)
            : AssuranceJsonSerializer.Deserialize<DrillSchedule>(JsonElement.Parse(stored));
        return AssuranceResults.FromDocument(DrillPlanner.ToView(schedule, time.GetUtcNow()), caller);
    }

    private Func<Task<AssuranceReply>> BindPutSchedule(AssuranceRequestContext request)
    {
        var (fields, id) = (request.Fields, request.Id);
        if (id.Length == 0)
            throw new ContractViolationException("schedule_id must be 1 to 200 characters long and contain no control characters");
        var schedule = new DrillSchedule
        {
            ScheduleId = id,
            Title = fields.ReadOptionalLabel("title", "The display name") ?? id,
            Owner = fields.ReadLabel("owner", "The team responsible for the drill", "release-governance"),
            Environment = fields.ReadLabel("environment", "The environment that the drill covers", "production"),
            Cadence = fields.ReadChoice("cadence", "How often the drill is due", "quarterly", DrillPlanner.Cadences.AsSpan()),
            NextDrillAt = fields.ReadTimestamp("next_drill_at", "When the next drill is due (default: calculated from the last drill and 'cadence')"),
            LastDrillAt = fields.ReadTimestamp("last_drill_at", "When the last drill took place"),
            Providers = ReadProviders(fields, "providers", "Providers to notify (default: all)"),
            MaintenanceWindows = ReadTimeWindows(fields, "maintenance_windows", "Maintenance windows. No notifications are sent during these periods"),
            OwnerCalendar = ReadTimeWindows(fields, "owner_calendar", "Periods when the owner is unavailable"),
        };
        return () => GetScheduleGrain(request.Actor, id).SaveScheduleAsync(request.Actor, schedule, request.TraceId);
    }

    private Func<Task<AssuranceReply>> BindDeliverNotifications(AssuranceRequestContext request)
    {
        var fields = request.Fields;
        var routes = fields.ReadObject("routing_policy", "Rules for routing notifications").ReadDictionary("owner_routes",
            "Notification routes, keyed by owner", route => new OwnerRoute(
            ReadProviders(route, "providers", "Providers to notify (default: all)"),
            route.Integer("acknowledgement_minutes",
                "Time allowed for acknowledgement, in minutes (default: 60)", DefaultAcknowledgementMinutes, 1, 525_600),
            route.ReadOptionalLabel("escalation_owner", "The owner to escalate to if no one acknowledges")));
        var isForced = fields.Flag("force", "Send notifications even if no drill is due") ?? false;
        var command = new NotifyDrill(
            request.ToAssuranceRequest(), request.DeriveResourceId("gordn-"), AssuranceFieldParser.ReadDeliveryOptions(fields), isForced, routes);
        var scheduleId = fields.ReadOptionalLabel("schedule_id",
            "The drill schedule ID (default: the tenant's rollback-drill schedule)") ?? DrillPlanner.DefaultScheduleId;
        return () => GetScheduleGrain(request.Actor, scheduleId).SendNotificationAsync(command);
    }

    private Func<Task<AssuranceReply>> BindAcknowledgeNotification(AssuranceRequestContext request)
    {
        var acknowledgement = AssuranceFieldParser.ReadAcknowledgement(
            request.Fields,
            request.DeriveResourceId("gordack-"),
            request.Id,
            AssuranceNames.AcknowledgementStates,
            "acknowledged"
        );
        return () => GetAuditWorker(request.Actor).AcknowledgeRoutesAsync(request.Actor, [acknowledgement], bulk: false, request.TraceId);
    }

    private Func<Task<AssuranceReply>> BindBulkAcknowledge(AssuranceRequestContext request)
    {
        var id = request.DeriveResourceId("gordack-");
        var acknowledgements = request.Fields.ReadObjectList("routes", "The notifications to acknowledge",
            (route, index) => AssuranceFieldParser.ReadAcknowledgement(
            route,
            index == 0 ? id : AssuranceNames.CreateDeterministicId("gordack-", id, $"{index}"),
            null,
            AssuranceNames.AcknowledgementStates,
            "acknowledged",
            request.Fields), minItems: 1);
        return () => GetAuditWorker(request.Actor).AcknowledgeRoutesAsync(request.Actor, acknowledgements, bulk: true, request.TraceId);
    }

    private static ImmutableArray<string> ReadProviders(PublicFieldReader fields, string name, string description)
    {
        ImmutableArray<string> providers = [.. fields.ReadLabels(name, description).Select(PublicFieldReader.NormalizeChoice)
            .Distinct(StringComparer.Ordinal)];
        return providers.All(p => AssuranceNames.Providers.Contains(p))
            ? providers
            : throw fields.CreateViolation(
                name, "must be one or more of: " + string.Join(", ", AssuranceNames.Providers.Order(StringComparer.Ordinal)));
    }

    private static ImmutableArray<TimeWindow> ReadTimeWindows(PublicFieldReader fields, string name, string description) =>
        fields.ReadObjectList(name, description, (window, _) =>
        {
            var (from, to) = (window.ReadTimestamp("start", "The start time"), window.ReadTimestamp("end", "The end time"));
            return from is { } start && to is { } end && start < end
                ? new TimeWindow(start, end)
                : throw fields.CreateViolation(name, "must contain {start, end} objects with start before end");
        });

    private IDrillSchedule GetScheduleGrain(Actor actor, string id) => grains.GetGrain<IDrillSchedule>(AssuranceGrainKey.Create(actor.Tenant, id));

    private IAuditWorker GetAuditWorker(Actor actor) => grains.GetGrain<IAuditWorker>(actor.Tenant.Value);
}
