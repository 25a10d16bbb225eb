using Cavra.Actors.CommandAnalysis;

namespace Cavra.Actors.Runbooks.Inputs.Places;

/// <summary>
/// Replaces each template with one Unicode private-use character, so that code parsers treat it as ordinary text and its position can be
/// found afterward.
/// </summary>
internal static class TemplateMarkerEncoder
{
    /// <summary>The maximum number of templates in one command.</summary>
    public const int MaxTemplates = TemplateMarker.Last - TemplateMarker.First + 1;

    /// <summary>
    /// Replaces each template with a marker character and appends the template to <paramref name="places"/>. The marker encodes the
    /// template's index in that list.
    /// </summary>
    public static string ReplaceWithMarkers(string text, int argumentIndex, List<TemplateOccurrence> places)
    {
        if (!InputTemplateParser.HasTemplate(text))
            return MaskPrivateUseCharacters(text);
        return string.Concat(InputTemplateParser.Parse(text).Select(part =>
        {
            if (part is not TemplatePart.InputReference input)
                return MaskPrivateUseCharacters(part is TemplatePart.LiteralText literal ? literal.Text : ((TemplatePart.UnknownTemplate)part).Text);
            places.Add(new TemplateOccurrence(input.Name, argumentIndex));
            return places.Count > MaxTemplates ? "?" : ((char)(TemplateMarker.First + places.Count - 1)).ToString();
        }));
    }

    public static int GetTemplateIndex(char mark) => mark - TemplateMarker.First;

    public static List<int> FindMarkerPositions(string? text)
    {
        var positions = new List<int>();
        for (var i = 0; i < text?.Length; i++)
        {
            if (TemplateMarker.IsMarker(text[i]))
                positions.Add(i);
        }

        return positions;
    }

    /// <summary>Returns the markers in a word's text and in the expressions that the word is computed from.</summary>
    public static IEnumerable<char> GetMarkers(ShellWord word) => (word.Text ?? "").Concat(word.Dependencies ?? "").Where(TemplateMarker.IsMarker);

    /// <summary>
    /// Masks private-use characters in the author's text, such as icon font glyphs, so that they are not mistaken for markers.
    /// </summary>
    private static string MaskPrivateUseCharacters(string text) =>
        text.AsSpan().IndexOfAnyInRange(TemplateMarker.First, TemplateMarker.Last) < 0 ? text
        : string.Concat(text.Select(c => TemplateMarker.IsMarker(c) ? '?' : c));
}
