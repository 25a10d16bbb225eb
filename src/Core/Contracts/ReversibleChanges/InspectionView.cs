using System.Text.Json.Serialization;

namespace Cavra.Actors.Sessions;

/// <summary>The result of inspecting a step's target before the approval.</summary>
[GenerateSerializer, Alias("cavra.inspection-view"), Immutable]
public sealed record InspectionView
{
    /// <summary>The state of the latest inspection. It is <c>skipped</c> if policy allows none.</summary>
    [Id(0)] public required StepState State { get; init; }

    /// <summary>Why the step cannot be undone. Omitted if no host has objected.</summary>
    [Id(1), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public string? UndoObstacle { get; init; }

    /// <summary>Whether a diff has lines of a private file, which only approvers see.</summary>
    [Id(2), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] public bool HasPrivateDiff { get; init; }

    /// <summary>The step under which the output is recorded: a preview step, or else the inspected step.</summary>
    [Id(3)] public required int StepNumber { get; init; }

    /// <summary>In an approval: the steps that run the same command on later hosts. Their reports are shown with this one.</summary>
    [Id(600), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] public ImmutableArray<int> LaterSteps { get; init; }

    /// <summary>Whether the inspection only informs, so that the step runs even if its result differs. Default: false.</summary>
    [Id(601), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] public bool IsEstimate { get; init; }

    /// <summary>Whether something else can affect the result, so that the step is not held to its diff (additive). Default: false.</summary>
    [Id(603), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] public bool IsUnbound { get; init; }

    /// <summary>Whether an estimate covers the whole command. Default: false.</summary>
    [Id(602), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] public bool IsCompleteEstimate { get; init; }

    [Id(4), JsonIgnore] public int Attempt { get; init; }

    [Id(5), JsonIgnore] public DateTimeOffset? StartedAt { get; init; }

    public ImmutableArray<int> ListSteps() => [StepNumber, .. LaterSteps.AsSpan()];
}
