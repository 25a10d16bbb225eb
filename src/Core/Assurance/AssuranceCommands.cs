using Cavra.Actors.Identity;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Assurance;

/// <summary>Who asks, and by whose name documents say that they were generated.</summary>
[GenerateSerializer, Alias("cavra.assurance-request"), Immutable]
public sealed record AssuranceRequest(Actor Actor, string GeneratedBy, string? TraceId);

/// <summary>How hard a delivery is tried.</summary>
/// <param name="Providers">Whom to tell; empty for all that are configured.</param>
/// <param name="Retries">Further attempts after the first.</param>
/// <param name="Timeout">Bound of one attempt.</param>
[GenerateSerializer, Alias("cavra.delivery-order"), Immutable]
public sealed record DeliveryOrder(ImmutableArray<string> Providers, int Retries, TimeSpan Timeout);

/// <summary>How an owner's routes differ from the schedule's own (<c>routing_policy.owner_routes</c>).</summary>
/// <param name="Providers">Whom to tell; empty for no difference.</param>
[GenerateSerializer, Alias("cavra.owner-route"), Immutable]
public sealed record OwnerRoute(ImmutableArray<string> Providers, int AcknowledgementMinutes, string? EscalationOwner);

/// <summary>Notify the routes of a drill schedule.</summary>
/// <param name="PlanId">The id that the plan gets.</param>
/// <param name="Force">Also when no drill is due.</param>
[GenerateSerializer, Alias("cavra.notify-drill"), Immutable]
public sealed record NotifyDrill(
    AssuranceRequest Request,
    string PlanId,
    DeliveryOrder Order,
    bool Force,
    ImmutableSortedDictionary<string, OwnerRoute> OwnerRoutes
);

/// <summary>Which routes an audit package holds; null for all.</summary>
[GenerateSerializer, Alias("cavra.audit-filter"), Immutable]
public sealed record AuditFilter(string? ScheduleId, string? Provider, string? Owner);

/// <summary>Export an audit package and deliver it.</summary>
[GenerateSerializer, Alias("cavra.deliver-audit"), Immutable]
public sealed record DeliverAudit(
    AssuranceRequest Request,
    string AuditId,
    AuditFilter Filter,
    DeliveryOrder Order,
    string Cadence,
    string ScheduleRef
);

/// <summary>When a failed delivery is tried again (<c>retry_policy</c>).</summary>
/// <param name="MaxRetryAttempts">Failures after which nothing is tried any more.</param>
/// <param name="RetryDelayMinutes">From the first failure until the next attempt.</param>
/// <param name="BackoffMultiplier">By how much each further wait is longer.</param>
[GenerateSerializer, Alias("cavra.retry-policy"), Immutable]
public sealed record RetryPolicy(int MaxRetryAttempts = 3, int RetryDelayMinutes = 15, double BackoffMultiplier = 2.0);

/// <summary>Run the retry worker.</summary>
/// <param name="DryRun">Only say what would be done.</param>
/// <param name="MaxRetries">Deliveries of one run, 1 to 25.</param>
/// <param name="IntervalMinutes">Length of the schedule's windows, 1 to 1440; one run a window, mode and set of decisions.</param>
/// <param name="Enabled">False records a run that selects and sends nothing, and ends the schedule.</param>
/// <param name="Cadence">What the run says of its cadence.</param>
[GenerateSerializer, Alias("cavra.run-audit-worker"), Immutable]
public sealed record RunAuditWorker(
    AssuranceRequest Request,
    bool DryRun,
    int MaxRetries,
    RetryPolicy Policy,
    int IntervalMinutes,
    bool Enabled,
    string Cadence,
    DeliveryOrder Order
);

/// <summary>Tell providers how the worker is.</summary>
/// <param name="PlanId">The id that the plan gets.</param>
/// <param name="Force">Also those who were told of the same state within the window.</param>
[GenerateSerializer, Alias("cavra.deliver-health-alert"), Immutable]
public sealed record DeliverHealthAlert(
    AssuranceRequest Request, string PlanId, DeliveryOrder Order, HealthThresholds Thresholds, int SuppressionMinutes, bool Force, int MaxAlerts);

/// <summary>From when on the worker's silence counts.</summary>
[GenerateSerializer, Alias("cavra.health-thresholds"), Immutable]
public sealed record HealthThresholds(int ExpectedIntervalMinutes = 30, int StaleMetadataMinutes = 120);

/// <summary>What a person says of a route, an alert or a retry.</summary>
/// <param name="Id">The id that the acknowledgement gets.</param>
/// <param name="About">The schedule, the health state or the retry plan.</param>
/// <param name="AcknowledgedBy">A name that was typed; who said it is the one that is signed in.</param>
/// <param name="DeliveryId">Of a retry plan's decisions only those of this delivery; null for all of the provider.</param>
[GenerateSerializer, Alias("cavra.acknowledge"), Immutable]
public sealed record Acknowledge(
    string Id,
    string About,
    string Provider,
    string AcknowledgedBy,
    string State,
    string ExternalRef,
    string Notes,
    string PlanId,
    string? DeliveryId = null,
    string? AuditId = null
);

/// <summary>How a command ended: the contract's answer as JSON, or why it was refused.</summary>
/// <param name="Replayed">The answer is that of an earlier request.</param>
[GenerateSerializer, Alias("cavra.assurance-reply"), Immutable]
public sealed record AssuranceReply(string? Json, Refusal? Refusal = null, bool Replayed = false)
{
    /// <summary>A refusal.</summary>
    public static AssuranceReply No(ApiError code, string detail) => new(null, Refusal.Of(code, detail));
}
