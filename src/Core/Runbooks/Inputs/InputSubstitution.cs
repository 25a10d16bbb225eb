using Cavra.Actors.Runbooks.Inputs.Places;
using Cavra.Actors.Runbooks.Inputs.Secrets;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.Inputs;

/// <summary>
/// Replaces templates with input values. A value stays one argument, and a list expands to one argument per item. Shell scripts receive
/// values through variables instead (see <see cref="ShellInputBinder"/>).
/// </summary>
public static class InputSubstitution
{
    /// <summary>Returns the command with its templates replaced by input values.</summary>
    public static StepCommand SubstituteInputs(StepCommand command, IReadOnlyDictionary<string, string> values)
    {
        if (command.Shell)
            return command with { Argv = [ShellInputBinder.BindInputs(command.Argv[0], values)] };
        var argv = SubstituteArguments(command.Argv, values);
        var hasSecret = argv.Any(SecretPlaceholder.IsInText)
            && InputTemplateParser.GetReferencedNames(command.Argv).Any(name => SecretPlaceholder.IsFor(name, values[name]));
        return hasSecret ? SecretPlaceholder.ToScript(argv) : command with { Argv = argv };
    }

    /// <summary>Returns each template of a command or script with the quoting that its position needs.</summary>
    internal static List<TemplateOccurrence> ListOccurrences(StepCommand command, IReadOnlyDictionary<string, string> values) => command.Shell
        ? TemplateQuotingAnalyzer.AnalyzeScript(ListInputExpander.ExpandScript(command.Argv[0], values).Script)
        : TemplateQuotingAnalyzer.AnalyzeArguments(ListInputExpander.ExpandArguments(command.Argv, values).Texts);

    /// <summary>
    /// Substitutes values into a program's arguments. If an argument contains code, values are quoted for the interpreter of that code.
    /// </summary>
    private static ImmutableArray<string> SubstituteArguments(ImmutableArray<string> argv, IReadOnlyDictionary<string, string> values)
    {
        if (!argv.Any(InputTemplateParser.HasTemplate))
            return argv;
        var (texts, orderedValues) = ListInputExpander.ExpandArguments(argv, values);
        var places = TemplateQuotingAnalyzer.AnalyzeArguments(texts);
        var next = 0;
        return [.. texts.Select(text => ReplaceTemplates(text, _ => QuoteValue(places[next], orderedValues[next++])))];
    }

    private static string QuoteValue(TemplateOccurrence place, string value) =>
        SecretPlaceholder.IsFor(place.Name, value) ? SecretPlaceholder.Format(place.SecretKey) : place.QuoteValue(value);

    /// <summary>Substitutes input values into each string. A list input expands to one string per item.</summary>
    public static ImmutableArray<string> SubstituteInputs(ImmutableArray<string> texts, IReadOnlyDictionary<string, string> values)
    {
        if (!texts.Any(InputTemplateParser.HasTemplate))
            return texts;
        var (expanded, orderedValues) = ListInputExpander.ExpandArguments(texts, values);
        var next = 0;
        return [.. expanded.Select(text => ReplaceTemplates(text, _ => orderedValues[next++]))];
    }

    /// <summary>Substitutes input values into a string. Substitution is not recursive: a template inside a value is left unchanged.</summary>
    public static string SubstituteInputs(string text, IReadOnlyDictionary<string, string> values) => ReplaceTemplates(text, name => values[name]);

    private static string ReplaceTemplates(string text, Func<string, string> getValue)
    {
        if (!InputTemplateParser.HasTemplate(text))
            return text;
        var result = new StringBuilder();
        foreach (var part in InputTemplateParser.Parse(text))
        {
            result.Append(part switch
            {
                TemplatePart.LiteralText literal => literal.Text,
                TemplatePart.InputReference input => getValue(input.Name),
                TemplatePart.UnknownTemplate unknown => unknown.Text,
                _ => "",
            });
        }

        return result.ToString();
    }
}
