using Cavra.Actors.Schedules;

namespace Cavra.Actors.Grains.Schedules;

/// <summary>Only the wall clock moves here, and each test wakes the schedule as its reminder would.</summary>
public sealed class ScheduleClockTests
{
    private const string Started = "started";

    [Theory]
    [InlineData(24, false)]
    [InlineData(365 * 24, false)]
    [InlineData(365 * 24, true)]
    public async Task Schedule_SavedAndRunWhileFarAhead_ContinuesAndAlsoRunsAtTheWrongDate(int hoursAhead, bool isInterval)
    {
        await using var host = await ScheduleTestHost.StartAsync();
        host.WallClockOffset = TimeSpan.FromHours(hoursAhead);
        await host.SaveHourlyScheduleAsync(schedule => isInterval ? schedule with { Cron = null, Every = "1h" } : schedule);

        var outcomes = await VisitAsync(host, hoursAhead + 1, 0.5, 1, 2, hoursAhead, hoursAhead + 1);

        outcomes.ShouldBe([Started, null, Started, Started, Started, Started]);
        (await host.ListSessionsAsync()).Length.ShouldBe(5);
        (await host.ListAuditEntriesAsync()).ShouldContain("schedule:nightly schedule.rewind ok");
    }

    [Fact]
    public async Task Schedule_SmallCorrection_RunsEachOccurrenceOnce()
    {
        await using var host = await ScheduleTestHost.StartAsync();
        await host.SaveHourlyScheduleAsync();

        var outcomes = await VisitAsync(host, 2, 0.5, 1, 2, 1.999, 2, 3);

        outcomes.ShouldBe([Started, null, Started, ScheduleSkipReasons.AlreadyRan, null, null, Started]);
        (await host.ListSessionsAsync()).Length.ShouldBe(3);
    }

    [Theory]
    [InlineData(-24 * 365 * 50, 24)]
    [InlineData(0.5, 24.5)]
    public async Task Schedule_FarBehindForAMoment_DoesNotCatchUpOnWhatItHasRun(double wrongHour, double correctedHour)
    {
        await using var host = await ScheduleTestHost.StartAsync();
        await host.SaveHourlyScheduleAsync(schedule => schedule with { Cron = "0 0 * * *", CatchUp = ScheduleCatchUp.Once });

        var outcomes = await VisitAsync(host, 24, wrongHour, correctedHour, 48);

        outcomes.ShouldBe([Started, null, ScheduleSkipReasons.AlreadyRan, Started]);
        (await host.ListSessionsAsync()).Length.ShouldBe(2);
    }

    /// <summary>Sets the wall clock to each hour in turn, and returns what the schedule has last recorded there, if anything.</summary>
    private static async Task<List<string?>> VisitAsync(ScheduleTestHost host, params double[] hours)
    {
        var outcomes = new List<string?>();
        foreach (var hour in hours)
        {
            var before = (await host.LoadStoredScheduleAsync())!.History.Length;
            host.WallClockOffset = TimeSpan.FromHours(hour);
            await host.GetScheduleGrain().CheckDueAsync();
            var history = (await host.LoadStoredScheduleAsync())!.History;
            var entry = history.Length > before ? history[0] : null;
            if (entry is { Outcome: ScheduleOutcome.Started }) await host.CancelStartedSessionAsync(entry);
            outcomes.Add(entry is null ? null : entry.Code ?? Started);
        }

        return outcomes;
    }
}
