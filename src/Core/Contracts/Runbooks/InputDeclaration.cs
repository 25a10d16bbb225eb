using System.Text.Json.Serialization;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Runbooks;

/// <summary>What an input's value must look like.</summary>
[GenerateSerializer, Alias("cavra.input-type")]
[JsonConverter(typeof(SnakeCaseEnumConverter<InputType>))]
public enum InputType
{
    /// <summary>Any text within the bounds.</summary>
    String,

    /// <summary>A whole number of 64 bits.</summary>
    Integer,

    /// <summary>A finite decimal number.</summary>
    Number,

    /// <summary><c>true</c> or <c>false</c>.</summary>
    Boolean,

    /// <summary>Hosts of the inventory: names or labels, as in a step's <c>hosts</c>.</summary>
    Hosts,

    /// <summary>Any number of texts, each an argument of its own.</summary>
    List,

    /// <summary>A file, handed to steps as one; its text is the path there.</summary>
    File,
}

/// <summary>One declared input.</summary>
[GenerateSerializer, Alias("cavra.input-declaration"), Immutable]
public sealed record InputDeclaration
{
    /// <summary>Longest value when the declaration says nothing, in UTF-16 units.</summary>
    public const int DefaultMaxLength = 4096;

    /// <summary>Name used in <c>{{inputs.name}}</c>.</summary>
    [Id(0)] public required string Name { get; init; }

    /// <summary>Type of the value.</summary>
    [Id(1)] public InputType Type { get; init; }

    /// <summary>Whether the operator must give it. An input with neither value nor default is substituted as empty text.</summary>
    [Id(2)] public bool Required { get; init; }

    /// <summary>Value when none is given, as text, or null. Of a list it is a JSON array.</summary>
    [Id(3), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public string? Default { get; init; }

    /// <summary>The whole value, or each item of a list, must match this expression (linear-time subset), or null.</summary>
    [Id(4), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public string? Pattern { get; init; }

    /// <summary>The allowed values, as text; empty for no such limit.</summary>
    [Id(5)] public ImmutableArray<string> Enum { get; init; } = [];

    /// <summary>Longest value in UTF-16 units, 1..32768.</summary>
    [Id(6)] public int MaxLength { get; init; } = DefaultMaxLength;

    /// <summary>For people, or null.</summary>
    [Id(7), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public string? Description { get; init; }

    /// <summary>Of an argument its value, templates in place; null when the default holds. Of a list it is a JSON array.</summary>
    [Id(8), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public string? Value { get; init; }
}
