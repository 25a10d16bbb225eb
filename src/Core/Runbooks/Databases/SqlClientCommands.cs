using Cavra.Actors.CommandAnalysis.Sql;
using Cavra.Actors.Runbooks.Databases.Engines;

namespace Cavra.Actors.Runbooks.Databases;

/// <summary>Translates psql's backslash commands to queries of the catalog, for every engine. Each query is a proven read.</summary>
public static class SqlClientCommands
{
    public const string Summary = @"\d, \dt, \di, \dv, \ds, \df, \dn, \du, \dp, \dx, \dconfig, \l, \sf and \sv";

    public const string UnknownMessage =
        $@"Cavra does not know this backslash command. Write SQL, or one of {Summary} on a line of its own. To import or export a file, send one \copy with `cavra sql`.";

    /// <summary>Replaces each command with its SQL, and removes those that only format output. Returns null if one is unknown.</summary>
    public static string? Translate(string text, SqlEngine engine)
    {
        var tokens = SqlTokenizer.Tokenize(text, engine.Dialect);
        var sql = new StringBuilder();
        var copied = Index.Start;
        foreach (var (index, token) in tokens.Items.Index().Where(pair => pair.Item.Kind == SqlTokenKind.ClientCommand))
        {
            var line = token.Text.TrimEnd().TrimEnd(';');
            // Ending an unfinished statement could cut off its WHERE clause.
            var isBetweenStatements = index == 0 || tokens.Items[index - 1].Matches(";") || tokens.Items[index - 1].Kind == token.Kind;
            if ((!isBetweenStatements && line is not ("g" or "gx")) || TranslateLine(line, engine) is not { } query)
                return null;
            sql.Append(text[copied..tokens.Ranges[index].Start]).Append(query);
            copied = tokens.Ranges[index].End;
        }

        return sql.Append(text[copied..]).ToString();
    }

    private static string? TranslateLine(string line, SqlEngine engine)
    {
        var words = line.Split([' ', '\t'], 2, StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);
        if (words is ["g" or "gx"])
            return ";";
        if (words is ["x" or "timing"] or ["x" or "timing", "on" or "off" or "auto"])
            return "";
        if (words is ["pset", "pager off"] or ["set", "ON_ERROR_STOP on" or "ON_ERROR_STOP 1"])
            return "";
        if (words.Length == 0)
            return null;
        var name = words[0].TrimEnd('+') switch
        {
            "list" => "l",
            "dg" => "du",
            "z" => "dp",
            var other => other,
        };
        var isDetailed = words[0].EndsWith('+');
        var query = engine.Scripts.FindCatalogQuery(name, words.ElementAtOrDefault(1) ?? "", isDetailed);
        return query is null ? null : query + ";";
    }
}
