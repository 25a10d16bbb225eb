using System.Text.Json.Serialization;

namespace Cavra.Actors.Sessions;

/// <summary>Asks hosts what a command matches. A step and its preview step have the same probe.</summary>
[GenerateSerializer, Alias("cavra.planned-probe"), Immutable]
public sealed record PlannedProbe
{
    /// <summary>The displayed field of a step that has lists. Its value is <see cref="PreviewStep"/>.</summary>
    public const string Field = "listed_in_step";

    /// <summary>The step's command. The probe only takes arguments from it.</summary>
    [Id(0)] public required StepCommand Command { get; init; }

    /// <summary>The user that the step runs as. Null means the SSH user.</summary>
    [Id(1), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public string? Become { get; init; }

    /// <summary>Whether the probe switches users, so that only approvers see its result before the approval.</summary>
    [Id(2)] public bool IsPrivileged { get; init; }

    /// <summary>The number of the step that stores the lists.</summary>
    [Id(3)] public int PreviewStep { get; init; }

    /// <summary>The positions of the calls whose lists are not enforced, for example because an earlier step can change them.</summary>
    [Id(4)] public ImmutableArray<int> EstimatedCalls { get; init; } = [];

    /// <summary>Whether the command has calls of <c>docker</c> with a list.</summary>
    [Id(5), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] public bool ListsContainers { get; init; }

    /// <summary>The extra lists: 11 for git checkouts, 12 also for git resets, and 13 also limits per-file commands.</summary>
    [Id(793), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] public int Level { get; init; }
}
