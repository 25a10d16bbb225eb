using Cavra.Actors.Runbooks.Model;

namespace Cavra.Actors.Domain.OnCall;

/// <summary>One person's on-call period.</summary>
/// <param name="Person">The person's subject, as it appears in tokens.</param>
/// <param name="From">The start of the shift.</param>
/// <param name="Until">The end of the shift, or null if it is open-ended.</param>
public sealed record OnCallShift(string Person, DateTimeOffset From, DateTimeOffset? Until)
{
    /// <summary>Creates a shift from configured times. Times without an offset are interpreted in <paramref name="zone"/>.</summary>
    public static OnCallShift Of(string person, DateTime from, DateTime until, TimeZoneInfo zone) =>
        new(person, Instant(from, zone), Instant(until, zone));

    /// <summary>Converts a time to an instant, using <paramref name="zone"/> if the time has no offset.</summary>
    internal static DateTimeOffset Instant(DateTime time, TimeZoneInfo zone) =>
        time.Kind == DateTimeKind.Unspecified ? ZoneTime.InstantOf(time, zone, DateTimeOffset.MinValue) : new DateTimeOffset(time).ToUniversalTime();

    /// <summary>Returns whether the time falls within this shift.</summary>
    public bool Holds(DateTimeOffset at) => From <= at && (Until is null || at < Until);
}
