namespace Cavra.Actors.Assurance;

/// <summary>
/// Tests worker health in virtual time. Each case gives the minutes since the last run and the last plan (<c>-</c> for none, negative for
/// the future), the run's status and the number of failing deliveries.
/// </summary>
public sealed class RetryWorkerHealthEvaluatorTests
{
    private const string Missed = "missed_worker_run",
        FailedRun = "failed_worker_run",
        Retryable = "retryable_deliveries",
        Connector = "connector_failure",
        Stale = "stale_retry_plan",
        Disabled = "disabled_schedule";

    public static TheoryData<string, string, string, int, int, string, string> Situations { get; } = new()
    {
        // Columns: run age, plan age, run status, failing deliveries, those the plan retries, expected level, expected categories in order.
        { "-", "-", "", 0, 0, "critical", $"{Missed} {Stale}" },
        { "-", "0", "", 0, 0, "critical", Missed },
        { "-", "120", "", 0, 0, "critical", Missed },
        { "-", "121", "", 0, 0, "critical", $"{Missed} {Stale}" },
        { "-", "0", "", 1, 1, "critical", $"{Missed} {Retryable} {Connector}" },
        { "-", "-", "", 1, 0, "critical", $"{Missed} {Connector} {Stale}" },
        { "0", "0", "completed", 0, 0, "healthy", "" },
        { "1", "1", "completed", 0, 0, "healthy", "" },
        { "59", "59", "completed", 0, 0, "healthy", "" },
        { "60", "60", "completed", 0, 0, "healthy", "" },
        { "61", "61", "completed", 0, 0, "critical", Missed },
        { "600", "119", "completed", 0, 0, "critical", Missed },
        { "60", "120", "completed", 0, 0, "healthy", "" },
        { "60", "121", "completed", 0, 0, "warning", Stale },
        { "61", "121", "completed", 0, 0, "critical", $"{Missed} {Stale}" },
        { "0", "-", "completed", 0, 0, "warning", Stale },
        { "-1", "0", "completed", 0, 0, "critical", Missed },
        { "0", "-1", "completed", 0, 0, "warning", Stale },
        { "-1", "-1", "completed", 0, 0, "critical", $"{Missed} {Stale}" },
        { "0", "0", "failed", 0, 0, "critical", FailedRun },
        { "0", "0", "error", 0, 0, "critical", FailedRun },
        { "0", "0", "timeout", 0, 0, "critical", FailedRun },
        { "0", "0", "cancelled", 0, 0, "critical", FailedRun },
        { "0", "0", "FAILED", 0, 0, "critical", FailedRun },
        { "61", "0", "failed", 0, 0, "critical", $"{Missed} {FailedRun}" },
        { "0", "121", "failed", 0, 0, "critical", $"{FailedRun} {Stale}" },
        { "0", "0", "failed", 1, 0, "critical", $"{FailedRun} {Connector}" },
        { "0", "0", "failed", 1, 1, "critical", $"{FailedRun} {Retryable} {Connector}" },
        { "0", "0", "skipped", 0, 0, "warning", Disabled },
        { "61", "0", "skipped", 0, 0, "critical", $"{Missed} {Disabled}" },
        { "0", "121", "skipped", 0, 0, "warning", $"{Stale} {Disabled}" },
        { "0", "0", "skipped", 1, 0, "warning", $"{Connector} {Disabled}" },
        { "0", "0", "skipped", 1, 1, "warning", $"{Retryable} {Connector} {Disabled}" },
        { "0", "0", "completed", 1, 0, "warning", Connector },
        { "0", "0", "completed", 1, 1, "warning", $"{Retryable} {Connector}" },
        { "0", "0", "completed", 3, 3, "warning", $"{Retryable} {Connector}" },
        { "0", "0", "completed", 3, 1, "warning", $"{Retryable} {Connector}" },
        { "0", "121", "completed", 1, 1, "warning", $"{Retryable} {Connector} {Stale}" },
        { "0", "-", "completed", 1, 0, "warning", $"{Connector} {Stale}" },
        { "61", "0", "completed", 1, 1, "critical", $"{Missed} {Retryable} {Connector}" },
        { "61", "121", "skipped", 2, 2, "critical", $"{Missed} {Retryable} {Connector} {Stale} {Disabled}" },
        { "61", "121", "failed", 2, 2, "critical", $"{Missed} {FailedRun} {Retryable} {Connector} {Stale}" },
    };

