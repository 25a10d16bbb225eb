namespace Cavra.Actors.Assurance;

/// <summary>The health of the audit retry worker.</summary>
/// <param name="HealthId">An ID that stays the same until the health state changes.</param>
/// <param name="AlertLevel">The highest severity among the alerts; <c>healthy</c> if there are none.</param>
/// <param name="FailedDeliveries">Up to 10 of the most recent unresolved failures.</param>
/// <param name="Latest">Up to 10 of the most recent runs.</param>
public sealed record WorkerHealth(
    string SchemaVersion,
    string Product,
    string HealthId,
    DateTimeOffset GeneratedAt,
    string AlertLevel,
    int ExpectedIntervalMinutes,
    int MissedAfterMinutes,
    int StaleMetadataMinutes,
    int RunCount,
    int RetryPlanCount,
    int RetryableCount,
    int SelectedRetryCount,
    int MissedRunCount,
    int FailedJobCount,
    int DisabledScheduleCount,
    int StaleRetryPlanCount,
    int ConnectorDeliveryFailureCount,
    string? LatestRunId,
    DateTimeOffset? LatestRunAt,
    int? LatestRunAgeMinutes,
    string? LatestRetryPlanId,
    int? LatestRetryPlanAgeMinutes,
    ImmutableArray<JsonElement> FailedDeliveries,
    ImmutableArray<HealthAlert> Alerts,
    ImmutableArray<string> Recommendations,
    ImmutableArray<JsonElement> Latest);

/// <summary>A health problem of the retry worker.</summary>
/// <param name="Severity"><c>critical</c> or <c>warning</c>.</param>
public sealed record HealthAlert(string Severity, string Category, string Message);

/// <summary>The data used to evaluate the retry worker's health: the newest run and plan, and the currently failing deliveries.</summary>
public sealed record RetryWorkerHealthInput
{
    public int RunCount { get; init; }

    public int RetryPlanCount { get; init; }

    public WorkerRun? LatestRun { get; init; }

    public RetryPlan? LatestPlan { get; init; }

    /// <summary>The deliveries that at least one provider has not received.</summary>
    public ImmutableArray<AuditDeliveryState> FailingDeliveries { get; init; } = [];

    /// <summary>The evidence rows of the most recent failures.</summary>
    public ImmutableArray<JsonElement> FailureRows { get; init; } = [];

    /// <summary>The evidence rows of the most recent runs.</summary>
    public ImmutableArray<JsonElement> RunRows { get; init; } = [];
}

/// <summary>Evaluates the retry worker's health. All methods are pure.</summary>
public static class RetryWorkerHealthEvaluator
{
    private const int MaxRows = 10;
    private static readonly string[] FailedStatuses = ["failed", "error", "timeout", "cancelled"];

    public static WorkerHealth Evaluate(RetryWorkerHealthInput facts, HealthThresholds thresholds, DateTimeOffset now)
    {
        var missedAfter = 2 * thresholds.ExpectedIntervalMinutes;
        var (run, plan) = (facts.LatestRun, facts.LatestPlan);
        var missed = IsMissingOrStale(run?.GeneratedAt, missedAfter, now);
        var stale = IsMissingOrStale(plan?.GeneratedAt, thresholds.StaleMetadataMinutes, now);
        var failed = run is not null && FailedStatuses.Contains(run.Status, StringComparer.OrdinalIgnoreCase);
        var disabled = run is { Schedule.Enabled: false };
        var failing = facts.FailingDeliveries.Where(d => d.IsFailing).ToArray();
        var retryable = plan is null ? 0 : CountRetryableDeliveries(plan, failing);
        ImmutableArray<HealthAlert> alerts =
        [
            .. CreateAlertIf(missed, "critical", "missed_worker_run", "The worker that retries failed audit deliveries did not run within the expected interval."),
            .. CreateAlertIf(failed, "critical", "failed_worker_run", "The last run of the audit retry worker failed."),
            .. CreateAlertIf(retryable > 0, "warning", "retryable_deliveries", $"{retryable} failed audit {NameDeliveries(retryable)} can be retried."),
            .. CreateAlertIf(
                failing.Length > 0, "warning", "connector_failure",
                $"{failing.Length} audit {NameDeliveries(failing.Length)} failed for at least one connector."),
            .. CreateAlertIf(stale, "warning", "stale_retry_plan", "The retry plan is missing or stale."),
            .. CreateAlertIf(disabled, "warning", "disabled_schedule", "The audit retry worker's schedule is disabled."),
        ];
        return new(
            "cavra.go-backend-pilot.rollback-drill-acknowledgement-audit-delivery-worker-health.v1",
            AssuranceNames.Product,
            ComputeHealthId(alerts, run, plan, failing),
            now,
            GetAlertLevel(alerts),
            thresholds.ExpectedIntervalMinutes,
            missedAfter,
            thresholds.StaleMetadataMinutes,
            facts.RunCount,
            facts.RetryPlanCount,
            retryable,
            run?.Summary.SelectedRetryCount ?? 0,
            missed ? 1 : 0,
            failed ? 1 : 0,
            disabled ? 1 : 0,
            stale ? 1 : 0,
            failing.Length,
            run?.RunId,
            run?.GeneratedAt,
            GetAgeInMinutes(run?.GeneratedAt, now),
            plan?.RetryPlanId,
            GetAgeInMinutes(plan?.GeneratedAt, now),
            [.. facts.FailureRows.Take(MaxRows)],
            alerts,
            [.. alerts.Select(a => GetRecommendation(a.Category))],
            [.. facts.RunRows.Take(MaxRows)]
        );
    }

