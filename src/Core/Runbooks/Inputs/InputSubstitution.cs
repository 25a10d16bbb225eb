using Cavra.Actors.Runbooks.Inputs.Places;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.Inputs;

/// <summary>
/// Replaces templates with input values. A value stays one argument, and a list expands to one argument per item. Shell scripts receive
/// values through variables instead (see <see cref="ShellInputs"/>).
/// </summary>
public static class InputSubstitution
{
    /// <summary>Returns the command with its templates replaced by input values.</summary>
    public static StepCommand Fill(StepCommand command, IReadOnlyDictionary<string, string> values) => command.Shell
        ? command with { Argv = [ShellInputs.Fill(command.Argv[0], values)] }
        : command with { Argv = FillArguments(command.Argv, values) };

    /// <summary>
    /// Substitutes values into a program's arguments. If an argument contains code, values are quoted for the interpreter of that code.
    /// </summary>
    private static ImmutableArray<string> FillArguments(ImmutableArray<string> argv, IReadOnlyDictionary<string, string> values)
    {
        if (!argv.Any(InputTemplate.HasTemplate))
            return argv;
        var (texts, given) = ListInputs.Expand(argv, values);
        var places = InputPlaces.OfArguments(texts);
        var next = 0;
        return [.. texts.Select(text => Fill(text, _ => places[next].Write(given[next++])))];
    }

    /// <summary>Substitutes input values into each string. A list input expands to one string per item.</summary>
    public static ImmutableArray<string> Fill(ImmutableArray<string> texts, IReadOnlyDictionary<string, string> values)
    {
        if (!texts.Any(InputTemplate.HasTemplate))
            return texts;
        var (expanded, given) = ListInputs.Expand(texts, values);
        var next = 0;
        return [.. expanded.Select(text => Fill(text, _ => given[next++]))];
    }

    /// <summary>Substitutes input values into a string. Substitution is not recursive: a template inside a value is left unchanged.</summary>
    public static string Fill(string text, IReadOnlyDictionary<string, string> values) => Fill(text, name => values[name]);

    private static string Fill(string text, Func<string, string> value)
    {
        if (!InputTemplate.HasTemplate(text))
            return text;
        var filled = new StringBuilder();
        foreach (var part in InputTemplate.Parse(text))
        {
            filled.Append(part switch
            {
                TemplatePart.Literal literal => literal.Text,
                TemplatePart.Input input => value(input.Name),
                TemplatePart.Unknown unknown => unknown.Text,
                _ => "",
            });
        }

        return filled.ToString();
    }
}
