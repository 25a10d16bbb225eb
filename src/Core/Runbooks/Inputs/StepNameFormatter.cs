using Cavra.Actors.Runbooks.StepData;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.Inputs;

/// <summary>
/// Substitutes inputs into the step names shown in lists, approvals and events. Templates that refer to outputs of earlier steps are left
/// unchanged until those outputs are known.
/// </summary>
internal static class StepNameFormatter
{
    private const int MaxNameLength = 200;

    /// <summary>Returns the step name on one line, with inputs substituted. Returns the original name if the result is empty.</summary>
    public static string SubstituteInputs(string template, InputValidationResult inputs) =>
        FormatName(template, name => GetDisplayValue(name, inputs));

    public static bool ReferencesStepOutputs(string name) =>
        InputTemplateParser.GetReferencedNames([name]).Any(StepOutputSubstitution.IsStepOutputReference);

    /// <summary>Substitutes the outputs of earlier steps into the step name.</summary>
    public static string SubstituteStepOutputs(string name, ImmutableArray<NamedValue> values) =>
        FormatName(name, reference => values.IsDefault ? null : values.FirstOrDefault(v => v.Name == reference)?.Value);

    private static string FormatName(string template, Func<string, string?> getValue)
    {
        if (!InputTemplateParser.HasTemplate(template)) return template;
        var name = new StringBuilder();
        foreach (var part in InputTemplateParser.Parse(template))
        {
            name.Append(part switch
            {
                TemplatePart.LiteralText literal => literal.Text,
                TemplatePart.InputReference input => getValue(input.Name) ?? template.Substring(input.Index, input.Length),
                TemplatePart.UnknownTemplate unknown => unknown.Text,
                _ => "",
            });
        }

        var line = string.Join(' ', name.ToString().Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries));
        if (line.Length == 0) return template;
        return line.Length <= MaxNameLength
            ? line
            : line[..(char.IsHighSurrogate(line[MaxNameLength - 2]) ? MaxNameLength - 2 : MaxNameLength - 1)] + "\u2026";
    }

    private static string? GetDisplayValue(string input, InputValidationResult inputs)
    {
        if (!inputs.Values.TryGetValue(input, out var value))
            return null;
        if (inputs.Secrets.ContainsKey(input))
            return "***";
        var file = inputs.Files.FirstOrDefault(f => f.Input == input);
        if (file is not null) return file.Name;
        return ListInputExpander.IsList(input, inputs.Values) ? string.Join(", ", ListInputExpander.ParseItems(value)!) : value;
    }
}
