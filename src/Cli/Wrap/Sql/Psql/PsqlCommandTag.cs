using Cavra.Actors.Runbooks.Databases;
using Cavra.Actors.Runbooks.Databases.Engines.Postgres;

namespace Cavra.Actors.Cli.Wrap.Sql.Psql;

/// <summary>Derives the tag with which the server confirms a statement, such as <c>UPDATE 3</c>. The worker's driver has only the count.</summary>
internal static class PsqlCommandTag
{
    private static readonly string[] Modifiers =
        ["or", "replace", "unique", "temp", "temporary", "global", "local", "unlogged", "recursive", "constraint", "trusted", "procedural"];

    private static readonly string[] LongObjectNames =
    [
        "materialized view", "foreign table", "foreign data wrapper", "default privileges", "event trigger", "user mapping", "access method",
        "operator class", "operator family", "large object", "text search configuration", "text search dictionary", "text search parser",
        "text search template",
    ];

    /// <summary>Returns null if psql prints no tag.</summary>
    internal static string? Find(string statement, StatementResult result)
    {
        var words = ListOuterWords(statement);
        var verb = words is ["with", ..] ? words.Find(word => word is "insert" or "update" or "delete" or "merge" or "select") : words.FirstOrDefault();
        var count = (result.RowCount ?? 0).ToString(CultureInfo.InvariantCulture);
        return verb switch
        {
            "insert" => $"INSERT 0 {count}",
            "update" or "delete" or "merge" => $"{verb.ToUpperInvariant()} {count}",
            _ when result.Tables.Count > 0 => null,
            "copy" or "move" when result.RowCount is not null => $"{verb.ToUpperInvariant()} {count}",
            "copy" or null => null,
            "select" or "create" when result.RowCount is not null => $"SELECT {count}",
            _ => FindName([.. words]).ToUpperInvariant(),
        };
    }

    private static string FindName(string[] words) => words switch
    {
        ["create" or "alter" or "drop", .. var rest] => $"{words[0]} {FindObject(words[0], [.. rest.SkipWhile(Modifiers.Contains)])}",
        ["truncate" or "lock", ..] => $"{words[0]} table",
        ["grant" or "revoke", ..] when !words.Contains("on") => $"{words[0]} role",
        ["refresh", ..] => "refresh materialized view",
        ["import", ..] => "import foreign schema",
        ["declare" or "close", ..] => $"{words[0]} cursor",
        ["start" or "reassign" or "security" or "discard", var second, ..] => $"{words[0]} {second}",
        ["set", "constraints", ..] or ["deallocate", "all"] => $"{words[0]} {words[1]}",
        ["end", ..] => "commit",
        ["abort", ..] => "rollback",
        ["analyse", ..] => "analyze",
        _ => words[0],
    };

    private static string FindObject(string verb, string[] words)
    {
        var text = string.Join(' ', words) + " ";
        return Array.Find(LongObjectNames, name => text.StartsWith(name + " ", StringComparison.Ordinal)) ?? words switch
        {
            ["user" or "group", ..] => "role",
            ["table", ..] when verb == "create" && words.Contains("as") => "table as",
            _ => words.FirstOrDefault() ?? "",
        };
    }

    /// <summary>Returns the words outside parentheses.</summary>
    private static List<string> ListOuterWords(string statement)
    {
        var depth = 0;
        var words = new List<string>();
        foreach (var word in SqlStatementAnalyzer.ListWords(statement, PostgresEngine.Instance))
        {
            if (word is "(" or ")")
                depth += word == "(" ? 1 : -1;
            else if (depth == 0)
                words.Add(word);
        }

        return words;
    }
}
