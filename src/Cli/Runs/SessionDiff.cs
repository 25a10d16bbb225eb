using System.Text.Json.Serialization;

namespace Cavra.Actors.Cli.Runs;

/// <summary>The differences between two runs, A and B, as <c>cavra run compare -o json</c> prints them.</summary>
/// <param name="Source">The diff of the two versions of the runbook, or an empty string.</param>
internal sealed record SessionDiff(
    IReadOnlyList<long> Runs,
    IReadOnlyList<ValueDiff> Facts,
    IReadOnlyList<ValueDiff> Inputs,
    string Source,
    IReadOnlyList<StepDiff> Steps,
    IReadOnlyList<OutputDiff> Outputs);

internal sealed record ValueDiff(string Name, string A, string B);

internal sealed record StepDiff(long StepNumber, ComparedStep A, ComparedStep B);

/// <summary>A step's result in one run. The name is empty if the run has no such step.</summary>
internal sealed record ComparedStep(string Name, string State, long? ExitCode, long? ExecutionMs);

internal sealed record OutputDiff(long StepNumber, [property: JsonPropertyName("cut")] bool IsTruncated, string Difference);
