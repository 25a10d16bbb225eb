using System.Text.RegularExpressions;

namespace Cavra.Actors.Runbooks.Databases;

/// <summary>The argument of a backslash command, such as <c>sales.order*</c>. It has no character that could end a SQL string.</summary>
/// <param name="Text">The argument as written.</param>
internal sealed record SqlNamePattern(string Text, string? Schema, string Name)
{
    public bool HasWildcards => $"{Schema}{Name}".AsSpan().ContainsAny('*', '?');

    /// <summary>Returns null if the text is not a pattern. An empty text matches everything.</summary>
    public static SqlNamePattern? Parse(string text, bool lowercasesNames)
    {
        if (text.Length == 0)
            return new(text, null, "*");
        if (PatternRegex.Match(text) is not { Success: true } match)
            return null;
        var parts = match.Groups["part"].Captures.Select(part => part.Value)
            .Select(part => lowercasesNames && !part.StartsWith('"') ? part.ToLowerInvariant() : part.Trim('"')).ToList();
        return new(text, parts.Count > 1 ? parts[0] : null, parts[^1]);
    }

    public string FormatCondition(string nameColumn) => FormatLike(nameColumn, Schema is null ? Name : $"{Schema}.{Name}");

    /// <summary>Excludes the server's own schemas, unless the pattern has a schema.</summary>
    public string FormatCondition(string schemaColumn, string nameColumn)
    {
        var schemas = Schema is null
            ? $"{schemaColumn} NOT IN ('information_schema', 'pg_catalog', 'pg_toast', 'mysql', 'performance_schema', 'sys')"
            : FormatLike(schemaColumn, Schema);
        return $"{schemas} AND {FormatLike(nameColumn, Name)}";
    }

    private static string FormatLike(string column, string pattern) =>
        $"{column} LIKE '{pattern.Replace("_", "!_", StringComparison.Ordinal).Replace('*', '%').Replace('?', '_')}' ESCAPE '!'";

    private static BoundedRegex PatternRegex => field ??= new(
        """\A((?<part>[\w*?-]+|"[\w -]+")\.)?(?<part>[\w*?-]+|"[\w -]+")\z""", RegexOptions.ExplicitCapture);
}
