using System.Text.Json.Serialization;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Runbooks;

/// <summary>What a page of Markdown has at a place.</summary>
[JsonConverter(typeof(SnakeCaseEnumConverter<PageFindingKind>))]
public enum PageFindingKind
{
    /// <summary>A command that is proven to only read.</summary>
    Reads,

    /// <summary>A command that may change something.</summary>
    Changes,

    /// <summary>A command of which a person has to say something first, such as where it runs.</summary>
    Question,

    /// <summary>What people do by hand: a numbered item, or a command that no step can run.</summary>
    Instruction,

    /// <summary>Text that looks like a command and is not marked as one.</summary>
    Text,
}

/// <summary>A place of a page that somebody may want to act on. Nothing of a page runs by itself.</summary>
/// <param name="Line">Its line, from 1.</param>
/// <param name="Heading">The heading under which it stands.</param>
/// <param name="Kind">What it is.</param>
/// <param name="Text">The command as a person would type it, or the instruction.</param>
public sealed record PageFinding(int Line, string Heading, PageFindingKind Kind, string Text)
{
    /// <summary>What has to be known first, or why it is no command.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public string? Why { get; init; }

    /// <summary>Values that it leaves open.</summary>
    public ImmutableArray<string> Needs { get; init; } = [];

    /// <summary>Hosts that the page names for it.</summary>
    public ImmutableArray<string> Hosts { get; init; } = [];
}
