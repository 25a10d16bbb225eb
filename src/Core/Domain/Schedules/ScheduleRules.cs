using Cavra.Actors.Identity;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.Reading;
using Cavra.Actors.Schedules;

namespace Cavra.Actors.Domain.Schedules;

/// <summary>Limits and validation for schedules. Errors are reported per field.</summary>
public static class ScheduleRules
{
    public static readonly TimeSpan MinInterval = TimeSpan.FromMinutes(1);

    public static readonly TimeSpan MaxJitter = TimeSpan.FromHours(12);

    /// <summary>The upper limit for how late a catch-up session may start.</summary>
    public static readonly TimeSpan MaxCatchUpLateness = TimeSpan.FromDays(7);

    /// <summary>A session that starts within this period is not late. It allows for server startup and failover.</summary>
    public static readonly TimeSpan OnTimeTolerance = TimeSpan.FromMinutes(5);

    private static readonly TimeSpan DefaultLateness = TimeSpan.FromDays(1);

    /// <summary>
    /// Returns whether the text is a valid schedule name: a letter or digit, followed by letters, digits, dots, dashes or underscores.
    /// </summary>
    public static bool IsValidName(string text) =>
        text.Length is > 0 and <= Schedule.MaxNameLength && char.IsAsciiLetterOrDigit(text[0])
        && text.All(c => char.IsAsciiLetterOrDigit(c) || c is '.' or '-' or '_');

    /// <summary>Returns how long after its occurrence a session may still start.</summary>
    public static TimeSpan GetAllowedLateness(Schedule schedule) =>
        schedule.CatchUp == ScheduleCatchUp.Skip ? OnTimeTolerance
            : DurationFormat.TryParse(schedule.MaxLateness, out var lateness) && lateness > OnTimeTolerance ? lateness
            : schedule.MaxLateness is null ? DefaultLateness : OnTimeTolerance;

    /// <summary>
    /// Sets the default interpretation of the cron day fields for a schedule that is being saved. An unchanged expression keeps its stored
    /// interpretation, so that saving it again causes no extra sessions. A new expression uses crontab semantics.
    /// </summary>
    public static Schedule ApplyCronDaysDefault(Schedule schedule, Schedule? stored) => schedule with
    {
        CronDays = !CronOccurrenceCalculator.RestrictsBothDayFields(schedule.Cron) ? null
            : schedule.CronDays ?? (stored is not null && stored.Cron == schedule.Cron ? stored.CronDays ?? CronDays.Both : CronDays.Either),
    };

    /// <summary>Returns whether two schedules have the same timing settings.</summary>
    public static bool HaveSameTiming(Schedule left, Schedule right) =>
        left.Cron == right.Cron && left.CronDays == right.CronDays && left.Every == right.Every && left.TimeZone == right.TimeZone
        && left.Jitter == right.Jitter && left.Quiet.SequenceEqual(right.Quiet);

    /// <summary>
    /// Validates a schedule before it is saved and returns its occurrence calculator. Returns null if a field is invalid or the schedule
    /// would never start a session.
    /// </summary>
    /// <param name="reportError">Called with the field name and message of each error.</param>
    public static ScheduleCalculator? ValidateSchedule(TenantId tenant, Schedule schedule, DateTimeOffset now, Action<string, string> reportError)
    {
        var times = CreateCalculator(tenant, schedule, reportError);
        if (schedule.MaxLateness is { } lateness)
        {
            if (schedule.CatchUp == ScheduleCatchUp.Skip) reportError("max_lateness", "can only be set when catch_up is 'once'");
            else if (!DurationFormat.TryParse(lateness, out var maxLateness) || maxLateness <= TimeSpan.Zero || maxLateness > MaxCatchUpLateness)
                reportError("max_lateness", $"must be a duration such as 2h, at most {MaxCatchUpLateness.Days}d");
        }

        if (times is null) return null;
        var field = schedule.Cron is null ? "every" : "cron";
        if (times.GetNextIgnoringQuietHours(now) is not { } first) reportError(field, "does not match any date, so the schedule would never run");
        else if (IsTooFrequent(times, first)) reportError(field, "must leave at least one minute between runs");
        else if (times.GetNextOccurrence(now) is null) reportError("quiet", "covers all scheduled run times, so the schedule would never run");
        else return times;
        return null;
    }

