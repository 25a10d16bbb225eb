using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.CommandAnalysis.Sql;
using Cavra.Actors.Databases;
using Cavra.Actors.Runbooks.StepConnectors.Sql;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.Databases;

/// <summary>Splits the command of a database step, which is SQL followed by the values of <c>$1</c> to <c>$n</c>, into statements.</summary>
public static class SqlScript
{
    public const int MaxStatements = 100;

    public static bool IsCheck(StepCommand command) => command.Argv is [PlannedDatabase.CheckCommand];

    /// <summary>Returns the statements with the server's own placeholders. If the text is invalid, returns none and sets the message.</summary>
    public static ImmutableArray<SqlStatement> Parse(StepCommand command, bool isPostgres, out string? problem)
    {
        var tokens = SqlTokenizer.Tokenize(command.Argv[0], GetDialect(isPostgres));
        var statements = Split(command, tokens, isPostgres);
        if (statements is [var first, _, .., var last] && GetKeywords(first, isPostgres) is ["begin"] or ["begin" or "start", "transaction"]
            && GetKeywords(last, isPostgres) is ["commit" or "end"])
            statements = statements[1..^1];
        problem = FindProblem(command, tokens, statements, isPostgres);
        return problem is null ? [.. statements.Select(statement => SqlParameterTypes.ReadMarkers(statement, isPostgres))] : [];
    }

    /// <summary>Returns whether the statement only changes a setting of its session.</summary>
    public static bool IsSetting(SqlStatement statement, bool isPostgres) => GetKeywords(statement, isPostgres) is ["set", ..];

    /// <summary>Returns whether the statement seems to be a read. Only the read-only transaction makes it one.</summary>
    internal static bool LooksLikeQuery(SqlStatement statement, bool isPostgres)
    {
        var query = SqlReadSettings.ToQuery(statement.Text, isPostgres);
        return ReadOnlySqlParser.IsReadOnly(query, GetDialect(isPostgres)) || SqlStatementClassifier.LooksLikeQuery(query, GetDialect(isPostgres));
    }

    /// <summary>Returns whether the server reports how many rows the statement changes, and can still roll them back.</summary>
    public static bool HasRowCount(SqlStatement statement, bool isPostgres) =>
        ReadOnlySqlParser.IsReadOnly(SqlReadSettings.ToQuery(statement.Text, isPostgres), GetDialect(isPostgres))
        || (GetKeywords(statement, isPostgres) is ["insert" or "update" or "delete" or "merge" or "replace", ..] words
            && (isPostgres || !words.Contains("returning")));

    internal static SqlDialect GetDialect(bool isPostgres) => isPostgres ? SqlDialect.Postgres : SqlDialect.MySql;

    private static string[] GetKeywords(SqlStatement statement, bool isPostgres) =>
        [.. SqlTokenizer.Tokenize(statement.Text, GetDialect(isPostgres)).Items.Select(t => t.Kind == SqlTokenKind.Word ? t.Text : "")];

    private static string? FindProblem(StepCommand command, SqlTokenizeResult tokens, List<SqlStatement> statements, bool isPostgres)
    {
        if (tokens.Items.Any(token => token.Kind == SqlTokenKind.ClientCommand))
            return @"Backslash commands belong to psql and mysql. Write SQL, or one of \dt and \d TABLE on its own.";
        if (statements.Count is 0 or > MaxStatements)
            return $"The SQL must have 1 to {MaxStatements} statements.";
        if (tokens.IsAmbiguous && command.Argv[0].TrimEnd().TrimEnd(';').Contains(';', StringComparison.Ordinal))
            return "Where these statements end depends on the server's settings. Send one at a time, and write '' for a quote in a string.";
        if (statements.Sum(statement => statement.Values.Length) != command.Argv.Length - 1)
            return "An input is sent as a parameter, so it must stand for a whole value. "
                + "It cannot be part of a string, name or comment. To build a string, use || or concat().";
        if (statements.Exists(s => GetKeywords(s, isPostgres) is ["copy", .. var words] && (words.Contains("stdin") || words.Contains("stdout"))))
            return "COPY cannot use STDIN or STDOUT here. Use INSERT, or SELECT with CSV output.";
        return statements.Exists(statement => ControlsTransaction(GetKeywords(statement, isPostgres)))
            ? "A step is one transaction. Remove BEGIN, COMMIT and ROLLBACK, or use several steps."
            : null;
    }

    internal static bool ControlsTransaction(string[] keywords) =>
        keywords is ["begin" or "commit" or "end" or "rollback" or "abort" or "xa", ..] or ["start" or "prepare", "transaction", ..];

    internal static List<SqlStatement> Split(StepCommand command, SqlTokenizeResult tokens, bool isPostgres)
    {
        var source = command.Argv[0];
        var statements = new List<SqlStatement>();
        var text = new StringBuilder();
        var values = new List<string>();
        var copied = 0;
        var hasTokens = false;
        foreach (var (token, range) in tokens.Items.Zip(tokens.Ranges).Append((new(SqlTokenKind.Symbol, ";"), source.Length..source.Length)))
        {
            var start = range.Start.Value;
            if (token.Matches(";"))
            {
                if (hasTokens)
                    statements.Add(new(text.Append(source[copied..start]).ToString().Trim(), [.. values]));
                text.Clear();
                values.Clear();
                copied = range.End.Value;
            }
            else if (source[start] == '$' && ReadDigits(source, start + 1) is var digits
                && int.TryParse(digits, CultureInfo.InvariantCulture, out var number) && number > 0 && number < command.Argv.Length)
            {
                values.Add(command.Argv[number]);
                text.Append(source[copied..start]).Append(isPostgres ? "$" + values.Count.ToString(CultureInfo.InvariantCulture) : "?");
                copied = start + 1 + digits.Length;
            }

            hasTokens = !token.Matches(";");
        }

        return statements;
    }

    private static string ReadDigits(string text, int start) =>
        text.AsSpan(start).IndexOfAnyExceptInRange('0', '9') is >= 0 and var length ? text.Substring(start, length) : text[start..];
}
