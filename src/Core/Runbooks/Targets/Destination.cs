using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.Targets;

/// <summary>A target that a worker must reach.</summary>
/// <param name="Name">A host's name, or the kind and name of another target.</param>
/// <param name="Segment">The network segment that the inventory names, or null.</param>
/// <param name="IsIdentified">Whether a host key or verified certificate tells it from a machine with the same address in another network.</param>
public sealed record Destination(string Name, string? Segment, bool IsIdentified)
{
    /// <summary>Whether it is one of a step's several targets, each of which has its own result.</summary>
    public bool HasOwnResult { get; init; }

    public bool IsServedBy(string workerSegment) => Segment is null || Segment == workerSegment || workerSegment == WorkerRequirements.AnySegment;

    /// <summary>Lists each destination of the steps once.</summary>
    public static IEnumerable<Destination> List(IEnumerable<PlannedStep> steps) =>
        steps.Where(step => step.Omitted is null).SelectMany(step => TargetKinds.DescribeAccess(step).Destinations).Distinct();

    /// <summary>The worker connects to the first jump host, so its segment takes precedence.</summary>
    internal static string? FindSegment(PlannedHost? host) => host is null ? null : FindSegment(host.Jump) ?? host.NetworkSegment;
}
