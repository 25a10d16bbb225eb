using System.Text.Json.Serialization;

namespace Cavra.Actors.Sessions;

/// <summary>Why a run did not continue.</summary>
/// <param name="Heading">What happened, and at which step.</param>
[GenerateSerializer, Alias("cavra.run-cause"), Immutable]
public sealed record RunCause(string Heading)
{
    /// <summary>The approver who rejected the step. Absent in lists.</summary>
    [Id(1), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public string? By { get; init; }

    /// <summary>The error, or the approver's comment.</summary>
    [Id(2), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public string? Detail { get; init; }

    public string Describe() => (By, Detail) switch
    {
        (null or "", null or "") => Heading,
        (null or "", _) => $"{Heading}: {Detail}",
        (_, null or "") => $"{Heading} by {By}",
        _ => $"{Heading} by {By}: “{Detail}”",
    };
}
