using Cavra.Actors.Runbooks.Model;

namespace Cavra.Actors.Runbooks.Inputs;

/// <summary>
/// A segment of a string that may contain <c>{{inputs.name}}</c>, <c>{{values.name}}</c> or <c>{{steps.id.name}}</c> templates.
/// </summary>
internal abstract record TemplatePart(int Index)
{
    /// <summary>Literal text that is copied unchanged.</summary>
    internal sealed record LiteralText(int Index, string Text) : TemplatePart(Index);

    /// <summary>A reference to an input, or to an earlier step's output. For an output, the name has the form <c>steps.id.name</c>.</summary>
    internal sealed record InputReference(int Index, string Name, int Length) : TemplatePart(Index);

    /// <summary>Text that has template syntax but is not a recognized template.</summary>
    internal sealed record UnknownTemplate(int Index, string Text) : TemplatePart(Index);
}

/// <summary>
/// Parses <c>{{...}}</c> templates. Go templates for other tools, such as <c>{{.Names}}</c> and <c>{{end}}</c>, are literal text.
/// An unrecognized name is an error, because a misspelled template must not be sent to a host as text.
/// </summary>
internal static class InputTemplateParser
{
    private const string OpenDelimiter = "{{";
    private const string CloseDelimiter = "}}";

    public static bool HasTemplate(string text) =>
        text.Contains(OpenDelimiter, StringComparison.Ordinal) && Parse(text).Any(p => p is not TemplatePart.LiteralText);

    /// <summary>Returns the template syntax for a value name, for example <c>{{inputs.name}}</c>.</summary>
    public static string FormatTemplate(string name) => name.Contains('.', StringComparison.Ordinal) ? $"{{{{{name}}}}}" : $"{{{{inputs.{name}}}}}";

    /// <summary>Rewrites each template in the text to its canonical form, without spaces.</summary>
    public static string NormalizeTemplates(string text) => ReplaceTemplates(text, FormatTemplate);

    /// <summary>Replaces each recognized template in the text.</summary>
    /// <param name="getReplacement">Returns the replacement for a value name.</param>
    public static string ReplaceTemplates(string text, Func<string, string> getReplacement) => !HasTemplate(text) ? text
        : string.Concat(Parse(text).Select(p => p switch
        {
            TemplatePart.LiteralText literal => literal.Text,
            TemplatePart.UnknownTemplate unknown => unknown.Text,
            TemplatePart.InputReference input => getReplacement(input.Name),
            _ => "",
        }));

    /// <summary>Returns the distinct value names that the templates in these strings refer to.</summary>
    public static IEnumerable<string> GetReferencedNames(IEnumerable<string> texts) =>
        texts.SelectMany(Parse).OfType<TemplatePart.InputReference>().Select(i => i.Name).Distinct(StringComparer.Ordinal);

    public static IReadOnlyList<TemplatePart> Parse(string text)
    {
        var parts = new List<TemplatePart>();
        var start = 0;
        for (var index = text.IndexOf(
            OpenDelimiter, StringComparison.Ordinal); index >= 0; index = text.IndexOf(OpenDelimiter, index, StringComparison.Ordinal))
        {
            var end = text.IndexOf(CloseDelimiter, index + 2, StringComparison.Ordinal);
            var inner = end < 0 ? text[(index + 2)..] : text[(index + 2)..end];
            if (!StartsWithLetter(inner) || IsGoAction(inner))
            {
                index += 2;
                continue;
            }

            if (index > start)
                parts.Add(new TemplatePart.LiteralText(start, text[start..index]));
            var next = end < 0 ? text.Length : end + 2;
            parts.Add(
                end >= 0 && ParseValueName(inner) is { } name
                    ? new TemplatePart.InputReference(index, name, next - index)
                    : new TemplatePart.UnknownTemplate(index, text[index..next])
            );
            start = index = next;
        }

        if (start < text.Length)
            parts.Add(new TemplatePart.LiteralText(start, text[start..]));
        return parts;
    }

    private static bool StartsWithLetter(string inner)
    {
        var trimmed = inner.AsSpan().TrimStart(' ');
        return !trimmed.IsEmpty && (char.IsAsciiLetter(trimmed[0]) || trimmed[0] == '_');
    }

    // A keyword, or a function with an argument that only a Go template would have: a field, a variable, a string or a pipeline.
    private static bool IsGoAction(string inner) => inner.TrimEnd('-').Split(' ', 2, StringSplitOptions.RemoveEmptyEntries) switch
    {
        ["end" or "else" or "break" or "continue" or "println"] or ["range" or "if" or "else" or "with", _] => true,
        [var function, ['.' or '$' or '"' or '(' or '`', ..] or ['\\', '"', ..]] =>
            function is not ("inputs" or "values" or "steps" or "host") && function.All(char.IsAsciiLetterOrDigit),
        _ => false,
    };

    private static string? ParseValueName(string inner)
    {
        var segments = inner.Trim(' ').Split('.');
        if (!segments.All(w => w.Length > 0 && w.All(c => char.IsAsciiLetterOrDigit(c) || c == '_')))
            return null;
        return segments switch
        {
            ["inputs", var name] => name,
            ["values", var name] => EnvironmentValue.InputNamePrefix + name,
            ["host", _] => string.Join('.', segments),
            ["steps", _, _] => string.Join('.', segments),
            _ => null,
        };
    }
}
