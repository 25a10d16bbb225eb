using Cavra.Actors.Domain.Schedules;
using Cavra.Actors.Identity;
using Cavra.Actors.Schedules;

namespace Cavra.Actors.Domain.Tests.Schedules;

/// <summary>
/// Tests how the cron expression or interval, time zone, quiet hours and jitter determine run times. See "Run times" in
/// docs/reference/schedule-rules.md.
/// </summary>
public class ScheduleCalculatorTests
{
    private static readonly TenantId Tenant = new("demo");

    // In 2026, Berlin skips 02:00 to 03:00 on 29 March and repeats that hour on 25 October.
    [Theory]
    [InlineData("30 2 * * *", "2026-03-28T12:00Z", "2026-03-29T01:00Z 2026-03-30T00:30Z")]
    [InlineData("0 3 * * *", "2026-03-28T12:00Z", "2026-03-29T01:00Z 2026-03-30T01:00Z")]
    [InlineData("30 2 * * *", "2026-10-24T12:00Z", "2026-10-25T00:30Z 2026-10-26T01:30Z")]
    [InlineData("*/30 * * * *", "2026-10-25T00:00Z", "2026-10-25T00:30Z 2026-10-25T01:00Z 2026-10-25T01:30Z 2026-10-25T02:00Z")]
    [InlineData("0 0 * * *", "2026-10-24T12:00Z", "2026-10-24T22:00Z 2026-10-25T23:00Z")]
    [InlineData("0 12 31 * *", "2026-03-01T00:00Z", "2026-03-31T10:00Z 2026-05-31T10:00Z 2026-07-31T10:00Z")]
    [InlineData("0 12 L * *", "2026-02-01T00:00Z", "2026-02-28T11:00Z 2026-03-31T10:00Z")]
    [InlineData("0 12 29 2 *", "2026-01-01T00:00Z", "2028-02-29T11:00Z 2032-02-29T11:00Z")]
    [InlineData("15 0 12 * * *", "2026-01-01T00:00Z", "2026-01-01T11:00:15Z 2026-01-02T11:00:15Z")]
    public void GetNextOccurrence_DaylightSavingAndShortMonths_ReturnsExpectedTimes(string cron, string after, string dates) =>
        FormatOccurrences(CreateSchedule(cron), after, dates.Split(' ').Length).ShouldBe(dates);

    // January 2026 starts on a Thursday.
    [Theory]
    [InlineData("0 0 1,15 * 5", CronDays.Either, "01 02 09 15 16 23 30")]
    [InlineData("0 0 1,15 * 5", CronDays.Both, "")]
    [InlineData("0 0 1,15 * 5", null, "")]
    [InlineData("0 0 13 * fri", CronDays.Either, "02 09 13 16 23 30")]
    [InlineData("0 0 1-7 * mon", CronDays.Both, "05")]
    [InlineData("0 0 */10 * 7", CronDays.Either, "11")]
    [InlineData("0 0 ? * 0", CronDays.Either, "04 11 18 25")]
    [InlineData("0 0 10-12 * *", CronDays.Either, "10 11 12")]
    [InlineData("0 0 * jan Sat,SUN", CronDays.Either, "03 04 10 11 17 18 24 25 31")]
    [InlineData("0 0 1-31/10 1 5-7", CronDays.Either, "01 02 03 04 09 10 11 16 17 18 21 23 24 25 30 31")]
    [InlineData("0 0 0 L * 1", CronDays.Either, "05 12 19 26 31")]
    [InlineData("@weekly", CronDays.Either, "04 11 18 25")]
    [InlineData(" @monthly ", CronDays.Either, "01")]
    public void GetNextOccurrence_DayOfMonthAndWeekday_CombinesAsCronDaysSpecifies(string cron, CronDays? days, string dates)
    {
        var calculator = CreateCalculator(CreateSchedule(cron) with { CronDays = days, TimeZone = "UTC" });
        var actualDays = new List<string>();
        for (var date = calculator.GetNextOccurrence(ParseTime("2025-12-31T23:59Z")); date is { } occurrence && occurrence < ParseTime("2026-02-01T00:00Z"); date = calculator.GetNextOccurrence(occurrence))
            actualDays.Add(occurrence.ToString("dd", CultureInfo.InvariantCulture));
        string.Join(' ', actualDays).ShouldBe(dates);
    }

