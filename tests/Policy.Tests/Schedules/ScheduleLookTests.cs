using Cavra.Actors.Domain.Schedules;
using Cavra.Actors.Schedules;
using static Cavra.Actors.Policy.Tests.Schedules.ScheduleTimesTests;

namespace Cavra.Actors.Policy.Tests.Schedules;

/// <summary>Tests how a schedule is evaluated on time and after an outage. See "Missed runs" in docs/guides/schedules.md.</summary>
public class ScheduleLookTests
{
    private static readonly TimeSpan InTime = ScheduleRules.OnTimeTolerance;

    [Fact]
    public void DateThatHasCome_IsDueOnce()
    {
        var times = Times(Rule("0 * * * *"));
        ScheduleEvaluation.EvaluateAt(times, At("2026-01-01T09:30Z"), At("2026-01-01T09:59:59Z"), InTime).Due.ShouldBeNull();
        var look = ScheduleEvaluation.EvaluateAt(times, At("2026-01-01T09:30Z"), At("2026-01-01T10:00:02Z"), InTime);
        (look.Due, look.ProcessedThrough, look.Skipped.Length).ShouldBe((At("2026-01-01T10:00Z"), At("2026-01-01T10:00Z"), 0));
        ScheduleEvaluation.EvaluateAt(times, look.ProcessedThrough, At("2026-01-01T10:00:03Z"), InTime).Due.ShouldBeNull();
    }

    [Fact]
    public void DateWithJitter_IsDueAtItsStart()
    {
        var times = Times(Rule("0 3 * * *") with { Jitter = "1h" });
        var start = times.GetStartTime(At("2026-01-02T02:00Z"));
        ScheduleEvaluation.EvaluateAt(times, At("2026-01-01T09:30Z"), start.AddSeconds(-1), InTime).Due.ShouldBeNull();
        ScheduleEvaluation.EvaluateAt(times, At("2026-01-01T09:30Z"), start, InTime).Due.ShouldBe(At("2026-01-02T02:00Z"));
    }

    [Fact]
    public void Outage_LeavesOutWhatIsLate_AndOneRunMakesGoodForAllThatIsNot()
    {
        var times = Times(Rule("0 * * * *"));
        var (before, after) = (At("2026-01-01T09:30Z"), At("2026-01-01T13:20Z"));

        var skip = ScheduleEvaluation.EvaluateAt(times, before, after, InTime);
        skip.Due.ShouldBeNull();
        skip.Skipped.ShouldBe([new(ScheduleSkipReasons.Late, At("2026-01-01T10:00Z"), At("2026-01-01T13:00Z"), 4)]);
        ScheduleEvaluation.EvaluateAt(times, skip.ProcessedThrough, after, InTime).Skipped.ShouldBeEmpty();

        var once = ScheduleEvaluation.EvaluateAt(times, before, after, TimeSpan.FromHours(1));
        once.Due.ShouldBe(At("2026-01-01T13:00Z"));
        once.Skipped.ShouldBe([new(ScheduleSkipReasons.Late, At("2026-01-01T10:00Z"), At("2026-01-01T12:00Z"), 3)]);
    }

    [Fact]
    public void RunThatMakesGoodForAnOutage_WaitsForTheEndOfQuietHours()
    {
        var times = Times(Rule("0 3 * * *") with { Quiet = ["09:00-17:00"] });
        var (before, date, end) = (At("2026-01-01T09:30Z"), At("2026-01-02T02:00Z"), At("2026-01-02T16:00Z"));
        ScheduleEvaluation.EvaluateAt(times, before, At("2026-01-02T09:30Z"), TimeSpan.FromDays(1)).ShouldBe(new(null, before, []));
        times.GetNextCheckTime(date, At("2026-01-02T09:30Z")).ShouldBe(end);
        ScheduleEvaluation.EvaluateAt(times, before, end, TimeSpan.FromDays(1)).Due.ShouldBe(date);
        ScheduleEvaluation.EvaluateAt(times, before, end, TimeSpan.FromHours(2)).Skipped.Single().Reason.ShouldBe(ScheduleSkipReasons.Late);
    }

    [Fact]
    public void QuietDates_AreToldWithTheNextRun()
    {
        var times = Times(Rule("0 12 * * *") with { Quiet = ["sat-sun"] });
        ScheduleEvaluation.EvaluateAt(times, At("2026-01-02T11:00Z"), At("2026-01-04T11:00Z"), InTime).Skipped.ShouldBeEmpty("nothing wakes it on a weekend");
        var monday = ScheduleEvaluation.EvaluateAt(times, At("2026-01-02T11:00Z"), At("2026-01-05T11:00Z"), InTime);
        monday.Due.ShouldBe(At("2026-01-05T11:00Z"));
        monday.Skipped.ShouldBe([new(ScheduleSkipReasons.QuietHours, At("2026-01-03T11:00Z"), At("2026-01-04T11:00Z"), 2)]);
    }

    [Fact]
    public void YearsOfMissedMinutes_AreDecidedAtOnce_AndCountedToAThousand()
    {
        var times = Times(Rule("* * * * *"));
        var look = ScheduleEvaluation.EvaluateAt(times, At("2020-01-01T00:00Z"), At("2026-01-01T00:00:30Z"), ScheduleRules.MaxCatchUpLateness);
        look.Due.ShouldBe(At("2026-01-01T00:00Z"));
        look.Skipped.Single().Count.ShouldBe(1000);
    }

    [Fact]
    public void DatesOfAPause_AreCounted() =>
        ScheduleEvaluation.GetSkippedWhilePaused(Times(Rule("0 * * * *")), At("2026-01-01T09:30Z"), At("2026-01-01T12:00Z"))
            .ShouldBe([new(ScheduleSkipReasons.Paused, At("2026-01-01T10:00Z"), At("2026-01-01T12:00Z"), 3)]);
}
