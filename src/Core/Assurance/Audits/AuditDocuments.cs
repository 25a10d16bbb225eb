namespace Cavra.Actors.Assurance;

/// <summary>Evidence that notifications were seen: every notified route with its newest acknowledgement.</summary>
/// <param name="OutstandingCount">The number of routes that are neither acknowledged nor resolved.</param>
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

/// <summary>The filters applied to an audit package. An empty string means no filter.</summary>
public sealed record AuditPackageFilters(string ScheduleId, string Provider, string Owner);

/// <summary>A notification route and its acknowledgement.</summary>
/// <param name="AcknowledgementState">
/// The state of the acknowledgement, or <c>outstanding</c> if the route was not acknowledged after it was notified.
/// </param>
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

/// <summary>The providers to which an audit package is delivered.</summary>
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
