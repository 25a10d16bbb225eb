using Cavra.Actors.CommandAnalysis.Sql;
using Cavra.Actors.Databases;
using Cavra.Actors.Runbooks.Databases.Engines;
using Cavra.Actors.Runbooks.Inputs;
using Cavra.Actors.Runbooks.Inputs.Secrets;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.Databases;

/// <summary>
/// Finds the <c>:'name'</c> references to secret values in SQL. Planning marks them, so that every analysis reads a string in their place, and only
/// the worker inserts the values.
/// </summary>
public static class SqlSecretReferences
{
    /// <summary>Replaces each marked reference with the SQL that the function returns for its name.</summary>
    public static string Replace(string sql, SqlEngine engine, Func<string, string> getSql)
    {
        if (!sql.Contains(SqlToken.SecretMarker, StringComparison.Ordinal))
            return sql;
        var tokens = SqlTokenizer.Tokenize(sql, engine.Dialect);
        var text = new StringBuilder();
        var copied = 0;
        foreach (var (token, range) in tokens.Items.Zip(tokens.Ranges).Where(pair => pair.First.IsSecret))
        {
            text.Append(sql[copied..range.Start]).Append(getSql(token.Text));
            copied = range.End.Value;
        }

        return text.Append(sql[copied..]).ToString();
    }

    /// <summary>Returns whether the statement manages an account, and therefore takes no parameters.</summary>
    public static bool ManagesAccount(string statement, SqlEngine engine) => SqlStatementAnalyzer.ListWords(statement, engine)
        is ["create" or "alter", "user" or "role", ..] or ["create", "or", "replace", "user", ..]
        or ["set", "password", ..] or ["grant" or "change", ..];

    internal static string HideMarkers(string sql) => sql.Replace("'" + SqlToken.SecretMarker, "'", StringComparison.Ordinal);

    internal static string Mark(string sql, SqlEngine engine, SqlSecrets secrets)
    {
        var text = new StringBuilder(sql);
        foreach (var reference in FindUnmarked(sql, engine).Where(found => secrets.Names.Contains(found.Name)).Reverse())
            text.Insert(reference.End, SqlToken.SecretMarker);
        return text.ToString();
    }

    /// <summary>Returns the marked reference to a secret.</summary>
    internal static string Format(string name) => $":'{name}'{SqlToken.SecretMarker}";

    /// <summary>Turns the templates of secret inputs into marked references. Unlike a parameter, they also work in <c>ALTER USER</c>.</summary>
    internal static string MarkInputs(string sql, IReadOnlyDictionary<string, string> inputs)
    {
        foreach (var input in InputTemplateParser.Parse(sql).OfType<TemplatePart.InputReference>().Reverse())
        {
            if (!SecretPlaceholder.IsFor(input.Name, inputs.GetValueOrDefault(input.Name, "")))
                continue;
            var end = input.Index + input.Length;
            var quotes = sql.AsSpan(0, input.Index).EndsWith('\'') && sql.AsSpan(end).StartsWith('\'') ? 1 : 0;
            sql = sql[..(input.Index - quotes)] + Format(input.Name) + sql[(end + quotes)..];
        }

        return sql;
    }

    /// <summary>Lists the values of a statement in order: the name of each secret, and null for each <c>?</c>.</summary>
    public static IEnumerable<string?> ListValues(string statement, SqlEngine engine) => SqlTokenizer.Tokenize(statement, engine.Dialect).Items
        .Where(token => token is { IsSecret: true } or { Kind: SqlTokenKind.Value, Text: "?" })
        .Select(token => token.IsSecret ? token.Text : null);

