using Cavra.Actors.Testing;
using Microsoft.Extensions.DependencyInjection;

namespace Cavra.Actors.Simulation.Silos.Tests.Reminders;

internal interface IAlarmGrain : IGrainWithStringKey
{
    Task Set(TimeSpan due, TimeSpan period);

    Task Stop();

    Task<bool> Exists();
}

internal sealed class AlarmGrain(GrainTestProbe probe, TimeProvider time) : Grain, IAlarmGrain, IRemindable
{
    private IGrainReminder? _reminder;

    public async Task Set(TimeSpan due, TimeSpan period) => _reminder = await this.RegisterOrUpdateReminder("alarm", due, period);

    public async Task Stop() => await this.UnregisterReminder((_reminder ?? await this.GetReminder("alarm"))!);

    public async Task<bool> Exists() => await this.GetReminder("alarm") is not null;

    public async Task ReceiveReminder(string reminderName, TickStatus status)
    {
        probe.AddMark($"{this.GetPrimaryKeyString()} {reminderName} at {(time.GetUtcNow() - DateTimeOffset.UnixEpoch).TotalMinutes % 1_440:0.##}");
        await probe.GetBarrier("tick").ArriveAndWaitAsync();
    }
}

/// <summary>
/// Tests Orleans reminder semantics: reminders outlive activations and silos, and ticks missed during downtime fire once at startup.
/// </summary>
public sealed class ReminderTests
{
    private static readonly TimeSpan Minute = TimeSpan.FromMinutes(1);

    private static async Task<GrainHostFixture> StartSiloAsync(MemoryReminderStore store, ManualTimeProvider time)
    {
        var host = await GrainHostFixture.StartAsync(services: s => s.AddSingleton(store), time: time);
        host.Probe.GetBarrier("tick").Open();
        return host;
    }

    [Fact]
    public async Task Reminder_Registered_TicksAtDueTimeAndEachPeriod()
    {
        await using var host = await StartSiloAsync(new MemoryReminderStore(), new ManualTimeProvider());
        await host.GetGrain<IAlarmGrain>("a").Set(TimeSpan.FromSeconds(15), Minute);
        host.Time.Advance(TimeSpan.FromSeconds(15));
        await host.Probe.GetBarrier("tick").WaitForArrivalAsync();
        await WaitUntilIdleAsync(host);
        host.Time.Advance(Minute);
        await host.Probe.GetBarrier("tick").WaitForArrivalAsync();
        host.Probe.Marks.ShouldBe(["a alarm at 0.25", "a alarm at 1.25"]);
    }

    [Fact]
    public async Task Reminder_DueTimePassesDuringRegistration_StillTicks()
    {
        var (store, time) = (new MemoryReminderStore(), new ManualTimeProvider());
        await using var host = await StartSiloAsync(store, time);
        store.OnWritten = () => time.Advance(TimeSpan.FromSeconds(20));
        await host.GetGrain<IAlarmGrain>("a").Set(TimeSpan.FromSeconds(15), Minute);
        await host.Probe.GetBarrier("tick").WaitForArrivalAsync();
    }

    [Fact]
    public async Task Reminder_DueBeyondPollHorizon_TicksOnTime()
    {
        await using var host = await StartSiloAsync(new MemoryReminderStore(), new ManualTimeProvider());
        await host.GetGrain<IAlarmGrain>("a").Set(TimeSpan.FromMinutes(90), Minute);
        for (var i = 0; i < 90; i++)
        {
            host.Time.Advance(Minute);
            await WaitUntilIdleAsync(host);
        }

        await host.Probe.GetBarrier("tick").WaitForArrivalAsync();
        host.Probe.Marks.ShouldBe(["a alarm at 90"]);
    }

