namespace Cavra.Actors.CommandAnalysis.Code;

/// <summary>What reads a text as code, as far as it decides how a value is quoted in it.</summary>
internal enum CodeLanguage
{
    /// <summary>No quoting rule holds everywhere in it.</summary>
    Other,

    /// <summary>A POSIX shell.</summary>
    Shell,

    /// <summary>SQL without backslashes in strings (PostgreSQL, SQLite).</summary>
    Sql,

    /// <summary>SQL with backslashes in strings (MySQL, ClickHouse).</summary>
    BackslashSql,

    /// <summary>A program of jq; its strings are JSON's.</summary>
    Jq,

    /// <summary>A program of sed.</summary>
    Sed,
}

/// <summary>A text in a command's arguments that the program reads as code.</summary>
internal sealed record CodeText(ShellWord Text, CodeLanguage Language);

/// <summary>What an interpreter makes of its arguments.</summary>
/// <param name="Code">Texts that it reads as code.</param>
/// <param name="Operands">Words that it reads as options when they start with a dash.</param>
/// <param name="ReadsInput">No argument gives the program, so that it is read from the standard input.</param>
/// <param name="File">The file that holds the program, where an operand names it.</param>
internal sealed record InterpreterArguments(IReadOnlyList<CodeText> Code, IReadOnlyList<ShellWord> Operands, bool ReadsInput = false,
    ShellWord? File = null);