    /// <summary>Returns why the step's references and its secrets do not fit, or null.</summary>
    internal static string? FindProblem(PlannedStep step, PlannedDatabase database)
    {
        var sql = step.Command.Argv[0];
        var engine = database.GetEngine();
        if (step.Credentials.Any(use => use.SealedValue is not null))
            return FindInputProblem(step, engine);
        var names = database.Secrets?.Names ?? [];
        if (step.Rollback is { Automatic: false, Command.Argv: [var rollback, ..] } && RefersToSecret(rollback, database))
            return "A rollback cannot use a secret value, because it may run after the value has expired.";
        var used = ListMarked(sql, engine);
        var unmarked = FindUnmarked(sql, engine).Where(found => found.StartsValue).Select(found => found.Name);
        if (used.Except(names, StringComparer.Ordinal).Concat(unmarked).FirstOrDefault() is { } missing)
            return $":'{missing}' has no value. To type it without echo, use `cavra sql --secret {missing}`, or pass `--secret-file {missing}=FILE`.";
        if (names.Except(used, StringComparer.Ordinal).FirstOrDefault() is { } unused)
            return $"The SQL does not use the secret {unused}. Write :'{unused}' in place of a whole string, and not inside a string or a DO block.";
        return names.IsEmpty ? null : FindPlaceProblem(sql, engine);
    }

    /// <summary>A secret input stays with its run, so a rollback can use it too.</summary>
    private static string? FindInputProblem(PlannedStep step, SqlEngine engine)
    {
        StepCommand[] commands = step.Rollback is { Automatic: false } rollback ? [step.Command, rollback.Command] : [step.Command];
        return commands.Select(command => command.Argv[0]).Where(sql => ListMarked(sql, engine).Count > 0)
            .Select(sql => FindPlaceProblem(sql, engine)).FirstOrDefault(problem => problem is not null);
    }

    /// <summary>Approvers do not see the value, so it must not become code.</summary>
    private static string? FindPlaceProblem(string sql, SqlEngine engine)
    {
        if (new SqlTerms(sql, engine).IsAmbiguous)
            return "In SQL with a secret value, write '' for a quote in a string, and use no comments that the server executes.";
        var statements = SqlScript.SplitText(sql, engine).Where(statement => ListMarked(statement, engine).Count > 0);
        return statements.All(statement => TakesData(statement, engine) || ManagesAccount(statement, engine))
            ? null
            : "A secret value can stand only in a query, a change to rows, a CALL, or a statement about a user or role.";
    }

    private static bool TakesData(string statement, SqlEngine engine) => SqlStatementAnalyzer.ListWords(statement, engine)
        is ["select" or "with" or "insert" or "replace" or "update" or "delete" or "merge" or "call", ..];

    private static bool RefersToSecret(string sql, PlannedDatabase database) => ListMarked(sql, database.GetEngine()).Count > 0
        || FindUnmarked(sql, database.GetEngine()).Exists(found => database.Secrets?.Names.Contains(found.Name) == true);

    private static List<string> ListMarked(string sql, SqlEngine engine) =>
        [.. SqlTokenizer.Tokenize(sql, engine.Dialect).Items.Where(token => token.IsSecret).Select(token => token.Text)];

    private static List<Reference> FindUnmarked(string sql, SqlEngine engine)
    {
        if (!sql.Contains(":'", StringComparison.Ordinal))
            return [];
        var tokens = SqlTokenizer.Tokenize(sql, engine.Dialect);
        var found = new List<Reference>();
        foreach (var (index, token) in tokens.Items.Index().Skip(2))
        {
            if (!tokens.Items[index - 1].Matches(":") || !SqlSecretBundle.IsValidName(token.Text))
                continue;
            var end = tokens.Ranges[index].End;
            var startsValue = tokens.Items[index - 2] is { Kind: SqlTokenKind.Symbol, Text: "(" or "," or "=" or "||" }
                or { Kind: SqlTokenKind.Word, Text: "by" };
            if (sql[tokens.Ranges[index - 1].Start..end] == $":'{token.Text}'")
                found.Add(new(token.Text, end.Value, startsValue));
        }

        return found;
    }

    /// <param name="StartsValue">Whether the colon cannot be part of an array slice or a JSON pair.</param>
    private sealed record Reference(string Name, int End, bool StartsValue);
}
