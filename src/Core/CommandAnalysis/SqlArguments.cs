using Cavra.Actors.CommandAnalysis.Sql;

namespace Cavra.Actors.CommandAnalysis;

/// <summary>Finds the SQL in a database client's arguments, whatever options are used, so that policy rules can match it.</summary>
internal static class SqlArguments
{
    private static readonly HashSet<string> None = [];

    private static readonly Syntax Psql = new(SqlDialect.Postgres, 'c', "dfFhLopPRTUv", ["command"], ["file"]);
    private static readonly Syntax MySql = new(SqlDialect.MySql, 'e', "DhpPSu#", ["execute", "init-command", "init-command-add"], []);
    private static readonly Syntax ClickHouse = new(SqlDialect.MySql, 'q', "dfhu", ["query"], ["queries-file"]);
    private static readonly Syntax Sqlite = new(SqlDialect.Sqlite, '\0', "", ["cmd"], ["init"]);

    /// <summary>Returns the kinds of SQL statement passed to a database client.</summary>
    /// <param name="hidden">The reason why some SQL cannot be inspected, or null if all of it is visible.</param>
    public static IReadOnlySet<string> Find(string program, IReadOnlyList<ShellWord> arguments, bool inScript, out string? hidden)
    {
        hidden = null;
        if (FindSyntax(program) is not { } syntax)
            return None;
        var texts = FindTexts(program, arguments);
        if (arguments.Any(a => syntax.ReadOption(a.Text).Kind == OptionKind.File))
            hidden = "SQL is read from a file";
        if (texts.Exists(text => text.Dynamic))
            hidden = "SQL is computed at run time";
        if (texts.Count == 0 && inScript && !arguments.Any(a => a.Text is "-l" or "--list" or "--version" or "-V" or "--help" or "-?"))
            hidden ??= "SQL is read from standard input";
        var kinds = new HashSet<string>(StringComparer.Ordinal);
        foreach (var text in texts)
            SqlStatements.Collect(text.Text, syntax.Dialect, kinds);
        // The mysql client joins its -e arguments, so a statement or a string can span several of them.
        if (syntax == MySql && texts.Count > 1)
            SqlStatements.Collect(ShellWord.Join(texts).Text, syntax.Dialect, kinds);
        return kinds;
    }

    /// <summary>Finds every argument, or part of one, that the client may run as SQL.</summary>
    public static List<ShellWord> FindTexts(string program, IReadOnlyList<ShellWord> arguments)
    {
        var texts = new List<ShellWord>();
        var syntax = FindSyntax(program);
        for (var i = 0; syntax is not null && i < arguments.Count; i++)
        {
            var word = arguments[i];
            var (option, value) = syntax.ReadOption(word.Text);
            if (option == OptionKind.Sql && value is not null)
                texts.Add(word with { Text = value });
            else if (option == OptionKind.Sql && i + 1 < arguments.Count)
                texts.Add(arguments[i + 1]);
            else if (syntax == Sqlite && i > 0 && !word.Text.StartsWith('-'))
                // A computed operand is usually the database file, so do not report it as dynamic SQL.
                texts.Add(word with { Dynamic = false });
        }

        return texts;
    }

    private static Syntax? FindSyntax(string program) => program switch
    {
        "psql" => Psql,
        "mysql" or "mariadb" => MySql,
        "clickhouse-client" => ClickHouse,
        "sqlite3" => Sqlite,
        _ => null,
    };

    private enum OptionKind
    {
        Other,
        Sql,
        File,
    }

    /// <summary>Describes the options through which a database client accepts SQL.</summary>
    /// <param name="SqlLetter">The short option that takes SQL.</param>
    /// <param name="ValueLetters">Other short options that take a value and so end a cluster such as <c>-Atc</c>.</param>
    private sealed record Syntax(SqlDialect Dialect, char SqlLetter, string ValueLetters, string[] SqlOptions, string[] FileOptions)
    {
        /// <summary>Classifies an argument, and returns the option's value if the same argument holds it.</summary>
        public (OptionKind Kind, string? Value) ReadOption(string argument)
        {
            if (argument is ['-', '-', _, ..] || (Dialect == SqlDialect.Sqlite && argument is ['-', _, ..]))
                return ReadLongOption(argument.TrimStart('-').Split('=', 2));
            var at = argument.StartsWith('-') ? argument.AsSpan().IndexOfAny(ValueLetters + SqlLetter) : -1;
            return at < 0 ? (OptionKind.Other, null)
                : argument[at] == SqlLetter ? (OptionKind.Sql, at + 1 < argument.Length ? argument[(at + 1)..] : null)
                : (argument[at] == 'f' && Dialect == SqlDialect.Postgres ? OptionKind.File : OptionKind.Other, null);
        }

        /// <summary>
        /// Classifies a long option. The clients accept abbreviations, and MySQL also accepts underscores and the prefix <c>loose-</c>.
        /// </summary>
        private (OptionKind Kind, string? Value) ReadLongOption(string[] parts)
        {
            var name = parts[0].Replace('_', '-').Replace("loose-", "", StringComparison.Ordinal);
            bool IsAbbreviated(string option) => name.Length > 1 && option.StartsWith(name, StringComparison.OrdinalIgnoreCase);
            return (SqlOptions.Any(IsAbbreviated) ? OptionKind.Sql : FileOptions.Any(IsAbbreviated) ? OptionKind.File : OptionKind.Other,
                parts.ElementAtOrDefault(1));
        }
    }
}
