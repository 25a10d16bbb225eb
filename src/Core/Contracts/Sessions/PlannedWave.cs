namespace Cavra.Actors.Sessions;

/// <summary>The group of a step that is done for some hosts, then for the next ones, and goes on without hosts that fail (ADR 27).</summary>
/// <param name="Group">The same for all steps of the group, which stand one behind the other, and for no others.</param>
/// <param name="Hosts">Names of the hosts that this step is done for, wherever it acts.</param>
/// <param name="StopAfter">Failed hosts of the group after which nothing of it begins any more.</param>
[GenerateSerializer, Alias("cavra.planned-wave"), Immutable]
public sealed record PlannedWave(string Group, ImmutableArray<string> Hosts, int StopAfter);
