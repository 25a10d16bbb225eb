using Cavra.Actors.Runbooks.Databases;
using Cavra.Actors.Runbooks.Databases.Engines;

namespace Cavra.Actors.Domain.Approvals;

/// <summary>Puts each statement of a SQL script into words, or quotes it.</summary>
internal static class SqlActionReader
{
    private const int MaxLength = 20_000;
    private const string Tables = "tables";

    /// <summary>A request does not name its database's engine. Returns an empty list if the engines would read the script differently.</summary>
    public static List<StepAction> Read(string sql)
    {
        if (sql.Length > MaxLength)
            return [];
        var readings = SqlEngines.All.Select(engine => Read(sql, engine)).ToList();
        return readings.TrueForAll(readings[0].SequenceEqual) ? readings[0] : [];
    }

    private static List<StepAction> Read(string sql, SqlEngine engine)
    {
        if (new SqlTerms(sql, engine).IsAmbiguous)
            return [];
        var statements = SqlScript.SplitText(sql, engine).Select(statement => new SqlTerms(statement, engine));
        return [.. statements.Where(terms => terms.Words is not ([] or ["begin" or "commit"])).Select(Describe)];
    }

    private static StepAction Describe(SqlTerms terms)
    {
        var statement = terms.GetTextFrom(0);
        return terms.Words switch
        {
            _ when SqlStatementAnalyzer.HasAction(statement) => StepAction.Quote(statement),
            ["update", _, "set", ..] => new("update rows in", terms.Sources[1], Tables),
            ["delete", "from", _] or ["delete", "from", _, "where", ..] => new("delete rows from", terms.Sources[2], Tables),
            ["insert", "into", _, ..] when !terms.Words.Contains("update") => new("insert rows into", terms.Sources[2], Tables),
            ["copy", _, ..] when terms.Words.Contains("stdin") => new("import rows into", terms.Sources[1], Tables),
            _ => StepAction.Quote(statement),
        };
    }
}
