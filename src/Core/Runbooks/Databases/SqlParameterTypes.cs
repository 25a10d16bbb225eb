using System.Text.RegularExpressions;
using Cavra.Actors.CommandAnalysis.Sql;
using Cavra.Actors.Runbooks.Databases.Engines;
using Cavra.Actors.Runbooks.Inputs;
using Cavra.Actors.Runbooks.StepConnectors.Sql;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.Databases;

/// <summary>
/// Carries an input's declared type to the worker as a comment after its placeholder, such as <c>$1/*:boolean*/</c>. The type is thus part of
/// the approved command and its digest.
/// </summary>
public static class SqlParameterTypes
{
    private static readonly Dictionary<InputType, string> Markers = new()
    {
        [InputType.Integer] = "/*:integer*/",
        [InputType.Number] = "/*:number*/",
        [InputType.Boolean] = "/*:boolean*/",
    };

    /// <summary>Removes the types from a statement, for display only. They stay if another comment could then seem to end elsewhere.</summary>
    public static string HideMarkers(string text)
    {
        var hidden = DisplayedMarkerRegex.Replace(text, "");
        return hidden.Contains("/*", StringComparison.Ordinal) ? text : hidden;
    }

    /// <summary>Removes the types from a command that is displayed as text, if it is SQL with values or templates, and no script.</summary>
    public static string HideMarkersInText(string text) =>
        text.Contains("\n-- $1 = '", StringComparison.Ordinal) || text.Contains("}}/*:", StringComparison.Ordinal) ? HideMarkers(text) : text;

    /// <summary>Formats a displayed command without the types.</summary>
    public static string FormatWithoutMarkers(StepCommand command) =>
        command.Shell ? HideMarkersInText(command.Argv[0]) : new StepCommand { Argv = [.. command.Argv.Select(HideMarkers)] }.ToString();

    internal static bool HasMarkers(PlannedStep step) =>
        new[] { step.Command, step.Rollback?.Command, step.Preview?.Command }.Any(command => command?.Argv.Any(HasMarkers) == true);

    /// <summary>Marks the templates in a database step's SQL. A quoted template stays text.</summary>
    internal static string MarkTemplates(string sql, SqlEngine engine, Func<string, InputType> getType)
    {
        var marked = new StringBuilder(sql);
        foreach (var input in InputTemplateParser.Parse(sql).OfType<TemplatePart.InputReference>().Reverse())
        {
            var type = getType(input.Name);
            var before = sql.AsSpan(0, input.Index);
            var after = sql.AsSpan(input.Index + input.Length);
            var isQuoted = before.EndsWith('\'') && after.StartsWith('\'');
            if (!isQuoted && !engine.Scripts.InfersType(type, before, after))
                marked.Insert(input.Index + input.Length, Markers.GetValueOrDefault(type));
        }

        return marked.ToString();
    }

    /// <summary>Marks the placeholders of a <c>connector: sql</c> step. Lists must already be expanded to one template per item.</summary>
    internal static string MarkPlaceholders(SqlStatement statement, SqlEngine engine, Func<string, InputType> getType) =>
        AppendToPlaceholders(statement.Text, engine, index =>
        {
            var parts = InputTemplateParser.Parse(statement.Values.ElementAtOrDefault(index) ?? "");
            return parts is [TemplatePart.InputReference input] ? Markers.GetValueOrDefault(getType(input.Name), "") : "";
        });

    /// <summary>Moves the markers from a statement's text to its <see cref="SqlStatement.Types"/>.</summary>
    internal static SqlStatement ReadMarkers(SqlStatement statement, SqlEngine engine)
    {
        if (!HasMarkers(statement.Text))
            return statement;
        var text = new StringBuilder();
        var types = new List<InputType>();
        var copied = 0;
        foreach (var end in FindPlaceholderEnds(statement.Text, engine).Take(statement.Values.Length))
        {
            var marker = Markers.FirstOrDefault(pair => statement.Text.AsSpan(end).StartsWith(pair.Value), new(InputType.String, ""));
            types.Add(marker.Key);
            text.Append(statement.Text[copied..end]);
            copied = end + marker.Value.Length;
        }

        return statement with { Text = text.Append(statement.Text[copied..]).ToString(), Types = [.. types] };
    }

    private static bool HasMarkers(string text) => Markers.Values.Any(marker => text.Contains(marker, StringComparison.Ordinal));

    internal static string AppendToPlaceholders(string sql, SqlEngine engine, Func<int, string> getSuffix)
    {
        var text = new StringBuilder(sql);
        foreach (var (index, end) in FindPlaceholderEnds(sql, engine).Index().Reverse())
            text.Insert(end, getSuffix(index));
        return text.ToString();
    }

    internal static IEnumerable<int> FindPlaceholderEnds(string sql, SqlEngine engine)
    {
        var tokens = SqlTokenizer.Tokenize(sql, engine.Dialect);
        return tokens.Items.Zip(tokens.Ranges)
            .Where(pair => pair.First is { Kind: SqlTokenKind.Value, Text: ['$' or '?', ..] })
            .Select(pair => pair.Second.End.Value);
    }

    private static BoundedRegex DisplayedMarkerRegex => field ??= new(
        @"(?<=\$[0-9]+|\?|\}\})/\*:(integer|number|boolean)\*/(?=[\s,;)+*/%<>=:|-]|$)", RegexOptions.ExplicitCapture);
}
