namespace Cavra.Actors.Assurance;

/// <summary>A schedule as the API shows it.</summary>
/// <param name="Status">needs_attention, due_soon or healthy, now.</param>
public sealed record DrillScheduleView(
    string SchemaVersion,
    string Product,
    string ScheduleId,
    string Title,
    string Owner,
    string Environment,
    string Cadence,
    DateTimeOffset? NextDrillAt,
    DateTimeOffset? LastDrillAt,
    ImmutableArray<string> Providers,
    ImmutableArray<TimeWindow> MaintenanceWindows,
    ImmutableArray<TimeWindow> OwnerCalendar,
    string Status);

/// <summary>Whom a notification goes to, and whom not.</summary>
/// <param name="Status">The schedule's, at that moment.</param>
/// <param name="AlertLevel">critical, warning or healthy.</param>
/// <param name="SelectedProviders">Those with a route that delivers; they have to acknowledge.</param>
public sealed record NotificationPlan(
    string SchemaVersion,
    string Product,
    string PlanId,
    string ScheduleId,
    DateTimeOffset GeneratedAt,
    string GeneratedBy,
    string Status,
    string AlertLevel,
    bool Force,
    string RequestedProvider,
    ImmutableArray<string> EligibleProviders,
    ImmutableArray<string> SelectedProviders,
    ImmutableArray<string> AcknowledgementRequiredProviders,
    ImmutableArray<string> SuppressedProviders,
    ImmutableArray<DrillRoute> RouteDecisions,
    int DeliverableRouteCount,
    int SuppressedRouteCount,
    int MaintenanceSuppressedCount,
    int CalendarSuppressedCount,
    DateTimeOffset? NextDrillAt,
    ImmutableArray<string> Controls);

/// <summary>What was decided about one provider.</summary>
/// <param name="Action">deliver or suppress.</param>
/// <param name="Reason"><c>drill_due</c>, <c>forced</c>, <c>healthy_schedule</c>, <c>maintenance_window</c> or <c>owner_calendar</c>.</param>
public sealed record DrillRoute(
    string RouteId,
    string ScheduleId,
    string Provider,
    string Owner,
    string EscalationOwner,
    int AcknowledgementMinutes,
    string Action,
    string Reason
);
