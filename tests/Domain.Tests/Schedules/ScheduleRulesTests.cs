using Cavra.Actors.Domain.Schedules;
using Cavra.Actors.Identity;
using Cavra.Actors.Schedules;
using static Cavra.Actors.Domain.Tests.Schedules.ScheduleCalculatorTests;

namespace Cavra.Actors.Domain.Tests.Schedules;

/// <summary>
/// Tests that a schedule that could never run as written is rejected with the name of the invalid field. See docs/reference/schedule-rules.md.
/// </summary>
public class ScheduleRulesTests
{
    [Theory]
    [InlineData("0 3 31 2 *", "cron", "does not match any date")]
    [InlineData("61 * * * *", "cron", "between 0 and 59")]
    [InlineData("* * * *", "cron", "5 fields")]
    [InlineData("", "cron", "5 fields")]
    [InlineData("*/10 * * * * *", "cron", "at least one minute between runs")]
    [InlineData("0,59 * * * * *", "cron", "at least one minute between runs")]
    [InlineData("every day", "cron", "5 fields")]
    [InlineData("H 3 * * *", "cron", "invalid minute 'H': Jenkins' H syntax")]
    [InlineData("0 h(0-7) * * *", "cron", "invalid hour 'h(0-7)': Jenkins' H syntax")]
    [InlineData("0 0 * * H/2", "cron", "invalid day of week 'H/2': Jenkins' H syntax")]
    [InlineData("0 24 * * *", "cron", "invalid hour '24'")]
    [InlineData("0 0 32 * *", "cron", "invalid day of month '32'")]
    [InlineData("0 0 * 13 *", "cron", "invalid month '13'")]
    [InlineData("0 0 * * 8", "cron", "invalid day of week '8'")]
    [InlineData("0 0 * * monday", "cron", "invalid day of week 'monday'")]
    [InlineData("60 0 0 * * *", "cron", "invalid second '60'")]
    [InlineData("*/0 * * * *", "cron", "invalid minute '*/0'")]
    [InlineData("0 3,, * * *", "cron", "invalid hour")]
    [InlineData("@reboot", "cron", "use @hourly")]
    [InlineData("@daily 3", "cron", "5 fields")]
    public void ValidateSchedule_InvalidCron_ReportsProblem(string cron, string field, string problem) =>
        GetValidationProblems(CreateSchedule(cron)).ShouldStartWithField(field, problem);

    [Theory]
    [InlineData("59s")]
    [InlineData("0s")]
    [InlineData("-5m")]
    [InlineData("1m500ms")]
    [InlineData("hourly")]
    public void ValidateSchedule_InvalidInterval_ReportsProblem(string every) =>
        GetValidationProblems(CreateSchedule(null) with { Every = every }).ShouldStartWithField("every", "at least a minute");

    [Theory]
    [InlineData("Europe/Berlim", "Did you mean Europe/Berlin?")]
    [InlineData("europe/berlin", "Did you mean Europe/Berlin?")]
    [InlineData("Berlin", "Did you mean Europe/Berlin?")]
    [InlineData("New York", "Did you mean America/New_York?")]
    [InlineData("../../etc/passwd", "is not a valid IANA time zone")]
    [InlineData("right/Europe/Berlin", "is not a valid IANA time zone")]
    [InlineData("", "must be an IANA time zone")]
    public void ValidateSchedule_UnknownTimeZone_SuggestsClosestZone(string zone, string problem) =>
        GetValidationProblems(CreateSchedule("0 3 * * *") with { TimeZone = zone }).ShouldStartWithField("time_zone", problem);

    [Theory]
    [InlineData("mon-sun", "covers all scheduled run times")]
    [InlineData("00:00-24:00", "covers all scheduled run times")]
    [InlineData("02:00-04:00", "covers all scheduled run times")]
    [InlineData("weekend", "must specify days, times or both")]
    [InlineData("sat 25:00-26:00", "must specify days, times or both")]
    [InlineData("sat 09:00-09:00", "must specify days, times or both")]
    [InlineData("2026-02-30", "must specify days, times or both")]
    [InlineData("2026-12-24..2026-12-01", "ends before it starts")]
    [InlineData("sat 09:00-17:00 x", "must specify days, times or both")]
    [InlineData("", "must specify days, times or both")]
    public void ValidateSchedule_InvalidQuietHours_ReportsProblem(string quiet, string problem) =>
        GetValidationProblems(CreateSchedule("0 3 * * *") with { Quiet = [quiet] }).ShouldStartWithField("quiet", problem);

    [Fact]
    public void ValidateSchedule_ConflictingOrOutOfRangeFields_ReportsProblem()
    {
        GetValidationProblems(CreateSchedule("0 3 * * *") with { Every = "1h" }).ShouldStartWithField("cron", "exactly one of the two");
        GetValidationProblems(CreateSchedule(null)).ShouldStartWithField("cron", "is required");
        GetValidationProblems(CreateSchedule("0 3 * * *") with { MaxLateness = "1h" }).ShouldStartWithField("max_lateness", "only be set when catch_up is 'once'");
        GetValidationProblems(CreateSchedule("0 3 * * *") with { MaxLateness = "8d", CatchUp = ScheduleCatchUp.Once }).ShouldStartWithField("max_lateness", "at most 7d");
        GetValidationProblems(CreateSchedule("0 3 * * *") with { Jitter = "13h" }).ShouldStartWithField("jitter", "at most 12h");
        GetValidationProblems(CreateSchedule("0 3 * * *") with { Quiet = [.. Enumerable.Repeat("sat", 21)] }).ShouldStartWithField("quiet", "at most 20");
        GetValidationProblems(CreateSchedule("@daily") with { Jitter = "10m", CatchUp = ScheduleCatchUp.Once, MaxLateness = "2h" }).ShouldBeEmpty();
    }

    private static string GetValidationProblems(Schedule schedule)
    {
        var problems = new List<string>();
        var calculator = ScheduleRules.ValidateSchedule(new TenantId("demo"), schedule, ParseTime("2026-01-01T00:00Z"), (field, message) =>
            problems.Add($"{field}: {message}")
        );
        (calculator is null || problems.Any(p => p.StartsWith("max_lateness", StringComparison.Ordinal))).ShouldBe(problems.Count > 0);
        return string.Join('\n', problems);
    }
}

internal static class ProblemAssertions
{
    public static void ShouldStartWithField(this string problem, string field, string text)
    {
        problem.ShouldStartWith(field + ": ");
        problem.ShouldContain(text);
    }
}
