namespace Cavra.Actors.Assurance;

/// <summary>Determines when a drill is due and which providers to notify. All methods are pure.</summary>
public static class DrillRules
{
    public static readonly ImmutableArray<string> Cadences = ["daily", "weekly", "monthly", "quarterly"];

    /// <summary>The ID of the schedule that every tenant has, even if none is stored.</summary>
    public const string DefaultSchedule = "rollback-drill";

    /// <summary>How long before a drill its schedule becomes <c>due_soon</c>.</summary>
    public static readonly TimeSpan Soon = TimeSpan.FromHours(24);

    /// <summary>
    /// The delay between saving a schedule and its first automatic notification. It gives the author of an overdue schedule time to notify
    /// manually.
    /// </summary>
    public static readonly TimeSpan Grace = TimeSpan.FromHours(1);

    private const int AcknowledgementMinutes = 60;
    private static readonly TimeSpan Shortest = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan Longest = TimeSpan.FromDays(1);

    /// <summary>
    /// Creates the schedule for a tenant that has not stored one. It has no drill date, so its status is <c>needs_attention</c>.
    /// </summary>
    public static DrillSchedule Unplanned(string scheduleId) =>
        new() { ScheduleId = scheduleId, Title = "Rollback drill", Owner = "release-governance", Environment = "production", Cadence = "quarterly" };

    /// <summary>Returns when the next drill is due, or null if the schedule has neither a next nor a last drill date.</summary>
    public static DateTimeOffset? NextDrill(DrillSchedule schedule) =>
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
    public static string Status(DrillSchedule schedule, DateTimeOffset now) => NextDrill(schedule) switch
    {
        { } next when next > now + Soon => "healthy",
        { } next when next > now => "due_soon",
        _ => "needs_attention",
    };

    /// <summary>
    /// Returns the delay until the schedule next checks whether to notify automatically. Checks happen when the drill becomes due soon,
    /// when it is due, and daily while it is overdue. The delay is at most one day.
    /// </summary>
    /// <param name="notified">Whether the schedule's routes were just notified.</param>
    public static TimeSpan NextLook(DrillSchedule schedule, bool notified, DateTimeOffset now)
    {
        var wait = Status(schedule, now) switch
        {
            "healthy" => NextDrill(schedule)!.Value - Soon - now,
            "due_soon" when notified => NextDrill(schedule)!.Value - now,
            _ => notified ? Longest : Grace,
        };
        return wait < Shortest ? Shortest : wait > Longest ? Longest : wait;
    }

    /// <summary>Converts a schedule to its API form, including its current status.</summary>
    public static DrillScheduleView View(DrillSchedule schedule, DateTimeOffset now) =>
        new(
            "cavra.go-backend-pilot.rollback-drill-schedule.v1",
            AssuranceNames.Product,
            schedule.ScheduleId,
            schedule.Title,
            schedule.Owner,
            schedule.Environment,
            schedule.Cadence,
            NextDrill(schedule),
            schedule.LastDrillAt,
            schedule.Providers,
            schedule.MaintenanceWindows,
            schedule.OwnerCalendar,
            Status(schedule, now)
        );

    /// <summary>Builds a notification plan that delivers or suppresses each eligible route.</summary>
    /// <param name="configured">The providers that are configured.</param>
    public static NotificationPlan Plan(DrillSchedule schedule, NotifyDrill command, ImmutableArray<string> configured, DateTimeOffset now)
    {
        var status = Status(schedule, now);
        var own = command.OwnerRoutes.GetValueOrDefault(schedule.Owner);
        ImmutableArray<string> eligible =
        [
            .. configured.Where(p => (schedule.Providers.IsEmpty || schedule.Providers.Contains(p))
                && (own is null || own.Providers.IsEmpty || own.Providers.Contains(p))
                && (command.Order.Providers.IsEmpty || command.Order.Providers.Contains(p))),
        ];
        var (action, reason) = Decide(schedule, status, command.Force, now);
        ImmutableArray<DrillRoute> routes =
        [
            .. eligible.Select(p => new DrillRoute(
                AssuranceNames.Fingerprint("route-", schedule.ScheduleId, schedule.Owner, p),
                schedule.ScheduleId,
                p,
                schedule.Owner,
                own?.EscalationOwner ?? schedule.Owner,
                own?.AcknowledgementMinutes ?? AcknowledgementMinutes,
                action,
                reason
            )),
        ];
        var told = action == "deliver" ? eligible : [];
        var suppressed = action == "deliver" ? [] : eligible;
        return new(
            AssuranceNames.Schema(AssuranceNames.NotificationPlan),
            AssuranceNames.Product,
            command.PlanId,
            schedule.ScheduleId,
            now,
            command.Request.GeneratedBy,
            status,
            status switch
            {
                "needs_attention" => "critical",
                "due_soon" => "warning",
                _ => "healthy",
            },
            command.Force,
            command.Order.Providers.IsEmpty ? "all" : string.Join(',', command.Order.Providers),
            eligible,
            told,
            told,
            suppressed,
            routes,
            told.Length,
            suppressed.Length,
            reason == "maintenance_window" ? suppressed.Length : 0,
            reason == "owner_calendar" ? suppressed.Length : 0,
            NextDrill(schedule),
            ["routes-hold-no-connector-secrets", "notifying-changes-no-system"]
        );
    }

    private static (string Action, string Reason) Decide(DrillSchedule schedule, string status, bool force, DateTimeOffset now)
    {
        if (status == "healthy" && !force) return ("suppress", "healthy_schedule");
        if (schedule.MaintenanceWindows.Any(w => w.Holds(now))) return ("suppress", "maintenance_window");
        if (schedule.OwnerCalendar.Any(w => w.Holds(now))) return ("suppress", "owner_calendar");
        return ("deliver", status == "healthy" ? "forced" : "drill_due");
    }
}
