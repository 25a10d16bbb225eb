using Cavra.Actors.Domain.Tests.Sessions;
using Cavra.Actors.Schedules;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Grains.Schedules;

/// <summary>Tests automatic schedule behavior over long periods and across server crashes (docs/guides/schedules.md).</summary>
public class ScheduleGrainTests
{
    [Fact]
    public async Task Schedule_EachOccurrence_StartsSessionOnBehalfOfOwner()
    {
        await using var host = await ScheduleTestHost.StartAsync();
        await host.SaveHourlyScheduleAsync(s => s with { Reason = "logs fill the disk" });

        host.Time.Advance(TimeSpan.FromMinutes(59));
        (await host.ListSessionsAsync()).ShouldBeEmpty();
        var first = (await host.WaitForHistoryAsync(1))[0];
        await host.CancelStartedSessionAsync(first);
        host.Time.Advance(TimeSpan.FromMinutes(59));
        var runs = await host.WaitForHistoryAsync(2);

        runs.Select(r => (r.Outcome, (r.DueAt!.Value - host.Time.Start).TotalHours))
            .ShouldBe([(ScheduleOutcome.Started, 1d), (ScheduleOutcome.Started, 2d)]);
        (runs[0].At - runs[0].DueAt!.Value).ShouldBeLessThan(TimeSpan.FromSeconds(2));
        runs[0].State.ShouldBe(SessionState.Cancelled);
        var session = (await host.ListSessionsAsync()).Single(s => s.SessionId == runs[1].SessionId);
        session.Origin.ShouldBe(new(SessionSource.Schedule, "nightly", "logs fill the disk"));
        session.RequestedBy.ShouldBe("schedule:nightly");
        (host.Plans.LastRequest!.Actor.Owner, host.Plans.LastRequest.Actor.Roles.Single()).ShouldBe(("otto", "operator"));
        (await host.ListAuditEntriesAsync()).ShouldContain("schedule:nightly schedule.start ok");
    }

    [Theory]
    [InlineData(false, 1)]
    [InlineData(true, 0)]
    public async Task Schedule_IsDue_StartsNoRunOnATrialCopy(bool isTrial, int runs)
    {
        await using var host = await ScheduleTestHost.StartAsync(isTrial);
        await host.SaveHourlyScheduleAsync();

        host.Time.Advance(TimeSpan.FromHours(1));
        await host.GetScheduleGrain().CheckDueAsync();

        (await host.ListSessionsAsync()).Length.ShouldBe(runs);
    }

    [Fact]
    public async Task F01_Schedule_CrashAtAnyPointOfStart_StartsExactlyOneSession()
    {
        await using var host = await ScheduleTestHost.StartAsync();
        var (crashPoints, hasCrashed) = (0, true);
        for (; hasCrashed; crashPoints++)
        {
            var name = $"n{crashPoints}";
            await host.SaveHourlyScheduleAsync(name: name);
            host.Store.ScheduleCrashAfter(crashPoints);
            host.Time.Advance(TimeSpan.FromHours(1));
            while (!host.Store.Crashed.IsCompleted && !await host.HasHistoryEntriesAsync(1, name)) await host.AdvanceClockIfIdleAsync();
            hasCrashed = host.Store.Crashed.IsCompleted;
            host.Store.ScheduleCrashAfter(int.MaxValue);
            if (hasCrashed) await host.RestartAsync(TimeSpan.FromSeconds(20));

            var run = (await host.WaitForHistoryAsync(1, name)).ShouldHaveSingleItem();
            run.Outcome.ShouldBe(ScheduleOutcome.Started, $"moment {crashPoints}");
            (await host.ListSessionsAsync("SCHEDULE-" + name)).ShouldHaveSingleItem().SessionId.ShouldBe(run.SessionId!.Value);
            await host.GetScheduleGrain(name).DeleteScheduleAsync(ScheduleTestHost.Otto, null);
        }

        crashPoints.ShouldBeGreaterThan(8, "a start has that many moments at which a host can die");
    }

