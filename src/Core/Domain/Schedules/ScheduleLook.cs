using Cavra.Actors.Schedules;

namespace Cavra.Actors.Domain.Schedules;

/// <summary>What a schedule has to do when it looks at the clock.</summary>
/// <param name="Due">The date whose run is to start now; null for none.</param>
/// <param name="Decided">Dates up to this one are decided afterwards.</param>
/// <param name="HeldBack">Dates that are left out for good, oldest first.</param>
public sealed record ScheduleLook(DateTimeOffset? Due, DateTimeOffset Decided, ImmutableArray<HeldBackDates> HeldBack)
{
    // The count is for people: beyond this its exact size says nothing new.
    private const int MostCounted = 1000;

    /// <summary>Decides about all dates that have passed.</summary>
    /// <param name="decided">Dates up to this one were decided before.</param>
    /// <param name="lateness">How late a run may start.</param>
    public static ScheduleLook At(ScheduleTimes times, DateTimeOffset decided, DateTimeOffset now, TimeSpan lateness)
    {
        if (times.Next(decided) is not { } first || times.StartOf(first) > now) return new(null, decided, []);
        // Dates before this one are late, whatever their jitter was; there may be very many of them.
        var from = now - lateness - times.Jitter;
        if (from < decided) from = decided;
        DateTimeOffset? newest = null;
        for (var date = times.Next(from); date is { } at && times.StartOf(at) <= now; date = times.Next(at)) newest = at;
        if (newest is { } waits && IsHeldByQuiet(times, waits, now)) return new(null, decided, []);
        if (newest is { } due && now - times.StartOf(due) <= lateness)
            return new(due, due, Count(times, decided, due, ScheduleHold.Late, isIncluded: false));
        var through = newest ?? from;
        return new(null, through, Count(times, decided, through, ScheduleHold.Late, isIncluded: true));
    }

    // A run in time may start in the first minutes of the quiet hours; one that makes good for an outage waits for their end.
    private static bool IsHeldByQuiet(ScheduleTimes times, DateTimeOffset date, DateTimeOffset now) =>
        now - times.StartOf(date) > ScheduleRules.InTime && times.IsQuiet(now);

    /// <summary>The dates that passed while the schedule was paused.</summary>
    public static ImmutableArray<HeldBackDates> Paused(ScheduleTimes times, DateTimeOffset decided, DateTimeOffset now) =>
        Count(times, decided, now, ScheduleHold.Paused, isIncluded: true);

    private static ImmutableArray<HeldBackDates> Count(ScheduleTimes times, DateTimeOffset after, DateTimeOffset end, string reason, bool isIncluded)
    {
        var (open, quiet) = ((HeldBackDates?)null, (HeldBackDates?)null);
        var counted = 0;
        for (var date = times.NextOfRule(after); date is { } at && counted < MostCounted; date = times.NextOfRule(at))
        {
            if (at > end || (at == end && !isIncluded)) break;
            counted++;
            if (times.IsQuiet(at)) quiet = (quiet ?? new(ScheduleHold.QuietHours, at, at, 0)).With(at);
            else open = (open ?? new(reason, at, at, 0)).With(at);
        }

        return [.. new[] { open, quiet }.OfType<HeldBackDates>().OrderBy(h => h.First)];
    }
}

/// <summary>Dates that were left out for one reason.</summary>
/// <param name="Reason">One of <see cref="ScheduleHold"/>.</param>
/// <param name="First">The first of them.</param>
/// <param name="Last">The last that was counted.</param>
/// <param name="Count">How many; counting ends at 1,000.</param>
public sealed record HeldBackDates(string Reason, DateTimeOffset First, DateTimeOffset Last, int Count)
{
    internal HeldBackDates With(DateTimeOffset date) => this with { Last = date, Count = Count + 1 };
}
