namespace Cavra.Actors.CommandAnalysis.Code;

/// <summary>The language in which a text is interpreted, which determines how values are quoted in it.</summary>
internal enum CodeLanguage
{
    /// <summary>A language with no quoting rule that is safe everywhere.</summary>
    Other,

    /// <summary>A POSIX shell.</summary>
    Shell,

    /// <summary>SQL without backslash escapes in strings (PostgreSQL, SQLite).</summary>
    Sql,

    /// <summary>SQL with backslash escapes in strings (MySQL, ClickHouse).</summary>
    BackslashSql,

    /// <summary>A jq program, which uses JSON string syntax.</summary>
    Jq,

    /// <summary>A sed script.</summary>
    Sed,
}

/// <summary>A command argument that the program interprets as code.</summary>
internal sealed record CodeArgument(ShellWord Text, CodeLanguage Language);

/// <summary>An interpreter's arguments, classified by how it uses them.</summary>
/// <param name="Code">The arguments that are interpreted as code.</param>
/// <param name="Operands">The arguments that are parsed as options if they start with a dash.</param>
/// <param name="ReadsCodeFromStdin">Whether the program is read from standard input because no argument supplies it.</param>
/// <param name="ScriptFile">The script file, if an operand names one.</param>
internal sealed record InterpreterArguments(IReadOnlyList<CodeArgument> Code, IReadOnlyList<ShellWord> Operands, bool ReadsCodeFromStdin = false,
    ShellWord? ScriptFile = null);
