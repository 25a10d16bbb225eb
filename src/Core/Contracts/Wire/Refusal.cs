using System.Text.Json.Serialization;
using Cavra.Actors.Policy;

namespace Cavra.Actors.Wire;

/// <summary>
/// The reason a well-formed command was not executed. <see cref="Code"/> is a stable API error code that the HTTP layer maps to a status
/// code. Refusals are returned as values and never thrown.
/// </summary>
[GenerateSerializer, Alias("cavra.refusal"), Immutable]
public sealed record Refusal
{
    // Private, so that every refusal is created from an ApiError.
    private Refusal()
    {
    }

    /// <summary>The stable error code, such as <c>already_decided</c>.</summary>
    [Id(0)] public string Code { get; private init; } = "";

    /// <summary>A human-readable description of the problem and how to fix it.</summary>
    [Id(1)] public required string Detail { get; init; }

    /// <summary>The policy rules that caused the refusal, if any.</summary>
    [Id(2)] public ImmutableArray<RuleHit> Rules { get; init; } = [];

    /// <summary>Additional members of the problem document, such as <c>decided_by</c>, <c>session_id</c> or <c>successor</c>.</summary>
    [Id(3)] public ImmutableSortedDictionary<string, string> Extra { get; init; } = ImmutableSortedDictionary<string, string>.Empty;

    /// <summary>The validation messages for each field, for 400 responses.</summary>
    [Id(4)]
    public ImmutableSortedDictionary<string, ImmutableArray<string>> Errors { get; init; } =
        ImmutableSortedDictionary<string, ImmutableArray<string>>.Empty;

    /// <summary>The machine-readable cause, or null if the error code is sufficient.</summary>
    [Id(5), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public RefusalCause? Cause { get; init; }

    public static Refusal Create(ApiError code, string detail) => new() { Code = code.Value, Detail = detail };

    /// <summary>Returns the detail message followed by the validation messages for each field.</summary>
    public string FormatWithFieldErrors() =>
        Errors.Count == 0 ? Detail : $"{Detail} {string.Join(' ', Errors.Select(e => $"{e.Key}: {string.Join(' ', e.Value)}"))}";

    public Refusal WithCause(RefusalCause? cause) => this with { Cause = cause };

    /// <summary>Returns a copy with an additional problem document member.</summary>
    public Refusal WithExtra(string name, string value) => this with { Extra = Extra.SetItem(name, value) };
}
