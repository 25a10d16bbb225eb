using Cavra.Actors.Assurance;
using static Cavra.Actors.Grains.Assurance.AssuranceTestSilo;

namespace Cavra.Actors.Grains.Assurance;

/// <summary>Tests the work that release assurance does automatically when its reminders fire.</summary>
public class AssuranceReminderTests
{
    private static readonly DeliveryOrder ToAllProviders = new([], 0, TimeSpan.FromSeconds(5));

    [Fact]
    public async Task DrillReminder_AcrossRestart_NotifiesWhenNearDueAndOverdue()
    {
        await using var host = await StartAsync();
        await host.GetSchedule("q1").SaveScheduleAsync(Otto, CreateDrillSchedule(host.Time.GetUtcNow().AddDays(3)), null);
        host.Time.Advance(TimeSpan.FromDays(1.9));
        (await host.ListEvidenceRowsAsync(AssuranceNames.NotificationPlan)).ShouldBeEmpty("the drill is not near");

        await host.RestartAsync();
        host.Time.Advance(TimeSpan.FromDays(0.2));
        (await host.WaitForEvidenceRowsAsync(AssuranceNames.NotificationPlan, 1)).Length.ShouldBe(1);
        host.Time.Advance(TimeSpan.FromDays(1));
        (await host.WaitForEvidenceRowsAsync(AssuranceNames.NotificationPlan, 2)).Length.ShouldBe(2);
        host.Time.Advance(TimeSpan.FromDays(1));

        var plans = await host.WaitForEvidenceRowsAsync(AssuranceNames.NotificationPlan, 3);
        plans.Select(p => (string)p["plan"]!["status"]!).Reverse().ShouldBe(["due_soon", "needs_attention", "needs_attention"]);
        host.Notifier.SentEvents.Select(t => t.Provider).ShouldBe(["slack", "slack", "slack"]);
        host.Notifier.SentEvents.ShouldAllBe(t => t.Event.EventId == "q1");
    }

    [Fact]
    public async Task DrillReminder_MaintenanceWindow_NotifiesOnlyAfterItEnds()
    {
        await using var host = await StartAsync();
        var now = host.Time.GetUtcNow();
        await host.GetSchedule("q1")
            .SaveScheduleAsync(Otto, CreateDrillSchedule(now.AddHours(1)) with { MaintenanceWindows = [new(now, now.AddHours(12))] }, null);
        host.Time.Advance(TimeSpan.FromHours(1.5));
        await host.WaitForEvidenceRowsAsync(AssuranceNames.NotificationPlan, 1);
        host.Notifier.SentEvents.ShouldBeEmpty();

        host.Time.Advance(TimeSpan.FromDays(1));
        await host.WaitForEvidenceRowsAsync(AssuranceNames.NotificationPlan, 2);
        host.Notifier.SentEvents.ShouldNotBeEmpty();
    }

    [Fact]
    public async Task RetryWorker_Scheduled_DryRunsEachIntervalUntilDisabled()
    {
        await using var host = await StartAsync();
        await CreateFailedDeliveryAsync(host);
        (await host.Worker.RunOnceAsync(CreateRunCommand(enabled: true))).Refusal.ShouldBeNull();
        host.Time.Advance(TimeSpan.FromHours(1));
        var runs = await host.WaitForEvidenceRowsAsync(AssuranceNames.WorkerRun, 2);
        var scheduledRun = runs[0]["acknowledgement_audit_delivery_worker_run"]!;
        ((string)scheduledRun["generated_by"]!, (bool)scheduledRun["dry_run"]!, (int)scheduledRun["summary"]!["selected_retry_count"]!).ShouldBe(
            ("schedule", true, 1)
        );

        host.Time.Advance(TimeSpan.FromHours(1));
        await host.WaitForEvidenceRowsAsync(AssuranceNames.WorkerRun, 3);
        host.Notifier.SentEvents.Count.ShouldBe(1, "a dry run sends nothing");

        host.Time.Advance(TimeSpan.FromMinutes(1));
        (await host.Worker.RunOnceAsync(CreateRunCommand(enabled: false))).Refusal.ShouldBeNull();
        host.Reminders.Count.ShouldBe(0);
    }

    [Fact]
    public async Task RetryWorker_LiveRetriesEnabled_PerformsAcceptedRetryOnce()
    {
        await using var host = await StartAsync(liveRetries: true);
        await CreateFailedDeliveryAsync(host);
        (await host.Worker.RunOnceAsync(CreateRunCommand(enabled: true))).Refusal.ShouldBeNull();
        var planId = (string)(await host.WaitForEvidenceRowsAsync(AssuranceNames.RetryPlan, 1))[0]["acknowledgement_audit_delivery_retry_plan"]!["retry_plan_id"]!;
        host.Time.Advance(TimeSpan.FromHours(1));
        await host.WaitForEvidenceRowsAsync(AssuranceNames.WorkerRun, 2);
        host.Notifier.SentEvents.Count.ShouldBe(1, "nobody accepted it");

        (await host.Worker.AcknowledgeRetryAsync(Otto, new("ack-1", planId, "slack", "otto", "accepted", "", "", planId), null)).Refusal.ShouldBeNull();
        host.Notifier.DeliverySucceeds = true;
        host.Time.Advance(TimeSpan.FromHours(1));
        await host.WaitForEvidenceRowsAsync(AssuranceNames.WorkerRun, 3);
        host.Notifier.SentEvents.Count.ShouldBe(2);
        host.Time.Advance(TimeSpan.FromHours(1));
        await host.WaitForEvidenceRowsAsync(AssuranceNames.WorkerRun, 4);
        host.Notifier.SentEvents.Count.ShouldBe(2, "it has arrived");
    }

    [Theory]
    [InlineData(true, "hourly", 0)]
    [InlineData(false, "every_60_minutes", 1)]
    public async Task RetryWorker_AfterRestart_UsesStoredSettingsOrDefaults(
        bool hasStoredSettings, string cadence, int selected)
    {
        await using var host = await StartAsync();
        await CreateFailedDeliveryAsync(host);
        (await host.Worker.RunOnceAsync(CreateRunCommand(enabled: true) with { Policy = new(RetryDelayMinutes: 600) })).Refusal.ShouldBeNull();
        if (!hasStoredSettings) host.GrainStorage.Clear();

        await host.RestartAsync();
        host.Time.Advance(TimeSpan.FromHours(1));

        var run = (await host.WaitForEvidenceRowsAsync(AssuranceNames.WorkerRun, 2))[0]["acknowledgement_audit_delivery_worker_run"]!;
        ((string)run["schedule"]!["cadence"]!, (int)run["summary"]!["selected_retry_count"]!).ShouldBe((cadence, selected));
    }

    private static async Task CreateFailedDeliveryAsync(AssuranceTestSilo host)
    {
        host.Notifier.DeliverySucceeds = false;
        var delivery = host.Grains.GetGrain<IAuditDelivery>(AssuranceGrainKey.Create(Tenant, "d-1"));
        (await delivery.DeliverPackageAsync(new(new(Otto, "console", null), "audit-1", new(null, null, null), ToAllProviders, "manual", ""))).Refusal.ShouldBeNull();
        host.Time.Advance(TimeSpan.FromMinutes(20));
    }

    private static RunAuditWorker CreateRunCommand(bool enabled) =>
        new(new(Otto, "console", null), DryRun: true, 25, new RetryPolicy(), 60, enabled, "hourly", ToAllProviders);

    private static DrillSchedule CreateDrillSchedule(DateTimeOffset next) =>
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
