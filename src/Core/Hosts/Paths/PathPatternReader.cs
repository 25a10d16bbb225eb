using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.CommandAnalysis.Proof;

namespace Cavra.Actors.Hosts.Paths;

/// <summary>
/// Reads paths that only a host can complete. They start with <c>/</c>, <c>.</c> (where commands start), <c>~</c> (the login user's home) or
/// <c>~USER</c>, and every wildcard character in them is a wildcard.
/// </summary>
internal static class PathPatternReader
{
    public const string StartDirectory = ".";

    private const string SpecialCharacters = "*?[\\";

    public static bool HasWildcard(string path) => path.AsSpan().ContainsAny("*?[");

    /// <summary>Returns null if the word has any other unknown part.</summary>
    public static string? ReadPattern(UnexpandedWord word, Func<UnexpandedWord, ShellWord> expandConstant)
    {
        var text = new StringBuilder();
        foreach (var piece in word.Pieces)
        {
            var isHome = piece is { Kind: ShellWordPieceKind.Unknown, Symbol: "~" }
                or { Kind: ShellWordPieceKind.Variable, Text: "HOME", IsAssigned: false };
            if (isHome && text.Length == 0)
                text.Append('~');
            else if (piece is { Kind: ShellWordPieceKind.Pattern, Symbol: not null })
                text.Append(piece.Symbol);
            else if (expandConstant(new([piece])) is { Dynamic: false } constant && IsPlain(constant.Text, text))
                text.Append(constant.Text);
            else
                return null;
        }

        var pattern = text.ToString();
        var hasOtherBrackets = PortableBracketRegex.Replace(pattern, "").Contains('[', StringComparison.Ordinal);
        return hasOtherBrackets ? null : pattern;
    }

    /// <param name="account">The user of the shell that expands the pattern, or null for the login user.</param>
    public static ShellWord ToWord(string pattern, string? account)
    {
        if (pattern is ['~', .. var rest])
            pattern = $"~{account}{rest}";
        return new(pattern) { IsPattern = true };
    }

    /// <summary>Returns null if the word cannot be written as such a path.</summary>
    public static string? ToPath(ShellWord word, string? directory)
    {
        if (!word.IsPattern && word.Text.AsSpan().ContainsAny(SpecialCharacters))
            return null;
        var path = word.Text;
        if (!path.StartsWith('/') && !(word.IsPattern && path.StartsWith('~')))
        {
            if (directory is null || directory.AsSpan().ContainsAny(SpecialCharacters))
                return null;
            path = $"{directory}/{path}";
        }

        var start = path.Split('/')[0];
        var firstWildcard = path.AsSpan().IndexOfAny("*?[");
        if (firstWildcard >= 0 && HostPaths.HasParent(path[firstWildcard..]))
            return null;
        if (HasWildcard(start) || HostPaths.NormalizeOperand("/" + path[start.Length..]) is not { } rest)
            return null;
        return start.Length > 0 && rest == "/" ? start : start + rest;
    }

    private static bool IsPlain(string text, StringBuilder before)
    {
        if (text.AsSpan().ContainsAny(SpecialCharacters) || (before.Length == 0 && text.StartsWith('~')))
            return false;
        return text is "" or ['/', ..] || !before.Equals("~".AsSpan());
    }

    // Shells and locales disagree about ^, classes and ranges of letters.
    private static BoundedRegex PortableBracketRegex => field ??= new(@"\[!?(?:[0-9]-[0-9]|[A-Za-z0-9._])+\]");
}
