using static Cavra.Actors.Assurance.AssuranceHost;

namespace Cavra.Actors.Assurance;

/// <summary>Tests the work that release assurance does automatically when its reminders fire.</summary>
public class AssuranceReminderTests
{
    private static readonly DeliveryOrder ToAll = new([], 0, TimeSpan.FromSeconds(5));

    [Fact]
    public async Task Schedule_TellsItsRoutesWhenTheDrillIsNear_WhenItIsDue_AndDailyWhileItIsOverdue_AlsoAfterARestart()
    {
        await using var host = await StartAsync();
        await host.Schedule("q1").SaveScheduleAsync(Otto, Drill(host.Time.GetUtcNow().AddDays(3)), null);
        host.Time.Advance(TimeSpan.FromDays(1.9));
        (await host.Rows(AssuranceNames.NotificationPlan)).ShouldBeEmpty("the drill is not near");

        await host.RestartAsync();
        host.Time.Advance(TimeSpan.FromDays(0.2));
        (await host.Rows(AssuranceNames.NotificationPlan, 1)).Length.ShouldBe(1);
        host.Time.Advance(TimeSpan.FromDays(1));
        (await host.Rows(AssuranceNames.NotificationPlan, 2)).Length.ShouldBe(2);
        host.Time.Advance(TimeSpan.FromDays(1));

        var plans = await host.Rows(AssuranceNames.NotificationPlan, 3);
        plans.Select(p => (string)p["plan"]!["status"]!).Reverse().ShouldBe(["due_soon", "needs_attention", "needs_attention"]);
        host.Connectors.Told.Select(t => t.Provider).ShouldBe(["slack", "slack", "slack"]);
        host.Connectors.Told.ShouldAllBe(t => t.Event.EventId == "q1");
    }

    [Fact]
    public async Task ScheduleInMaintenance_TellsNobody_AndTellsAfterIt()
    {
        await using var host = await StartAsync();
        var now = host.Time.GetUtcNow();
        await host.Schedule("q1").SaveScheduleAsync(Otto, Drill(now.AddHours(1)) with { MaintenanceWindows = [new(now, now.AddHours(12))] }, null);
        host.Time.Advance(TimeSpan.FromHours(1.5));
        await host.Rows(AssuranceNames.NotificationPlan, 1);
        host.Connectors.Told.ShouldBeEmpty();

        host.Time.Advance(TimeSpan.FromDays(1));
        await host.Rows(AssuranceNames.NotificationPlan, 2);
        host.Connectors.Told.ShouldNotBeEmpty();
    }

    [Fact]
    public async Task RetryWorker_RunsOnceEachInterval_Dry_UntilARunByHandEndsItsSchedule()
    {
        await using var host = await StartAsync();
        await FailedDelivery(host);
        (await host.Worker.RunOnceAsync(Run(enabled: true))).Refusal.ShouldBeNull();
        host.Time.Advance(TimeSpan.FromHours(1));
        var runs = await host.Rows(AssuranceNames.WorkerRun, 2);
        var byItself = runs[0]["acknowledgement_audit_delivery_worker_run"]!;
        ((string)byItself["generated_by"]!, (bool)byItself["dry_run"]!, (int)byItself["summary"]!["selected_retry_count"]!).ShouldBe(
            ("schedule", true, 1)
        );

        host.Time.Advance(TimeSpan.FromHours(1));
        await host.Rows(AssuranceNames.WorkerRun, 3);
        host.Connectors.Told.Count.ShouldBe(1, "a dry run sends nothing");

        host.Time.Advance(TimeSpan.FromMinutes(1));
        (await host.Worker.RunOnceAsync(Run(enabled: false))).Refusal.ShouldBeNull();
        host.Reminders.Count.ShouldBe(0);
    }

    [Fact]
    public async Task RetryWorkerThatMay_CarriesOutAnAcceptedRetry_Once()
    {
        await using var host = await StartAsync(liveRetries: true);
        await FailedDelivery(host);
        (await host.Worker.RunOnceAsync(Run(enabled: true))).Refusal.ShouldBeNull();
        var plan = (string)(await host.Rows(AssuranceNames.RetryPlan, 1))[0]["acknowledgement_audit_delivery_retry_plan"]!["retry_plan_id"]!;
        host.Time.Advance(TimeSpan.FromHours(1));
        await host.Rows(AssuranceNames.WorkerRun, 2);
        host.Connectors.Told.Count.ShouldBe(1, "nobody accepted it");

        (await host.Worker.AcknowledgeRetryAsync(Otto, new("ack-1", plan, "slack", "otto", "accepted", "", "", plan), null)).Refusal.ShouldBeNull();
        host.Connectors.Answers = true;
        host.Time.Advance(TimeSpan.FromHours(1));
        await host.Rows(AssuranceNames.WorkerRun, 3);
        host.Connectors.Told.Count.ShouldBe(2);
        host.Time.Advance(TimeSpan.FromHours(1));
        await host.Rows(AssuranceNames.WorkerRun, 4);
        host.Connectors.Told.Count.ShouldBe(2, "it has arrived");
    }

    [Theory]
    [InlineData(true, "hourly", 0)]
    [InlineData(false, "every_60_minutes", 1)]
    public async Task ScheduledRun_AfterARestart_UsesTheStoredSettings_OrDefaultsForAReminderOfTheLastRelease(
        bool hasStoredSettings, string cadence, int selected)
    {
        await using var host = await StartAsync();
        await FailedDelivery(host);
        (await host.Worker.RunOnceAsync(Run(enabled: true) with { Policy = new(RetryDelayMinutes: 600) })).Refusal.ShouldBeNull();
        if (!hasStoredSettings) host.GrainStorage.Clear();

        await host.RestartAsync();
        host.Time.Advance(TimeSpan.FromHours(1));

        var run = (await host.Rows(AssuranceNames.WorkerRun, 2))[0]["acknowledgement_audit_delivery_worker_run"]!;
        ((string)run["schedule"]!["cadence"]!, (int)run["summary"]!["selected_retry_count"]!).ShouldBe((cadence, selected));
    }

    private static async Task FailedDelivery(AssuranceHost host)
    {
        host.Connectors.Answers = false;
        var delivery = host.Grains.GetGrain<IAuditDelivery>(AssuranceGrainKey.Create(Tenant, "d-1"));
        (await delivery.DeliverPackageAsync(new(new(Otto, "console", null), "audit-1", new(null, null, null), ToAll, "manual", ""))).Refusal.ShouldBeNull();
        host.Time.Advance(TimeSpan.FromMinutes(20));
    }

    private static RunAuditWorker Run(bool enabled) =>
        new(new(Otto, "console", null), DryRun: true, 25, new RetryPolicy(), 60, enabled, "hourly", ToAll);

    private static DrillSchedule Drill(DateTimeOffset next) =>
        new()
        {
            ScheduleId = "q1",
            Title = "Quarterly drill",
            Owner = "release-governance",
            Environment = "production",
            Cadence = "quarterly",
            NextDrillAt = next,
        };
}
