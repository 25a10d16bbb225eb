using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.Targets;

/// <summary>How a worker reaches a step's target. Callers usually need one member, so costly sequences should be lazy.</summary>
internal sealed record TargetAccess
{
    public static TargetAccess None { get; } = new();

    /// <summary>The locks that cover everything that the step can change on the target.</summary>
    public IEnumerable<string> Locks { get; init; } = [];

    /// <summary>The IDs of the credentials that the inventory supplies.</summary>
    public IEnumerable<string> Logins { get; init; } = [];

    /// <summary>The users that the step logs in as, if the plan knows them.</summary>
    public IEnumerable<string> Users { get; init; } = [];

    /// <summary>What the worker must be able to connect to.</summary>
    public IEnumerable<Destination> Destinations { get; init; } = [];

    /// <summary>The hosts that the step's SSH connections lead to.</summary>
    public IEnumerable<PlannedHost> SshHosts { get; init; } = [];

    /// <summary>The longest timeout that the step's login allows.</summary>
    public int MaxSeconds { get; init; } = int.MaxValue;

    /// <summary>What the worker's configuration must offer, apart from the step's connector.</summary>
    public IEnumerable<string> Capabilities { get; init; } = [];
}
