namespace Cavra.Actors.Assurance;

/// <summary>A drill schedule as returned by the API.</summary>
/// <param name="Status">The current status: <c>needs_attention</c>, <c>due_soon</c> or <c>healthy</c>.</param>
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

/// <summary>Specifies which providers receive a drill notification and which are suppressed.</summary>
/// <param name="Status">The schedule's status when the plan was generated.</param>
/// <param name="AlertLevel"><c>critical</c>, <c>warning</c> or <c>healthy</c>.</param>
/// <param name="SelectedProviders">The providers that are notified. Each must acknowledge the notification.</param>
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

/// <summary>The routing decision for one provider.</summary>
/// <param name="Action"><c>deliver</c> or <c>suppress</c>.</param>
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
