using Cavra.Actors.OnCall;
using Cavra.Actors.Runbooks.Approvals;
using Cavra.Actors.Runbooks.Model;

namespace Cavra.Actors.Policy.Requirements;

/// <summary>Describes who is on call for the schedules that a quorum names, and whether that information is current.</summary>
internal static class OnCallQuorumFormatter
{
    /// <summary>Returns sentences to append to an approval reason. Returns an empty string if the quorum names no schedules.</summary>
    public static string DescribeSchedules(QuorumExpression quorum, ImmutableArray<OnCallNow> schedules) => string.Concat(
        quorum.Alternatives.SelectMany(a => a).Select(c => OnCallRole.GetScheduleName(c.Role)).OfType<string>().Distinct(StringComparer.Ordinal)
            .Select(name => " " + DescribeSchedule(name, schedules.FirstOrDefault(k => k.Schedule == name))));

    private static string DescribeSchedule(string name, OnCallNow? schedule)
    {
        if (schedule is null)
            return $"On-call schedule {name} does not exist.";
        var people = schedule.People.IsEmpty ? $"No one is on call for {name}" : $"On call for {name}: {string.Join(", ", schedule.People)}";
        var until = schedule.Until is { } end ? $" until {IanaTimeZoneResolver.FormatLocalTime(end, TimeZoneInfo.Utc)}" : "";
        if (schedule.Problem is not { } problem)
            return $"{people}{until}.";
        var staleNote = schedule.ReadAt is { } readAt
            ? $" according to the schedule as of {IanaTimeZoneResolver.FormatLocalTime(readAt, TimeZoneInfo.Utc)}"
            : "";
        return $"{people}{until}{staleNote}; the schedule is currently unavailable ({problem}).";
    }
}
