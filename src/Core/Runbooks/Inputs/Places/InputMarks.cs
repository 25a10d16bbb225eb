using Cavra.Actors.CommandAnalysis;

namespace Cavra.Actors.Runbooks.Inputs.Places;

/// <summary>
/// Puts one character of the private use area in place of each template, so that readers of code carry it along like any other text.
/// </summary>
internal static class InputMarks
{
    /// <summary>Most templates in one command.</summary>
    public const int Most = TemplateMark.Last - TemplateMark.First + 1;

    /// <summary>The text with marks; each template is added to <paramref name="places"/>, whose index its mark stands for.</summary>
    public static string Mark(string text, int element, List<TemplatePlace> places)
    {
        if (!InputTemplate.HasTemplate(text))
            return Clean(text);
        return string.Concat(InputTemplate.Parse(text).Select(part =>
        {
            if (part is not TemplatePart.Input input)
                return Clean(part is TemplatePart.Literal literal ? literal.Text : ((TemplatePart.Unknown)part).Text);
            places.Add(new TemplatePlace(input.Name, element));
            return places.Count > Most ? "?" : ((char)(TemplateMark.First + places.Count - 1)).ToString();
        }));
    }

    public static int IndexOf(char mark) => mark - TemplateMark.First;

    /// <summary>Positions of the marks in a text.</summary>
    public static List<int> In(string? text)
    {
        var found = new List<int>();
        for (var i = 0; i < text?.Length; i++)
        {
            if (TemplateMark.Is(text[i]))
                found.Add(i);
        }

        return found;
    }

    /// <summary>The marks of what a word is written as and of what it is computed from.</summary>
    public static IEnumerable<char> Of(ShellWord word) => (word.Text ?? "").Concat(word.Uses ?? "").Where(TemplateMark.Is);

    /// <summary>Private characters of the author's own (icons of some fonts) must not pass for marks.</summary>
    private static string Clean(string text) => text.AsSpan().IndexOfAnyInRange(TemplateMark.First, TemplateMark.Last) < 0 ? text
        : string.Concat(text.Select(c => TemplateMark.Is(c) ? '?' : c));
}
