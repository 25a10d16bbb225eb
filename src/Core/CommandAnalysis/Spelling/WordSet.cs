using System.Collections.Frozen;

namespace Cavra.Actors.CommandAnalysis.Spelling;

internal static class WordSet
{
    /// <summary>Creates a set from words that are separated by white space.</summary>
    public static FrozenSet<string> FromText(string text) =>
        text.Split([' ', '\r', '\n'], StringSplitOptions.RemoveEmptyEntries).ToFrozenSet(StringComparer.Ordinal);
}
