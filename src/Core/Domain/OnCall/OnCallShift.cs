using Cavra.Actors.Runbooks.Model;

namespace Cavra.Actors.Domain.OnCall;

/// <summary>A person's time on call.</summary>
/// <param name="Person">The subject, as tokens name it.</param>
/// <param name="From">Its begin.</param>
/// <param name="Until">Its end; null for none.</param>
public sealed record OnCallShift(string Person, DateTimeOffset From, DateTimeOffset? Until)
{
    /// <summary>A shift as people write it: times without an offset are those of the zone's clocks.</summary>
    public static OnCallShift Of(string person, DateTime from, DateTime until, TimeZoneInfo zone) =>
        new(person, Instant(from, zone), Instant(until, zone));

    /// <summary>The instant of a time that may have an offset.</summary>
    internal static DateTimeOffset Instant(DateTime time, TimeZoneInfo zone) =>
        time.Kind == DateTimeKind.Unspecified ? ZoneTime.InstantOf(time, zone, DateTimeOffset.MinValue) : new DateTimeOffset(time).ToUniversalTime();

    /// <summary>Whether it is that person's time.</summary>
    public bool Holds(DateTimeOffset at) => From <= at && (Until is null || at < Until);
}
