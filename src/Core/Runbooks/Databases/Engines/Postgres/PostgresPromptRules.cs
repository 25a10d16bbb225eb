namespace Cavra.Actors.Runbooks.Databases.Engines.Postgres;

internal sealed class PostgresPromptRules : SqlPromptRules
{
    public override bool HasClientVariables => true;

    /// <summary>Splits a script around statements such as <c>VACUUM</c>, which need a separate step.</summary>
    public override IReadOnlyList<string> SplitIntoSteps(string text)
    {
        var all = SqlScript.SplitText(text, PostgresEngine.Instance);
        // Settings and transactions end with their step, so each step repeats the settings at the start of the script.
        var settings = all.TakeWhile(sql => ListWords(sql) is ["set", not ("local" or "transaction" or "constraints"), ..]).ToList();
        var statements = all[settings.Count..];
        var sharesSession = statements.Any(sql => ListWords(sql) is ["begin" or "start", ..] || PostgresStatementRules.ChangesSession(sql))
            || new SqlTerms(text, PostgresEngine.Instance).Words.Any(word => word is "temp" or "temporary");
        if (statements.Length < 2 || sharesSession)
            return [text];

        var definesBatches = statements.Any(sql => ListWords(sql) is ["create", ..] && PostgresBatches.HasCommit(sql));
        var isStandalone = statements.Select((sql, index) => PostgresStatementRules.IsStandalone(sql)
            || (definesBatches && ListWords(sql) is ["call", ..]) || AddsUsedEnumValue(sql, statements.Skip(index + 1))).ToList();
        if (!isStandalone.Contains(true) || SqlScript.Parse(new() { Argv = [text] }, PostgresEngine.Instance, out _).IsEmpty)
            return [text];
        List<List<string>> steps = [];
        foreach (var (index, statement) in statements.Index())
        {
            if (index == 0 || isStandalone[index] || isStandalone[index - 1])
                steps.Add([.. settings]);
            steps[^1].Add(statement);
        }

        return steps.ConvertAll(SqlScript.JoinTexts);
    }

    public override bool CanShareTransaction(IReadOnlyList<string> statements)
    {
        var later = statements.Skip(1).SelectMany(text => SqlScript.SplitText(text, PostgresEngine.Instance));
        return !later.Any(sql => ListWords(sql) is ["set", "transaction", _, ..]) && !statements.Any(PostgresStatementRules.IsStandalone);
    }

    public override IReadOnlyList<string>? SplitBegin(string[] words) => words is ["begin" or "start", ..] && words.Contains("isolation")
        ? ["BEGIN", "SET TRANSACTION " + string.Join(' ', words.Skip(1).SkipWhile(word => word is "transaction" or "work"))]
        : null;

    public override bool CanReset(string name) => true;

    public override string? FindSettingKey(ImmutableArray<string> words, string uniqueKey) => words switch
    {
        ["set", "local", ..] => null,
        ["set", "session", var name, _, ..] => name,
        ["set", var name, _, ..] => name,
        _ => null,
    };

    private static string[] ListWords(string sql) => SqlStatementAnalyzer.ListWords(sql, PostgresEngine.Instance);

    /// <summary>A new value of an enum cannot be used until it is committed.</summary>
    private static bool AddsUsedEnumValue(string sql, IEnumerable<string> later) =>
        new SqlTerms(sql, PostgresEngine.Instance) is { Words: ["alter", "type", _, "add", "value", ..] } terms
        && terms.Sources.FirstOrDefault(source => source[0] == '\'') is { } value
        && later.Any(statement => statement.Contains(value, StringComparison.Ordinal));
}
