using System.Text.Json.Serialization;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Runbooks;

/// <summary>The kind of item found in a Markdown runbook.</summary>
[JsonConverter(typeof(SnakeCaseEnumConverter<PageFindingKind>))]
public enum PageFindingKind
{
    /// <summary>A command that is proven to be read-only.</summary>
    Reads,

    /// <summary>A command that may make changes.</summary>
    Changes,

    /// <summary>A command that needs more information first, such as where to run it.</summary>
    Question,

    /// <summary>A manual instruction: a numbered item, or a command that cannot run as a step.</summary>
    Instruction,

    /// <summary>Text that looks like a command but is not marked as one.</summary>
    Text,
}

/// <summary>A command or instruction found in a Markdown runbook. Findings never run automatically.</summary>
/// <param name="Line">The one-based line number.</param>
/// <param name="Heading">The heading of the enclosing section.</param>
/// <param name="Kind">The kind of finding.</param>
/// <param name="Text">The command as a user would type it, or the instruction.</param>
public sealed record PageFinding(int Line, string Heading, PageFindingKind Kind, string Text)
{
    /// <summary>The information that is needed first, or the reason the text is not a command.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public string? Why { get; init; }

    /// <summary>The placeholders that still need a value.</summary>
    public ImmutableArray<string> Needs { get; init; } = [];

    /// <summary>The hosts that the Markdown runbook specifies for the command.</summary>
    public ImmutableArray<string> Hosts { get; init; } = [];
}
