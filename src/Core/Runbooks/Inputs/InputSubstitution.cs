using Cavra.Actors.Runbooks.Inputs.Places;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.Inputs;

/// <summary>
/// Puts input values in place of templates. Each value is one argument, and a list as many as it has items; a script keeps its text (see
/// <c>ShellInputs</c>).
/// </summary>
public static class InputSubstitution
{
    /// <summary>The command with values in place.</summary>
    public static StepCommand Fill(StepCommand command, IReadOnlyDictionary<string, string> values) => command.Shell
        ? command with { Argv = [ShellInputs.Fill(command.Argv[0], values)] }
        : command with { Argv = FillArguments(command.Argv, values) };

    /// <summary>The arguments of a program; where one holds code, values are quoted for whatever reads it.</summary>
    private static ImmutableArray<string> FillArguments(ImmutableArray<string> argv, IReadOnlyDictionary<string, string> values)
    {
        if (!argv.Any(InputTemplate.HasTemplate))
            return argv;
        var (texts, given) = ListInputs.Expand(argv, values);
        var places = InputPlaces.OfArguments(texts);
        var next = 0;
        return [.. texts.Select(text => Fill(text, _ => places[next].Write(given[next++])))];
    }

    /// <summary>Every text with values in place; as many as before, but for lists, whose items have a place each.</summary>
    public static ImmutableArray<string> Fill(ImmutableArray<string> texts, IReadOnlyDictionary<string, string> values)
    {
        if (!texts.Any(InputTemplate.HasTemplate))
            return texts;
        var (expanded, given) = ListInputs.Expand(texts, values);
        var next = 0;
        return [.. expanded.Select(text => Fill(text, _ => given[next++]))];
    }

    /// <summary>One text with values in place. Values are not looked at again: a value that holds a template stays as it is.</summary>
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
