using Cavra.Actors.Runbooks.Inputs;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.Databases;

/// <summary>Turns the templates in a step's SQL into parameters. No value ever becomes part of the text.</summary>
internal static class SqlParameterBinder
{
    /// <summary>Returns the SQL with <c>$1</c> to <c>$n</c>, followed by their values.</summary>
    /// <param name="getValues">Returns the value of a template's name, or the items of a list.</param>
    public static StepCommand Bind(string sql, Func<string, IEnumerable<string>> getValues)
    {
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
}
