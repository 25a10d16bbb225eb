namespace Cavra.Actors.Sessions;

/// <summary>A step of a group that is done again for other hosts (ADR 27). People read such steps once.</summary>
/// <param name="First">Number of the first step that is like this one but for the values of its hosts.</param>
/// <param name="Hosts">Names of the hosts that this one is done for, wherever it acts.</param>
[GenerateSerializer, Alias("cavra.planned-repeat"), Immutable]
public sealed record PlannedRepeat(int First, ImmutableArray<string> Hosts);
