using Cavra.Actors.Schedules;

namespace Cavra.Actors.Domain.Schedules;

/// <summary>The result of evaluating a schedule at the current time.</summary>
/// <param name="Due">The occurrence whose session must start now, or null.</param>
/// <param name="ProcessedThrough">Occurrences up to and including this time count as processed afterwards.</param>
/// <param name="Skipped">The occurrences that are skipped permanently, oldest first.</param>
public sealed record ScheduleEvaluation(DateTimeOffset? Due, DateTimeOffset ProcessedThrough, ImmutableArray<SkippedOccurrences> Skipped)
{
    // The count is only displayed, so larger values need not be exact.
    private const int MaxCountedOccurrences = 1000;

    /// <summary>Determines which past occurrence is due and which are skipped.</summary>
    /// <param name="processedThrough">Occurrences up to and including this time have already been processed.</param>
    /// <param name="maxLateness">The maximum delay with which a session may still start.</param>
    public static ScheduleEvaluation EvaluateAt(ScheduleCalculator times, DateTimeOffset processedThrough, DateTimeOffset now, TimeSpan maxLateness)
    {
        if (times.GetNextOccurrence(processedThrough) is not { } first || times.GetStartTime(first) > now)
            return new(null, processedThrough, []);
        // Skip ahead: earlier occurrences are too late even with maximum jitter, and there can be very many.
        var from = now - maxLateness - times.Jitter;
        if (from < processedThrough) from = processedThrough;
        DateTimeOffset? newest = null;
        for (var date = times.GetNextOccurrence(from); date is { } occurrence
            && times.GetStartTime(occurrence) <= now; date = times.GetNextOccurrence(occurrence)) newest = occurrence;
        if (newest is { } candidate && IsDeferredByQuietHours(times, candidate, now))
            return new(null, processedThrough, []);
        if (newest is { } due && now - times.GetStartTime(due) <= maxLateness)
            return new(due, due, CountSkippedOccurrences(times, processedThrough, due, ScheduleSkipReasons.Late, includeEnd: false));
        var through = newest ?? from;
        return new(null, through, CountSkippedOccurrences(times, processedThrough, through, ScheduleSkipReasons.Late, includeEnd: true));
    }

    // An on-time session may start in the first minutes of quiet hours. A catch-up session waits until they end.
    private static bool IsDeferredByQuietHours(ScheduleCalculator times, DateTimeOffset occurrence, DateTimeOffset now) =>
        now - times.GetStartTime(occurrence) > ScheduleRules.OnTimeTolerance && times.IsInQuietHours(now);

    /// <summary>Returns the occurrences that were skipped while the schedule was paused.</summary>
    public static ImmutableArray<SkippedOccurrences> GetSkippedWhilePaused(
        ScheduleCalculator times, DateTimeOffset processedThrough, DateTimeOffset now) =>
        CountSkippedOccurrences(times, processedThrough, now, ScheduleSkipReasons.Paused, includeEnd: true);

    private static ImmutableArray<SkippedOccurrences> CountSkippedOccurrences(
        ScheduleCalculator times, DateTimeOffset after, DateTimeOffset end, string reason, bool includeEnd)
    {
        var (nonQuiet, quiet) = ((SkippedOccurrences?)null, (SkippedOccurrences?)null);
        var counted = 0;
        for (var date = times.GetNextIgnoringQuietHours(after); date is { } occurrence
            && counted < MaxCountedOccurrences; date = times.GetNextIgnoringQuietHours(occurrence))
        {
            if (occurrence > end || (occurrence == end && !includeEnd)) break;
            counted++;
            if (times.IsInQuietHours(occurrence))
                quiet = (quiet ?? new(ScheduleSkipReasons.QuietHours, occurrence, occurrence, 0)).WithOccurrence(occurrence);
            else nonQuiet = (nonQuiet ?? new(reason, occurrence, occurrence, 0)).WithOccurrence(occurrence);
        }

        return [.. new[] { nonQuiet, quiet }.OfType<SkippedOccurrences>().OrderBy(h => h.First)];
    }
}

/// <summary>A group of schedule occurrences that were skipped for the same reason.</summary>
/// <param name="Reason">One of the <see cref="ScheduleSkipReasons"/> constants.</param>
/// <param name="Last">The last occurrence that was counted.</param>
/// <param name="Count">The number of occurrences, capped at 1,000.</param>
public sealed record SkippedOccurrences(string Reason, DateTimeOffset First, DateTimeOffset Last, int Count)
{
    internal SkippedOccurrences WithOccurrence(DateTimeOffset occurrence) => this with { Last = occurrence, Count = Count + 1 };
}
