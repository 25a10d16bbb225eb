namespace Cavra.Actors.Assurance;

public sealed class HealthAlertPlannerTests
{
    private static readonly WorkerHealth Critical = RetryWorkerHealthEvaluator.Evaluate(new(), new(), AssuranceTestData.Now);
    private static readonly WorkerHealth Healthy = RetryWorkerHealthEvaluator.Evaluate(
        new()
        {
            LatestRun = AssuranceTestData.CreateWorkerRun(AssuranceTestData.Now),
            LatestPlan = AssuranceTestData.CreateRetryPlan(
            AssuranceTestData.Now)
        },
        new(),
        AssuranceTestData.Now
    );

    [Theory]
    [InlineData(0, false, "webhook")]
    [InlineData(60, false, "webhook")]
    [InlineData(61, false, "slack webhook")]
    [InlineData(0, true, "slack webhook")]
    public void BuildAlertPlan_ProviderNotifiedWithinWindow_IsSuppressedUnlessForced(int minutesSince, bool force, string selected)
    {
        var plan = BuildPlan(Critical, force, new ToldProvider("slack", AssuranceTestData.Now.AddMinutes(-minutesSince)));
        string.Join(' ', plan.SelectedProviders).ShouldBe(selected);
        plan.SuppressedProviders.Select(s => s.Provider).ShouldBe(plan.SelectedProviders.Contains("slack") ? [] : ["slack"]);
        plan.AcknowledgementRequiredProviders.ShouldBe(plan.SelectedProviders);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void BuildAlertPlan_HealthyWorker_SelectsNoProviders(bool force) => BuildPlan(Healthy, force).SelectedProviders.ShouldBeEmpty();

    [Fact]
    public void ForHealthAlert_OverMaxAlerts_ReportsOmittedCount()
    {
        var alertEvent = AssuranceEventFactory.ForHealthAlert(Critical, BuildPlan(Critical, false), maxAlerts: 1);
        (alertEvent.EventId, alertEvent.EventType).ShouldBe((Critical.HealthId, "cavra.go_backend.rollback_drill.acknowledgement_audit_worker_health_alert"));
        alertEvent.Body["alerts"]!.AsArray().Count.ShouldBe(1);
        alertEvent.Body["omitted_alert_count"]!.GetValue<int>().ShouldBe(1);
        alertEvent.Body["session_id"]!.GetValue<string>().ShouldBe(Critical.HealthId);
    }

    private static HealthAlertPlan BuildPlan(WorkerHealth health, bool force, params ToldProvider[] notified) =>
        HealthAlertPlanner.BuildAlertPlan(
            health,
            new(AssuranceTestData.Request, "gordackhealthalert-1", AssuranceTestData.ToAllProviders, new(), 60, force, 20),
            ["slack", "webhook"],
            notified.ToImmutableArray(),
            AssuranceTestData.Now
        );
}
