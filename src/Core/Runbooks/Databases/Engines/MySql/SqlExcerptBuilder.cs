using Cavra.Actors.CommandAnalysis.Sql;
using Cavra.Actors.Runbooks.StepConnectors.Sql;

namespace Cavra.Actors.Runbooks.Databases.Engines.MySql;

/// <summary>Builds a MySQL statement from parts of another, and keeps the values of their parameters.</summary>
public sealed class SqlExcerptBuilder
{
    private readonly SqlStatement _source;
    private readonly List<int> _placeholders;
    private readonly List<int> _used = [];
    private readonly StringBuilder _text = new();

    public SqlExcerptBuilder(SqlStatement source)
    {
        var tokens = SqlTokenizer.Tokenize(source.Text, SqlDialect.MySql);
        _source = source;
        _placeholders = [.. tokens.Items.Zip(tokens.Ranges).Where(pair => IsPlaceholder(pair.First)).Select(pair => pair.Second.Start.Value)];
    }

    public SqlExcerptBuilder Append(string sql)
    {
        _text.Append(sql);
        return this;
    }

    public SqlExcerptBuilder Append(Range part)
    {
        _used.AddRange(Enumerable.Range(0, Math.Min(_placeholders.Count, _source.Values.Length))
            .Where(index => _placeholders[index] >= part.Start.Value && _placeholders[index] < part.End.Value));
        return Append(_source.Text[part]);
    }

    public SqlStatement Build() => new(_text.ToString(), [.. _used.Select(index => _source.Values[index])])
    {
        Types = _source.Types.IsEmpty ? [] : [.. _used.Select(index => _source.Types[index])],
    };

    private static bool IsPlaceholder(SqlToken token) => token is { Kind: SqlTokenKind.Value, Text: "?" };
}
