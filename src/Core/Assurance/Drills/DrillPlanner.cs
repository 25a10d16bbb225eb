namespace Cavra.Actors.Assurance;

/// <summary>Determines when a drill is due and which providers to notify. All methods are pure.</summary>
public static class DrillPlanner
{
    public static readonly ImmutableArray<string> Cadences = ["daily", "weekly", "monthly", "quarterly"];

    /// <summary>The ID of the schedule that every tenant has, even if none is stored.</summary>
    public const string DefaultScheduleId = "rollback-drill";

    /// <summary>How long before a drill its schedule becomes <c>due_soon</c>.</summary>
    public static readonly TimeSpan DueSoonWindow = TimeSpan.FromHours(24);

    /// <summary>
    /// The delay between saving a schedule and its first automatic notification. It gives the author of an overdue schedule time to notify
    /// manually.
    /// </summary>
    public static readonly TimeSpan InitialNotificationDelay = TimeSpan.FromHours(1);

    private const int DefaultAcknowledgementMinutes = 60;
    private static readonly TimeSpan MinCheckDelay = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan MaxCheckDelay = TimeSpan.FromDays(1);

    /// <summary>
    /// Creates the schedule for a tenant that has not stored one. It has no drill date, so its status is <c>needs_attention</c>.
    /// </summary>
    public static DrillSchedule CreateDefaultSchedule(string scheduleId) =>
        new() { ScheduleId = scheduleId, Title = "Rollback drill", Owner = "release-governance", Environment = "production", Cadence = "quarterly" };

    /// <summary>Returns when the next drill is due, or null if the schedule has neither a next nor a last drill date.</summary>
    public static DateTimeOffset? GetNextDrillTime(DrillSchedule schedule) =>
        schedule.NextDrillAt
        ?? (
            schedule.LastDrillAt is not { } last
                ? null
                : schedule.Cadence switch
                {
                    "daily" => last.AddDays(1),
                    "weekly" => last.AddDays(7),
                    "monthly" => last.AddMonths(1),
                    _ => last.AddMonths(3),
                }
        );

    /// <summary>
    /// Returns <c>needs_attention</c> if the drill is overdue or has no date, <c>due_soon</c> if it is due within 24 hours, and
    /// <c>healthy</c> otherwise.
    /// </summary>
    public static string GetScheduleStatus(DrillSchedule schedule, DateTimeOffset now) => GetNextDrillTime(schedule) switch
    {
        { } next when next > now + DueSoonWindow => "healthy",
        { } next when next > now => "due_soon",
        _ => "needs_attention",
    };

    /// <summary>
    /// Returns the delay until the schedule next checks whether to notify automatically. Checks happen when the drill becomes due soon,
    /// when it is due, and daily while it is overdue. The delay is at most one day.
    /// </summary>
    /// <param name="notified">Whether the schedule's routes were just notified.</param>
    public static TimeSpan GetNextCheckDelay(DrillSchedule schedule, bool notified, DateTimeOffset now)
    {
        var delay = GetScheduleStatus(schedule, now) switch
        {
            "healthy" => GetNextDrillTime(schedule)!.Value - DueSoonWindow - now,
            "due_soon" when notified => GetNextDrillTime(schedule)!.Value - now,
            _ => notified ? MaxCheckDelay : InitialNotificationDelay,
        };
        return delay < MinCheckDelay ? MinCheckDelay : delay > MaxCheckDelay ? MaxCheckDelay : delay;
    }

    /// <summary>Converts a schedule to its API form, including its current status.</summary>
    public static DrillScheduleView ToView(DrillSchedule schedule, DateTimeOffset now) =>
        new(
            "cavra.go-backend-pilot.rollback-drill-schedule.v1",
            AssuranceNames.Product,
            schedule.ScheduleId,
            schedule.Title,
            schedule.Owner,
            schedule.Environment,
            schedule.Cadence,
            GetNextDrillTime(schedule),
            schedule.LastDrillAt,
            schedule.Providers,
            schedule.MaintenanceWindows,
            schedule.OwnerCalendar,
            GetScheduleStatus(schedule, now)
        );

    /// <summary>Builds a notification plan that delivers or suppresses each eligible route.</summary>
    /// <param name="configured">The providers that are configured.</param>
    public static NotificationPlan BuildNotificationPlan(
        DrillSchedule schedule, NotifyDrill command, ImmutableArray<string> configured, DateTimeOffset now)
    {
        var status = GetScheduleStatus(schedule, now);
        var ownerRoute = command.OwnerRoutes.GetValueOrDefault(schedule.Owner);
        ImmutableArray<string> eligible =
        [
            .. configured.Where(p => (schedule.Providers.IsEmpty || schedule.Providers.Contains(p))
                && (ownerRoute is null || ownerRoute.Providers.IsEmpty || ownerRoute.Providers.Contains(p))
                && (command.Order.Providers.IsEmpty || command.Order.Providers.Contains(p))),
        ];
        var (action, reason) = ChooseRouteAction(schedule, status, command.Force, now);
        ImmutableArray<DrillRoute> routes =
        [
            .. eligible.Select(p => new DrillRoute(
                AssuranceNames.CreateDeterministicId("route-", schedule.ScheduleId, schedule.Owner, p),
                schedule.ScheduleId,
                p,
                schedule.Owner,
                ownerRoute?.EscalationOwner ?? schedule.Owner,
                ownerRoute?.AcknowledgementMinutes ?? DefaultAcknowledgementMinutes,
                action,
                reason
            )),
        ];
        var selected = action == "deliver" ? eligible : [];
        var suppressed = action == "deliver" ? [] : eligible;
        return new(
            AssuranceNames.GetSchemaVersion(AssuranceNames.NotificationPlan),
            AssuranceNames.Product,
            command.PlanId,
            schedule.ScheduleId,
            now,
            command.Request.GeneratedBy,
            status,
            GetNotificationAlertLevel(status),
            command.Force,
            command.Order.Providers.IsEmpty ? "all" : string.Join(',', command.Order.Providers),
            eligible,
            selected,
            selected,
            suppressed,
            routes,
            selected.Length,
            suppressed.Length,
            reason == "maintenance_window" ? suppressed.Length : 0,
            reason == "owner_calendar" ? suppressed.Length : 0,
            GetNextDrillTime(schedule),
            ["routes-hold-no-connector-secrets", "notifying-changes-no-system"]
        );
    }

    private static string GetNotificationAlertLevel(string scheduleStatus) => scheduleStatus switch
    {
        "needs_attention" => "critical",
        "due_soon" => "warning",
        _ => "healthy",
    };

    private static (string Action, string Reason) ChooseRouteAction(DrillSchedule schedule, string status, bool force, DateTimeOffset now)
    {
        if (status == "healthy" && !force) return ("suppress", "healthy_schedule");
        if (schedule.MaintenanceWindows.Any(w => w.Contains(now))) return ("suppress", "maintenance_window");
        if (schedule.OwnerCalendar.Any(w => w.Contains(now))) return ("suppress", "owner_calendar");
        return ("deliver", status == "healthy" ? "forced" : "drill_due");
    }
}
