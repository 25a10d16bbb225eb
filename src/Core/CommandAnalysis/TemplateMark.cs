namespace Cavra.Actors.CommandAnalysis;

/// <summary>Characters of the private use area that stand for templates while a text is read; the readers carry them along like letters.</summary>
internal static class TemplateMark
{
    public const char First = '\uE000';
    public const char Last = '\uF8FF';

    public static bool Is(char c) => c is >= First and <= Last;

    /// <summary>Only the marks of a text.</summary>
    public static string In(string? text) => text is null || text.AsSpan().IndexOfAnyInRange(First, Last) < 0 ? "" : string.Concat(text.Where(Is));
}
