using Cavra.Actors.Sessions;

namespace Cavra.Actors.Targets;

/// <summary>Something in the inventory that steps can act on, such as a host or a Kubernetes cluster.</summary>
public interface IInventoryTarget
{
    /// <summary>The only environment whose runs can use the target.</summary>
    TargetEnvironment Environment { get; }

    /// <summary>The network segment of the workers that can reach the target, or null.</summary>
    string? NetworkSegment { get; }

    /// <summary>The labels that selectors and policy requirements can read.</summary>
    ImmutableSortedDictionary<string, string> Labels { get; }
}