    [Theory]
    [MemberData(nameof(Situations))]
    public void Evaluate_ReturnsExpectedLevelAndAlertsInOrder(
        string run, string plan, string status, int failing, int retryable, string level, string categories)
    {
        var health = RetryWorkerHealthEvaluator.Evaluate(CreateInput(run, plan, status, failing, retryable), new(), AssuranceTestData.Now);
        (health.AlertLevel, string.Join(' ', health.Alerts.Select(a => a.Category))).ShouldBe((level, categories));
        health.Alerts.Where(a => a.Category is Missed or FailedRun).ShouldAllBe(a => a.Severity == "critical");
        health.Alerts.Where(a => a.Category is not (Missed or FailedRun)).ShouldAllBe(a => a.Severity == "warning");
        (health.MissedRunCount, health.FailedJobCount, health.StaleRetryPlanCount, health.DisabledScheduleCount)
            .ShouldBe((CountCategory(Missed), CountCategory(FailedRun), CountCategory(Stale), CountCategory(Disabled)));
        (health.ConnectorDeliveryFailureCount, health.RetryableCount, health.MissedAfterMinutes).ShouldBe((failing, retryable, 60));
        health.LatestRunAgeMinutes.ShouldBe(ParseAge(run));
        health.LatestRetryPlanAgeMinutes.ShouldBe(ParseAge(plan));
        health.HealthId.ShouldMatch("^gordackhealth-[0-9a-f]{16}$");

        int CountCategory(string category) => categories.Split(' ').Contains(category) ? 1 : 0;
        static int? ParseAge(string minutes) => minutes.StartsWith('-') ? null : int.Parse(minutes);
    }

    [Theory]
    [InlineData(1, "audit delivery ")]
    [InlineData(2, "audit deliveries ")]
    public void Evaluate_FailingDeliveries_NounMatchesTheCount(int count, string noun)
    {
        var health = RetryWorkerHealthEvaluator.Evaluate(CreateInput("0", "0", "completed", count, count), new(), AssuranceTestData.Now);

        health.Alerts.Count(alert => alert.Message.Contains(noun, StringComparison.Ordinal)).ShouldBe(2);
    }

    [Fact]
    public void Evaluate_SameStateAtDifferentTimes_ReturnsSameHealthId()
    {
        var input = CreateInput("-", "0", "", 2, 2);
        var healthId = RetryWorkerHealthEvaluator.Evaluate(input, new(), AssuranceTestData.Now).HealthId;
        RetryWorkerHealthEvaluator.Evaluate(input, new(), AssuranceTestData.Now.AddMinutes(30)).HealthId.ShouldBe(healthId);
        RetryWorkerHealthEvaluator.Evaluate(
            input with { RunCount = 9, FailingDeliveries = [.. input.FailingDeliveries.Reverse()] }, new(),
            AssuranceTestData.Now).HealthId.ShouldBe(healthId);
        RetryWorkerHealthEvaluator
            .Evaluate(input with
            {
                FailingDeliveries = [input.FailingDeliveries[0],
                AssuranceTestData.CreateFailedDelivery("other", "slack", 1, AssuranceTestData.Now)]
            }, new(), AssuranceTestData.Now)
            .HealthId.ShouldNotBe(healthId);
        RetryWorkerHealthEvaluator.Evaluate(CreateInput("-", "0", "", 0, 0), new(), AssuranceTestData.Now).HealthId.ShouldNotBe(healthId);
    }

    [Fact]
    public void Evaluate_DeliverySucceededAfterPlan_IsNotRetryable()
    {
        var input = CreateInput("0", "0", "completed", 1, 1);
        var delivered = input.FailingDeliveries[0].ApplyDelivery(AssuranceTestData.CreateDelivery(AssuranceTestData.Now, ("slack", true)), "row");
        var health = RetryWorkerHealthEvaluator.Evaluate(input with { FailingDeliveries = [delivered] }, new(), AssuranceTestData.Now);
        (health.AlertLevel, health.RetryableCount, health.ConnectorDeliveryFailureCount).ShouldBe(("healthy", 0, 0));
    }

    private static RetryWorkerHealthInput CreateInput(string run, string plan, string status, int failing, int retryable)
    {
        AuditDeliveryState[] deliveries = [.. Enumerable.Range(1, failing)
            .Select(n => AssuranceTestData.CreateFailedDelivery($"d{n}", "slack", 1, AssuranceTestData.Now.AddDays(-2)))];
        return new()
        {
            LatestRun = ParseMinutesAgo(run) is { } ranAt ? AssuranceTestData.CreateWorkerRun(ranAt, status != "skipped") with { Status = status } : null,
            LatestPlan = ParseMinutesAgo(plan) is { } plannedAt
                ? AssuranceTestData.CreateRetryPlan(plannedAt, [.. deliveries.Take(retryable)])
                : null,
            FailingDeliveries = [.. deliveries],
        };

        static DateTimeOffset? ParseMinutesAgo(string minutes) => minutes == "-" ? null : AssuranceTestData.Now.AddMinutes(-int.Parse(minutes));
    }
}
