using Cavra.Actors.CommandAnalysis;

namespace Cavra.Actors.Runbooks.Inputs.Places;

/// <summary>
/// Replaces each template with one Unicode private-use character, so that code parsers treat it as ordinary text and its position can be
/// found afterward.
/// </summary>
internal static class InputMarks
{
    /// <summary>The maximum number of templates in one command.</summary>
    public const int Most = TemplateMark.Last - TemplateMark.First + 1;

    /// <summary>
    /// Replaces each template with a marker character and appends the template to <paramref name="places"/>. The marker encodes the
    /// template's index in that list.
    /// </summary>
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

    /// <summary>Returns the markers in a word's text and in the expressions that the word is computed from.</summary>
    public static IEnumerable<char> Of(ShellWord word) => (word.Text ?? "").Concat(word.Uses ?? "").Where(TemplateMark.Is);

    /// <summary>
    /// Masks private-use characters in the author's text, such as icon font glyphs, so that they are not mistaken for markers.
    /// </summary>
    private static string Clean(string text) => text.AsSpan().IndexOfAnyInRange(TemplateMark.First, TemplateMark.Last) < 0 ? text
        : string.Concat(text.Select(c => TemplateMark.Is(c) ? '?' : c));
}
