using Cavra.Actors.Runbooks.Model;

namespace Cavra.Actors.Domain.OnCall;

/// <summary>One person's on-call period.</summary>
/// <param name="Person">The person's subject, as it appears in tokens.</param>
/// <param name="From">The start of the shift.</param>
/// <param name="Until">The end of the shift, or null if it is open-ended.</param>
public sealed record OnCallShift(string Person, DateTimeOffset From, DateTimeOffset? Until)
{
    /// <summary>Creates a shift from configured times. Times without an offset are interpreted in <paramref name="zone"/>.</summary>
    public static OnCallShift FromLocalTimes(string person, DateTime from, DateTime until, TimeZoneInfo zone) =>
        new(person, ToInstant(from, zone), ToInstant(until, zone));

    /// <summary>Converts a time to an instant, using <paramref name="zone"/> if the time has no offset.</summary>
    internal static DateTimeOffset ToInstant(DateTime time, TimeZoneInfo zone) =>
        time.Kind == DateTimeKind.Unspecified
            ? IanaTimeZoneResolver.ToUtcInstant(time, zone, DateTimeOffset.MinValue)
            : new DateTimeOffset(time).ToUniversalTime();

    /// <summary>Returns whether the time falls within this shift.</summary>
    public bool IsActiveAt(DateTimeOffset time) => From <= time && (Until is null || time < Until);
}
