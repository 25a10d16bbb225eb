using Cavra.Actors.CommandAnalysis.Sql;

namespace Cavra.Actors.CommandAnalysis;

/// <summary>SQL in a client's arguments.</summary>
/// <param name="Index">The argument that ends with the SQL.</param>
/// <param name="OptionIndex">The argument that holds the option for it, which may be the same.</param>
internal sealed record SqlArgument(ShellWord Word, int Index, int OptionIndex);

/// <summary>Finds the SQL in a database client's arguments, whatever options are used, so that policy rules can match it.</summary>
internal static class SqlArgumentExtractor
{
    private static readonly HashSet<string> None = [];

    private static readonly SqlClientOptionSyntax Psql = new(SqlDialect.Postgres, 'c', "dfFhLopPRTUv", ["command"], ["file"]);
    private static readonly SqlClientOptionSyntax MySql = new(SqlDialect.MySql, 'e', "DhpPSu#", ["execute", "init-command", "init-command-add"], []);
    private static readonly SqlClientOptionSyntax ClickHouse = new(SqlDialect.MySql, 'q', "dfhu", ["query"], ["queries-file"]);
    private static readonly SqlClientOptionSyntax Sqlite = new(SqlDialect.Sqlite, '\0', "", ["cmd"], ["init"]);

    /// <summary>Returns the kinds of SQL statement passed to a database client.</summary>
    /// <param name="opaqueReason">The reason why some SQL cannot be inspected, or null if all of it is visible.</param>
    public static IReadOnlySet<string> FindStatementKinds(string program, IReadOnlyList<ShellWord> arguments, bool inScript, out string? opaqueReason)
    {
        opaqueReason = null;
        if (FindClientSyntax(program) is not { } syntax)
            return None;
        var texts = FindSqlTexts(program, arguments);
        if (arguments.Any(a => syntax.ReadOption(a.Text).Kind == SqlClientOptionKind.File))
            opaqueReason = "SQL is read from a file";
        if (texts.Exists(text => text.Dynamic))
            opaqueReason = "SQL is computed at run time";
        if (texts.Count == 0 && inScript && !arguments.Any(a => a.Text is "-l" or "--list" or "--version" or "-V" or "--help" or "-?"))
            opaqueReason ??= "SQL is read from standard input";
        var kinds = new HashSet<string>(StringComparer.Ordinal);
        foreach (var text in texts)
            SqlStatementClassifier.CollectStatementKinds(text.Text, syntax.Dialect, kinds);
        // The mysql client joins its -e arguments, so a statement or a string can span several of them.
        if (syntax == MySql && texts.Count > 1)
            SqlStatementClassifier.CollectStatementKinds(ShellWord.Join(texts).Text, syntax.Dialect, kinds);
        return kinds;
    }

    public static bool HasObviousWrite(string program, IReadOnlyList<ShellWord> arguments) => FindClientSyntax(program) is { } syntax
        && FindSqlTexts(program, arguments).Exists(text => SqlStatementClassifier.HasObviousWrite(text.Text, syntax.Dialect));

    /// <summary>Finds every argument, or part of one, that the client may run as SQL.</summary>
    public static List<ShellWord> FindSqlTexts(string program, IReadOnlyList<ShellWord> arguments) =>
        FindSqlArguments(program, arguments).ConvertAll(sql => sql.Word);

    /// <summary>Like <see cref="FindSqlTexts"/>, with the position of each text.</summary>
    public static List<SqlArgument> FindSqlArguments(string program, IReadOnlyList<ShellWord> arguments)
    {
        var texts = new List<SqlArgument>();
        var syntax = FindClientSyntax(program);
        for (var i = 0; syntax is not null && i < arguments.Count; i++)
        {
            var word = arguments[i];
            var (option, value) = syntax.ReadOption(word.Text);
            if (option == SqlClientOptionKind.Sql && value is not null)
                texts.Add(new(word with { Text = value }, i, i));
            else if (option == SqlClientOptionKind.Sql && i + 1 < arguments.Count)
                texts.Add(new(arguments[i + 1], i + 1, i));
            else if (syntax == Sqlite && i > 0 && !word.Text.StartsWith('-'))
                // A computed operand is usually the database file, so do not report it as dynamic SQL.
                texts.Add(new(word with { Dynamic = false }, i, i));
        }

        return texts;
    }

    private static SqlClientOptionSyntax? FindClientSyntax(string program) => program switch
    {
        "psql" => Psql,
        "mysql" or "mariadb" => MySql,
        "clickhouse-client" => ClickHouse,
        "sqlite3" => Sqlite,
        _ => null,
    };

    private enum SqlClientOptionKind
    {
        Other,
        Sql,
        File,
    }

    /// <summary>Describes the options through which a database client accepts SQL.</summary>
    /// <param name="SqlLetter">The short option that takes SQL.</param>
    /// <param name="ValueLetters">Other short options that take a value and so end a cluster such as <c>-Atc</c>.</param>
    private sealed record SqlClientOptionSyntax(SqlDialect Dialect, char SqlLetter, string ValueLetters, string[] SqlOptions, string[] FileOptions)
    {
        /// <summary>Classifies an argument, and returns the option's value if the same argument holds it.</summary>
        public (SqlClientOptionKind Kind, string? Value) ReadOption(string argument)
        {
            if (argument is ['-', '-', _, ..] || (SqlLetter == '\0' && argument is ['-', _, ..]))
                return ReadLongOption(argument.TrimStart('-').Split('=', 2));
            var index = argument.StartsWith('-') ? argument.AsSpan().IndexOfAny(ValueLetters + SqlLetter) : -1;
            return index < 0 ? (SqlClientOptionKind.Other, null)
                : argument[index] == SqlLetter ? (SqlClientOptionKind.Sql, index + 1 < argument.Length ? argument[(index + 1)..] : null)
                : (argument[index] == 'f' && FileOptions.Contains("file") ? SqlClientOptionKind.File : SqlClientOptionKind.Other, null);
        }

        /// <summary>
        /// Classifies a long option. The clients accept abbreviations, and MySQL also accepts underscores and the prefix <c>loose-</c>.
        /// </summary>
        private (SqlClientOptionKind Kind, string? Value) ReadLongOption(string[] parts)
        {
            var name = parts[0].Replace('_', '-').Replace("loose-", "", StringComparison.Ordinal);
            bool IsAbbreviated(string option) => name.Length > 1 && option.StartsWith(name, StringComparison.OrdinalIgnoreCase);
            return (SqlOptions.Any(IsAbbreviated)
                ? SqlClientOptionKind.Sql
                : FileOptions.Any(IsAbbreviated) ? SqlClientOptionKind.File : SqlClientOptionKind.Other,
                parts.ElementAtOrDefault(1));
        }
    }
}
