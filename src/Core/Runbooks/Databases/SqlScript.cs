using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.CommandAnalysis.Sql;
using Cavra.Actors.Databases;
using Cavra.Actors.Runbooks.Databases.Engines;
using Cavra.Actors.Runbooks.Databases.Imports;
using Cavra.Actors.Runbooks.StepConnectors.Sql;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.Databases;

/// <summary>Splits the command of a database step, which is SQL followed by the values of <c>$1</c> to <c>$n</c>, into statements.</summary>
public static class SqlScript
{
    public const int MaxStatements = 1000;

    /// <summary>The text of the generated step that checks the SQL of the steps after it.</summary>
    public const string PrecheckCommand = @"\check";

    public const string PrecheckStepId = "sql_check";

    private const string CopyMessage = @"COPY cannot use STDIN or STDOUT here. To import or export a file, use \copy in `cavra sql`.";

    /// <summary>Returns whether the command is one of Cavra's own checks, which log in as both users and read no rows.</summary>
    public static bool IsCheck(StepCommand command) => command.Argv is [PlannedDatabase.CheckCommand or PrecheckCommand];

    public static bool IsPrecheck(StepCommand command) => command.Argv is [PrecheckCommand];

    /// <summary>Splits SQL without parameters into statements, and does not validate them.</summary>
    public static ImmutableArray<string> SplitText(string sql, SqlEngine engine) =>
        [.. Split(new() { Argv = [sql] }, engine, out _).Select(statement => statement.Text)];

    /// <summary>Joins statements, any of which can end in a comment.</summary>
    public static string JoinTexts(IEnumerable<string> statements) => string.Join('\n', statements.Select(AddSemicolon));

    /// <summary>Joins statements that have been split before, so that they are split in the same places again.</summary>
    public static string JoinStatements(IEnumerable<string> statements, SqlEngine engine) =>
        string.Join('\n', statements.Select(text => engine.Scripts.Wrap(text) ?? AddSemicolon(text)));

    public static bool IsProvenRead(string statement, SqlEngine engine) =>
        ReadOnlySqlParser.IsReadOnly(SqlReadSettings.ToQuery(statement, engine), engine.Dialect);

    /// <summary>Returns the statements with the server's own placeholders. If the text is invalid, returns none and sets the message.</summary>
    public static ImmutableArray<SqlStatement> Parse(StepCommand command, SqlEngine engine, out string? problem)
    {
        var script = PlanningScope.GetOrCompute((command, engine), () => ParseCommand(command, engine), _ => 4L * command.Argv[0].Length);
        problem = script.Problem;
        return script.Statements;
    }

    /// <summary>Returns whether the statement only changes a setting of its session.</summary>
    public static bool IsSetting(SqlStatement statement, SqlEngine engine) => GetKeywords(statement, engine) is ["set", ..];

    /// <summary>Returns whether all statements but one are settings.</summary>
    public static bool HasOneAction(IEnumerable<SqlStatement> statements, SqlEngine engine) =>
        statements.Count(each => !IsSetting(each, engine)) == 1;

    /// <summary>Returns whether the statement seems to be a read. Only the read-only transaction makes it one.</summary>
    public static bool LooksLikeQuery(SqlStatement statement, SqlEngine engine)
    {
        var query = SqlReadSettings.ToQuery(statement.Text, engine);
        return ReadOnlySqlParser.IsReadOnly(query, engine.Dialect) || SqlStatementClassifier.LooksLikeQuery(query, engine.Dialect);
    }

    /// <summary>Returns whether the server reports how many rows the statement changes, and can still roll them back.</summary>
    public static bool HasRowCount(SqlStatement statement, SqlEngine engine) =>
        IsProvenRead(statement.Text, engine) || engine.Statements.HasRowCount(GetKeywords(statement, engine), statement.Text);

    /// <summary>Returns a problem if a server could split the text differently.</summary>
    internal static string? FindUnclearEnd(string sql, SqlEngine engine) =>
        sql.TrimEnd().TrimEnd(';').Contains(';', StringComparison.Ordinal) && engine.Scripts.Tokenize(sql, engine.Dialect, out _).IsAmbiguous
            ? "Where these statements end depends on the server's settings. Send one at a time, and write '' for a quote in a string."
                + engine.Scripts.AdviseOnUnclearEnd(sql)
            : null;

