using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Runbooks.Targets;

/// <summary>Decides what the network segments of a plan's targets mean for the plan.</summary>
public static class SegmentRules
{
    private const int MaxListedNames = 20;

    /// <summary>Returns whether one worker must run all of the steps, because it approves, applies and rolls back their changes together.</summary>
    public static bool NeedsOneWorker(IEnumerable<PlannedStep> steps) => steps.Any(step => step is { IsChange: true, Omitted: null, Ask: null });

    /// <summary>Returns the segment of the only workers that can run the whole plan, or null.</summary>
    public static string? FindRequiredSegment(IReadOnlyList<PlannedStep> steps)
    {
        var segments = Destination.List(steps).Select(destination => destination.Segment).Distinct(StringComparer.Ordinal).ToList();
        if (NeedsOneWorker(steps))
            segments.Remove(null);
        return segments is [var only] ? only : null;
    }

    /// <summary>Returns why no worker could run the steps, or null.</summary>
    public static Refusal? Validate(IReadOnlyList<PlannedStep> steps, WorkerRequirements requirements)
    {
        var named = Destination.List(steps).Where(destination => destination.Segment is not null).ToList();
        if (named.Find(destination => !destination.IsServedBy(requirements.NetworkSegment)) is { } other)
            return Refusal.Create(ApiError.HostsInvalid, $"{other.Name} is in the network segment {other.Segment}, but the runbook's "
                + $"worker_requirements name {requirements.NetworkSegment}. Remove that requirement, or choose other targets.");
        var groups = named.GroupBy(destination => destination.Segment!, destination => destination.Name, StringComparer.Ordinal).ToList();
        var isChange = NeedsOneWorker(steps);
        if (groups.Count < 2 || !(isChange || steps.Any(step => IsEndless(step) && FindRequiredSegment([step]) is null)))
            return null;
        var places = groups.Select(group => ($"segment {group.Key}", group.ToList()));
        return Refusal.Create(ApiError.HostsInvalid, FormatSplit(places, isChange ? "change" : "followed log"));
    }

    /// <summary>Returns whether a read would never end in one segment, and so never reach the next.</summary>
    public static bool IsEndless(PlannedStep step) => Destination.List([step]).Skip(1).Any() && FollowDetector.IsFollow(step.Command.ToString());

    /// <summary>Tells how to divide a change that no single worker can reach.</summary>
    public static string FormatSplit(IEnumerable<(string Place, List<string> Names)> groups, string kind = "change") =>
        $"No single worker can reach all targets of this {kind}. Submit it separately for each network: "
        + string.Join("; ", groups.Select(group => $"{FormatSelection(group.Names)} ({group.Place})")) + ".";

    private static string FormatSelection(List<string> names)
    {
        var others = names.FindAll(name => name.Contains(' ', StringComparison.Ordinal));
        var hosts = names.Except(others, StringComparer.Ordinal).ToList();
        var more = hosts.Count > MaxListedNames ? $" and {hosts.Count - MaxListedNames} more" : "";
        if (hosts.Count > 0)
            others.Insert(0, $"--hosts {string.Join(',', hosts.Take(MaxListedNames))}{more}");
        return string.Join(", ", others);
    }
}
