using Cavra.Actors.OnCall;
using Cavra.Actors.Runbooks.Approvals;
using Cavra.Actors.Runbooks.Model;

namespace Cavra.Actors.Policy.Requirements;

/// <summary>Describes who is on call for the schedules that a quorum names, and whether that information is current.</summary>
internal static class OnCallWords
{
    /// <summary>Returns sentences to append to an approval reason. Returns an empty string if the quorum names no schedules.</summary>
    public static string Of(QuorumExpression quorum, ImmutableArray<OnCallNow> known) => string.Concat(
        quorum.Alternatives.SelectMany(a => a).Select(c => OnCallRole.ScheduleOf(c.Role)).OfType<string>().Distinct(StringComparer.Ordinal)
            .Select(name => " " + Of(name, known.FirstOrDefault(k => k.Schedule == name))));

    private static string Of(string name, OnCallNow? schedule)
    {
        if (schedule is null)
            return $"On-call schedule {name} does not exist.";
        var people = schedule.People.IsEmpty ? $"No one is on call for {name}" : $"On call for {name}: {string.Join(", ", schedule.People)}";
        var until = schedule.Until is { } end ? $" until {ZoneTime.Show(end, TimeZoneInfo.Utc)}" : "";
        if (schedule.Problem is not { } problem)
            return $"{people}{until}.";
        var read = schedule.ReadAt is { } at ? $" according to the last known schedule, from {ZoneTime.Show(at, TimeZoneInfo.Utc)}" : "";
        return $"{people}{until}{read}; the schedule is currently unavailable ({problem}).";
    }
}
