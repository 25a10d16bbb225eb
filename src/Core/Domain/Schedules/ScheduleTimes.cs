using System.Buffers.Binary;
using System.Security.Cryptography;
using Cavra.Actors.Identity;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Schedules;

namespace Cavra.Actors.Domain.Schedules;

/// <summary>
/// The dates of a schedule, calculated without a clock: preview, lists and the schedule itself come to the same. A <i>date</i> is what the rule
/// says; its run starts there, or later by the jitter.
/// </summary>
public sealed class ScheduleTimes
{
    // Each is a whole period of quiet that a date fell into: years of them.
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

    /// <summary>The zone of the rule.</summary>
    public TimeZoneInfo Zone { get; }

    /// <summary>The dates of a stored schedule; null when this host cannot tell them, for example because it does not know the time zone.</summary>
    public static ScheduleTimes? Of(TenantId tenant, Schedule schedule) => ScheduleRules.Times(tenant, schedule, static (_, _) => { });

    /// <summary>The first date of the rule after an instant, quiet or not; null when there is none.</summary>
    public DateTimeOffset? NextOfRule(DateTimeOffset after, bool inclusive = false)
    {
        if (_cron is not null) return _cron.Next(after, Zone, inclusive);
        var passed = Math.Max(0, (after - _anchor).Ticks);
        var rest = passed % _every.Ticks;
        return after >= _anchor && inclusive && rest == 0 && passed > 0 ? after.ToUniversalTime() : _anchor.AddTicks(passed - rest + _every.Ticks);
    }

    /// <summary>The first date after an instant outside of the quiet hours; null when there is none that can be foreseen.</summary>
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

    /// <summary>Whether a date is in the quiet hours.</summary>
    public bool IsQuiet(DateTimeOffset date) => _quiet.EndFrom(date) != date;

    /// <summary>
    /// When the run of a date starts. The jitter is made from schedule and date, so that everybody comes to the same; it leads neither past the
    /// next date nor into quiet hours.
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

    /// <summary>When to look at a date again: at its start or, when that has passed, at the end of the quiet hours in which it waits.</summary>
    public DateTimeOffset LookFor(DateTimeOffset date, DateTimeOffset now) =>
        StartOf(date) is var start && start > now ? start : _quiet.EndFrom(now) ?? now;

    /// <summary>The next starts after an instant, at most so many.</summary>
    public ImmutableArray<ScheduleDate> Upcoming(DateTimeOffset now, int count)
    {
        var dates = ImmutableArray.CreateBuilder<ScheduleDate>(count);
        // The run of a date that has passed may still be to come.
        for (var date = Next(now - _jitter); date is { } at && dates.Count < count; date = Next(at))
        {
            var start = StartOf(at);
            if (start > now) dates.Add(new(start, ZoneTime.Show(start, Zone)));
        }

        return dates.ToImmutable();
    }

    /// <summary>How many dates between two instants are held back by the quiet hours; counting ends at 1,000 dates.</summary>
    public int CountQuiet(DateTimeOffset after, DateTimeOffset until)
    {
        var (count, quiet) = (0, 0);
        for (var date = NextOfRule(after); date is { } at && at < until && count < MostCounted; date = NextOfRule(at), count++)
        {
            if (IsQuiet(at)) quiet++;
        }

        return quiet;
    }

    /// <summary>The longest time between a date and its start.</summary>
    internal TimeSpan Jitter => _jitter;
}
