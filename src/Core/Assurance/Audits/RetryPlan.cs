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
public static class RetryRules
{
    // A longer delay would be pointless. The cap also keeps the exponential backoff from overflowing.
    private const int LongestDelayMinutes = 30 * 24 * 60;

    /// <summary>Builds a plan with a decision for each provider whose delivery is failing.</summary>
    public static RetryPlan Plan(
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
               let settled = delivery.Settled(now)
               from progress in settled.Providers
               where progress.IsFailing && !progress.RetryBegan
               orderby settled.DeliveryId, progress.Provider
               select Decide(settled, progress, policy, now),
        ];
        int Of(string action) => decisions.Count(d => d.Action == action);
        var (retry, wait) = (Of("retry"), Of("wait"));
        return new(
            AssuranceNames.Schema(AssuranceNames.RetryPlan),
            AssuranceNames.Product,
            planId,
            now,
            generatedBy,
            retry > 0 ? "critical"
                : wait > 0 ? "warning"
                : "healthy",
            decisions.Length,
            retry,
            wait,
            Of("suppress"),
            policy.MaxRetryAttempts,
            policy.RetryDelayMinutes,
            policy.BackoffMultiplier,
            decisions,
            ["planning-sends-nothing", "live-retries-need-an-accepted-acknowledgement", "holds-no-connector-secrets"]
        );
    }

    /// <summary>Returns the backoff delay in minutes after the given number of failures.</summary>
    public static int DelayAfter(int failures, RetryPolicy policy) =>
        (int)RetryDelay.Calculate(Math.Min(failures, 100), policy.RetryDelayMinutes, LongestDelayMinutes, policy.BackoffMultiplier);

    private static RetryDecision Decide(AuditDeliveryState delivery, ProviderProgress progress, RetryPolicy policy, DateTimeOffset now)
    {
        var delay = DelayAfter(progress.Failures, policy);
        var failedAt = progress.FailedAt!.Value;
        var next = failedAt.AddMinutes(delay);
        var (action, reason) =
            progress.Failures >= policy.MaxRetryAttempts ? ("suppress",
                $"the delivery failed {progress.Failures} times; the limit is {policy.MaxRetryAttempts} attempts")
            : now < next ? ("wait", $"the retry delay of {delay} minutes since the last failure has not elapsed")
            : ("retry", "the delivery failed and can be retried");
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
            next,
            progress.StatusCodes
        );
    }
}