    [Fact]
    public async Task Schedule_OccurrencesMissedInOutage_SkipsOrCatchesUpOnce()
    {
        await using var host = await ScheduleTestHost.StartAsync();
        await host.SaveHourlyScheduleAsync(name: "skip");
        await host.SaveHourlyScheduleAsync(s => s with { CatchUp = ScheduleCatchUp.Once, MaxLateness = "1h" }, "once");

        await host.RestartAsync(TimeSpan.FromHours(3.5));

        var skipped = (await host.WaitForHistoryAsync(1, "skip")).ShouldHaveSingleItem();
        (skipped.Outcome, skipped.Code, skipped.Count).ShouldBe((ScheduleOutcome.HeldBack, ScheduleSkipReasons.Late, 3));
        var once = await host.WaitForHistoryAsync(2, "once");
        once.Select(r => (r.Outcome, r.Count)).ShouldBe([(ScheduleOutcome.HeldBack, 2), (ScheduleOutcome.Started, 1)]);
        once[1].DueAt.ShouldBe(host.Time.Start.AddHours(3));
    }

    [Fact]
    public async Task Schedule_OwnerLosesRole_PausesUntilNewOwnerResumes()
    {
        await using var host = await ScheduleTestHost.StartAsync();
        await host.SaveHourlyScheduleAsync();
        host.Owners.DeniedOwner = "otto";

        host.Time.Advance(TimeSpan.FromHours(1));
        while ((await host.LoadStoredScheduleAsync())!.Schedule.Paused is null) await host.AdvanceClockIfIdleAsync();

        var schedule = (await host.LoadStoredScheduleAsync())!.Schedule;
        schedule.Paused!.Reason.ShouldMention("otto ... role operator");
        (await host.ListSessionsAsync()).ShouldBeEmpty();
        (await host.ListAuditEntriesAsync()).ShouldContain("system schedule.pause ok");

        var olga = ScheduleTestHost.Otto with { Subject = "olga" };
        (await host.GetScheduleGrain().ResumeAsync(olga, null)).Schedule!.Owner.ShouldBe("olga");
        var run = (await host.WaitForHistoryAsync(2))[^1];
        run.Outcome.ShouldBe(ScheduleOutcome.Started);
        host.Plans.LastRequest!.Actor.Owner.ShouldBe("olga");
        host.Store.Notifications.Select(row => row.EventType).ShouldBe(["schedule.paused", "incident.resolved"]);
    }

    [Fact]
    public async Task Schedule_PreviousSessionActive_BlocksScheduledAndManualStarts()
    {
        await using var host = await ScheduleTestHost.StartAsync();
        await host.SaveHourlyScheduleAsync(s => s with { Cron = null, Every = "1m" });
        var runs = await host.WaitForHistoryAsync(2);
        (runs[1].Code, runs[1].SessionId).ShouldBe((ScheduleSkipReasons.Overlap, runs[0].SessionId));

        var overlapping = await host.GetScheduleGrain().RunNowAsync(ScheduleTestHost.Otto, "k1", null);
        (overlapping.Refusal!.Code, overlapping.Refusal.Extra["session_id"]).ShouldBe(("schedule_running", runs[0].SessionId.ToString()));
        await host.CancelStartedSessionAsync(runs[0]);
        var manualStart = await host.GetScheduleGrain().RunNowAsync(ScheduleTestHost.Otto, "k1", null);
        (await host.GetScheduleGrain().RunNowAsync(ScheduleTestHost.Otto, "k1", null)).Run!.SessionId.ShouldBe(manualStart.Run!.SessionId);
        (await host.ListSessionsAsync()).Single(s => s.SessionId == manualStart.Run.SessionId).RequestedBy.ShouldBe("otto", "who starts a run cannot approve it");
    }

