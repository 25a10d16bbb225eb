using Cavra.Actors.CommandAnalysis.Sql;
using Cavra.Actors.Runbooks.Databases.Engines;
using Cavra.Actors.Runbooks.StepConnectors.Sql;

namespace Cavra.Actors.Runbooks.Databases.Imports;

/// <summary>A <c>COPY ... FROM STDIN</c> statement, whose rows come from its step's upload.</summary>
/// <param name="Table">The table's name, as written.</param>
/// <param name="Columns">The names of the columns, as written. Empty for all of them.</param>
public sealed record SqlImport(string Table, ImmutableArray<string> Columns, ImportFormat Format)
{
    public const string Usage = @"Write \copy TABLE FROM 'FILE' or \copy TABLE (COLUMNS) FROM 'FILE', followed by options such as CSV HEADER. "
        + "The file must be CSV or text, and WHERE is not supported.";

    /// <summary>Follows <c>STDIN</c> in the SQL of a step that has an upload. Without it, the statement is refused.</summary>
    internal const string Marker = "/* the uploaded file */";

    /// <summary>The table with its list of columns.</summary>
    public string Target => Columns.IsEmpty ? Table : $"{Table} ({string.Join(", ", Columns)})";

    /// <summary>Returns null unless the statement imports rows from its client, with options that Cavra knows.</summary>
    public static SqlImport? Parse(string statement, SqlEngine engine)
    {
        var tokens = SqlTokenizer.Tokenize(statement, engine.Dialect);
        if (FindSources(tokens) is not [var stdin] || !tokens.Items[0].Matches("copy"))
            return null;
        if (ImportFormat.Parse(statement[tokens.Ranges[stdin].End..]) is not { } format)
            return null;

        var target = tokens.Items.Take(stdin - 1).Skip(1).ToArray();
        var nameLength = target is [_, { Kind: SqlTokenKind.Symbol, Text: "." }, { IsName: true }, ..] ? 3 : 1;
        if (target is not [{ IsName: true }, ..] || !IsColumnList(target[nameLength..]))
            return null;

        var sources = tokens.Ranges.Skip(1).Take(target.Length).Select(range => statement[range]).ToList();
        var columns = sources.Where((_, index) => index >= nameLength && target[index].IsName);
        return new(string.Concat(sources[..nameLength]), [.. columns], format);
    }

    /// <summary>Returns the script with the mark of its upload, or null unless exactly one statement reads one.</summary>
    public static string? Mark(string sql)
    {
        var tokens = SqlTokenizer.Tokenize(sql, SqlEngines.Default.Dialect);
        if (FindSources(tokens) is not [var stdin])
            return null;
        return sql.Contains(Marker, StringComparison.Ordinal) ? sql : sql.Insert(tokens.Ranges[stdin].End.Value, " " + Marker);
    }

    /// <summary>Replaces the text of a marked import with an <c>INSERT</c>, so that policy, checks and previews treat it as one.</summary>
    internal static SqlStatement ReadMarked(SqlStatement statement, SqlEngine engine)
    {
        if (!statement.Text.Contains(Marker, StringComparison.Ordinal) || Parse(statement.Text, engine) is not { } import)
            return statement;
        return statement with { Text = engine.Scripts.FormatImportAsInsert(import), Import = import };
    }

    /// <summary>Returns the positions of the <c>STDIN</c> keywords that follow <c>FROM</c>.</summary>
    private static List<int> FindSources(SqlTokenizeResult tokens) =>
        [.. Enumerable.Range(0, tokens.Items.Count).Skip(1).Where(i => tokens.Items[i - 1].Matches("from") && tokens.Items[i].Matches("stdin"))];

    private static bool IsColumnList(SqlToken[] tokens)
    {
        if (tokens is not [var open, .. var list, var close])
            return tokens.Length == 0;
        var alternates = list.Index().All(pair => pair.Index % 2 == 0 ? pair.Item.IsName : pair.Item.Matches(","));
        return open.Matches("(") && close.Matches(")") && list.Length % 2 == 1 && alternates;
    }
}