    // The plan may be stale, so exclude deliveries that have succeeded since it was created.
    private static int CountRetryableDeliveries(RetryPlan plan, AuditDeliveryState[] failing) =>
        plan.RetryDecisions.Count(d =>
            d.Action == "retry" && failing.Any(f => f.DeliveryId == d.DeliveryId && f.FindProviderProgress(d.Provider) is { IsFailing: true }));

    /// <summary>
    /// Returns true if the time is missing, older than the given number of minutes, or in the future. A future time indicates a wrong clock
    /// and cannot be trusted.
    /// </summary>
    private static bool IsMissingOrStale(DateTimeOffset? timestamp, int maxAgeMinutes, DateTimeOffset now) =>
        timestamp is not { } time || time > now || now - time > TimeSpan.FromMinutes(maxAgeMinutes);

    private static int? GetAgeInMinutes(DateTimeOffset? timestamp, DateTimeOffset now) =>
        timestamp is { } time && time <= now ? (int)(now - time).TotalMinutes : null;

    private static IEnumerable<HealthAlert> CreateAlertIf(bool condition, string severity, string category, string message) =>
        condition ? [new(severity, category, message)] : [];

    private static string GetAlertLevel(ImmutableArray<HealthAlert> alerts) =>
        alerts.Any(a => a.Severity == "critical") ? "critical"
        : alerts.IsEmpty ? "healthy"
        : "warning";

    /// <summary>
    /// Computes an ID that stays the same while the same problems have the same causes. Timestamps and healthy components do not affect the
    /// ID.
    /// </summary>
    private static string ComputeHealthId(ImmutableArray<HealthAlert> alerts, WorkerRun? run, RetryPlan? plan, AuditDeliveryState[] failing) =>
        AssuranceNames.CreateDeterministicId(
            "gordackhealth-",
            alerts.Select(a =>
                a.Category
                + "|"
                + a.Category switch
                {
                    "missed_worker_run" or "failed_worker_run" => run?.RunId,
                    "stale_retry_plan" => plan?.RetryPlanId,
                    "retryable_deliveries" or "connector_failure" => string.Join(
                        ',',
                        failing
                            .Select(f => f.DeliveryId + string.Concat(f.Providers.Where(p => p.IsFailing).Select(p => "/" + p.Provider)))
                            .Order(StringComparer.Ordinal)
                    ),
                    _ => "",
                }
            )
        );

    private static string GetRecommendation(string category) =>
        category switch
        {
            "missed_worker_run" => "Run the audit retry worker manually. Scheduled runs continue afterward.",
            "failed_worker_run" => "Review the last run, then run the worker again.",
            "retryable_deliveries" => "Accept the retries proposed in the latest retry plan, then run the audit retry worker in live mode.",
            "connector_failure" => "Review the failed deliveries, and check the connector's URL, credentials and responses.",
            "stale_retry_plan" => "Create a new retry plan.",
            _ => "Re-enable the worker's schedule.",
        };

    private static string NameDeliveries(int count) => count == 1 ? "delivery" : "deliveries";
}
