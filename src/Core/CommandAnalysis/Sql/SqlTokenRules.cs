namespace Cavra.Actors.CommandAnalysis.Sql;

/// <summary>The differences between dialects in where tokens start and end.</summary>
[Flags]
public enum SqlTokenRules
{
    None = 0,

    /// <summary><c>#</c> starts a comment.</summary>
    HashComments = 1 << 0,

    /// <summary><c>--</c> starts a comment only before white space.</summary>
    SpacedDashComments = 1 << 1,

    /// <summary>A carriage return ends a line comment.</summary>
    CarriageReturns = 1 << 2,

    /// <summary>Block comments nest.</summary>
    NestedComments = 1 << 3,

    /// <summary>The server may execute <c>/*! ... */</c>.</summary>
    ExecutableComments = 1 << 4,

    /// <summary>Double quotes enclose a string instead of a name.</summary>
    DoubleQuotedStrings = 1 << 5,

    /// <summary>A backslash escapes the next character of a string, unless a setting turns that off.</summary>
    BackslashEscapes = 1 << 6,

    /// <summary><c>E'...'</c> and <c>U&amp;</c> have escapes, and a setting can add them to other strings.</summary>
    EscapeStrings = 1 << 7,

    /// <summary><c>$tag$</c> encloses a string, and <c>$1</c> is a parameter.</summary>
    DollarQuotes = 1 << 8,

    /// <summary>Backticks enclose a name.</summary>
    BacktickNames = 1 << 9,

    /// <summary>Square brackets enclose a name.</summary>
    BracketNames = 1 << 10,

    /// <summary>The server shortens a name to 63 bytes.</summary>
    TruncatedNames = 1 << 11,

    /// <summary><c>@name</c> and <c>?</c> are values.</summary>
    Variables = 1 << 12,

    /// <summary><c>0x</c> starts a number.</summary>
    HexNumbers = 1 << 13,

    /// <summary>Any sequence of operator characters is one operator.</summary>
    CustomOperators = 1 << 14,

    /// <summary>The command-line client joins and scans the SQL with different rules, and has commands such as <c>DELIMITER</c>.</summary>
    ScanningClient = 1 << 15,

    /// <summary>The client runs an argument that starts with a backslash as one command.</summary>
    MetaCommands = 1 << 16,

    /// <summary>The client has commands that start with a dot.</summary>
    DotCommands = 1 << 17,
}
