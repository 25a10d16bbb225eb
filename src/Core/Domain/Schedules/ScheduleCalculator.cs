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
public sealed class ScheduleCalculator
{
    // Each iteration skips a whole quiet period, so this limit covers years.
    private const int MaxQuietPeriodsToSkip = 5000;

    private const int MaxCountedOccurrences = 1000;

    private readonly CronOccurrenceCalculator? _cron;
    private readonly TimeSpan _every;
    private readonly DateTimeOffset _anchor;
    private readonly QuietHours _quiet;
    private readonly TimeSpan _jitter;
    private readonly string _seed;

    internal ScheduleCalculator(
        CronOccurrenceCalculator? cron, TimeSpan every, DateTimeOffset anchor, TimeZoneInfo zone, QuietHours quiet, TimeSpan jitter, string seed) =>
        (_cron, _every, _anchor, Zone, _quiet, _jitter, _seed) = (cron, every, anchor, zone, quiet, jitter, seed);

    public TimeZoneInfo Zone { get; }

    /// <summary>
    /// Returns the calculator for a stored schedule, or null if this server cannot evaluate it, for example because the time zone is
    /// unknown.
    /// </summary>
    public static ScheduleCalculator? ForSchedule(TenantId tenant, Schedule schedule) =>
        ScheduleRules.CreateCalculator(tenant, schedule, static (_, _) => { });

    /// <summary>Returns the first occurrence after the given time, ignoring quiet hours, or null if there is none.</summary>
    public DateTimeOffset? GetNextIgnoringQuietHours(DateTimeOffset after, bool inclusive = false)
    {
        if (_cron is not null) return _cron.GetNextOccurrence(after, Zone, inclusive);
        // A wrong clock can leave the anchor in the future. It is part of what a standing approval binds, so it cannot be moved.
        if (_anchor - after > ScheduleClockRules.MaxSkew)
        {
            var lead = (_anchor - after).Ticks % _every.Ticks;
            return after.ToUniversalTime().AddTicks(lead == 0 && !inclusive ? _every.Ticks : lead);
        }

        var elapsedTicks = Math.Max(0, (after - _anchor).Ticks);
        var remainder = elapsedTicks % _every.Ticks;
        return after >= _anchor && inclusive && remainder == 0 && elapsedTicks > 0
            ? after.ToUniversalTime()
            : _anchor.AddTicks(elapsedTicks - remainder + _every.Ticks);
    }

    /// <summary>Returns the first occurrence after the given time that is outside quiet hours, or null if none is found.</summary>
    public DateTimeOffset? GetNextOccurrence(DateTimeOffset after)
    {
        var date = GetNextIgnoringQuietHours(after);
        for (var tries = 0; tries < MaxQuietPeriodsToSkip && date is { } occurrence; tries++)
        {
            if (_quiet.FindQuietEnd(occurrence) is not { } end)
                return null;
            if (end == occurrence) return occurrence;
            date = GetNextIgnoringQuietHours(end, inclusive: true);
        }

        return null;
    }

    public bool IsInQuietHours(DateTimeOffset time) => _quiet.FindQuietEnd(time) != time;

    /// <summary>
    /// Returns the start time of an occurrence, including jitter. The jitter is derived from the schedule and the occurrence, so all
    /// servers compute the same value. It never extends past the next occurrence or into quiet hours.
    /// </summary>
    public DateTimeOffset GetStartTime(DateTimeOffset occurrence)
    {
        if (_jitter == TimeSpan.Zero) return occurrence;
        var bound = occurrence + _jitter;
        if (GetNextIgnoringQuietHours(occurrence) is { } next && next < bound) bound = next;
        bound = _quiet.FindNextQuietStart(occurrence, bound);
        var hash = SHA256.HashData(Encoding.UTF8.GetBytes($"{_seed}@{occurrence.ToUnixTimeSeconds()}"));
        var fraction = BinaryPrimitives.ReadUInt32LittleEndian(hash) / (double)uint.MaxValue;
        return occurrence.AddSeconds(Math.Floor((bound - occurrence).TotalSeconds * fraction * 0.999));
    }

    /// <summary>
    /// Returns when to evaluate an occurrence again: at its start time or, if that has passed, at the end of the current quiet hours.
    /// </summary>
    public DateTimeOffset GetNextCheckTime(DateTimeOffset occurrence, DateTimeOffset now) =>
        GetStartTime(occurrence) is var start && start > now ? start : _quiet.FindQuietEnd(now) ?? now;

    /// <summary>Returns up to <paramref name="count"/> start times after <paramref name="now"/>.</summary>
    public ImmutableArray<ScheduleDate> GetUpcomingStarts(DateTimeOffset now, int count)
    {
        var dates = ImmutableArray.CreateBuilder<ScheduleDate>(count);
        // Because of jitter, a past occurrence can still have a future start time.
        var from = _anchor > now - _jitter && _anchor - now <= ScheduleClockRules.MaxSkew ? _anchor : now - _jitter;
        for (var date = GetNextOccurrence(from); date is { } occurrence && dates.Count < count; date = GetNextOccurrence(occurrence))
        {
            var start = GetStartTime(occurrence);
            if (start > now) dates.Add(new(start, IanaTimeZoneResolver.FormatLocalTime(start, Zone)));
        }

        return dates.ToImmutable();
    }

    /// <summary>Counts the occurrences between two times that fall in quiet hours. Examines at most 1,000 occurrences.</summary>
    public int CountQuietOccurrences(DateTimeOffset after, DateTimeOffset until)
    {
        var (count, quiet) = (0, 0);
        for (var date = GetNextIgnoringQuietHours(after); date is { } occurrence && occurrence < until
            && count < MaxCountedOccurrences; date = GetNextIgnoringQuietHours(occurrence), count++)
        {
            if (IsInQuietHours(occurrence)) quiet++;
        }

        return quiet;
    }

    /// <summary>The maximum delay between an occurrence and its start time.</summary>
    internal TimeSpan Jitter => _jitter;
}
