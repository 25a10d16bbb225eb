using Cavra.Actors.Runbooks.Databases;
using Cavra.Actors.Runbooks.Databases.Engines;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Cli.Databases;

internal enum SqlInputState
{
    Empty,
    Incomplete,
    InTransaction,
    Complete,

    /// <summary>One transaction that ends in <c>ROLLBACK</c> and has more than reads. It is never sent.</summary>
    RolledBack,
}

/// <summary>Interprets the SQL that a person has typed so far.</summary>
internal static class SqlInputReader
{
    internal static SqlInputState GetState(string text, SqlEngine engine) =>
        engine.Prompt.ApplyDelimiters(text) is { } applied ? GetStateOfStatements(applied, text, engine) : SqlInputState.Incomplete;

    /// <param name="text">The typed text, with a semicolon for each other delimiter.</param>
    private static SqlInputState GetStateOfStatements(string text, string typed, SqlEngine engine)
    {
        // An open quote or comment swallows the added semicolon.
        if (new SqlTerms(text + "\n;", engine).Words is not [.. var words, ";"] || words.Length != new SqlTerms(text, engine).Words.Length)
            return SqlInputState.Incomplete;
        if (words.All(word => word == ";"))
            return SqlInputState.Empty;
        if (words[^1] is not (";" or ['\\', ..]))
            return SqlInputState.Incomplete;
        var sql = SqlClientCommands.Translate(typed, engine) ?? typed;
        var kinds = SqlStatementAnalyzer.Classify(sql, engine).ToList();
        if (kinds.LastIndexOf(SqlStatementKind.Begin) > kinds.LastIndexOf(SqlStatementKind.End))
            return SqlInputState.InTransaction;
        if (kinds is not [SqlStatementKind.Begin, .. var inner, SqlStatementKind.End] || inner.Contains(SqlStatementKind.End))
            return SqlInputState.Complete;
        var isRolledBack = SqlStatementAnalyzer.ListWords(SqlScript.SplitText(sql, engine)[^1], engine) is ["rollback" or "abort", ..];
        return isRolledBack && SqlScript.Parse(new() { Argv = [sql] }, engine, out _).IsEmpty ? SqlInputState.RolledBack : SqlInputState.Complete;
    }

    /// <summary>Returns false for a change. Invalid text counts as a query, so that its error appears at once.</summary>
    internal static bool IsQuery(string text, SqlEngine engine)
    {
        var command = new StepCommand { Argv = [SqlClientCommands.Translate(text, engine) ?? text] };
        if (engine.Statements.IsAction(text))
            return false;
        return SqlExplainScript.ExplainsChanges(command, engine)
            || SqlScript.Parse(command, engine, out _).All(statement => SqlScript.LooksLikeQuery(statement, engine));
    }
}
