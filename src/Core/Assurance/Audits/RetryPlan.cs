using Cavra.Actors.Operations;

namespace Cavra.Actors.Assurance;

/// <summary>What is to become of every delivery that somebody did not take.</summary>
/// <param name="AlertLevel">critical when something is to be tried again, warning when something waits, else healthy.</param>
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

/// <summary>The decision about one delivery and provider.</summary>
/// <param name="Action">retry, wait or suppress.</param>
/// <param name="RetryCount">Failures so far.</param>
/// <param name="LatestDeliveryId">The row with the evidence of the last failure.</param>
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

/// <summary>Decides about retries (<c>POST .../retry-plan</c>). Pure.</summary>
public static class RetryRules
{
    // A wait longer than that is none; it also keeps the power within its type.
    private const int LongestDelayMinutes = 30 * 24 * 60;

    /// <summary>Decides about every provider that has not got its delivery.</summary>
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

    /// <summary>The wait after the n-th failure, in minutes.</summary>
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
