using Cavra.Actors.CommandAnalysis.Sql;
using Cavra.Actors.Runbooks.Databases.Engines;

namespace Cavra.Actors.Runbooks.Databases;

/// <summary>Recognizes the <c>SET</c> statements that a read can have. None affects privileges, the transaction, or how SQL is parsed.</summary>
internal static class SqlReadSettings
{
    /// <summary>Returns a query that stands for such a setting in the analysis. Returns any other statement unchanged.</summary>
    public static string ToQuery(string statement, SqlEngine engine)
    {
        var tokens = SqlTokenizer.Tokenize(statement, engine.Dialect);
        if (!tokens.IsStrict || tokens.Items is not [var first, var second, _, ..] || !first.Matches("set"))
            return statement;
        var start = second.Matches("session") || second.Matches("local") ? 2 : 1;
        var assignment = tokens.Items.Skip(start).ToList();
        var text = statement[tokens.Ranges[start].Start..];
        return engine.Statements.ToQuery(assignment, text) ?? statement;
    }
}
