using Cavra.Actors.Operations;

namespace Cavra.Actors.Assurance;

/// <summary>The retry decision for every failed delivery.</summary>
/// <param name="AlertLevel">
/// <c>critical</c> if a delivery is due for a retry, <c>warning</c> if one is waiting, otherwise <c>healthy</c>.
/// </param>
public sealed record RetryPlan(
    string SchemaVersion,
    string Product,
    string RetryPlanId,
    DateTimeOffset GeneratedAt,
    string GeneratedBy,
    string AlertLevel,
    int DecisionCount,
    int RetryableCount,
    int WaitingCount,
    int SuppressedCount,
    int MaxRetryAttempts,
    int BaseRetryDelayMinutes,
    double BackoffMultiplier,
    ImmutableArray<RetryDecision> RetryDecisions,
    ImmutableArray<string> Controls);

/// <summary>The retry decision for one delivery and provider.</summary>
/// <param name="Action"><c>retry</c>, <c>wait</c> or <c>suppress</c>.</param>
/// <param name="RetryCount">The number of failures so far.</param>
/// <param name="LatestDeliveryId">The ID of the evidence row for the most recent failure.</param>
public sealed record RetryDecision(
    string DeliveryId,
    string AuditId,
    string Provider,
    string Action,
    string Reason,
    int RetryCount,
    int MaxRetryAttempts,
    int RetryDelayMinutes,
    string LatestDeliveryId,
    DateTimeOffset LatestDeliveryAt,
    DateTimeOffset NextRetryAt,
    ImmutableArray<int> FailedStatusCodes);

/// <summary>Decides which failed audit deliveries to retry (<c>POST .../retry-plan</c>). All methods are pure.</summary>
public static class AuditRetryPlanner
{
    // A longer delay would be pointless. The cap also keeps the exponential backoff from overflowing.
    private const int MaxDelayMinutes = 30 * 24 * 60;

    /// <summary>Builds a plan with a decision for each provider whose delivery is failing.</summary>
    public static RetryPlan BuildRetryPlan(
        string planId,
        string generatedBy,
        IEnumerable<AuditDeliveryState> deliveries,
        RetryPolicy policy,
        DateTimeOffset now
    )
    {
        ImmutableArray<RetryDecision> decisions =
        [
            .. from delivery in deliveries
               let settled = delivery.FailAbandonedRetries(now)
               from progress in settled.Providers
               where progress.IsFailing && !progress.RetryBegan
               orderby settled.DeliveryId, progress.Provider
               select CreateRetryDecision(settled, progress, policy, now),
        ];
        int CountDecisions(string action) => decisions.Count(d => d.Action == action);
        var (retryCount, waitCount) = (CountDecisions("retry"), CountDecisions("wait"));
        return new(
            AssuranceNames.GetSchemaVersion(AssuranceNames.RetryPlan),
            AssuranceNames.Product,
            planId,
            now,
            generatedBy,
            retryCount > 0 ? "critical"
                : waitCount > 0 ? "warning"
                : "healthy",
            decisions.Length,
            retryCount,
            waitCount,
            CountDecisions("suppress"),
            policy.MaxRetryAttempts,
            policy.RetryDelayMinutes,
            policy.BackoffMultiplier,
            decisions,
            ["planning-sends-nothing", "live-retries-need-an-accepted-acknowledgement", "holds-no-connector-secrets"]
        );
    }

    /// <summary>Returns the backoff delay in minutes after the given number of failures.</summary>
    public static int GetRetryDelayMinutes(int failureCount, RetryPolicy policy) =>
        (int)RetryDelay.CalculateBackoff(Math.Min(failureCount, 100), policy.RetryDelayMinutes, MaxDelayMinutes, policy.BackoffMultiplier);

    private static RetryDecision CreateRetryDecision(AuditDeliveryState delivery, ProviderProgress progress, RetryPolicy policy, DateTimeOffset now)
    {
        var delay = GetRetryDelayMinutes(progress.Failures, policy);
        var failedAt = progress.FailedAt!.Value;
        var nextRetryAt = failedAt.AddMinutes(delay);
        var (action, reason) = progress switch
        {
            _ when progress.Failures >= policy.MaxRetryAttempts =>
                ("suppress", $"the delivery failed {progress.Failures} times; the limit is {policy.MaxRetryAttempts} attempts"),
            // The person who accepted the retry has decided that it is due.
            { IsAccepted: false } when now < nextRetryAt =>
                ("wait", $"the delivery cannot be retried yet because it last failed less than {delay} minutes ago"),
            _ => ("retry", "the delivery failed and can be retried"),
        };
        return new(
            delivery.DeliveryId,
            delivery.AuditId,
            progress.Provider,
            action,
            reason,
            progress.Failures,
            policy.MaxRetryAttempts,
            delay,
            progress.RecordId,
            failedAt,
            nextRetryAt,
            progress.StatusCodes
        );
    }
}
