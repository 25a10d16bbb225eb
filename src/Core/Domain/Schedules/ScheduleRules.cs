using Cavra.Actors.Identity;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Schedules;

namespace Cavra.Actors.Domain.Schedules;

/// <summary>Limits and validation for schedules. Errors are reported per field.</summary>
public static class ScheduleRules
{
    public static readonly TimeSpan ShortestInterval = TimeSpan.FromMinutes(1);

    public static readonly TimeSpan LongestJitter = TimeSpan.FromHours(12);

    /// <summary>The upper limit for how late a catch-up session may start.</summary>
    public static readonly TimeSpan LongestLateness = TimeSpan.FromDays(7);

    /// <summary>A session that starts within this period is not late. It allows for server startup and failover.</summary>
    public static readonly TimeSpan InTime = TimeSpan.FromMinutes(5);

    private static readonly TimeSpan DefaultLateness = TimeSpan.FromDays(1);

    /// <summary>
    /// Returns whether the text is a valid schedule name: a letter or digit, followed by letters, digits, dots, dashes or underscores.
    /// </summary>
    public static bool IsName(string text) =>
        text.Length is > 0 and <= Schedule.MaxName && char.IsAsciiLetterOrDigit(text[0])
        && text.All(c => char.IsAsciiLetterOrDigit(c) || c is '.' or '-' or '_');

    /// <summary>Returns how long after its occurrence a session may still start.</summary>
    public static TimeSpan LatenessOf(Schedule schedule) =>
        schedule.CatchUp == ScheduleCatchUp.Skip ? InTime
            : DurationText.TryParse(schedule.MaxLateness, out var lateness) && lateness > InTime ? lateness
            : schedule.MaxLateness is null ? DefaultLateness : InTime;

    /// <summary>
    /// Sets the default interpretation of the cron day fields for a schedule that is being saved. An unchanged expression keeps its stored
    /// interpretation, so that saving it again causes no extra sessions. A new expression uses crontab semantics.
    /// </summary>
    public static Schedule WithCronDays(Schedule schedule, Schedule? stored) => schedule with
    {
        CronDays = !CronDates.HasBothDays(schedule.Cron) ? null
            : schedule.CronDays ?? (stored is not null && stored.Cron == schedule.Cron ? stored.CronDays ?? CronDays.Both : CronDays.Either),
    };

    /// <summary>Returns whether two schedules have the same timing settings.</summary>
    public static bool HaveSameDates(Schedule one, Schedule other) =>
        one.Cron == other.Cron && one.CronDays == other.CronDays && one.Every == other.Every && one.TimeZone == other.TimeZone
        && one.Jitter == other.Jitter && one.Quiet.SequenceEqual(other.Quiet);

    /// <summary>
    /// Validates a schedule before it is saved and returns its occurrence calculator. Returns null if a field is invalid or the schedule
    /// would never start a session.
    /// </summary>
    /// <param name="fail">Called with the field name and message of each error.</param>
    public static ScheduleTimes? Check(TenantId tenant, Schedule schedule, DateTimeOffset now, Action<string, string> fail)
    {
        var times = Times(tenant, schedule, fail);
        if (schedule.MaxLateness is { } lateness)
        {
            if (schedule.CatchUp == ScheduleCatchUp.Skip) fail("max_lateness", "can only be set when catch_up is 'once'");
            else if (!DurationText.TryParse(lateness, out var longest) || longest <= TimeSpan.Zero || longest > LongestLateness)
                fail("max_lateness", $"must be a duration such as 2h, at most {LongestLateness.Days}d");
        }

        if (times is null) return null;
        var field = schedule.Cron is null ? "every" : "cron";
        if (times.NextOfRule(now) is not { } first) fail(field, "does not match any date, so the schedule would never run");
        else if (IsTooOften(times, first)) fail(field, "must schedule runs at least one minute apart");
        else if (times.Next(now) is null) fail("quiet", "covers all scheduled run times, so the schedule would never run");
        else return times;
        return null;
    }

    /// <summary>Creates the schedule's occurrence calculator, or returns null if a timing field is invalid.</summary>
    internal static ScheduleTimes? Times(TenantId tenant, Schedule schedule, Action<string, string> fail)
    {
        var failed = false;
        void Fail(string field, string message)
        {
            failed = true;
            fail(field, message);
        }

        if (schedule.Cron is null == schedule.Every is null) Fail("cron", "is required unless 'every' is set; specify exactly one of the two");
        // Schedules saved by earlier releases have no setting for this; those releases required both day fields to match.
        var cron = schedule.Cron is { } line ? CronOf(line, schedule.CronDays ?? CronDays.Both, Fail) : null;
        var every = TimeSpan.Zero;
        if (schedule.Every is { } interval
            && (!DurationText.TryParse(interval, out every) || every < ShortestInterval || every.Ticks % TimeSpan.TicksPerSecond != 0))
            Fail("every", "must be a duration of at least a minute, such as 15m or 1h30m");
        var zone = ZoneTime.Find(schedule.TimeZone, out var noZone);
        if (zone is null) Fail("time_zone", noZone);
        var jitter = TimeSpan.Zero;
        if (schedule.Jitter is { } most && (!DurationText.TryParse(most, out jitter) || jitter < TimeSpan.Zero || jitter > LongestJitter))
            Fail("jitter", $"must be a duration such as 10m, at most {LongestJitter.Hours}h");
        var quiet = Quiet(schedule.Quiet, Fail);
        return failed ? null : new(cron, every, schedule.Anchor ?? default, zone!, new(quiet, zone!), jitter, $"{tenant.Value}/{schedule.Name}");
    }

    private static CronDates? CronOf(string line, CronDays days, Action<string, string> fail)
    {
        var cron = CronDates.Parse(line, days, out var problem);
        if (cron is null) fail("cron", problem);
        return cron;
    }

    private static ImmutableArray<QuietPeriod> Quiet(ImmutableArray<string> texts, Action<string, string> fail)
    {
        if (texts.Length > QuietHours.MaxPeriods) fail("quiet", $"must have at most {QuietHours.MaxPeriods} periods");
        var periods = ImmutableArray.CreateBuilder<QuietPeriod>(texts.Length);
        foreach (var text in texts.Take(QuietHours.MaxPeriods))
        {
            if (QuietPeriod.Parse(text, out var problem) is { } period) periods.Add(period);
            else fail("quiet", problem);
        }

        return periods.ToImmutable();
    }

    // Check three consecutive occurrences: if the expression fires twice within a minute, two of them fall in the same minute.
    private static bool IsTooOften(ScheduleTimes times, DateTimeOffset first) =>
        times.NextOfRule(first) is { } second
        && (second - first < ShortestInterval || (times.NextOfRule(second) is { } third && third - second < ShortestInterval));
}
