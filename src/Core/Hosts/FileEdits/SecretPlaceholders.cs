using System.Text.RegularExpressions;

namespace Cavra.Actors.Hosts.FileEdits;

/// <summary>The numbered texts that stand for a file's secrets during an edit. Each covers a part of one line.</summary>
public static partial class SecretPlaceholders
{
    /// <summary>Matches a placeholder and captures its number, so that splitting a line gives texts and numbers in turn.</summary>
    [GeneratedRegex("<cavra-hidden-(?<number>[1-9][0-9]{0,6})>", RegexOptions.ExplicitCapture, Timeout.Infinite)]
    public static partial Regex Pattern { get; }

    [GeneratedRegex(@"<\W?cavra.?hidden|cavra.?hidden.?[0-9]|<cavra[^<>\s]{0,32}[0-9]>", RegexOptions.IgnoreCase, Timeout.Infinite)]
    private static partial Regex DamagedPattern { get; }

    private static BoundedRegex LastWordPattern => field ??= new(@"(?<word>[\w.-]+)\W*\z", RegexOptions.ExplicitCapture | RegexOptions.RightToLeft);

    internal static string Format(int number) => FormattableString.Invariant($"<cavra-hidden-{number}>");

    /// <summary>Returns why a patch would put a secret where it was not, or null. Removing a placeholder removes its secret.</summary>
    internal static string? FindProblem(FilePatch patch)
    {
        var original = patch.Hunks.SelectMany(hunk => hunk.OldLines).SelectMany(ListUses).CountBy(use => use.Text, StringComparer.Ordinal);
        if (original.FirstOrDefault(entry => entry.Value > 1).Key is { } repeated)
            return $"{repeated} stands for more than one secret";
        return patch.Hunks.Select(FindProblem).FirstOrDefault(problem => problem is not null);
    }

    private static string? FindProblem(PatchHunk hunk)
    {
        var removed = new List<(string Text, string Name)>();
        foreach (var (sign, text, number) in hunk.Lines)
        {
            if (sign == ' ')
                removed.Clear();
            else if (sign == '-')
                removed.AddRange(ListUses(text));
            else if (TakeUses(text, removed) is { } problem)
                return $"line {number}: {problem}. A placeholder stands for a secret. Leave it where it was, or delete it";
        }

        return null;
    }

    private static string? TakeUses(string line, List<(string Text, string Name)> removed)
    {
        if (DamagedPattern.IsMatch(Pattern.Replace(line, "")))
            return "a placeholder was renamed";
        foreach (var use in ListUses(line))
        {
            var index = removed.IndexOf(use);
            if (index < 0)
                return $"{use.Text} was moved, copied or given another name";
            removed.RemoveRange(0, index + 1);
        }

        return null;
    }

    /// <summary>Lists each placeholder with the word before it, which normally names its setting.</summary>
    private static IEnumerable<(string Text, string Name)> ListUses(string line) =>
        Pattern.Matches(line).Select(match => (match.Value, LastWordPattern.Match(line[..match.Index]).Groups["word"].Value));
}
