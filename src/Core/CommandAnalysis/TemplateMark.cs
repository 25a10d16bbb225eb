namespace Cavra.Actors.CommandAnalysis;

/// <summary>Unicode private use characters that replace templates during parsing. Parsers pass them through like ordinary letters.</summary>
internal static class TemplateMark
{
    public const char First = '\uE000';
    public const char Last = '\uF8FF';

    public static bool Is(char c) => c is >= First and <= Last;

    /// <summary>Returns only the marker characters of a text.</summary>
    public static string In(string? text) => text is null || text.AsSpan().IndexOfAnyInRange(First, Last) < 0 ? "" : string.Concat(text.Where(Is));
}
