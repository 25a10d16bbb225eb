using Cavra.Actors.Runbooks.Databases;

namespace Cavra.Actors.WorkerAgent.Databases.Impact;

/// <summary>Part of a statement, in lowercase and as written.</summary>
internal sealed record SqlClause(string[] Words, string[] Sources)
{
    internal static SqlClause FromTerms(SqlTerms terms) => new([.. terms.Words], [.. terms.Sources]);

    /// <summary>Returns the clause without the given words at its start.</summary>
    internal SqlClause Skip(params string[] optionalWords) => From(Words.TakeWhile(optionalWords.Contains).Count());

    internal SqlClause From(int start) => new(Words[start..], Sources[start..]);

    internal SqlClause Take(int count) => new(Words[..count], Sources[..count]);

    /// <summary>Returns the clause up to the first of the given words.</summary>
    internal SqlClause Before(params string[] words) => Take(Words.TakeWhile(word => !words.Contains(word)).Count());
}

/// <summary>A statement that changes or locks existing tables.</summary>
/// <param name="Tables">The tables as written. For an index statement in PostgreSQL, these can be indexes.</param>
/// <param name="Actions">The comma-separated parts of an <c>ALTER TABLE</c>.</param>
internal sealed record SchemaStatement(SqlClause Text, List<string> Tables, List<SqlClause> Actions)
{
    internal static readonly string[] Modifiers = ["if", "exists", "only", "concurrently", "table", "full", "freeze", "verbose", "analyze"];

    internal string[] Words => Text.Words;

    /// <summary>The tables that new foreign keys refer to.</summary>
    internal IEnumerable<string> ReferencedTables =>
        Words.Zip(Text.Sources.Skip(1)).Where(pair => pair.First == "references").Select(pair => pair.Second);

    /// <summary>The table of which a new table is a partition, or null.</summary>
    internal string? PartitionedTable => Words is ["create", ..] && Words.Zip(Words.Skip(1)).ToList().IndexOf(("partition", "of")) is >= 0 and var at
        ? Text.Sources.ElementAtOrDefault(at + 2)
        : null;

    /// <summary>Returns whether <c>ONLY</c> precedes the table.</summary>
    internal bool ExcludesChildren(string table) => Words.Zip(Text.Sources.Skip(1)).Contains(("only", table));

    /// <summary>Returns null for any other statement. One that can affect tables without naming them has none.</summary>
    /// <param name="text">The terms, without any modifiers of <c>ALTER</c> that only one engine has.</param>
    internal static SchemaStatement? Parse(SqlTerms terms, SqlClause text)
    {
        if (text.Words is ["alter", "table", ..] && text.From(2).Skip("if", "exists", "only") is { Words: [_, ..] } target)
            return new(text, [target.Sources[0]], SplitActions(target.From(1).Skip("*")));

        var on = terms.Words.IndexOf("on");
        var tables = text.Words switch
        {
            ["create", "index" or "unique" or "fulltext" or "spatial" or "trigger", ..] when on > 0 => terms.ListNames(on + 1, "only").Take(1),
            ["drop" or "reindex", "table" or "index", ..] or ["optimize" or "rename", "table", ..] => terms.ListNames(2, Modifiers),
            ["drop", "materialized", "view", ..] => terms.ListNames(3, Modifiers),
            ["truncate" or "cluster", ..] => terms.ListNames(1, Modifiers),
            ["vacuum", ..] when text.Words.Contains("full") => terms.ListNames(1, Modifiers),
            ["refresh", "materialized", "view", ..] => terms.ListNames(3, Modifiers).Take(1),
            ["create", "table", ..] or ["create", "unlogged", "table", ..] when text.Words.Any(word => word is "references" or "of") => [],
            ["drop", .., "cascade"] or ["drop", "owned", ..] => [],
            ["alter" or "drop", "type" or "domain" or "index" or "extension" or "materialized" or "trigger", ..] or ["reindex", ..] => [],
            _ => null,
        };
        return tables is null ? null : new(text, [.. tables], []);
    }

    private static List<SqlClause> SplitActions(SqlClause text)
    {
        List<SqlClause> actions = [];
        var start = 0;
        var depth = 0;
        foreach (var (position, word) in text.Words.Append(",").Index())
        {
            if (word is "(" or "[")
                depth++;
            else if (word is ")" or "]")
                depth--;
            if (depth != 0 || word != ",")
                continue;

            actions.Add(text.Take(position).From(start));
            start = position + 1;
        }

        return actions;
    }
}
