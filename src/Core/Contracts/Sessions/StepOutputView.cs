using System.Text.Json.Serialization;

namespace Cavra.Actors.Sessions;

/// <summary>The last part of a step's output.</summary>
[GenerateSerializer, Alias("cavra.step-output-view"), Immutable]
public sealed record StepOutputView(string StdoutTail, string StderrTail, long Bytes, bool Truncated)
{
    /// <summary>True if the output is private, and the caller may not read it. <c>stderr_tail</c> then says so.</summary>
    [Id(4), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] public bool IsWithheld { get; init; }
}
