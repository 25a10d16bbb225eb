namespace Cavra.Actors.Runbooks.Schema;

/// <summary>
/// What a field may hold, in a runbook, a request or a setting. What reads it and what documents it are both made from these, so that they cannot
/// disagree.
/// </summary>
/// <param name="Description">What it means, for the schema and for messages.</param>
public abstract record Shape(string Description);

/// <summary>Text. Control characters other than tab and newline are refused everywhere, line breaks unless <paramref name="Multiline"/>.</summary>
public sealed record TextShape(
    string Description,
    int MaxLength,
    string? Pattern = null,
    string? PatternMeaning = null,
    bool Multiline = false,
    bool AllowEmpty = false
) : Shape(Description)
{
    /// <summary>Whether templates of inputs may stand in it: it fits the pattern once they are filled in.</summary>
    public bool TakesInputs { get; init; }

    /// <summary>Returns the format level that a host must know to accept a value; null if all hosts accept the same values.</summary>
    public Func<string, int>? GetFormatLevel { get; init; }
}

/// <summary>An argument of a command: text, or a number or boolean taken as written (<c>["sleep", 5]</c>).</summary>
public sealed record WordShape(string Description, int MaxLength) : Shape(Description);

/// <summary>One of a closed list of words.</summary>
public sealed record ChoiceShape(string Description, params string[] Choices) : Shape(Description);

/// <summary>A whole number.</summary>
public sealed record IntegerShape(string Description, long Min, long Max) : Shape(Description);

/// <summary>A number.</summary>
public sealed record NumberShape(string Description, double Min, double Max) : Shape(Description);

/// <summary>A number of hosts or a percentage of them such as 25%.</summary>
public sealed record ShareShape(string Description) : Shape(Description);

/// <summary>A moment in RFC 3339.</summary>
public sealed record MomentShape(string Description) : Shape(Description);

/// <summary>Any value.</summary>
public sealed record AnyShape(string Description) : Shape(Description);

/// <summary><c>true</c> or <c>false</c>.</summary>
public sealed record BooleanShape(string Description) : Shape(Description);

/// <summary>A duration such as 90s or 1h30m.</summary>
public sealed record DurationShape(string Description, TimeSpan Min, TimeSpan Max) : Shape(Description);

/// <summary>A list.</summary>
public sealed record ListShape(string Description, Shape Item, int MinItems, int MaxItems, bool Unique = false) : Shape(Description)
{
    /// <summary>Whether the field may stand there without a value, as it does when somebody has deleted the last item.</summary>
    public bool IsOftenEmptied { get; init; }
}

/// <summary>A mapping with known fields only.</summary>
public sealed record MapShape(string Description, params FieldShape[] Fields) : Shape(Description)
{
    /// <summary>Fields of which one may stand in place of a required one.</summary>
    public SubstituteField[] Substitutes { get; init; } = [];
}

/// <summary>A field that stands in place of another one, and of all that belongs to that.</summary>
/// <param name="Name">Its name.</param>
/// <param name="Of">The field that it replaces.</param>
/// <param name="Own">Fields that only it has.</param>
/// <param name="Shared">Fields that may stand beside either.</param>
/// <param name="Rest">Where the other fields are.</param>
public sealed record SubstituteField(string Name, string Of, string[] Own, string[] Shared, string Rest)
{
    /// <summary>Whether a field exists only for it.</summary>
    public bool IsOwn(string field) => field == Name || Own.Contains(field);

    /// <summary>Whether a field may stand beside it.</summary>
    public bool MayHave(string field) => IsOwn(field) || Shared.Contains(field);
}

/// <summary>A mapping whose names the author of the document chooses.</summary>
/// <param name="Description">What it means.</param>
/// <param name="Value">What each name has.</param>
/// <param name="MaxEntries">Most names.</param>
/// <param name="Name">What a name looks like; null when something else says which there are.</param>
public sealed record TableShape(string Description, Shape Value, int MaxEntries, TextShape? Name = null) : Shape(Description);

/// <summary>Any of several shapes; the first whose kind fits is taken.</summary>
public sealed record EitherShape(string Description, params Shape[] Options) : Shape(Description);

/// <summary>A named field of a mapping.</summary>
public sealed record FieldShape(string Name, Shape Shape, bool Required = false)
{
    /// <summary>The format level from which on hosts can read it in a stored document.</summary>
    public int Since { get; init; }
}
