using Cavra.Actors.Schedules;

namespace Cavra.Actors.Domain.Schedules;

/// <summary>The result of evaluating a schedule at the current time.</summary>
/// <param name="Due">The occurrence whose session must start now, or null.</param>
/// <param name="Decided">Occurrences up to and including this time count as processed afterwards.</param>
/// <param name="HeldBack">The occurrences that are skipped permanently, oldest first.</param>
public sealed record ScheduleLook(DateTimeOffset? Due, DateTimeOffset Decided, ImmutableArray<HeldBackDates> HeldBack)
{
    // The count is only displayed, so larger values need not be exact.
    private const int MostCounted = 1000;

    /// <summary>Determines which past occurrence is due and which are skipped.</summary>
    /// <param name="decided">Occurrences up to and including this time have already been processed.</param>
    /// <param name="lateness">The maximum delay with which a session may still start.</param>
    public static ScheduleLook At(ScheduleTimes times, DateTimeOffset decided, DateTimeOffset now, TimeSpan lateness)
    {
        if (times.Next(decided) is not { } first || times.StartOf(first) > now) return new(null, decided, []);
        // Skip ahead: earlier occurrences are too late even with maximum jitter, and there can be very many.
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

    // An on-time session may start in the first minutes of quiet hours. A catch-up session waits until they end.
    private static bool IsHeldByQuiet(ScheduleTimes times, DateTimeOffset date, DateTimeOffset now) =>
        now - times.StartOf(date) > ScheduleRules.InTime && times.IsQuiet(now);

    /// <summary>Returns the occurrences that were skipped while the schedule was paused.</summary>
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

/// <summary>A group of schedule occurrences that were skipped for the same reason.</summary>
/// <param name="Reason">One of the <see cref="ScheduleHold"/> constants.</param>
/// <param name="Last">The last occurrence that was counted.</param>
/// <param name="Count">The number of occurrences, capped at 1,000.</param>
public sealed record HeldBackDates(string Reason, DateTimeOffset First, DateTimeOffset Last, int Count)
{
    internal HeldBackDates With(DateTimeOffset date) => this with { Last = date, Count = Count + 1 };
}
