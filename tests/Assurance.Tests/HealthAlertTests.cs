namespace Cavra.Actors.Assurance;

public sealed class HealthAlertTests
{
    private static readonly WorkerHealth Critical = RetryWorkerHealthEvaluator.Evaluate(new(), new(), Given.Now);
    private static readonly WorkerHealth Healthy = RetryWorkerHealthEvaluator.Evaluate(
        new() { LatestRun = Given.Run(Given.Now), LatestPlan = Given.Plan(Given.Now) },
        new(),
        Given.Now
    );

    [Theory]
    [InlineData(0, false, "webhook")]
    [InlineData(60, false, "webhook")]
    [InlineData(61, false, "slack webhook")]
    [InlineData(0, true, "slack webhook")]
    public void WhoWasToldWithinTheWindow_IsNotToldAgain(int minutesSince, bool force, string selected)
    {
        var plan = Plan(Critical, force, new ToldProvider("slack", Given.Now.AddMinutes(-minutesSince)));
        string.Join(' ', plan.SelectedProviders).ShouldBe(selected);
        plan.SuppressedProviders.Select(s => s.Provider).ShouldBe(plan.SelectedProviders.Contains("slack") ? [] : ["slack"]);
        plan.AcknowledgementRequiredProviders.ShouldBe(plan.SelectedProviders);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void HealthyWorker_TellsNobody_EvenWithForce(bool force) => Plan(Healthy, force).SelectedProviders.ShouldBeEmpty();

    [Fact]
    public void Event_NamesTheFirstAlerts_AndCountsTheOthers()
    {
        var told = AssuranceEventFactory.ForHealthAlert(Critical, Plan(Critical, false), maxAlerts: 1);
        (told.EventId, told.EventType).ShouldBe((Critical.HealthId, "cavra.go_backend.rollback_drill.acknowledgement_audit_worker_health_alert"));
        told.Body["alerts"]!.AsArray().Count.ShouldBe(1);
        told.Body["omitted_alert_count"]!.GetValue<int>().ShouldBe(1);
        told.Body["session_id"]!.GetValue<string>().ShouldBe(Critical.HealthId);
    }

    private static HealthAlertPlan Plan(WorkerHealth health, bool force, params ToldProvider[] told) =>
        HealthAlertPlanner.BuildAlertPlan(
            health,
            new(Given.Request, "gordackhealthalert-1", Given.ToAll, new(), 60, force, 20),
            ["slack", "webhook"],
            told.ToImmutableArray(),
            Given.Now
        );
}
