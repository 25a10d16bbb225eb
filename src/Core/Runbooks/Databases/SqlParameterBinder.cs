using Cavra.Actors.Runbooks.Inputs;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.Databases;

/// <summary>Turns the templates in a step's SQL into parameters. No value ever becomes part of the text.</summary>
internal static class SqlParameterBinder
{
    private const string ListTablesSql = "SELECT table_schema, table_name, table_type FROM information_schema.tables "
        + "WHERE table_schema NOT IN ('information_schema', 'pg_catalog', 'mysql', 'performance_schema', 'sys') ORDER BY 1, 2";

    private const string ListColumnsSql = "SELECT table_schema, column_name, data_type, is_nullable, column_default FROM information_schema.columns "
        + "WHERE table_name = $1 ORDER BY table_schema, ordinal_position";

    /// <summary>Returns the SQL with <c>$1</c> to <c>$n</c>, followed by their values.</summary>
    /// <param name="getValues">Returns the value of a template's name, or the items of a list.</param>
    public static StepCommand Bind(string sql, Func<string, IEnumerable<string>> getValues)
    {
        if (TranslateClientCommand(sql) is { } translated)
            return translated;
        var text = new StringBuilder();
        var values = new List<string>();
        var copied = 0;
        foreach (var input in InputTemplateParser.Parse(sql).OfType<TemplatePart.InputReference>())
        {
            var end = input.Index + input.Length;
            // Authors often quote a template as they would quote its value.
            var quotes = sql.AsSpan(copied..input.Index).EndsWith('\'') && sql.AsSpan(end).StartsWith('\'') ? 1 : 0;
            var first = values.Count + 1;
            values.AddRange(getValues(input.Name));
            text.Append(sql[copied..(input.Index - quotes)]);
            text.AppendJoin(", ", Enumerable.Range(first, values.Count - first + 1).Select(n => "$" + n.ToString(CultureInfo.InvariantCulture)));
            copied = end + quotes;
        }

        return new() { Argv = [text.Append(sql[copied..]).ToString().Trim(), .. values] };
    }

    /// <summary>Translates the backslash commands that have a portable query.</summary>
    public static StepCommand? TranslateClientCommand(string sql) => sql.Trim().TrimEnd(';').Split(' ') switch
    {
        [@"\d" or @"\dt" or @"\d+" or @"\dt+"] => new() { Argv = [ListTablesSql] },
        [@"\d" or @"\d+", var table] when table.All(c => char.IsLetterOrDigit(c) || c is '_' or '.') =>
            new() { Argv = [ListColumnsSql, table.Split('.')[^1]] },
        _ => null,
    };
}
