using Cavra.Actors.Runbooks.Databases;
using Cavra.Actors.Runbooks.Databases.Engines;

namespace Cavra.Actors.WorkerAgent.Databases.Checks;

/// <summary>Finds the views of <c>information_schema</c> that a statement reads, and its filters.</summary>
/// <param name="isCatalogSelected">Whether the script has made that schema its default.</param>
internal sealed class CatalogRead(string statement, SqlEngine engine, bool isCatalogSelected)
{
    /// <summary>The value of <see cref="Schema"/> for a call such as <c>database()</c> or <c>current_schema()</c>.</summary>
    internal const string CurrentSchema = "";

    private const string Prefix = "information_schema.";

    private readonly SqlTerms _terms = new(statement, engine);

    /// <summary>The statement's terms in lowercase, with their names unquoted.</summary>
    internal string[] Words => field ??= [.. _terms.Words.Select(word => string.Concat(word.Split('`', '"')))];

    internal bool SelectsCatalog => Words is ["use", "information_schema"];

    /// <summary>The one schema that the statement's conditions name, or null if it can list any.</summary>
    internal string? Schema => FindValue(column => column == "schema_name" || column.EndsWith("_schema", StringComparison.Ordinal));

    /// <summary>The one table that the statement's conditions name, or null if it can list any.</summary>
    internal string? Table => FindValue(column => column == "table_name");

    internal IEnumerable<string> ListViews()
    {
        foreach (var (index, word) in Words.Index())
        {
            if (word.StartsWith(Prefix, StringComparison.Ordinal))
                yield return word[Prefix.Length..].Split('.')[0];
            else if (isCatalogSelected && index > 0 && Words[index - 1] is "from" or "join")
                yield return word;
        }
    }

    /// <summary>Returns the text of the string literal at a position, or null if there is none.</summary>
    internal string? ReadLiteral(int position) =>
        _terms.Sources.ElementAtOrDefault(position) is ['\'' or '"', .. var text, '\'' or '"'] && text.Length > 0 ? text : null;

    private string? FindValue(Func<string, bool> isColumn)
    {
        var values = Words.Index().Where(term => isColumn(term.Item.Split('.')[^1])).Select(term => ReadComparedValue(term.Index + 1));
        return values.OfType<string>().Distinct(StringComparer.Ordinal).ToList() is [var only] ? only : null;
    }

    private string? ReadComparedValue(int position) => Words.AsSpan(position) switch
    {
        ["=", "database" or "schema" or "current_schema", ..] => CurrentSchema,
        ["=", ..] => ReadLiteral(position + 1),
        ["like", var pattern, ..] when !pattern.Contains('%', StringComparison.Ordinal) => ReadLiteral(position + 1),
        ["in", "(", _, ")", ..] => ReadLiteral(position + 2),
        _ => null,
    };
}
