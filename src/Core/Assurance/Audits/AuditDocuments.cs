namespace Cavra.Actors.Assurance;

/// <summary>Evidence that notifications were seen: every route that was told, with its newest acknowledgement.</summary>
/// <param name="OutstandingCount">Routes that nobody acknowledged or resolved.</param>
public sealed record AuditPackage(
    string SchemaVersion,
    string Product,
    string AuditId,
    DateTimeOffset GeneratedAt,
    string GeneratedBy,
    AuditPackageFilters Filters,
    int RouteCount,
    int AcknowledgementCount,
    int AcknowledgedCount,
    int ResolvedCount,
    int EscalatedCount,
    int DismissedCount,
    int OutstandingCount,
    string AlertLevel,
    ImmutableArray<AuditRoute> Routes,
    ImmutableArray<string> Controls);

/// <summary>What the package was narrowed to; empty for no narrowing.</summary>
public sealed record AuditPackageFilters(string ScheduleId, string Provider, string Owner);

/// <summary>A route and what was said of it.</summary>
/// <param name="AcknowledgementState">outstanding when nobody said anything since it was told.</param>
public sealed record AuditRoute(
    string RouteId,
    string ScheduleId,
    string PlanId,
    string Provider,
    string Owner,
    string EscalationOwner,
    string RouteAction,
    DateTimeOffset RouteCreatedAt,
    string AcknowledgementState,
    bool Acknowledged,
    string AcknowledgedBy,
    DateTimeOffset? AcknowledgedAt,
    string ExternalRef,
    string AcknowledgementId);

/// <summary>Where an audit package goes.</summary>
public sealed record AuditDeliveryPlan(
    string SchemaVersion,
    string Product,
    string DeliveryId,
    string AuditId,
    DateTimeOffset GeneratedAt,
    string GeneratedBy,
    string Cadence,
    string ScheduleRef,
    string RequestedProvider,
    ImmutableArray<string> SelectedProviders,
    int DestinationCount,
    int RouteCount,
    int OutstandingCount,
    int EscalatedCount,
    string AlertLevel,
    ImmutableArray<string> Controls);
