using System.Text.RegularExpressions;
using Cavra.Actors.Hosts.Diffs;

namespace Cavra.Actors.Hosts.FileEdits;

/// <summary>One hunk of a unified diff.</summary>
/// <param name="OldStart">The number of lines before the hunk in the old file.</param>
/// <param name="Lines">Each line with its line break, and its number in the new file.</param>
public sealed record PatchHunk(int OldStart, int NewStart, ImmutableArray<(char Sign, string Text, int Number)> Lines)
{
    public ImmutableArray<string> OldLines => [.. Lines.Where(line => line.Sign != '+').Select(line => line.Text)];

    public ImmutableArray<string> NewLines => [.. Lines.Where(line => line.Sign != '-').Select(line => line.Text)];
}

/// <summary>The hunks of a unified diff, whose lines can contain <see cref="SecretPlaceholders"/>.</summary>
public sealed partial record FilePatch(ImmutableArray<PatchHunk> Hunks)
{
    private const string NoNewlineNote = "\\ No newline at end of file\n";

    /// <summary>Returns null unless the text consists of consistent hunks in ascending order.</summary>
    public static FilePatch? Parse(string text)
    {
        if (!text.EndsWith('\n') || text.Contains('\0', StringComparison.Ordinal))
            return null;
        var lines = new Queue<string>(UnifiedDiff.SplitLines(text));
        var hunks = new List<PatchHunk>();
        var oldEnd = 0;
        var growth = 0;
        while (lines.Count > 0)
        {
            if (ReadHunk(lines) is not { } hunk || hunk.OldStart < oldEnd || hunk.NewStart != hunk.OldStart + growth)
                return null;
            hunks.Add(hunk);
            oldEnd = hunk.OldStart + hunk.OldLines.Length;
            growth += hunk.NewLines.Length - hunk.OldLines.Length;
        }

        return new([.. hunks]);
    }

    /// <summary>Applies the changes of a draft to a newer version of its file. Returns null if both have changed the same place.</summary>
    public static string? Merge(string original, string draft, string current)
    {
        if (current == original || current == draft)
            return draft;
        if (Parse(UnifiedDiff.FormatHunks(original, draft, hasContext: true)) is not { } patch)
            return null;
        // The line break makes each search start at the beginning of a line.
        var merged = "\n" + current;
        foreach (var hunk in patch.Hunks)
        {
            var replacement = "\n" + string.Concat(hunk.NewLines);
            if (hunk.NewLines.Length >= hunk.OldLines.Length && merged.Contains(replacement, StringComparison.Ordinal))
                return null;
            if (merged.Split("\n" + string.Concat(hunk.OldLines), 3) is not [var before, var after])
                return null;
            merged = before + replacement + after;
        }

        return merged[1..];
    }

    /// <summary>Returns the text that <c>edit.sh</c> would write, or null if the patch does not fit.</summary>
    public string? Apply(string text)
    {
        var lines = UnifiedDiff.SplitLines(text).ToList();
        var secrets = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (var hunk in Hunks)
        {
            var old = hunk.OldLines;
            if (hunk.NewStart + old.Length > lines.Count || !old.Index().All(line => TryMatch(line.Item, lines[hunk.NewStart + line.Index], secrets)))
                return null;
            lines.RemoveRange(hunk.NewStart, old.Length);
            lines.InsertRange(hunk.NewStart, hunk.NewLines.Select(FillPlaceholders));
        }

        return string.Concat(lines);

        string FillPlaceholders(string line) => SecretPlaceholders.Pattern.Replace(line, match => secrets[match.Groups["number"].Value]);
    }

    /// <summary>Formats the patch that takes this one back.</summary>
    internal string FormatReversed()
    {
        var text = new StringBuilder();
        foreach (var hunk in Hunks)
        {
            text.Append("@@ -").Append(UnifiedDiff.FormatRange(hunk.NewStart, hunk.NewLines.Length))
                .Append(" +").Append(UnifiedDiff.FormatRange(hunk.OldStart, hunk.OldLines.Length)).Append(" @@\n");
            // Removed lines come first, because they supply the secrets of the added ones.
            var removalEnd = text.Length;
            foreach (var (sign, line, _) in hunk.Lines)
            {
                var entry = line.EndsWith('\n') ? line : $"{line}\n{NoNewlineNote}";
                if (sign == '+')
                {
                    text.Insert(removalEnd, "-" + entry);
                    removalEnd += entry.Length + 1;
                    continue;
                }

                text.Append(sign == '-' ? '+' : ' ').Append(entry);
                if (sign == ' ')
                    removalEnd = text.Length;
            }
        }

        return text.ToString();
    }

    private static bool TryMatch(string pattern, string line, Dictionary<string, string> secrets)
    {
        var parts = SecretPlaceholders.Pattern.Split(pattern);
        if (!line.StartsWith(parts[0], StringComparison.Ordinal))
            return false;
        var rest = line[parts[0].Length..];
        for (var index = 2; index < parts.Length; index += 2)
        {
            var text = parts[index];
            var end = index == parts.Length - 1 ? rest.LastIndexOf(text, StringComparison.Ordinal) : rest.IndexOf(text, StringComparison.Ordinal);
            if (end < 0)
                return false;
            secrets[parts[index - 1]] = rest[..end];
            rest = rest[(end + text.Length)..];
        }

        return rest.Length == 0;
    }

    private static PatchHunk? ReadHunk(Queue<string> source)
    {
        if (HeaderRegex().Match(source.Dequeue()) is not { Success: true } header)
            return null;
        var (oldStart, oldCount) = ReadRange(header.Groups["old"].Value);
        var (newStart, newCount) = ReadRange(header.Groups["new"].Value);
        var lines = new List<(char, string, int)>();
        var number = newStart;
        while (source.TryPeek(out var line) && line[0] is ' ' or '-' or '+')
        {
            var text = source.Dequeue()[1..];
            if (source.TryPeek(out var note) && note == NoNewlineNote)
            {
                source.Dequeue();
                text = text[..^1];
            }

            if (line[0] != '-')
                number++;
            lines.Add((line[0], text, number));
        }

        var hunk = new PatchHunk(oldStart, newStart, [.. lines]);
        return lines.Count > 0 && hunk.OldLines.Length == oldCount && hunk.NewLines.Length == newCount ? hunk : null;
    }

    private static (int Start, int Count) ReadRange(string range)
    {
        var numbers = range.Split(',').Select(part => int.Parse(part, CultureInfo.InvariantCulture)).Append(1).ToList();
        return (numbers[0] - Math.Sign(numbers[1]), numbers[1]);
    }

    [GeneratedRegex(@"^@@ -(?<old>[0-9]{1,7}(,[0-9]{1,7})?) \+(?<new>[0-9]{1,7}(,[0-9]{1,7})?) @@$", RegexOptions.ExplicitCapture, Timeout.Infinite)]
    private static partial Regex HeaderRegex();
}