    private static ParsedScript ParseCommand(StepCommand command, SqlEngine engine)
    {
        var statements = SqlTransactionBlock.Unwrap(Split(command, engine, out var tokens), engine)
            .ConvertAll(each => SqlImport.ReadMarked(each, engine));
        return FindProblem(command, tokens, statements, engine) is { } problem
            ? new([], problem)
            : new([.. statements.Select(statement => SqlParameterTypes.ReadMarkers(statement, engine))], null);
    }

    private static string AddSemicolon(string text) =>
        text.Contains("--", StringComparison.Ordinal) || text.Contains('#', StringComparison.Ordinal) ? text + "\n;" : text + ";";

    private static string[] GetKeywords(SqlStatement statement, SqlEngine engine) =>
        [.. SqlTokenizer.Tokenize(statement.Text, engine.Dialect).Items.Select(t => t.Kind == SqlTokenKind.Word ? t.Text : "")];

    private static string? FindProblem(StepCommand command, SqlTokenizeResult tokens, List<SqlStatement> statements, SqlEngine engine)
    {
        if (tokens.Items.Any(token => token.Kind == SqlTokenKind.ClientCommand))
            return SqlClientCommands.UnknownMessage;
        if (statements.Count is 0 or > MaxStatements)
            return $"The SQL must have 1 to {MaxStatements} statements.";
        if (tokens.IsAmbiguous && FindUnclearEnd(engine.Scripts.NormalizeQuotes(command.Argv[0]), engine) is { } unclear)
            return unclear;
        if (statements.Sum(statement => statement.Values.Length) != command.Argv.Length - 1)
            return "An input is sent as a parameter, so it must stand for a whole value. "
                + "It cannot be part of a string, name or comment. To build a string, use || or concat().";
        if (statements.Exists(s => GetKeywords(s, engine) is ["copy", .. var words] && (words.Contains("stdin") || words.Contains("stdout"))))
            return command.Argv[0].Contains(SqlImport.Marker, StringComparison.Ordinal) ? SqlImport.Usage : CopyMessage;
        if (GetKeywords(statements[^1], engine) is ["rollback"])
            return "A step is one transaction, and only reads can end in ROLLBACK. To see how a change would run, use EXPLAIN.";
        if (!statements.Exists(statement => ControlsTransaction(GetKeywords(statement, engine))))
            return null;
        return engine.Scripts.FindSplitProgram(statements.Select(statement => statement.Text))
            ?? "A step is one transaction. Remove BEGIN, COMMIT and ROLLBACK, or use several steps.";
    }

    internal static bool ControlsTransaction(string[] keywords) => keywords is not ["begin", "not", "atomic", ..]
        and (["begin" or "commit" or "end" or "rollback" or "abort" or "xa", ..] or ["start" or "prepare", "transaction", ..]);

    private static List<SqlStatement> Split(StepCommand command, SqlEngine engine, out SqlTokenizeResult tokens)
    {
        tokens = engine.Scripts.Tokenize(command.Argv[0], engine.Dialect, out var source);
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
                    statements.Add(new(text.Append(source.AsSpan(copied..start)).ToString().Trim(), [.. values]));
                text.Clear();
                values.Clear();
                copied = range.End.Value;
            }
            else if (source[start] == '$' && ReadDigits(source, start + 1) is var digits
                && int.TryParse(digits, CultureInfo.InvariantCulture, out var number) && number > 0 && number < command.Argv.Length)
            {
                values.Add(command.Argv[number]);
                text.Append(source[copied..start]).Append(engine.Scripts.FormatPlaceholder(values.Count));
                copied = start + 1 + digits.Length;
            }

            hasTokens = !token.Matches(";");
        }

        return statements;
    }

    private static string ReadDigits(string text, int start) =>
        text.AsSpan(start).IndexOfAnyExceptInRange('0', '9') is >= 0 and var length ? text.Substring(start, length) : text[start..];

    private sealed record ParsedScript(ImmutableArray<SqlStatement> Statements, string? Problem);
}