    [Theory]
    [InlineData("0 3 1,15 * 5", null, null, CronDays.Either)]
    [InlineData("0 3 1,15 * 5", "0 3 1,15 * 5", null, CronDays.Both)]
    [InlineData("0 3 1,15 * 5", "0 3 1,15 * 5", CronDays.Either, CronDays.Either)]
    [InlineData("0 3 1,15 * 5", "0 3 1,16 * 5", CronDays.Both, CronDays.Either)]
    [InlineData("0 3 1,15 * *", "0 3 1,15 * *", CronDays.Both, null)]
    public void ApplyCronDaysDefault_SavedAgain_KeepsModeUnlessCronChanged(
        string cron, string? storedCron, CronDays? storedDays, CronDays? expectedDays)
    {
        var previous = storedCron is null ? null : CreateSchedule(storedCron) with { CronDays = storedDays };

        ScheduleRules.ApplyCronDaysDefault(CreateSchedule(cron), previous).CronDays.ShouldBe(expectedDays);
        ScheduleRules.ApplyCronDaysDefault(CreateSchedule("0 3 1 * 5") with { CronDays = CronDays.Both }, previous).CronDays.ShouldBe(CronDays.Both);
    }

    [Fact]
    public void GetNextOccurrence_OtherTimeZone_UsesLocalTime()
    {
        var rule = CreateSchedule("0 9 * * *") with { TimeZone = "Asia/Kolkata" };
        FormatOccurrences(rule, "2026-01-01T00:00Z", 1).ShouldBe("2026-01-01T03:30Z");
        FormatOccurrences(rule with { TimeZone = "America/St_Johns" }, "2026-07-01T00:00Z", 1).ShouldBe("2026-07-01T11:30Z");
    }

    [Fact]
    public void GetNextOccurrence_Interval_CountsFromAnchorIgnoringDaylightSaving()
    {
        var rule = CreateSchedule(null) with { Every = "6h", Anchor = ParseTime("2026-03-28T20:10Z") };
        FormatOccurrences(rule, "2026-03-28T20:10Z", 3).ShouldBe("2026-03-29T02:10Z 2026-03-29T08:10Z 2026-03-29T14:10Z");
        FormatOccurrences(rule, "2026-03-28T20:09:30Z", 1).ShouldBe("2026-03-29T02:10Z");
        FormatOccurrences(rule, "2026-01-01T00:00Z", 1).ShouldBe("2026-01-01T02:10Z", "a wrong clock can leave the anchor in the future");
    }

    [Theory]
    [InlineData("sat-sun", "0 12 * * *", "2026-01-02T00:00Z", "2026-01-02T11:00Z 2026-01-05T11:00Z")]
    [InlineData("fri-mon", "0 12 * * *", "2026-01-02T00:00Z", "2026-01-06T11:00Z 2026-01-07T11:00Z")]
    [InlineData("Mon-Fri 09:00-17:00", "0 */4 * * *", "2026-01-02T06:00Z", "2026-01-02T07:00Z 2026-01-02T19:00Z")]
    [InlineData("fri 22:00-06:00", "0 * * * *", "2026-01-02T20:30Z", "2026-01-03T05:00Z")]
    [InlineData("22:00-6:00", "0 0 * * *", "2026-01-02T00:00Z", "")]
    [InlineData("2026-12-24..2027-01-02", "0 12 * * *", "2026-12-23T00:00Z", "2026-12-23T11:00Z 2027-01-03T11:00Z")]
    [InlineData("2026-12-24 12:00-24:00", "0 */12 * * *", "2026-12-23T20:00Z", "2026-12-23T23:00Z 2026-12-24T23:00Z")]
    [InlineData("02:00-02:30", "*/15 2 * * *", "2026-10-25T00:00Z", "2026-10-25T00:30Z 2026-10-25T00:45Z 2026-10-25T01:30Z 2026-10-25T01:45Z")]
    [InlineData("01:00-02:30", "0,30 3 * * *", "2026-03-28T12:00Z", "2026-03-29T01:00Z 2026-03-29T01:30Z")]
    public void GetNextOccurrence_QuietHours_SkipsOccurrencesInLocalTime(string quiet, string cron, string after, string dates) =>
        FormatOccurrences(CreateSchedule(cron) with { Quiet = [quiet] }, after, dates.Split(' ').Length).ShouldBe(dates);

