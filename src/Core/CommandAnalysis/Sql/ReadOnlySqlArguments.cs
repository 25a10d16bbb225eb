namespace Cavra.Actors.CommandAnalysis.Sql;

/// <summary>Changes the arguments of one database client call so that its SQL runs in a read-only transaction that is rolled back.</summary>
/// <remarks>
/// A read-only transaction is not enough: a function can still send notifications, change large objects and, before PostgreSQL 18, make the
/// transaction writable. Session settings are no alternative, because they would persist on a pooled connection.
/// </remarks>
internal static class ReadOnlySqlArguments
{
    /// <summary>Returns the new arguments. Those that stay or are changed keep their <see cref="ShellWord.Source"/>.</summary>
    public static List<ShellWord> Restrict(string program, IReadOnlyList<ShellWord> arguments) => program switch
    {
        "sqlite3" => [new("-readonly"), .. arguments],
        "psql" => RestrictPsql(arguments),
        _ => RestrictMySql(program, arguments),
    };

    /// <summary>
    /// Returns whether the SQL may read a table or view and so needs a read-only transaction. <c>SHOW</c> does not, and the admin consoles
    /// of connection poolers reject transactions.
    /// </summary>
    public static bool NeedsTransaction(string sql, SqlDialect dialect)
    {
        var tokens = SqlTokenizer.Tokenize(sql, dialect).Items;
        return tokens.Where((_, i) => i == 0 || tokens[i - 1].Matches(";"))
                .Any(first => first.Kind != SqlTokenKind.ClientCommand && !first.Matches("show") && !first.Matches(";"))
            || (tokens.Any(token => token.Matches("from")) && tokens.Any(token => token.Matches("select")));
    }

    private static List<ShellWord> RestrictPsql(IReadOnlyList<ShellWord> arguments)
    {
        var all = SqlArgumentExtractor.FindSqlArguments("psql", arguments);
        var queries = all.FindAll(sql => NeedsTransaction(sql.Word.Text, SqlDialect.Postgres));
        var isOneTransaction = queries.Count > 0 && SqlClientAnalyzer.Psql.HasOption(arguments, "1", "--single-transaction");
        List<ShellWord> words = [.. arguments];
        // Work backward, so that an insertion does not move the remaining arguments.
        foreach (var sql in Enumerable.Reverse(queries))
        {
            Surround(words, sql, isOneTransaction ? "SET TRANSACTION READ ONLY; " : "BEGIN READ ONLY; ", "");
            // ROLLBACK is a separate command, because psql 14 and earlier print only the last result of each command.
            if (!isOneTransaction || sql == queries[^1])
                words.InsertRange(sql.Index + 1, [new("-c"), new(isOneTransaction ? "ROLLBACK; BEGIN READ ONLY" : "ROLLBACK")]);
            // The exit status is that of the last command, which must not become the ROLLBACK's. One transaction fails as a whole.
            if (sql == (isOneTransaction ? queries[0] : all[^1]))
                words.InsertRange(sql.OptionIndex, [new("-c"), new("\\set ON_ERROR_STOP on")]);
        }

        // Without -q, psql prints "BEGIN" before the rows.
        return queries.Count > 0 ? [new("-q"), .. words] : words;
    }

    /// <summary>The client joins its <c>-e</c> arguments, and starting a second transaction would commit the first.</summary>
    private static List<ShellWord> RestrictMySql(string program, IReadOnlyList<ShellWord> arguments)
    {
        var all = SqlArgumentExtractor.FindSqlArguments(program, arguments);
        var joined = string.Join(' ', all.Select(sql => sql.Word.Text));
        List<ShellWord> words = [.. arguments];
        if (!NeedsTransaction(joined, SqlDialect.MySql) && !all.Exists(sql => NeedsTransaction(sql.Word.Text, SqlDialect.MySql)))
            return words;
        // The line break ends a trailing comment. The client reports an error for an empty statement.
        var end = SqlTokenizer.Tokenize(joined, SqlDialect.MySql).Items is [.., var last] && last.Matches(";") ? "\nROLLBACK" : "\n; ROLLBACK";
        Surround(words, all[0], "START TRANSACTION READ ONLY; ", all.Count == 1 ? end : "");
        if (all.Count > 1)
            Surround(words, all[^1], "", end);
        return words;
    }

    private static void Surround(List<ShellWord> words, SqlArgument sql, string before, string after)
    {
        var word = words[sql.Index];
        words[sql.Index] = word with { Text = word.Text[..^sql.Word.Text.Length] + before + sql.Word.Text + after };
    }
}
