using Cavra.Actors.Identity;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Assurance;

/// <summary>The caller of an assurance command, and the name to record as the generator of the resulting documents.</summary>
[GenerateSerializer, Alias("cavra.assurance-request"), Immutable]
public sealed record AssuranceRequest(Actor Actor, string GeneratedBy, string? TraceId);

/// <summary>The recipients and retry settings for a delivery.</summary>
/// <param name="Providers">The providers to notify; empty for all configured providers.</param>
/// <param name="Retries">The number of retries after the first attempt.</param>
/// <param name="Timeout">The timeout for each attempt.</param>
[GenerateSerializer, Alias("cavra.delivery-order"), Immutable]
public sealed record DeliveryOrder(ImmutableArray<string> Providers, int Retries, TimeSpan Timeout);

/// <summary>Per-owner overrides of a schedule's routing (<c>routing_policy.owner_routes</c>).</summary>
/// <param name="Providers">The providers to notify; empty to use the schedule's providers.</param>
[GenerateSerializer, Alias("cavra.owner-route"), Immutable]
public sealed record OwnerRoute(ImmutableArray<string> Providers, int AcknowledgementMinutes, string? EscalationOwner);

/// <summary>Sends a drill schedule's notification to its routes.</summary>
/// <param name="PlanId">The ID to assign to the notification plan.</param>
/// <param name="Force">Whether to notify even if no drill is due.</param>
[GenerateSerializer, Alias("cavra.notify-drill"), Immutable]
public sealed record NotifyDrill(
    AssuranceRequest Request,
    string PlanId,
    DeliveryOrder Order,
    bool Force,
    ImmutableSortedDictionary<string, OwnerRoute> OwnerRoutes
);

/// <summary>Selects the routes to include in an audit package. A null field matches all routes.</summary>
[GenerateSerializer, Alias("cavra.audit-filter"), Immutable]
public sealed record AuditFilter(string? ScheduleId, string? Provider, string? Owner);

/// <summary>Exports an audit package and delivers it.</summary>
[GenerateSerializer, Alias("cavra.deliver-audit"), Immutable]
public sealed record DeliverAudit(
    AssuranceRequest Request,
    string AuditId,
    AuditFilter Filter,
    DeliveryOrder Order,
    string Cadence,
    string ScheduleRef
);

/// <summary>Specifies when a failed delivery is retried (<c>retry_policy</c>).</summary>
/// <param name="MaxRetryAttempts">The number of failures after which retries stop.</param>
/// <param name="RetryDelayMinutes">The delay between the first failure and the first retry.</param>
/// <param name="BackoffMultiplier">The factor by which each subsequent delay grows.</param>
[GenerateSerializer, Alias("cavra.retry-policy"), Immutable]
public sealed record RetryPolicy(int MaxRetryAttempts = 3, int RetryDelayMinutes = 15, double BackoffMultiplier = 2.0);

/// <summary>Runs the audit retry worker.</summary>
/// <param name="DryRun">Whether to only report what would be retried.</param>
/// <param name="MaxRetries">The maximum number of deliveries to retry in one run, from 1 to 25.</param>
/// <param name="IntervalMinutes">
/// The length of the schedule's windows, from 1 to 1440. There is one run per window, mode and set of decisions.
/// </param>
/// <param name="Enabled">If false, records a run that selects and sends nothing, and stops the schedule.</param>
/// <param name="Cadence">The cadence label to record on the run.</param>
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

/// <summary>Sends an alert about the retry worker's health to providers.</summary>
/// <param name="PlanId">The ID to assign to the alert plan.</param>
/// <param name="Force">Whether to include providers that were already notified of the same state within the suppression window.</param>
[GenerateSerializer, Alias("cavra.deliver-health-alert"), Immutable]
public sealed record DeliverHealthAlert(
    AssuranceRequest Request, string PlanId, DeliveryOrder Order, HealthThresholds Thresholds, int SuppressionMinutes, bool Force, int MaxAlerts);

/// <summary>The thresholds after which the retry worker's inactivity is reported as a health problem.</summary>
[GenerateSerializer, Alias("cavra.health-thresholds"), Immutable]
public sealed record HealthThresholds(int ExpectedIntervalMinutes = 30, int StaleMetadataMinutes = 120);

/// <summary>Acknowledges a notification route, a health alert or a retry.</summary>
/// <param name="Id">The ID to assign to the acknowledgement.</param>
/// <param name="About">The ID of the schedule, health state or retry plan.</param>
/// <param name="AcknowledgedBy">A name that the user entered. The acknowledgement is always attributed to the signed-in user.</param>
/// <param name="DeliveryId">Restricts a retry acknowledgement to this delivery; null for all of the provider's decisions in the plan.</param>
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

/// <summary>The result of an assurance command: the JSON response or a refusal.</summary>
/// <param name="Replayed">Whether the response is replayed from an earlier request.</param>
[GenerateSerializer, Alias("cavra.assurance-reply"), Immutable]
public sealed record AssuranceReply(string? Json, Refusal? Refusal = null, bool Replayed = false)
{
    public static AssuranceReply CreateRefusal(ApiError code, string detail) => new(null, Refusal.Create(code, detail));
}