    /// <summary>Returns why this server cannot calculate the run times of a schedule that was valid when it was saved, or null if it can.</summary>
    internal static string? FindTimingProblem(TenantId tenant, Schedule schedule)
    {
        string? problem = null;
        CreateCalculator(tenant, schedule, (field, message) => problem ??= field == "time_zone"
            ? $"the time zone {schedule.TimeZone} is not installed on the server. Install it (tzdata), or choose another zone"
            : $"the setting {field} {message}");
        return problem;
    }

    /// <summary>Creates the schedule's occurrence calculator, or returns null if a timing field is invalid.</summary>
    internal static ScheduleCalculator? CreateCalculator(TenantId tenant, Schedule schedule, Action<string, string> reportError)
    {
        var failed = false;
        void AddError(string field, string message)
        {
            failed = true;
            reportError(field, message);
        }

        if (schedule.Cron is null == schedule.Every is null) AddError("cron", "is required unless 'every' is set; specify exactly one of the two");
        var cron = schedule.Cron is { } expression ? ParseCron(expression, schedule.CronDays ?? CronDays.Both, AddError) : null;
        var every = TimeSpan.Zero;
        if (schedule.Every is { } interval
            && (!DurationFormat.TryParse(interval, out every) || every < MinInterval || every.Ticks % TimeSpan.TicksPerSecond != 0))
            AddError("every", "must be a duration of at least a minute, such as 15m or 1h30m");
        var zone = IanaTimeZoneResolver.FindTimeZone(schedule.TimeZone, out var zoneError);
        if (zone is null) AddError("time_zone", zoneError);
        var jitter = TimeSpan.Zero;
        if (schedule.Jitter is { } jitterText && (!DurationFormat.TryParse(jitterText, out jitter) || jitter < TimeSpan.Zero || jitter > MaxJitter))
            AddError("jitter", $"must be a duration such as 10m, at most {MaxJitter.Hours}h");
        var quiet = ParseQuietPeriods(schedule.Quiet, AddError);
        return failed ? null : new(cron, every, schedule.Anchor ?? default, zone!, new(quiet, zone!), jitter, $"{tenant.Value}/{schedule.Name}");
    }

    private static CronOccurrenceCalculator? ParseCron(string expression, CronDays days, Action<string, string> reportError)
    {
        var cron = CronOccurrenceCalculator.Parse(expression, days, out var error);
        if (cron is null) reportError("cron", error);
        return cron;
    }

    private static ImmutableArray<QuietPeriod> ParseQuietPeriods(ImmutableArray<string> texts, Action<string, string> reportError)
    {
        if (texts.Length > QuietHours.MaxPeriods) reportError("quiet", $"must have at most {QuietHours.MaxPeriods} periods");
        var periods = ImmutableArray.CreateBuilder<QuietPeriod>(texts.Length);
        foreach (var text in texts.Take(QuietHours.MaxPeriods))
        {
            if (QuietPeriod.Parse(text, out var error) is { } period) periods.Add(period);
            else reportError("quiet", error);
        }

        return periods.ToImmutable();
    }

    // Check three consecutive occurrences: if the expression fires twice within a minute, two of them fall in the same minute.
    private static bool IsTooFrequent(ScheduleCalculator times, DateTimeOffset first) =>
        times.GetNextIgnoringQuietHours(first) is { } second
        && (second - first < MinInterval || (times.GetNextIgnoringQuietHours(second) is { } third && third - second < MinInterval));
}
