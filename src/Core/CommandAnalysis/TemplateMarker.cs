namespace Cavra.Actors.CommandAnalysis;

/// <summary>Unicode private use characters that replace templates during parsing. Parsers pass them through like ordinary letters.</summary>
internal static class TemplateMarker
{
    public const char First = '\uE000';
    public const char Last = '\uF8FF';

    public static bool IsMarker(char c) => c is >= First and <= Last;

    /// <summary>Returns only the marker characters of a text.</summary>
    public static string ExtractMarkers(string? text) =>
        text is null || text.AsSpan().IndexOfAnyInRange(First, Last) < 0 ? "" : string.Concat(text.Where(IsMarker));
}
