using Cavra.Actors.Runbooks.Model;

namespace Cavra.Actors.Domain.OnCall;

/// <summary>An on-call rotation in local time: a handover at 09:00 stays at 09:00 across daylight saving changes.</summary>
/// <param name="People">The people in rotation order.</param>
/// <param name="Start">The local start time of the first shift.</param>
/// <param name="Days">The length of each shift in days.</param>
public sealed record OnCallRotation(ImmutableArray<string> People, DateTime Start, int Days, TimeZoneInfo Zone)
{
    /// <summary>Returns the shift at the given time, or null before the first shift.</summary>
    public OnCallShift? GetShiftAt(DateTimeOffset now)
    {
        var shiftIndex = (int)Math.Floor((TimeZoneInfo.ConvertTime(now, Zone).DateTime - Start).TotalDays / Days);
        // Correct the estimate: a handover can fall in an hour that daylight saving time repeats or skips.
        while (shiftIndex >= 0 && GetHandoverTime(shiftIndex) > now) shiftIndex--;
        while (shiftIndex >= -1 && GetHandoverTime(shiftIndex + 1) <= now) shiftIndex++;
        return shiftIndex < 0 ? null : new(People[shiftIndex % People.Length], GetHandoverTime(shiftIndex), GetHandoverTime(shiftIndex + 1));
    }

    private DateTimeOffset GetHandoverTime(int shiftIndex) =>
        IanaTimeZoneResolver.ToUtcInstant(Start.AddDays((double)shiftIndex * Days), Zone, DateTimeOffset.MinValue);
}
