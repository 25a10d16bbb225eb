using Cavra.Actors.CommandAnalysis.Sql;
using Cavra.Actors.Runbooks.Databases.Engines;

namespace Cavra.Actors.Runbooks.Databases;

/// <summary>The keywords, names and symbols of SQL. A qualified name is one term, and quoted text keeps its quotes.</summary>
public sealed class SqlTerms
{
    private readonly List<string> _sources = [];
    private readonly List<Index> _starts = [];
    private readonly string _sql;

    public SqlTerms(string sql, SqlEngine engine)
    {
        _sql = sql;
        var tokens = SqlTokenizer.Tokenize(sql, engine.Dialect);
        foreach (var (index, token) in tokens.Items.Index())
        {
            var source = token.Matches(";") ? ";" : sql[tokens.Ranges[index]];
            if (index > 0 && (token.Matches(".") || (token.IsName && tokens.Items[index - 1].Matches("."))))
            {
                _sources[^1] += source;
                continue;
            }

            _sources.Add(source);
            _starts.Add(tokens.Ranges[index].Start);
        }

        Words = [.. _sources.Select(source => source.ToLowerInvariant())];
        IsAmbiguous = tokens.IsAmbiguous;
    }

    /// <summary>The terms in lowercase.</summary>
    public ImmutableArray<string> Words { get; }

    /// <summary>The terms as written.</summary>
    public IReadOnlyList<string> Sources => _sources;

    /// <summary>Whether a server can disagree about where strings and comments end.</summary>
    public bool IsAmbiguous { get; }

    /// <summary>Returns the SQL from the term at a position.</summary>
    public string GetTextFrom(int position) => _sql[_starts[position]..];

    /// <summary>Returns the names, as written, of the comma-separated list at a position. Anything in parentheses is skipped.</summary>
    /// <param name="modifiers">The keywords that can precede a name.</param>
    public IEnumerable<string> ListNames(int start, params string[] modifiers)
    {
        var depth = 0;
        var expectsName = true;
        foreach (var (word, source) in Words.Zip(_sources).Skip(start))
        {
            if (word is "(" or ")")
                depth += word == "(" ? 1 : -1;
            if (depth > 0 || word == ")" || modifiers.Contains(word))
                continue;
            if (expectsName)
                yield return source;
            expectsName = word == ",";
        }
    }
}
