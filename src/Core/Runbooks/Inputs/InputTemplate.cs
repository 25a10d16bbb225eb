using Cavra.Actors.Runbooks.Model;

namespace Cavra.Actors.Runbooks.Inputs;

/// <summary>
/// A segment of a string that may contain <c>{{inputs.name}}</c>, <c>{{values.name}}</c> or <c>{{steps.id.name}}</c> templates.
/// </summary>
internal abstract record TemplatePart(int Index)
{
    /// <summary>Literal text that is copied unchanged.</summary>
    internal sealed record Literal(int Index, string Text) : TemplatePart(Index);

    /// <summary>A reference to an input, or to an earlier step's output. For an output, the name has the form <c>steps.id.name</c>.</summary>
    internal sealed record Input(int Index, string Name, int Length) : TemplatePart(Index);

    /// <summary>Text that has template syntax but is not a recognized template.</summary>
    internal sealed record Unknown(int Index, string Text) : TemplatePart(Index);
}

/// <summary>
/// Parses <c>{{...}}</c> templates. Braces followed by anything other than a letter, such as <c>{{.Names}}</c> for other tools, are literal
/// text. An unrecognized name is an error, because a misspelled template must not be sent to a host as text.
/// </summary>
internal static class InputTemplate
{
    private const string Open = "{{";
    private const string Close = "}}";

    public static bool HasTemplate(string text) =>
        text.Contains(Open, StringComparison.Ordinal) && Parse(text).Any(p => p is not TemplatePart.Literal);

    /// <summary>Returns the template syntax for a value name, for example <c>{{inputs.name}}</c>.</summary>
    public static string Written(string name) => name.Contains('.', StringComparison.Ordinal) ? $"{{{{{name}}}}}" : $"{{{{inputs.{name}}}}}";

    /// <summary>Rewrites each template in the text to its canonical form, without spaces.</summary>
    public static string Normal(string text) => Rewrite(text, Written);

    /// <summary>Replaces each recognized template in the text.</summary>
    /// <param name="template">Returns the replacement for a value name.</param>
    public static string Rewrite(string text, Func<string, string> template) => !HasTemplate(text) ? text
        : string.Concat(Parse(text).Select(p => p switch
        {
            TemplatePart.Literal literal => literal.Text,
            TemplatePart.Unknown unknown => unknown.Text,
            TemplatePart.Input input => template(input.Name),
            _ => "",
        }));

    /// <summary>Returns the distinct value names that the templates in these strings refer to.</summary>
    public static IEnumerable<string> Names(IEnumerable<string> texts) =>
        texts.SelectMany(Parse).OfType<TemplatePart.Input>().Select(i => i.Name).Distinct(StringComparer.Ordinal);

    public static IReadOnlyList<TemplatePart> Parse(string text)
    {
        var parts = new List<TemplatePart>();
        var start = 0;
        for (var at = text.IndexOf(Open, StringComparison.Ordinal); at >= 0; at = text.IndexOf(Open, at, StringComparison.Ordinal))
        {
            var end = text.IndexOf(Close, at + 2, StringComparison.Ordinal);
            var inner = end < 0 ? text[(at + 2)..] : text[(at + 2)..end];
            if (!StartsWithLetter(inner))
            {
                at += 2;
                continue;
            }

            if (at > start)
                parts.Add(new TemplatePart.Literal(start, text[start..at]));
            var next = end < 0 ? text.Length : end + 2;
            parts.Add(
                end >= 0 && Name(inner) is { } name ? new TemplatePart.Input(at, name, next - at) : new TemplatePart.Unknown(at, text[at..next])
            );
            start = at = next;
        }

        if (start < text.Length)
            parts.Add(new TemplatePart.Literal(start, text[start..]));
        return parts;
    }

    private static bool StartsWithLetter(string inner)
    {
        var trimmed = inner.AsSpan().TrimStart(' ');
        return !trimmed.IsEmpty && (char.IsAsciiLetter(trimmed[0]) || trimmed[0] == '_');
    }

    private static string? Name(string inner)
    {
        var words = inner.Trim(' ').Split('.');
        if (!words.All(w => w.Length > 0 && w.All(c => char.IsAsciiLetterOrDigit(c) || c == '_')))
            return null;
        return words switch
        {
            ["inputs", var name] => name,
            ["values", var name] => EnvironmentValue.Prefix + name,
            ["host", _] => string.Join('.', words),
            ["steps", _, _] => string.Join('.', words),
            _ => null,
        };
    }
}
