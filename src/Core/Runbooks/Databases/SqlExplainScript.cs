using Cavra.Actors.CommandAnalysis.Sql;
using Cavra.Actors.Databases;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.Databases;

/// <summary>Recognizes a step that only explains changes. It is a read, but servers show such a plan only to a user who could run it.</summary>
public static class SqlExplainScript
{
    /// <summary>Returns false if the step also has a query, which must not run as the write user.</summary>
    public static bool ExplainsChanges(StepCommand command, bool isPostgres)
    {
        var texts = SqlScript.Parse(command, isPostgres, out _).Select(statement => statement.Text).ToList();
        return texts.TrueForAll(text => OnlyExplains(text, isPostgres) || IsPlainSetting(text, isPostgres))
            && !texts.TrueForAll(text => SqlScript.IsProvenRead(text, isPostgres));
    }

    /// <summary>Returns whether the statement is an <c>EXPLAIN</c> without <c>ANALYZE</c> that calls only known functions.</summary>
    public static bool OnlyExplains(string statement, bool isPostgres) => ReadOnlySqlParser.OnlyExplains(statement, SqlScript.GetDialect(isPostgres));

    /// <summary>Returns the user as whom a step's SQL runs.</summary>
    public static DatabaseLogin SelectLogin(StepCommand command, PlannedDatabase database) =>
        database.Writer is { } writer && (database.CanWrite || ExplainsChanges(command, database.IsPostgres)) ? writer : database.Reader;

    /// <summary>Returns a query that stands for such a step in the analysis. Rules that match arguments still see its text.</summary>
    internal static string ToQuery(string sql) => $"SELECT '{sql.Replace('\\', ' ').Replace("'", "''", StringComparison.Ordinal)}'";

    private static bool IsPlainSetting(string statement, bool isPostgres) =>
        SqlStatementAnalyzer.ListWords(statement, isPostgres) is ["set" or "use", .. var rest] && !rest.Contains("(")
        && SqlScript.IsProvenRead(statement, isPostgres);
}
