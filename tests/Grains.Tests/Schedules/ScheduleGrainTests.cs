using Cavra.Actors.Schedules;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Grains.Schedules;

/// <summary>Tests automatic schedule behavior over long periods and across server crashes (docs/guides/schedules.md).</summary>
public class ScheduleGrainTests
{
    [Fact]
    public async Task Schedule_StartsARunAtEachDate_InItsOwnNameWithItsOwner()
    {
        await using var host = await ScheduleHost.StartAsync();
        await host.Put(s => s with { Reason = "logs fill the disk" });

        host.Time.Advance(TimeSpan.FromMinutes(59));
        (await host.Sessions()).ShouldBeEmpty();
        var first = (await host.Runs(1))[0];
        await host.End(first);
        host.Time.Advance(TimeSpan.FromMinutes(59));
        var runs = await host.Runs(2);

        runs.Select(r => (r.Outcome, (r.DueAt!.Value - host.Time.Start).TotalHours))
            .ShouldBe([(ScheduleOutcome.Started, 1d), (ScheduleOutcome.Started, 2d)]);
        (runs[0].At - runs[0].DueAt!.Value).ShouldBeLessThan(TimeSpan.FromSeconds(2));
        runs[0].State.ShouldBe(SessionState.Cancelled);
        var session = (await host.Sessions()).Single(s => s.SessionId == runs[1].SessionId);
        session.Origin.ShouldBe(new(SessionSource.Schedule, "nightly", "logs fill the disk"));
        session.RequestedBy.ShouldBe("schedule:nightly");
        (host.Plans.Last!.Actor.Owner, host.Plans.Last.Actor.Roles.Single()).ShouldBe(("otto", "operator"));
        (await host.Audit()).ShouldContain("schedule:nightly schedule.start ok");
    }

    [Fact]
    public async Task F01_HostThatDiesAtAnyPointOfAStart_NeitherForgetsNorRepeatsTheRun()
    {
        await using var host = await ScheduleHost.StartAsync();
        var (moments, hasDied) = (0, true);
        for (; hasDied; moments++)
        {
            var name = $"n{moments}";
            await host.Put(name: name);
            host.Store.DieAfter(moments);
            host.Time.Advance(TimeSpan.FromHours(1));
            while (!host.Store.Died.IsCompleted && !await host.HasRuns(1, name)) await host.Pass();
            hasDied = host.Store.Died.IsCompleted;
            host.Store.DieAfter(int.MaxValue);
            if (hasDied) await host.RestartAsync(TimeSpan.FromSeconds(20));

            var run = (await host.Runs(1, name)).ShouldHaveSingleItem();
            run.Outcome.ShouldBe(ScheduleOutcome.Started, $"moment {moments}");
            (await host.Sessions("SCHEDULE-" + name)).ShouldHaveSingleItem().SessionId.ShouldBe(run.SessionId!.Value);
            await host.Schedule(name).DeleteScheduleAsync(ScheduleHost.Otto, null);
        }

        moments.ShouldBeGreaterThan(8, "a start has that many moments at which a host can die");
    }

    [Fact]
    public async Task DatesOfAnOutage_AreLeftOut_OrMadeGoodForByOneRun()
    {
        await using var host = await ScheduleHost.StartAsync();
        await host.Put(name: "skip");
        await host.Put(s => s with { CatchUp = ScheduleCatchUp.Once, MaxLateness = "1h" }, "once");

        await host.RestartAsync(TimeSpan.FromHours(3.5));

        var skipped = (await host.Runs(1, "skip")).ShouldHaveSingleItem();
        (skipped.Outcome, skipped.Code, skipped.Count).ShouldBe((ScheduleOutcome.HeldBack, ScheduleSkipReasons.Late, 3));
        var once = await host.Runs(2, "once");
        once.Select(r => (r.Outcome, r.Count)).ShouldBe([(ScheduleOutcome.HeldBack, 2), (ScheduleOutcome.Started, 1)]);
        once[1].DueAt.ShouldBe(host.Time.Start.AddHours(3));
    }

    [Fact]
    public async Task OwnerWhoLostTheRole_PausesTheSchedule_AndWhoeverResumesItTakesItOver()
    {
        await using var host = await ScheduleHost.StartAsync();
        await host.Put();
        host.Owners.Lost = "otto";

        host.Time.Advance(TimeSpan.FromHours(1));
        while ((await host.Stored())!.Schedule.Paused is null) await host.Pass();

        var schedule = (await host.Stored())!.Schedule;
        schedule.Paused!.Reason.ShouldBe("Its owner otto no longer has the role operator. The user who resumes the schedule becomes its owner.");
        (await host.Sessions()).ShouldBeEmpty();
        (await host.Audit()).ShouldContain("system schedule.pause ok");

        var olga = ScheduleHost.Otto with { Subject = "olga" };
        (await host.Schedule().ResumeAsync(olga, null)).Schedule!.Owner.ShouldBe("olga");
        var run = (await host.Runs(2))[^1];
        run.Outcome.ShouldBe(ScheduleOutcome.Started);
        host.Plans.Last!.Actor.Owner.ShouldBe("olga");
    }

