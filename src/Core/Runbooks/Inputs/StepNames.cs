using Cavra.Actors.Runbooks.StepData;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.Inputs;

/// <summary>
/// Substitutes inputs into the step names shown in lists, approvals and events. Templates that refer to outputs of earlier steps are left
/// unchanged until those outputs are known.
/// </summary>
internal static class StepNames
{
    private const int MaxName = 200;

    /// <summary>Returns the step name on one line, with inputs substituted. Returns the original name if the result is empty.</summary>
    public static string Fill(string written, CheckedInputs given) => Fill(written, name => Shown(name, given));

    public static bool NeedsFound(string name) => InputTemplate.Names([name]).Any(StepTemplates.IsOfStep);

    /// <summary>Substitutes the outputs of earlier steps into the step name.</summary>
    public static string WithFound(string name, ImmutableArray<NamedValue> values) =>
        Fill(name, need => values.IsDefault ? null : values.FirstOrDefault(v => v.Name == need)?.Value);

    private static string Fill(string written, Func<string, string?> value)
    {
        if (!InputTemplate.HasTemplate(written)) return written;
        var name = new StringBuilder();
        foreach (var part in InputTemplate.Parse(written))
        {
            name.Append(part switch
            {
                TemplatePart.Literal literal => literal.Text,
                TemplatePart.Input input => value(input.Name) ?? written.Substring(input.Index, input.Length),
                TemplatePart.Unknown unknown => unknown.Text,
                _ => "",
            });
        }

        var line = string.Join(' ', name.ToString().Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries));
        if (line.Length == 0) return written;
        return line.Length <= MaxName ? line : line[..(char.IsHighSurrogate(line[MaxName - 2]) ? MaxName - 2 : MaxName - 1)] + "\u2026";
    }

    private static string? Shown(string input, CheckedInputs given)
    {
        if (!given.Values.TryGetValue(input, out var value)) return null;
        if (given.Files.FirstOrDefault(f => f.Input == input) is { } file) return file.Name;
        return ListInputs.IsList(input, given.Values) ? string.Join(", ", ListInputs.Read(value)!) : value;
    }
}
