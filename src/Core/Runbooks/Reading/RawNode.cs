namespace Cavra.Actors.Runbooks.Reading;

/// <summary>A node of a parsed YAML or JSON document, before any schema is applied.</summary>
/// <param name="Mark">The position where the node starts.</param>
internal abstract record RawNode(SourcePosition Mark)
{
    public int Line => Mark.Line;

    /// <summary>A description of the node's type, for error messages.</summary>
    public abstract string KindDescription { get; }
}

/// <summary>The type of a scalar as parsed, before conversion.</summary>
internal enum ScalarKind
{
    Null,
    Boolean,
    Integer,
    Number,
    Text,
}

/// <summary>A scalar node. <see cref="Text"/> holds the unescaped source text for every kind of scalar.</summary>
internal sealed record RawScalar(SourcePosition Mark, ScalarKind Scalar, string Text) : RawNode(Mark)
{
    public RawScalar(int line, string text) : this(new SourcePosition(line, 1), ScalarKind.Text, text)
    {
    }

    /// <summary>The YAML tag, such as <c>!vault</c>, or an empty string.</summary>
    public string Tag { get; init; } = "";

    /// <summary>Whether the value has the tag <c>!</c>, which marks it as text in YAML 1.2.</summary>
    public bool HasNonSpecificTag { get; init; }

    /// <summary>Whether the value is unquoted, so that it can be a number, a Boolean or null.</summary>
    public bool IsPlain { get; init; }

    /// <summary>Whether Ansible and Rundeck read the text as true.</summary>
    public bool IsTruthy => Text.ToLowerInvariant() is "true" or "yes" or "on" or "1" or "y";

    /// <summary>Whether Ansible and Rundeck read the text as false.</summary>
    public bool IsFalsy => Text.ToLowerInvariant() is "false" or "no" or "off" or "0" or "n";

    public override string KindDescription => Scalar switch
    {
        ScalarKind.Null => "nothing",
        ScalarKind.Boolean => "true or false",
        ScalarKind.Integer => "a whole number",
        ScalarKind.Number => "a number",
        _ => "text",
    };
}

internal sealed record RawList(SourcePosition Mark, IReadOnlyList<RawNode> Items) : RawNode(Mark)
{
    public RawList(int line, IReadOnlyList<RawNode> items) : this(new SourcePosition(line, 1), items)
    {
    }

    public override string KindDescription => "a list";
}

/// <summary>One field of a mapping, with the source position of its key.</summary>
internal sealed record RawField(SourcePosition Mark, string Name, RawNode Value)
{
    public RawField(int line, string name, RawNode value) : this(new SourcePosition(line, 1), name, value)
    {
    }

    public int Line => Mark.Line;
}

/// <summary>A mapping in source order. Keys are unique, except in imported JSON and XML.</summary>
internal sealed record RawMap(SourcePosition Mark, IReadOnlyList<RawField> Fields) : RawNode(Mark)
{
    public RawMap(int line, IReadOnlyList<RawField> fields) : this(new SourcePosition(line, 1), fields)
    {
    }

    /// <summary>Whether this is a single <c>name: value</c> pair inside a list, which is often a string with missing quotes.</summary>
    public bool IsImplicitPair { get; init; }

    public override string KindDescription => IsImplicitPair && Fields is [{ Value: RawScalar value } pair]
        ? $"a mapping; to keep the colon in the text, write \"{pair.Name}: {value.Text}\" in quotes" : "a mapping";

    /// <summary>Gets the value of the named field, or null if there is no such field.</summary>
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
    public string? GetText(string name) => this[name] is RawScalar { Text: { Length: > 0 } text } ? text : null;

    public bool IsFieldTruthy(string name) => this[name] is RawScalar { IsTruthy: true };
}
