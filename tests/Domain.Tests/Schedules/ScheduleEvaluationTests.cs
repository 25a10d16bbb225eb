using Cavra.Actors.Domain.Schedules;
using Cavra.Actors.Schedules;
using static Cavra.Actors.Domain.Tests.Schedules.ScheduleCalculatorTests;

namespace Cavra.Actors.Domain.Tests.Schedules;

/// <summary>Tests how a schedule is evaluated on time and after an outage. See "Missed runs" in docs/reference/schedule-rules.md.</summary>
public class ScheduleEvaluationTests
{
    private static readonly TimeSpan OnTimeTolerance = ScheduleRules.OnTimeTolerance;

    [Fact]
    public void EvaluateAt_OccurrenceReached_IsDueOnce()
    {
        var calculator = CreateCalculator(CreateSchedule("0 * * * *"));
        ScheduleEvaluation.EvaluateAt(calculator, ParseTime("2026-01-01T09:30Z"), ParseTime("2026-01-01T09:59:59Z"), OnTimeTolerance).Due.ShouldBeNull();
        var evaluation = ScheduleEvaluation.EvaluateAt(calculator, ParseTime("2026-01-01T09:30Z"), ParseTime("2026-01-01T10:00:02Z"), OnTimeTolerance);
        (evaluation.Due, evaluation.ProcessedThrough, evaluation.Skipped.Length).ShouldBe((ParseTime("2026-01-01T10:00Z"), ParseTime("2026-01-01T10:00Z"), 0));
        ScheduleEvaluation.EvaluateAt(calculator, evaluation.ProcessedThrough, ParseTime("2026-01-01T10:00:03Z"), OnTimeTolerance).Due.ShouldBeNull();
    }

    [Fact]
    public void EvaluateAt_OccurrenceWithJitter_IsDueAtDelayedStart()
    {
        var calculator = CreateCalculator(CreateSchedule("0 3 * * *") with { Jitter = "1h" });
        var start = calculator.GetStartTime(ParseTime("2026-01-02T02:00Z"));
        ScheduleEvaluation.EvaluateAt(calculator, ParseTime("2026-01-01T09:30Z"), start.AddSeconds(-1), OnTimeTolerance).Due.ShouldBeNull();
        ScheduleEvaluation.EvaluateAt(calculator, ParseTime("2026-01-01T09:30Z"), start, OnTimeTolerance).Due.ShouldBe(ParseTime("2026-01-02T02:00Z"));
    }

    [Fact]
    public void EvaluateAt_AfterOutage_SkipsLateOccurrencesAndCatchesUpOnce()
    {
        var calculator = CreateCalculator(CreateSchedule("0 * * * *"));
        var (before, after) = (ParseTime("2026-01-01T09:30Z"), ParseTime("2026-01-01T13:20Z"));

        var withoutCatchUp = ScheduleEvaluation.EvaluateAt(calculator, before, after, OnTimeTolerance);
        withoutCatchUp.Due.ShouldBeNull();
        withoutCatchUp.Skipped.ShouldBe([new(ScheduleSkipReasons.Late, ParseTime("2026-01-01T10:00Z"), ParseTime("2026-01-01T13:00Z"), 4)]);
        ScheduleEvaluation.EvaluateAt(calculator, withoutCatchUp.ProcessedThrough, after, OnTimeTolerance).Skipped.ShouldBeEmpty();

        var withCatchUp = ScheduleEvaluation.EvaluateAt(calculator, before, after, TimeSpan.FromHours(1));
        withCatchUp.Due.ShouldBe(ParseTime("2026-01-01T13:00Z"));
        withCatchUp.Skipped.ShouldBe([new(ScheduleSkipReasons.Late, ParseTime("2026-01-01T10:00Z"), ParseTime("2026-01-01T12:00Z"), 3)]);
    }

    [Fact]
    public void EvaluateAt_CatchUpDuringQuietHours_WaitsUntilTheyEnd()
    {
        var calculator = CreateCalculator(CreateSchedule("0 3 * * *") with { Quiet = ["09:00-17:00"] });
        var (before, date, end) = (ParseTime("2026-01-01T09:30Z"), ParseTime("2026-01-02T02:00Z"), ParseTime("2026-01-02T16:00Z"));
        ScheduleEvaluation.EvaluateAt(calculator, before, ParseTime("2026-01-02T09:30Z"), TimeSpan.FromDays(1)).ShouldBe(new(null, before, []));
        calculator.GetNextCheckTime(date, ParseTime("2026-01-02T09:30Z")).ShouldBe(end);
        ScheduleEvaluation.EvaluateAt(calculator, before, end, TimeSpan.FromDays(1)).Due.ShouldBe(date);
        ScheduleEvaluation.EvaluateAt(calculator, before, end, TimeSpan.FromHours(2)).Skipped.Single().Reason.ShouldBe(ScheduleSkipReasons.Late);
    }

    [Fact]
    public void EvaluateAt_OccurrencesInQuietHours_AreReportedWithNextDue()
    {
        var calculator = CreateCalculator(CreateSchedule("0 12 * * *") with { Quiet = ["sat-sun"] });
        ScheduleEvaluation.EvaluateAt(calculator, ParseTime("2026-01-02T11:00Z"), ParseTime("2026-01-04T11:00Z"), OnTimeTolerance).Skipped.ShouldBeEmpty("nothing wakes it on a weekend");
        var monday = ScheduleEvaluation.EvaluateAt(calculator, ParseTime("2026-01-02T11:00Z"), ParseTime("2026-01-05T11:00Z"), OnTimeTolerance);
        monday.Due.ShouldBe(ParseTime("2026-01-05T11:00Z"));
        monday.Skipped.ShouldBe([new(ScheduleSkipReasons.QuietHours, ParseTime("2026-01-03T11:00Z"), ParseTime("2026-01-04T11:00Z"), 2)]);
    }

    [Fact]
    public void EvaluateAt_YearsOfMissedOccurrences_CapsCountAt1000()
    {
        var calculator = CreateCalculator(CreateSchedule("* * * * *"));
        var evaluation = ScheduleEvaluation.EvaluateAt(calculator, ParseTime("2020-01-01T00:00Z"), ParseTime("2026-01-01T00:00:30Z"), ScheduleRules.MaxCatchUpLateness);
        evaluation.Due.ShouldBe(ParseTime("2026-01-01T00:00Z"));
        evaluation.Skipped.Single().Count.ShouldBe(1000);
    }

    [Fact]
    public void GetSkippedWhilePaused_MissedOccurrences_ReturnsCount() =>
        ScheduleEvaluation.GetSkippedWhilePaused(CreateCalculator(CreateSchedule("0 * * * *")), ParseTime("2026-01-01T09:30Z"), ParseTime("2026-01-01T12:00Z"))
            .ShouldBe([new(ScheduleSkipReasons.Paused, ParseTime("2026-01-01T10:00Z"), ParseTime("2026-01-01T12:00Z"), 3)]);
}
