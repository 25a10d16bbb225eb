namespace Cavra.Actors.Runbooks.Schema;

/// <summary>
/// Describes the values allowed for a field in a runbook, request or setting. Validation and documentation are both generated from shapes,
/// so they cannot diverge.
/// </summary>
/// <param name="Description">The field's meaning, used in the JSON Schema and in error messages.</param>
public abstract record ValueShape(string Description);

/// <summary>
/// A string. Control characters other than tab and newline are always rejected. Line breaks are allowed only if
/// <paramref name="Multiline"/> is true.
/// </summary>
public sealed record TextShape(
    string Description,
    int MaxLength,
    string? Pattern = null,
    string? PatternDescription = null,
    bool Multiline = false,
    bool AllowEmpty = false
) : ValueShape(Description)
{
    /// <summary>Whether the string may contain input templates. The pattern is checked after the templates are substituted.</summary>
    public bool AllowsInputTemplates { get; init; }
}

/// <summary>A command argument: a string, or a number or boolean that is used exactly as written, as in <c>["sleep", 5]</c>.</summary>
public sealed record CommandArgumentShape(string Description, int MaxLength) : ValueShape(Description);

/// <summary>A string from a fixed set of choices.</summary>
public sealed record ChoiceShape(string Description, params string[] Choices) : ValueShape(Description);

public sealed record IntegerShape(string Description, long Min, long Max) : ValueShape(Description);

public sealed record NumberShape(string Description, double Min, double Max) : ValueShape(Description);

/// <summary>A number of hosts, or a percentage of hosts such as 25%.</summary>
public sealed record CountOrPercentShape(string Description) : ValueShape(Description);

/// <summary>An RFC 3339 timestamp.</summary>
public sealed record TimestampShape(string Description) : ValueShape(Description);

public sealed record AnyValueShape(string Description) : ValueShape(Description);

public sealed record BooleanShape(string Description) : ValueShape(Description);

/// <summary>A duration such as 90s or 1h30m.</summary>
public sealed record DurationShape(string Description, TimeSpan Min, TimeSpan Max) : ValueShape(Description);

public sealed record ListShape(string Description, ValueShape Item, int MinItems, int MaxItems, bool Unique = false) : ValueShape(Description)
{
    /// <summary>Whether the field may be present without a value, as happens in YAML when a user deletes the last item.</summary>
    public bool AllowsMissingValue { get; init; }
}

/// <summary>An object that allows only the declared fields.</summary>
public sealed record ObjectShape(string Description, params FieldShape[] Fields) : ValueShape(Description)
{
    /// <summary>Alternative fields, one of which can replace a required field.</summary>
    public SubstituteField[] Substitutes { get; init; } = [];
}

/// <summary>A field that replaces another field together with that field's related options.</summary>
/// <param name="ReplacedField">The field that is replaced.</param>
/// <param name="ExclusiveFields">The fields that are allowed only with the substitute.</param>
/// <param name="SharedFields">The fields that are allowed with either the substitute or the replaced field.</param>
/// <param name="OtherFieldsHint">Tells the user where the other fields are defined instead.</param>
public sealed record SubstituteField(string Name, string ReplacedField, string[] ExclusiveFields, string[] SharedFields, string OtherFieldsHint)
{
    /// <summary>Returns true if the field is the substitute itself or is allowed only with it.</summary>
    public bool IsExclusiveField(string field) => field == Name || ExclusiveFields.Contains(field);

    /// <summary>Returns true if the field may appear together with the substitute.</summary>
    public bool AllowsField(string field) => IsExclusiveField(field) || SharedFields.Contains(field);
}

/// <summary>A dictionary whose keys are chosen by the document's author.</summary>
/// <param name="Value">The shape of each value.</param>
/// <param name="Name">The shape of each key; null if the keys are validated elsewhere.</param>
public sealed record DictionaryShape(string Description, ValueShape Value, int MaxEntries, TextShape? Name = null) : ValueShape(Description);

/// <summary>A value that can have one of several shapes. The first shape whose kind matches the value is used.</summary>
public sealed record UnionShape(string Description, params ValueShape[] Options) : ValueShape(Description);

/// <summary>A named field of a <see cref="ObjectShape"/>.</summary>
public sealed record FieldShape(string Name, ValueShape Shape, bool Required = false);