    [Fact]
    public async Task RunThatHasNotEnded_HoldsTheNextDateBack_AndARunByHand()
    {
        await using var host = await ScheduleHost.StartAsync();
        await host.Put(s => s with { Cron = null, Every = "1m" });
        var runs = await host.Runs(2);
        (runs[1].Code, runs[1].SessionId).ShouldBe((ScheduleSkipReasons.Overlap, runs[0].SessionId));

        var again = await host.Schedule().RunNowAsync(ScheduleHost.Otto, "k1", null);
        (again.Refusal!.Code, again.Refusal.Extra["session_id"]).ShouldBe(("schedule_running", runs[0].SessionId.ToString()));
        await host.End(runs[0]);
        var byHand = await host.Schedule().RunNowAsync(ScheduleHost.Otto, "k1", null);
        (await host.Schedule().RunNowAsync(ScheduleHost.Otto, "k1", null)).Run!.SessionId.ShouldBe(byHand.Run!.SessionId);
        (await host.Sessions()).Single(s => s.SessionId == byHand.Run.SessionId).RequestedBy.ShouldBe("otto", "who starts a run cannot approve it");
    }

    [Fact]
    public async Task PausedSchedule_StartsNothing_AndSaysSoWhenItIsResumed()
    {
        await using var host = await ScheduleHost.StartAsync();
        await host.Put();
        (await host.Schedule().PauseAsync(ScheduleHost.Otto, "the storage is moved", null)).Schedule!.Paused!.Reason.ShouldBe("the storage is moved");
        host.Reminders.Count.ShouldBe(0);
        await host.RestartAsync(TimeSpan.FromHours(2.5));

        (await host.Schedule().ResumeAsync(ScheduleHost.Otto, null)).Schedule!.Paused.ShouldBeNull();

        var held = (await host.Runs(1)).ShouldHaveSingleItem();
        (held.Code, held.Count).ShouldBe((ScheduleSkipReasons.Paused, 2));
        host.Time.Advance(TimeSpan.FromMinutes(30));
        (await host.Runs(2))[1].Outcome.ShouldBe(ScheduleOutcome.Started);
    }

    [Fact]
    public async Task RefusedStarts_AreCounted_AndTheThirdInARowNotifies()
    {
        await using var host = await ScheduleHost.StartAsync();
        await host.Put();
        host.Plans.Refusal = Refusal.Create(ApiError.PolicyDenied, "rm is on no list");
        for (var n = 1; n <= 4; n++)
        {
            host.Time.Advance(TimeSpan.FromMinutes(59));
            var last = (await host.Runs(n))[^1];
            (last.Outcome, last.Code, last.Detail).ShouldBe((ScheduleOutcome.Refused, "policy_denied", "rm is on no list"));
        }

        (await host.Store.LoadScheduleAsync(Sessions.SessionGiven.Demo, "nightly"))!.Schedule.RefusedInARow.ShouldBe(4);
        host.Store.Notices.ShouldHaveSingleItem().PayloadJson.ShouldContain("\"refused_in_a_row\":3");
        host.Plans.Refusal = null;
        host.Time.Advance(TimeSpan.FromMinutes(59));
        await host.Runs(5);
        (await host.Store.LoadScheduleAsync(Sessions.SessionGiven.Demo, "nightly"))!.Schedule.RefusedInARow.ShouldBe(0);
    }

    [Fact]
    public async Task ChangedSchedule_KeepsItsDates_OrCountsFromTheChange()
    {
        await using var host = await ScheduleHost.StartAsync();
        var first = await host.Put();
        host.Time.Advance(TimeSpan.FromMinutes(30));
        var second = await host.Put(s => s with { Reason = "new" });
        second.Version.ShouldBeGreaterThan(first.Version);
        (await host.Schedule().SaveScheduleAsync(ScheduleHost.Otto, second, first.Version, null)).Refusal!.Code.ShouldBe("version_conflict");
        (await host.Schedule().SaveScheduleAsync(ScheduleHost.Otto, second, 0, null)).Refusal!.Code.ShouldBe("version_conflict");
        await host.Put(s => s with { Cron = "45 * * * *" });

        var run = (await host.Runs(1))[0];
        run.DueAt.ShouldBe(host.Time.Start.AddMinutes(45));

        await host.Schedule().DeleteScheduleAsync(ScheduleHost.Otto, null);
        (await host.Schedule().DeleteScheduleAsync(ScheduleHost.Otto, null)).Refusal!.Code.ShouldBe("not_found");
        host.Reminders.Count.ShouldBe(0);
        (await host.Put()).Version.ShouldBeGreaterThan(second.Version, "no version of the removed one comes again");
    }
}
