namespace Cavra.Actors.CommandAnalysis.Sql;

internal enum SqlTokenKind
{
    /// <summary>The end of the text.</summary>
    End,

    /// <summary>A keyword or an unquoted identifier, in lowercase.</summary>
    Word,

    QuotedName,

    String,

    /// <summary>A PostgreSQL dollar-quoted string, which often holds code.</summary>
    DollarString,

    /// <summary>A number, a bound parameter or a MySQL variable.</summary>
    Value,

    /// <summary>Punctuation or an operator.</summary>
    Symbol,

    /// <summary>A backslash command of the client, without the backslash.</summary>
    ClientCommand,
}

/// <summary>One token. The text of a quoted token excludes its quotes.</summary>
internal readonly record struct SqlToken(SqlTokenKind Kind, string Text)
{
    /// <summary>Follows <c>:'name'</c> in the SQL of a step that has a secret value of that name.</summary>
    public const string SecretMarker = "/*:secret*/";

    /// <summary>Whether the string stands for a secret value. Its text is then the secret's name.</summary>
    public bool IsSecret { get; init; }

    public bool IsName => Kind is SqlTokenKind.Word or SqlTokenKind.QuotedName;

    public bool IsString => Kind is SqlTokenKind.String or SqlTokenKind.DollarString;

    /// <summary>Returns whether this token is the given keyword or symbol.</summary>
    public bool Matches(string text) => Kind is SqlTokenKind.Word or SqlTokenKind.Symbol && Text == text;
}

/// <summary>The tokens of a SQL text, excluding comments.</summary>
/// <param name="IsAmbiguous">Whether a client, server version or setting could change where strings and comments start or end.</param>
/// <param name="IsStrict">Whether the text is unambiguous and uses only the lexical forms that read-only SQL may use.</param>
internal sealed record SqlTokenizeResult(IReadOnlyList<SqlToken> Items, bool IsAmbiguous, bool IsStrict)
{
    /// <summary>The position of each token in the text.</summary>
    public IReadOnlyList<Range> Ranges { get; init; } = [];

    /// <summary>Like <see cref="IsStrict"/>, for a UTF-8 text that reaches the server without passing through a command-line client.</summary>
    public bool IsStrictForServer { get; init; }
}