    [Fact]
    public async Task Resume_AfterPause_RecordsSkippedOccurrences()
    {
        await using var host = await ScheduleTestHost.StartAsync();
        await host.SaveHourlyScheduleAsync();
        (await host.GetScheduleGrain().PauseAsync(ScheduleTestHost.Otto, "the storage is moved", null)).Schedule!.Paused!.Reason.ShouldBe("the storage is moved");
        host.Reminders.Count.ShouldBe(0);
        await host.RestartAsync(TimeSpan.FromHours(2.5));

        (await host.GetScheduleGrain().ResumeAsync(ScheduleTestHost.Otto, null)).Schedule!.Paused.ShouldBeNull();

        var skipped = (await host.WaitForHistoryAsync(1)).ShouldHaveSingleItem();
        (skipped.Code, skipped.Count).ShouldBe((ScheduleSkipReasons.Paused, 2));
        host.Time.Advance(TimeSpan.FromMinutes(30));
        (await host.WaitForHistoryAsync(2))[1].Outcome.ShouldBe(ScheduleOutcome.Started);
    }

    [Fact]
    public async Task Schedule_ConsecutiveRefusals_NotifyAtTheFirst()
    {
        await using var host = await ScheduleTestHost.StartAsync();
        await host.SaveHourlyScheduleAsync();
        host.Plans.Refusal = Refusal.Create(ApiError.PolicyDenied, "rm is on no list");
        for (var n = 1; n <= 4; n++)
        {
            host.Time.Advance(TimeSpan.FromMinutes(59));
            var last = (await host.WaitForHistoryAsync(n))[^1];
            (last.Outcome, last.Code, last.Detail).ShouldBe((ScheduleOutcome.Refused, "policy_denied", "rm is on no list"));
        }

        (await host.Store.LoadScheduleAsync(SessionTestData.Demo, "nightly"))!.Schedule.RefusedInARow.ShouldBe(4);
        host.Store.Notifications.ShouldHaveSingleItem().PayloadJson.ShouldContain("\"refused_in_a_row\":1");
        host.Plans.Refusal = null;
        host.Time.Advance(TimeSpan.FromMinutes(59));
        await host.WaitForHistoryAsync(5);
        (await host.Store.LoadScheduleAsync(SessionTestData.Demo, "nightly"))!.Schedule.RefusedInARow.ShouldBe(0);
    }

    [Fact]
    public async Task SaveSchedule_Edited_IncrementsVersionAndAppliesNewCron()
    {
        await using var host = await ScheduleTestHost.StartAsync();
        var first = await host.SaveHourlyScheduleAsync();
        host.Time.Advance(TimeSpan.FromMinutes(30));
        var second = await host.SaveHourlyScheduleAsync(s => s with { Reason = "new" });
        second.Version.ShouldBeGreaterThan(first.Version);
        (await host.GetScheduleGrain().SaveScheduleAsync(ScheduleTestHost.Otto, second, first.Version, null)).Refusal!.Code.ShouldBe("version_conflict");
        (await host.GetScheduleGrain().SaveScheduleAsync(ScheduleTestHost.Otto, second, 0, null)).Refusal!.Code.ShouldBe("version_conflict");
        await host.SaveHourlyScheduleAsync(s => s with { Cron = "45 * * * *" });

        var run = (await host.WaitForHistoryAsync(1))[0];
        run.DueAt.ShouldBe(host.Time.Start.AddMinutes(45));

        await host.GetScheduleGrain().DeleteScheduleAsync(ScheduleTestHost.Otto, null);
        (await host.GetScheduleGrain().DeleteScheduleAsync(ScheduleTestHost.Otto, null)).Refusal!.Code.ShouldBe("not_found");
        host.Reminders.Count.ShouldBe(0);
        (await host.SaveHourlyScheduleAsync()).Version.ShouldBeGreaterThan(second.Version, "no version of the removed one comes again");
    }
}
