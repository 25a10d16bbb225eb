using System.Text.RegularExpressions;
using Cavra.Actors.CommandAnalysis.Sql;
using Cavra.Actors.Runbooks.Inputs;
using Cavra.Actors.Runbooks.StepConnectors.Sql;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.Databases;

/// <summary>
/// Carries an input's declared type to the worker as a comment after its placeholder, such as <c>$1/*:boolean*/</c>. The type is thus part of
/// the approved command and its digest.
/// </summary>
public static partial class SqlParameterTypes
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

    /// <summary>Casts each typed parameter to the type that PostgreSQL would give its value as a literal.</summary>
    public static SqlStatement AddPostgresCasts(SqlStatement statement)
    {
        var text = AppendToPlaceholders(statement.Text, isPostgres: true, index => statement.Types.ElementAtOrDefault(index) switch
        {
            InputType.String => "",
            _ when statement.Values[index].Length == 0 => "",
            InputType.Boolean => "::boolean ",
            _ when int.TryParse(statement.Values[index], CultureInfo.InvariantCulture, out _) => "::integer ",
            _ when long.TryParse(statement.Values[index], CultureInfo.InvariantCulture, out _) => "::bigint ",
            _ => "::numeric ",
        });
        return statement with { Text = text };
    }

    /// <summary>Casts numbers that the driver must send as text, with which the server would calculate in floating point.</summary>
    public static SqlStatement AddMySqlCasts(SqlStatement statement, int maxLength)
    {
        if (statement.Types.IsEmpty)
            return statement;
        var text = new StringBuilder(statement.Text);
        foreach (var (index, end) in FindPlaceholderEnds(statement.Text, isPostgres: false).Take(statement.Types.Length).Index().Reverse())
        {
            var value = statement.Values[index];
            if (statement.Types[index] == InputType.String || value.Length <= maxLength || value.AsSpan().ContainsAny('e', 'E'))
                continue;
            var scale = value.Split('.') is [_, var fraction] ? fraction.Length : 0;
            text.Insert(end, FormattableString.Invariant($" AS DECIMAL(65, {scale}))")).Insert(end - 1, "CAST(");
        }

        return statement with { Text = text.ToString() };
    }

    internal static bool HasMarkers(PlannedStep step) =>
        new[] { step.Command, step.Rollback?.Command, step.Preview?.Command }.Any(command => command?.Argv.Any(HasMarkers) == true);

    /// <summary>Marks the templates in a database step's SQL. A quoted template stays text.</summary>
    internal static string MarkTemplates(string sql, bool isPostgres, Func<string, InputType> getType)
    {
        var marked = new StringBuilder(sql);
        foreach (var input in InputTemplateParser.Parse(sql).OfType<TemplatePart.InputReference>().Reverse())
        {
            var type = getType(input.Name);
            var before = sql.AsSpan(0, input.Index);
            var after = sql.AsSpan(input.Index + input.Length);
            var isQuoted = before.EndsWith('\'') && after.StartsWith('\'');
            // PostgreSQL takes the type from the column in `id = $1`, so such a step runs correctly on a worker without the capability.
            var isInferred = isPostgres && type != InputType.Number && ComparisonRegex.IsMatch(before) && OperandEndRegex().IsMatch(after);
            if (!isQuoted && !isInferred)
                marked.Insert(input.Index + input.Length, Markers.GetValueOrDefault(type));
        }

        return marked.ToString();
    }

    /// <summary>Marks the <c>?</c> placeholders of a <c>connector: sql</c> step. Lists must already be expanded to one template per item.</summary>
    internal static string MarkMySqlPlaceholders(SqlStatement statement, Func<string, InputType> getType) =>
        AppendToPlaceholders(statement.Text, isPostgres: false, index =>
        {
            var parts = InputTemplateParser.Parse(statement.Values.ElementAtOrDefault(index) ?? "");
            return parts is [TemplatePart.InputReference input] ? Markers.GetValueOrDefault(getType(input.Name), "") : "";
        });

    /// <summary>Moves the markers from a statement's text to its <see cref="SqlStatement.Types"/>.</summary>
    internal static SqlStatement ReadMarkers(SqlStatement statement, bool isPostgres)
    {
        if (!HasMarkers(statement.Text))
            return statement;
        var text = new StringBuilder();
        var types = new List<InputType>();
        var copied = 0;
        foreach (var end in FindPlaceholderEnds(statement.Text, isPostgres).Take(statement.Values.Length))
        {
            var marker = Markers.FirstOrDefault(pair => statement.Text.AsSpan(end).StartsWith(pair.Value), new(InputType.String, ""));
            types.Add(marker.Key);
            text.Append(statement.Text[copied..end]);
            copied = end + marker.Value.Length;
        }

        return statement with { Text = text.Append(statement.Text[copied..]).ToString(), Types = [.. types] };
    }

    private static bool HasMarkers(string text) => Markers.Values.Any(marker => text.Contains(marker, StringComparison.Ordinal));

    private static string AppendToPlaceholders(string sql, bool isPostgres, Func<int, string> getSuffix)
    {
        var text = new StringBuilder(sql);
        foreach (var (index, end) in FindPlaceholderEnds(sql, isPostgres).Index().Reverse())
            text.Insert(end, getSuffix(index));
        return text.ToString();
    }

    private static IEnumerable<int> FindPlaceholderEnds(string sql, bool isPostgres)
    {
        var tokens = SqlTokenizer.Tokenize(sql, SqlScript.GetDialect(isPostgres));
        return tokens.Items.Zip(tokens.Ranges)
            .Where(pair => pair.First is { Kind: SqlTokenKind.Value, Text: ['$' or '?', ..] })
            .Select(pair => pair.Second.End.Value);
    }

    private static BoundedRegex ComparisonRegex => field ??= new(
        """[\w"]\s*([<>!]?=|<>?|>)\s*\z""", RegexOptions.ExplicitCapture | RegexOptions.RightToLeft);

    [GeneratedRegex(@"\A\s*([\w,;)]|\z)", RegexOptions.ExplicitCapture, Timeout.Infinite)]
    private static partial Regex OperandEndRegex();

    private static BoundedRegex DisplayedMarkerRegex => field ??= new(
        @"(?<=\$[0-9]+|\?|\}\})/\*:(integer|number|boolean)\*/(?=[\s,;)+*/%<>=:|-]|$)", RegexOptions.ExplicitCapture);
}
