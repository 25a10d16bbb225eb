using Cavra.Actors.Runbooks.Databases.Engines;
using Cavra.Actors.Runbooks.StepConnectors.Sql;

namespace Cavra.Actors.Runbooks.Databases;

/// <summary>Removes the <c>BEGIN</c> and <c>COMMIT</c> around a step's statements, because the worker manages the transaction.</summary>
internal static class SqlTransactionBlock
{
    public static List<SqlStatement> Unwrap(List<SqlStatement> statements, SqlEngine engine)
    {
        if (statements is not [var first, _, .., var last])
            return statements;
        var inner = statements[1..^1];
        var isBlock = (ListKeywords(first, engine), ListKeywords(last, engine)) switch
        {
            (["begin" or "start"], ["commit" or "end"]) => true,
            (["begin" or "start"] or ["begin" or "start", "read", "only"], ["commit" or "end" or "rollback" or "abort"]) =>
                inner.TrueForAll(each => SqlScript.IsProvenRead(each.Text, engine) || SqlExplainScript.OnlyExplains(each.Text, engine)),
            _ => false,
        };
        return isBlock ? inner : statements;
    }

    private static string[] ListKeywords(SqlStatement statement, SqlEngine engine) =>
        [.. SqlStatementAnalyzer.ListWords(statement.Text, engine).Where((word, index) => index != 1 || word is not ("work" or "transaction"))];
}
