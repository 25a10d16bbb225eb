namespace Cavra.Actors.Runbooks.Reading;

/// <summary>A parsed document before anything is known about its meaning; the same shape for YAML and JSON.</summary>
/// <param name="Mark">Where the node starts.</param>
internal abstract record RawNode(Mark Mark)
{
    public int Line => Mark.Line;

    /// <summary>A word for messages.</summary>
    public abstract string Kind { get; }
}

/// <summary>What a scalar is before conversion.</summary>
internal enum ScalarKind
{
    Null,
    Boolean,
    Integer,
    Number,
    Text,
}

/// <summary>A single value. <see cref="Text"/> is the text as written (unescaped), whatever its kind.</summary>
internal sealed record RawScalar(Mark Mark, ScalarKind Scalar, string Text) : RawNode(Mark)
{
    public RawScalar(int line, string text) : this(new Mark(line, 1), ScalarKind.Text, text)
    {
    }

    /// <summary>The YAML tag, such as <c>!vault</c>, or an empty string.</summary>
    public string Tag { get; init; } = "";

    /// <summary>Whether the value has the tag <c>!</c>, which marks it as text in YAML 1.2.</summary>
    public bool HasNonSpecificTag { get; init; }

    /// <summary>Whether the value is unquoted, so that it can be a number, a Boolean or null.</summary>
    public bool IsPlain { get; init; }

    /// <summary>Whether Ansible and Rundeck read the text as true.</summary>
    public bool IsYes => Text.ToLowerInvariant() is "true" or "yes" or "on" or "1" or "y";

    /// <summary>Whether Ansible and Rundeck read the text as false.</summary>
    public bool IsNo => Text.ToLowerInvariant() is "false" or "no" or "off" or "0" or "n";

    public override string Kind => Scalar switch
    {
        ScalarKind.Null => "nothing",
        ScalarKind.Boolean => "true or false",
        ScalarKind.Integer => "a whole number",
        ScalarKind.Number => "a number",
        _ => "text",
    };
}

/// <summary>A list.</summary>
internal sealed record RawList(Mark Mark, IReadOnlyList<RawNode> Items) : RawNode(Mark)
{
    public RawList(int line, IReadOnlyList<RawNode> items) : this(new Mark(line, 1), items)
    {
    }

    public override string Kind => "a list";
}

/// <summary>One field of a mapping with the place of its key.</summary>
internal sealed record RawField(Mark Mark, string Name, RawNode Value)
{
    public RawField(int line, string name, RawNode value) : this(new Mark(line, 1), name, value)
    {
    }

    public int Line => Mark.Line;
}

/// <summary>A mapping in source order. Keys are unique, except in imported JSON and XML.</summary>
internal sealed record RawMap(Mark Mark, IReadOnlyList<RawField> Fields) : RawNode(Mark)
{
    public RawMap(int line, IReadOnlyList<RawField> fields) : this(new Mark(line, 1), fields)
    {
    }

    /// <summary>It is one <c>name: value</c> inside a list, often a text that lacks its quotes.</summary>
    public bool IsPair { get; init; }

    public override string Kind => IsPair && Fields is [{ Value: RawScalar value } only]
        ? $"a mapping; to keep the colon in the text, write \"{only.Name}: {value.Text}\" in quotes" : "a mapping";

    /// <summary>The value of a field or null.</summary>
    public RawNode? this[string name]
    {
        get
        {
            foreach (var field in Fields)
            {
                if (field.Name == name)
                    return field.Value;
            }

            return null;
        }
    }

    /// <summary>Returns the text of a field, or null if the field is missing, empty or not a scalar.</summary>
    public string? Text(string name) => this[name] is RawScalar { Text: { Length: > 0 } text } ? text : null;

    public bool IsYes(string name) => this[name] is RawScalar { IsYes: true };
}