    [Fact]
    public async Task Reminder_GrainDeactivated_ReactivatesGrain()
    {
        await using var host = await StartSiloAsync(new MemoryReminderStore(), new ManualTimeProvider());
        await host.GetGrain<IAlarmGrain>("a").Set(2 * Minute, Minute);
        var activation = host.Silo.Directory.GetActivations().Single();
        activation.Deactivate(new DeactivationReason(DeactivationReasonCode.RuntimeRequested, "test"));
        await GrainHostFixture.WaitWithTimeoutAsync(activation.Deactivated);
        host.Time.Advance(Minute);
        await WaitUntilIdleAsync(host);
        host.Time.Advance(Minute);
        await host.Probe.GetBarrier("tick").WaitForArrivalAsync();
        host.Silo.ActivationCount.ShouldBe(1);
    }

    [Fact]
    public async Task Reminder_TicksMissedDuringDowntime_FiresOnceThenResumesSchedule()
    {
        var (store, time) = (new MemoryReminderStore(), new ManualTimeProvider());
        var first = await StartSiloAsync(store, time);
        await first.GetGrain<IAlarmGrain>("a").Set(Minute, 2 * Minute);
        first.Silo.Crash();
        time.Advance(TimeSpan.FromMinutes(10));
        await using var second = await StartSiloAsync(store, time);
        await second.Probe.GetBarrier("tick").WaitForArrivalAsync();
        await WaitUntilIdleAsync(second);
        second.Probe.Marks.ShouldBe(["a alarm at 10"]);
        time.Advance(Minute);
        await second.Probe.GetBarrier("tick").WaitForArrivalAsync();
        second.Probe.Marks.ShouldBe(["a alarm at 10", "a alarm at 11"]);
    }

    [Fact]
    public async Task Reminder_Unregistered_IsRemovedAndNeverTicks()
    {
        var store = new MemoryReminderStore();
        await using var host = await StartSiloAsync(store, new ManualTimeProvider());
        await host.GetGrain<IAlarmGrain>("a").Set(Minute, Minute);
        await host.GetGrain<IAlarmGrain>("a").Stop();
        host.Time.Advance(Minute);
        await WaitUntilIdleAsync(host);
        host.Probe.Marks.ShouldBeEmpty();
        store.Count.ShouldBe(0);
        (await host.GetGrain<IAlarmGrain>("a").Exists()).ShouldBeFalse();
    }

    [Fact]
    public async Task Reminder_Updated_TicksOnlyAtNewTime()
    {
        await using var host = await StartSiloAsync(new MemoryReminderStore(), new ManualTimeProvider());
        await host.GetGrain<IAlarmGrain>("a").Set(TimeSpan.FromSeconds(10), Minute);
        await host.GetGrain<IAlarmGrain>("a").Set(TimeSpan.FromSeconds(30), Minute);
        host.Time.Advance(TimeSpan.FromSeconds(10));
        await WaitUntilIdleAsync(host);
        host.Probe.Marks.ShouldBeEmpty();
        host.Time.Advance(TimeSpan.FromSeconds(20));
        await host.Probe.GetBarrier("tick").WaitForArrivalAsync();
        host.Probe.Marks.ShouldBe(["a alarm at 0.5"]);
    }

    [Fact]
    public async Task Reminder_PeriodBelowMinimum_Throws()
    {
        await using var host = await StartSiloAsync(new MemoryReminderStore(), new ManualTimeProvider());
        await Should.ThrowAsync<ArgumentException>(() => host.GetGrain<IAlarmGrain>("a").Set(Minute, TimeSpan.FromSeconds(59)));
    }

    /// <summary>Waits until the activations and the reminder service have finished the work that advancing the clock triggered.</summary>
    private static async Task WaitUntilIdleAsync(GrainHostFixture host)
    {
        foreach (var activation in host.Silo.Directory.GetActivations())
            await GrainHostFixture.WaitWithTimeoutAsync(activation.WaitUntilIdleAsync());
        await GrainHostFixture.WaitWithTimeoutAsync(host.Silo.Reminders.WaitUntilIdleAsync());
    }
}
