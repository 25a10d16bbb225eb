using System.Buffers.Binary;
using System.Security.Cryptography;
using Cavra.Actors.Identity;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Schedules;

namespace Cavra.Actors.Domain.Schedules;

/// <summary>
/// Calculates a schedule's occurrences without reading the clock, so previews, lists and the scheduler always agree. An occurrence is a
/// time produced by the cron expression or interval. Its session starts at that time plus jitter.
/// </summary>
public sealed class ScheduleTimes
{
    // Each iteration skips a whole quiet period, so this limit covers years.
    private const int MostQuietPeriods = 5000;

    private const int MostCounted = 1000;

    private readonly CronDates? _cron;
    private readonly TimeSpan _every;
    private readonly DateTimeOffset _anchor;
    private readonly QuietHours _quiet;
    private readonly TimeSpan _jitter;
    private readonly string _seed;

    internal ScheduleTimes(
        CronDates? cron, TimeSpan every, DateTimeOffset anchor, TimeZoneInfo zone, QuietHours quiet, TimeSpan jitter, string seed) =>
        (_cron, _every, _anchor, Zone, _quiet, _jitter, _seed) = (cron, every, anchor, zone, quiet, jitter, seed);

    public TimeZoneInfo Zone { get; }

    /// <summary>
    /// Returns the calculator for a stored schedule, or null if this server cannot evaluate it, for example because the time zone is
    /// unknown.
    /// </summary>
    public static ScheduleTimes? Of(TenantId tenant, Schedule schedule) => ScheduleRules.Times(tenant, schedule, static (_, _) => { });

    /// <summary>Returns the first occurrence after the given time, ignoring quiet hours, or null if there is none.</summary>
    public DateTimeOffset? NextOfRule(DateTimeOffset after, bool inclusive = false)
    {
        if (_cron is not null) return _cron.Next(after, Zone, inclusive);
        var passed = Math.Max(0, (after - _anchor).Ticks);
        var rest = passed % _every.Ticks;
        return after >= _anchor && inclusive && rest == 0 && passed > 0 ? after.ToUniversalTime() : _anchor.AddTicks(passed - rest + _every.Ticks);
    }

    /// <summary>Returns the first occurrence after the given time that is outside quiet hours, or null if none is found.</summary>
    public DateTimeOffset? Next(DateTimeOffset after)
    {
        var date = NextOfRule(after);
        for (var tries = 0; tries < MostQuietPeriods && date is { } at; tries++)
        {
            if (_quiet.EndFrom(at) is not { } end) return null;
            if (end == at) return at;
            date = NextOfRule(end, inclusive: true);
        }

        return null;
    }

    public bool IsQuiet(DateTimeOffset date) => _quiet.EndFrom(date) != date;

    /// <summary>
    /// Returns the start time of an occurrence, including jitter. The jitter is derived from the schedule and the occurrence, so all
    /// servers compute the same value. It never extends past the next occurrence or into quiet hours.
    /// </summary>
    public DateTimeOffset StartOf(DateTimeOffset date)
    {
        if (_jitter == TimeSpan.Zero) return date;
        var bound = date + _jitter;
        if (NextOfRule(date) is { } next && next < bound) bound = next;
        bound = _quiet.NextStart(date, bound);
        var hash = SHA256.HashData(Encoding.UTF8.GetBytes($"{_seed}@{date.ToUnixTimeSeconds()}"));
        var share = BinaryPrimitives.ReadUInt32LittleEndian(hash) / (double)uint.MaxValue;
        return date.AddSeconds(Math.Floor((bound - date).TotalSeconds * share * 0.999));
    }

    /// <summary>
    /// Returns when to evaluate an occurrence again: at its start time or, if that has passed, at the end of the current quiet hours.
    /// </summary>
    public DateTimeOffset LookFor(DateTimeOffset date, DateTimeOffset now) =>
        StartOf(date) is var start && start > now ? start : _quiet.EndFrom(now) ?? now;

    /// <summary>Returns up to <paramref name="count"/> start times after <paramref name="now"/>.</summary>
    public ImmutableArray<ScheduleDate> Upcoming(DateTimeOffset now, int count)
    {
        var dates = ImmutableArray.CreateBuilder<ScheduleDate>(count);
        // Because of jitter, a past occurrence can still have a future start time.
        for (var date = Next(now - _jitter); date is { } at && dates.Count < count; date = Next(at))
        {
            var start = StartOf(at);
            if (start > now) dates.Add(new(start, ZoneTime.Show(start, Zone)));
        }

        return dates.ToImmutable();
    }

    /// <summary>Counts the occurrences between two times that fall in quiet hours. Examines at most 1,000 occurrences.</summary>
    public int CountQuiet(DateTimeOffset after, DateTimeOffset until)
    {
        var (count, quiet) = (0, 0);
        for (var date = NextOfRule(after); date is { } at && at < until && count < MostCounted; date = NextOfRule(at), count++)
        {
            if (IsQuiet(at)) quiet++;
        }

        return quiet;
    }

    /// <summary>The maximum delay between an occurrence and its start time.</summary>
    internal TimeSpan Jitter => _jitter;
}
