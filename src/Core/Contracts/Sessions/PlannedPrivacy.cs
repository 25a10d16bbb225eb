using System.Text.Json.Serialization;

namespace Cavra.Actors.Sessions;

/// <summary>How a step keeps the values of private reads and sourced files out of its output and of later commands.</summary>
[GenerateSerializer, Alias("cavra.planned-privacy"), Immutable]
public sealed record PlannedPrivacy
{
    /// <summary>Which of the places where the command takes in values are private, counted from 0.</summary>
    [Id(0)] public ImmutableArray<int> Sites { get; init; } = [];

    /// <summary>The same for the written rollback.</summary>
    [Id(1)] public ImmutableArray<int> RollbackSites { get; init; } = [];

    /// <summary>Whether the output is left unmasked, because the run is private or the step declares outputs or artifacts.</summary>
    [Id(2)] public bool ShowsValues { get; init; }

    /// <summary>Whether standard output is discarded. Only stored plans have this, in place of <see cref="PlannedStep.HasPrivateOutput"/>.</summary>
    [Id(3), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] public bool WithholdsOutput { get; init; }
}
