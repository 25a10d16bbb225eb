namespace Cavra.Actors.Runbooks.Schema;

/// <summary>
/// Describes the values allowed for a field in a runbook, request or setting. Validation and documentation are both generated from shapes,
/// so they cannot diverge.
/// </summary>
/// <param name="Description">The field's meaning, used in the JSON Schema and in error messages.</param>
public abstract record Shape(string Description);

/// <summary>
/// A string. Control characters other than tab and newline are always rejected. Line breaks are allowed only if
/// <paramref name="Multiline"/> is true.
/// </summary>
public sealed record TextShape(
    string Description,
    int MaxLength,
    string? Pattern = null,
    string? PatternMeaning = null,
    bool Multiline = false,
    bool AllowEmpty = false
) : Shape(Description)
{
    /// <summary>Whether the string may contain input templates. The pattern is checked after the templates are substituted.</summary>
    public bool TakesInputs { get; init; }

    /// <summary>Returns the format level that a server must support to accept a value; null if all servers accept the same values.</summary>
    public Func<string, int>? GetFormatLevel { get; init; }
}

/// <summary>A command argument: a string, or a number or boolean that is used exactly as written, as in <c>["sleep", 5]</c>.</summary>
public sealed record WordShape(string Description, int MaxLength) : Shape(Description);

/// <summary>A string from a fixed set of choices.</summary>
public sealed record ChoiceShape(string Description, params string[] Choices) : Shape(Description);

public sealed record IntegerShape(string Description, long Min, long Max) : Shape(Description);

public sealed record NumberShape(string Description, double Min, double Max) : Shape(Description);

/// <summary>A number of hosts, or a percentage of hosts such as 25%.</summary>
public sealed record ShareShape(string Description) : Shape(Description);

/// <summary>An RFC 3339 timestamp.</summary>
public sealed record MomentShape(string Description) : Shape(Description);

public sealed record AnyShape(string Description) : Shape(Description);

public sealed record BooleanShape(string Description) : Shape(Description);

/// <summary>A duration such as 90s or 1h30m.</summary>
public sealed record DurationShape(string Description, TimeSpan Min, TimeSpan Max) : Shape(Description);

public sealed record ListShape(string Description, Shape Item, int MinItems, int MaxItems, bool Unique = false) : Shape(Description)
{
    /// <summary>Whether the field may be present without a value, as happens in YAML when a user deletes the last item.</summary>
    public bool IsOftenEmptied { get; init; }
}

/// <summary>An object that allows only the declared fields.</summary>
public sealed record MapShape(string Description, params FieldShape[] Fields) : Shape(Description)
{
    /// <summary>Alternative fields, one of which can replace a required field.</summary>
    public SubstituteField[] Substitutes { get; init; } = [];
}

/// <summary>A field that replaces another field together with that field's related options.</summary>
/// <param name="Of">The field that is replaced.</param>
/// <param name="Own">The fields that are allowed only with the substitute.</param>
/// <param name="Shared">The fields that are allowed with either the substitute or the replaced field.</param>
/// <param name="Rest">Tells the user where the other fields are defined instead.</param>
public sealed record SubstituteField(string Name, string Of, string[] Own, string[] Shared, string Rest)
{
    /// <summary>Returns true if the field is the substitute itself or is allowed only with it.</summary>
    public bool IsOwn(string field) => field == Name || Own.Contains(field);

    /// <summary>Returns true if the field may appear together with the substitute.</summary>
    public bool MayHave(string field) => IsOwn(field) || Shared.Contains(field);
}

/// <summary>A dictionary whose keys are chosen by the document's author.</summary>
/// <param name="Value">The shape of each value.</param>
/// <param name="Name">The shape of each key; null if the keys are validated elsewhere.</param>
public sealed record TableShape(string Description, Shape Value, int MaxEntries, TextShape? Name = null) : Shape(Description);

/// <summary>A value that can have one of several shapes. The first shape whose kind matches the value is used.</summary>
public sealed record EitherShape(string Description, params Shape[] Options) : Shape(Description);

/// <summary>A named field of a <see cref="MapShape"/>.</summary>
public sealed record FieldShape(string Name, Shape Shape, bool Required = false)
{
    /// <summary>The lowest format level at which servers can read this field in a stored document.</summary>
    public int Since { get; init; }
}
