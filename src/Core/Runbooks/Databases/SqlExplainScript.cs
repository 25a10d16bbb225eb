using Cavra.Actors.CommandAnalysis.Sql;
using Cavra.Actors.Databases;
using Cavra.Actors.Runbooks.Databases.Engines;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.Databases;

/// <summary>Recognizes a step that only explains changes. It is a read, but servers show such a plan only to a user who could run it.</summary>
public static class SqlExplainScript
{
    /// <summary>Returns false if the step also has a query, which must not run as the write user.</summary>
    public static bool ExplainsChanges(StepCommand command, SqlEngine engine)
    {
        var texts = SqlScript.Parse(command, engine, out _).Select(statement => statement.Text).ToList();
        return texts.TrueForAll(text => OnlyExplains(text, engine) || IsPlainSetting(text, engine))
            && !texts.TrueForAll(text => SqlScript.IsProvenRead(text, engine));
    }

    /// <summary>Returns whether the statement is an <c>EXPLAIN</c> without <c>ANALYZE</c> that calls only known functions.</summary>
    public static bool OnlyExplains(string statement, SqlEngine engine) => ReadOnlySqlParser.OnlyExplains(statement, engine.Dialect);

    /// <summary>Returns the user as whom a step's SQL runs.</summary>
    public static DatabaseLogin SelectLogin(StepCommand command, PlannedDatabase database) =>
        database.Writer is { } writer && (database.CanWrite || ExplainsChanges(command, database.GetEngine())) ? writer : database.Reader;

    /// <summary>Returns a query that stands for such a step in the analysis. Rules that match arguments still see its text.</summary>
    internal static string ToQuery(string sql) => $"SELECT '{sql.Replace('\\', ' ').Replace("'", "''", StringComparison.Ordinal)}'";

    private static bool IsPlainSetting(string statement, SqlEngine engine) =>
        SqlStatementAnalyzer.ListWords(statement, engine) is ["set" or "use", .. var rest] && !rest.Contains("(")
        && SqlScript.IsProvenRead(statement, engine);
}