    [Fact]
    public void GetStartTime_Jitter_IsDeterministicAndBounded()
    {
        var frequent = CreateCalculator(CreateSchedule("*/5 * * * *") with { Jitter = "12h" });
        var nearQuietHours = CreateCalculator(CreateSchedule("50 8 * * *") with { Jitter = "1h", Quiet = ["09:00-17:00"] });
        var delays = new HashSet<TimeSpan>();
        for (var date = frequent.GetNextOccurrence(ParseTime("2026-01-01T00:00Z"))!.Value; delays.Count < 20; date = frequent.GetNextOccurrence(date)!.Value)
        {
            var delay = frequent.GetStartTime(date) - date;
            delay.ShouldBeInRange(TimeSpan.Zero, TimeSpan.FromSeconds(299));
            frequent.GetStartTime(date).ShouldBe(date + delay);
            delays.Add(delay);
            nearQuietHours.GetStartTime(nearQuietHours.GetNextOccurrence(date)!.Value)
                .ToOffset(TimeSpan.FromHours(1)).TimeOfDay.ShouldBeInRange(new(8, 50, 0), new(8, 59, 59));
        }

        var otherTenant = ScheduleCalculator.ForSchedule(new("other"), CreateSchedule("0 3 * * *") with { Jitter = "1h" })!;
        var demoTenant = CreateCalculator(CreateSchedule("0 3 * * *") with { Jitter = "1h" });
        otherTenant.GetUpcomingStarts(ParseTime("2026-01-01T00:00Z"), 5).ShouldNotBe(demoTenant.GetUpcomingStarts(ParseTime("2026-01-01T00:00Z"), 5));
    }

    [Fact]
    public void GetUpcomingStarts_WithJitter_ListsPendingStartsInLocalTime()
    {
        var calculator = CreateCalculator(CreateSchedule("0 3 * * *") with { Jitter = "1h" });
        var starts = calculator.GetUpcomingStarts(ParseTime("2026-03-28T12:00Z"), 2);
        starts[0].Local.ShouldStartWith("Sun 2026-03-29 03:");
        starts[0].Local.ShouldEndWith(" +02:00");
        calculator.GetUpcomingStarts(starts[0].At.AddSeconds(-1), 1).ShouldBe([starts[0]]);
        calculator.GetUpcomingStarts(starts[0].At, 1).ShouldBe([starts[1]]);
    }

    internal static DateTimeOffset ParseTime(string text) => DateTimeOffset.Parse(text, CultureInfo.InvariantCulture);

    internal static ScheduleCalculator CreateCalculator(Schedule schedule) => ScheduleCalculator.ForSchedule(Tenant, schedule)!;

    internal static Schedule CreateSchedule(string? cron) =>
        new() { Name = "nightly", RunbookId = "rb-x", TicketId = "T-1", Cron = cron, TimeZone = "Europe/Berlin" };

    private static string FormatOccurrences(Schedule schedule, string after, int count)
    {
        var formatted = new List<string>();
        var calculator = CreateCalculator(schedule);
        for (var date = calculator.GetNextOccurrence(ParseTime(after)); date is { } occurrence
            && formatted.Count < count; date = calculator.GetNextOccurrence(occurrence))
            formatted.Add(occurrence.UtcDateTime.ToString(occurrence.Second == 0 ? "yyyy-MM-dd'T'HH:mm'Z'" : "yyyy-MM-dd'T'HH:mm:ss'Z'", CultureInfo.InvariantCulture));
        return string.Join(' ', formatted);
    }
}
