namespace Cavra.Actors.Sessions;

/// <summary>A host that a step may read of, frozen when the plan was made: nothing by which one could log in there.</summary>
/// <param name="Name">Its name in the inventory.</param>
/// <param name="Address">Host name or IP address.</param>
/// <param name="Labels">Its labels.</param>
[GenerateSerializer, Alias("cavra.known-host"), Immutable]
public sealed record KnownHost(string Name, string Address, ImmutableSortedDictionary<string, string> Labels);
