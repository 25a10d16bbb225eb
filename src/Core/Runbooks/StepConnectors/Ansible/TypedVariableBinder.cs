using System.Text.RegularExpressions;
using Cavra.Actors.Runbooks.Inputs;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.StepConnectors.Ansible;

/// <summary>
/// Passes Boolean and numeric inputs to a playbook with their types. Ansible reads <c>-e wipe=false</c> as a string, which conditions treat
/// as true.
/// </summary>
internal static partial class TypedVariableBinder
{
    /// <summary>
    /// Follows each <c>-e NAME={{inputs.X}}</c> of such an input with the same variable as JSON, which overrides it. The original argument
    /// stays, because policy rules may match it.
    /// </summary>
    public static StepCommand AddTypedVariables(StepCommand command, ImmutableArray<InputDeclaration> inputs)
    {
        const string Option = "--extra-vars";
        var argv = ImmutableArray.CreateBuilder<string>();
        foreach (var (index, word) in command.Argv.Index())
        {
            argv.Add(word);
            var variable = index > 0 && command.Argv[index - 1] is "-e" or Option ? word
                : word.StartsWith(Option + "=", StringComparison.Ordinal) ? word[(Option.Length + 1)..]
                : "";
            if (variable.Split('=', 2) is [[not ('{' or '@'), ..] name, var value] && !InputTemplateParser.HasTemplate(name)
                && InputTemplateParser.Parse(value) is [TemplatePart.InputReference reference]
                && inputs.Any(input => input.Name == reference.Name && input.Type is InputType.Boolean or InputType.Integer or InputType.Number))
                argv.AddRange("-e", $"{{{AnsibleVariableFormatter.QuoteString(name)}: {value}}}");
        }

        return argv.Count == command.Argv.Length ? command : command with { Argv = argv.ToImmutable() };
    }

    /// <summary>
    /// Substitutes a value into <c>{"NAME": {{inputs.X}}}</c> if JSON does not allow the value as written, such as <c>007</c> or the empty
    /// string of an omitted input. Returns null in any other case.
    /// </summary>
    public static string? SubstituteNonJsonValue(string argument, IReadOnlyDictionary<string, string> values)
    {
        if (InputTemplateParser.Parse(argument)
                is not [TemplatePart.LiteralText start, TemplatePart.InputReference reference, TemplatePart.LiteralText { Text: "}" }]
            || !ObjectStartRegex().IsMatch(start.Text) || AnsibleVariableFormatter.ValidateJson(values[reference.Name]) is null)
            return null;
        var value = values[reference.Name];
        var json = long.TryParse(value, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var integer)
            ? integer.ToString(CultureInfo.InvariantCulture)
            : SafeInputClassifier.IsNumber(value) ? JsonSerializer.Serialize(double.Parse(value, CultureInfo.InvariantCulture))
            : AnsibleVariableFormatter.QuoteString(value);
        return start.Text + json + "}";
    }

    [GeneratedRegex("""\A\{"[^"\\]+": \z""", RegexOptions.None, Timeout.Infinite)]
    private static partial Regex ObjectStartRegex();
}
