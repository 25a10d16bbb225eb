using Cavra.Actors.Identity;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Schedules;

namespace Cavra.Actors.Domain.Schedules;

/// <summary>What a schedule's fields may hold; whatever is wrong is said by field.</summary>
public static class ScheduleRules
{
    /// <summary>The shortest time between two dates.</summary>
    public static readonly TimeSpan ShortestInterval = TimeSpan.FromMinutes(1);

    /// <summary>The longest jitter.</summary>
    public static readonly TimeSpan LongestJitter = TimeSpan.FromHours(12);

    /// <summary>The longest lateness of a run that makes good for missed dates.</summary>
    public static readonly TimeSpan LongestLateness = TimeSpan.FromDays(7);

    /// <summary>A run that starts within this time is not late: a host needs a moment to start, and another one to take over.</summary>
    public static readonly TimeSpan InTime = TimeSpan.FromMinutes(5);

    private static readonly TimeSpan DefaultLateness = TimeSpan.FromDays(1);

    /// <summary>Whether a text may be a name: a letter or digit first, then letters, digits, dot, dash, underscore.</summary>
    public static bool IsName(string text) =>
        text.Length is > 0 and <= Schedule.MaxName && char.IsAsciiLetterOrDigit(text[0])
        && text.All(c => char.IsAsciiLetterOrDigit(c) || c is '.' or '-' or '_');

    /// <summary>How late a run may start after its date has passed.</summary>
    public static TimeSpan LatenessOf(Schedule schedule) =>
        schedule.CatchUp == ScheduleCatchUp.Skip ? InTime
            : DurationText.TryParse(schedule.MaxLateness, out var lateness) && lateness > InTime ? lateness
            : schedule.MaxLateness is null ? DefaultLateness : InTime;

    /// <summary>
    /// How a schedule that is being saved reads its cron expression. What is not said stays as it is for the same expression, so that saving a
    /// schedule again starts no further runs; a new expression means what it means in a crontab.
    /// </summary>
    public static Schedule WithCronDays(Schedule schedule, Schedule? stored) => schedule with
    {
        CronDays = !CronDates.HasBothDays(schedule.Cron) ? null
            : schedule.CronDays ?? (stored is not null && stored.Cron == schedule.Cron ? stored.CronDays ?? CronDays.Both : CronDays.Either),
    };

    /// <summary>Whether two schedules have the same dates.</summary>
    public static bool HaveSameDates(Schedule one, Schedule other) =>
        one.Cron == other.Cron && one.CronDays == other.CronDays && one.Every == other.Every && one.TimeZone == other.TimeZone
        && one.Jitter == other.Jitter && one.Quiet.SequenceEqual(other.Quiet);

    /// <summary>The dates of a schedule that has not been stored; null when some field is wrong, or when it would never start anything.</summary>
    /// <param name="fail">Told each problem with its field.</param>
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

    /// <summary>The dates; null when a field that they come from is wrong.</summary>
    internal static ScheduleTimes? Times(TenantId tenant, Schedule schedule, Action<string, string> fail)
    {
        var failed = false;
        void Fail(string field, string message)
        {
            failed = true;
            fail(field, message);
        }

        if (schedule.Cron is null == schedule.Every is null) Fail("cron", "is required unless 'every' is set; specify exactly one of the two");
        // Without a word it is one that an earlier release stored, which read it so.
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

    // Two seconds of one minute: of three dates in a row two are then in the same minute.
    private static bool IsTooOften(ScheduleTimes times, DateTimeOffset first) =>
        times.NextOfRule(first) is { } second
        && (second - first < ShortestInterval || (times.NextOfRule(second) is { } third && third - second < ShortestInterval));
}
