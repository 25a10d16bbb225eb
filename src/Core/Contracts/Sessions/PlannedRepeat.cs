using System.Text.Json.Serialization;

namespace Cavra.Actors.Sessions;

/// <summary>Marks a step in a group as a repeat of an earlier step for other hosts (ADR 27). Repeated steps are displayed once.</summary>
/// <param name="First">The number of the first step that is identical except for host-specific values.</param>
/// <param name="Hosts">The names of the hosts that this step applies to, regardless of where it runs.</param>
[GenerateSerializer, Alias("cavra.planned-repeat"), Immutable]
public sealed record PlannedRepeat(int First, ImmutableArray<string> Hosts)
{
    /// <summary>In a queue that runs host by host: the number of the step that runs the same line on the first host.</summary>
    [Id(600), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public int? LineStep { get; init; }
}
