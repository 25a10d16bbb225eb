namespace Cavra.Actors.Sessions;

/// <summary>The step's place in a rolling group that processes hosts in batches and continues without hosts that fail (ADR 27).</summary>
/// <param name="Group">The group's ID, shared only by the consecutive steps of that group.</param>
/// <param name="Hosts">The names of the hosts that this step applies to, regardless of where it runs.</param>
/// <param name="StopAfter">The number of failed hosts after which the group starts no more steps.</param>
[GenerateSerializer, Alias("cavra.planned-wave"), Immutable]
public sealed record PlannedWave(string Group, ImmutableArray<string> Hosts, int StopAfter);
