using System.Text.Json.Serialization;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Runbooks;

/// <summary>The type of a runbook input.</summary>
[GenerateSerializer, Alias("cavra.input-type")]
[JsonConverter(typeof(SnakeCaseEnumConverter<InputType>))]
public enum InputType
{
    /// <summary>Any string that meets the declared constraints.</summary>
    String,

    /// <summary>A 64-bit integer.</summary>
    Integer,

    /// <summary>A finite decimal number.</summary>
    Number,

    /// <summary><c>true</c> or <c>false</c>.</summary>
    Boolean,

    /// <summary>Inventory hosts, given by name or label as in a step's <c>hosts</c> field.</summary>
    Hosts,

    /// <summary>A list of strings, each passed as a separate argument.</summary>
    List,

    /// <summary>A file that is passed to steps. In templates, the value is the file's path.</summary>
    File,
}

/// <summary>The declaration of a runbook input.</summary>
[GenerateSerializer, Alias("cavra.input-declaration"), Immutable]
public sealed record InputDeclaration
{
    /// <summary>The default maximum length of a value, in UTF-16 code units.</summary>
    public const int DefaultMaxLength = 4096;

    /// <summary>Name used in <c>{{inputs.name}}</c>.</summary>
    [Id(0)] public required string Name { get; init; }

    /// <summary>Type of the value.</summary>
    [Id(1)] public InputType Type { get; init; }

    /// <summary>
    /// Whether the operator must supply a value. An input with neither a value nor a default is substituted as an empty string.
    /// </summary>
    [Id(2)] public bool Required { get; init; }

    /// <summary>The default value as a string, or null. For a list, it is a JSON array.</summary>
    [Id(3), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public string? Default { get; init; }

    /// <summary>A regular expression (linear-time subset) that the whole value or each list item must match, or null.</summary>
    [Id(4), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public string? Pattern { get; init; }

    /// <summary>The allowed values as strings; empty to allow any value.</summary>
    [Id(5)] public ImmutableArray<string> Enum { get; init; } = [];

    /// <summary>The maximum length of a value in UTF-16 code units, from 1 to 32768.</summary>
    [Id(6)] public int MaxLength { get; init; } = DefaultMaxLength;

    /// <summary>A human-readable description, or null.</summary>
    [Id(7), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public string? Description { get; init; }

    /// <summary>For an argument, the value including its templates; null if the default applies. For a list, it is a JSON array.</summary>
    [Id(8), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public string? Value { get; init; }

    /// <summary>Whether a runbook declares the value to be secret or public. Null lets the input's name decide.</summary>
    [Id(9), JsonIgnore] public bool? IsSecret { get; init; }
}
