using Cavra.Actors.Identity;
using Orleans.CodeGeneration;

namespace Cavra.Actors.Assurance;

/// <summary>
/// A drill schedule, keyed by <see cref="AssuranceGrainKey"/>. It sends notifications automatically when a drill is due soon or overdue.
/// </summary>
[Alias("cavra.IDrillSchedule")]
public interface IDrillSchedule : IGrainWithStringKey
{
    /// <summary>Creates or replaces the schedule.</summary>
    [Alias("Put")]
    Task<AssuranceReply> SaveScheduleAsync(Actor actor, DrillSchedule schedule, string? traceId);

    /// <summary>Plans and sends the notification, and stores both the plan and the delivery as evidence.</summary>
    [Alias("Notify"), ResponseTimeout(AssuranceTimeouts.LongCall)]
    Task<AssuranceReply> SendNotificationAsync(NotifyDrill command);
}

/// <summary>
/// The delivery of one audit package to its providers, keyed by <see cref="AssuranceGrainKey"/>. Retries keep the same delivery ID.
/// </summary>
[Alias("cavra.IAuditDelivery"), Version(1)]
public interface IAuditDelivery : IGrainWithStringKey
{
    /// <summary>Exports the package and makes the first delivery attempt.</summary>
    [Alias("Deliver"), ResponseTimeout(AssuranceTimeouts.LongCall)]
    Task<AssuranceReply> DeliverPackageAsync(DeliverAudit command);

    /// <summary>
    /// Records a user's decision about the retry after the given failure count. Has no effect if that retry is no longer current.
    /// </summary>
    /// <param name="state"><c>accepted</c>, <c>deferred</c>, <c>escalated</c>, <c>resolved</c> or <c>dismissed</c>.</param>
    /// <param name="acknowledgementId">The acknowledgement that holds the decision.</param>
    [Alias("Review")]
    Task<AssuranceReply> RecordRetryReviewAsync(Actor actor, string provider, int failures, string state, string? traceId, string? acknowledgementId);

    /// <summary>
    /// Resends the package to one provider and returns the contract's retry result. Each failure is retried at most once, and only if a
    /// user accepted that retry.
    /// </summary>
    [Alias("Retry"), ResponseTimeout(AssuranceTimeouts.LongCall)]
    Task<AssuranceReply> RetryDeliveryAsync(AssuranceRequest request, string provider, int failures, DeliveryOrder order);
}

/// <summary>A tenant's audit retry worker, keyed by tenant. It runs automatically at the interval set by its last manual run.</summary>
[Alias("cavra.IAuditWorker")]
public interface IAuditWorker : IGrainWithStringKey
{
    /// <summary>Creates and stores a retry plan for all failed deliveries.</summary>
    [Alias("PlanRetries")]
    Task<AssuranceReply> PlanRetriesAsync(AssuranceRequest request, RetryPolicy policy);

    /// <summary>Runs the worker once. An identical run in the same window returns the first run's result.</summary>
    [Alias("Run"), ResponseTimeout(AssuranceTimeouts.LongCall)]
    Task<AssuranceReply> RunOnceAsync(RunAuditWorker command);

    /// <summary>Sends a health alert to the providers that have not already received it.</summary>
    [Alias("DeliverHealthAlert"), ResponseTimeout(AssuranceTimeouts.LongCall)]
    Task<AssuranceReply> DeliverHealthAlertAsync(DeliverHealthAlert command);

    /// <summary>Returns the worker's health, computed from stored evidence.</summary>
    [Alias("Health"), AlwaysInterleave]
    Task<AssuranceReply> GetHealthAsync(HealthThresholds thresholds);

    /// <summary>Exports an audit package and stores it as evidence.</summary>
    [Alias("ExportAudit"), AlwaysInterleave, ResponseTimeout(AssuranceTimeouts.LongCall)]
    Task<AssuranceReply> ExportAuditAsync(AssuranceRequest request, string auditId, AuditFilter filter);

    /// <summary>Stores notification acknowledgements atomically. Stores none if any of them refers to something unknown.</summary>
    /// <param name="bulk">Whether to respond with a list even if there is only one acknowledgement.</param>
    [Alias("AcknowledgeRoutes"), AlwaysInterleave]
    Task<AssuranceReply> AcknowledgeRoutesAsync(Actor actor, ImmutableArray<Acknowledge> acknowledgements, bool bulk, string? traceId);

    /// <summary>Stores the acknowledgement of a health alert.</summary>
    [Alias("AcknowledgeHealth"), AlwaysInterleave]
    Task<AssuranceReply> AcknowledgeHealthAsync(Actor actor, Acknowledge acknowledgement, string? traceId);

    /// <summary>Stores a user's decision about a plan's retries. Does not perform the retries.</summary>
    [Alias("AcknowledgeRetry"), AlwaysInterleave]
    Task<AssuranceReply> AcknowledgeRetryAsync(Actor actor, Acknowledge acknowledgement, string? traceId);
}

/// <summary>The response timeout for grain calls that contact external systems or read all evidence.</summary>
internal static class AssuranceTimeouts
{
    /// <summary>The timeout in the string format that Orleans attributes require.</summary>
    public const string LongCall = "00:01:00";
}

/// <summary>Formats and parses the keys of assurance grains, which consist of a tenant and a name.</summary>
public static class AssuranceGrainKey
{
    public static string Create(TenantId tenant, string name) => $"{tenant.Value.Length}:{tenant.Value}/{name}";

    public static (TenantId Tenant, string Name) Parse(string key)
    {
        var colon = key.IndexOf(':', StringComparison.Ordinal);
        var length = int.Parse(key.AsSpan(0, colon), System.Globalization.NumberStyles.None, System.Globalization.CultureInfo.InvariantCulture);
        return (new TenantId(key.Substring(colon + 1, length)), key[(colon + length + 2)..]);
    }
}
