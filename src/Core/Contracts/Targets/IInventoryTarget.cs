using Cavra.Actors.Registries;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Targets;

/// <summary>Something in the inventory that steps can act on, such as a host or a Kubernetes cluster.</summary>
public interface IInventoryTarget : INamedItem
{
    /// <summary>The name of the target's kind, in lowercase letters.</summary>
    string Kind { get; }

    /// <summary>The only environment whose runs can use the target.</summary>
    TargetEnvironment Environment { get; }

    /// <summary>The network segment of the workers that can reach the target, or null.</summary>
    string? NetworkSegment { get; }

    /// <summary>The labels that selectors and policy requirements can read.</summary>
    ImmutableSortedDictionary<string, string> Labels { get; }

    /// <summary>Lists the values that identify the system behind the name, so that a second name for it cannot widen access.</summary>
    ImmutableArray<string> ListIdentities();

    /// <summary>Lists the identities that still belong to the system after the target is removed.</summary>
    ImmutableArray<string> ListLastingIdentities() => ListIdentities();
}
