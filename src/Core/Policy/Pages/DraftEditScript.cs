using Cavra.Actors.Hosts.FileEdits;
using Cavra.Actors.Hosts.Paths;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Policy.Pages;

/// <summary>Converts an editor's patch to a drafted runbook's script, which changes nothing unless the replaced lines are the same.</summary>
public static class DraftEditScript
{
    private const int MaxLines = 200;

    /// <summary>Returns null if the patch has a secret, is large, or is not plain UTF-8 text in a file of its own.</summary>
    public static string? Build(FileEditCommand edit)
    {
        if (edit is not { Kind: not EditedKind.Crontab, IsLatin1: false, Source: null } || SecretPlaceholders.Pattern.IsMatch(edit.Patch))
            return null;
        var hunks = FilePatch.Parse(edit.Patch)!.Hunks;
        var lines = hunks.SelectMany(hunk => hunk.Lines).Select(line => line.Text).ToList();
        if (lines.Count > MaxLines || !lines.TrueForAll(IsPlainLine))
            return null;

        var commands = edit.Version == FileEditCommand.NewVersion ? CreateFile(edit.Path, lines) : ChangeLines(edit.Path, hunks);
        if (commands is null)
            return null;
        if (edit.Kind == EditedKind.Unit)
            commands.Add("systemctl daemon-reload");
        return string.Join('\n', commands);
    }

    private static bool IsPlainLine(string line) => line.EndsWith('\n') && !line[..^1].Any(c => char.IsControl(c) && c != '\t');

    private static List<string> CreateFile(string path, List<string> lines) =>
    [
        $"test ! -e {Quote(path)}",
        $"mkdir -p {Quote(HostPaths.GetParent(path))}",
        $"printf '%s\\n' {string.Join(' ', lines.Select(line => Quote(line[..^1])))} > {Quote(path)}",
    ];

    private static List<string>? ChangeLines(string path, ImmutableArray<PatchHunk> hunks)
    {
        List<string> commands = [];
        List<string> expressions = [];
        foreach (var hunk in hunks)
        {
            // Without a line next to it, nothing confirms the position of an insertion.
            if (hunk.OldLines.IsEmpty)
                return null;
            foreach (var (index, replacement) in ListReplacements(hunk).Index())
            {
                var old = hunk.OldLines[index][..^1];
                if (replacement is [var only] && only == old)
                    continue;
                var number = hunk.OldStart + index + 1;
                commands.Add($"test \"$(sed -n {number}p {Quote(path)})\" = {Quote(old)}");
                expressions.Add($"-e {Quote(FormatExpression(number, replacement))}");
            }
        }

        commands.Add($"sed -i {string.Join(' ', expressions)} {Quote(path)}");
        return commands;
    }

    /// <summary>Returns the lines that take the place of each old line. An added line goes with the old line before it, or else the first.</summary>
    private static List<List<string>> ListReplacements(PatchHunk hunk)
    {
        var replacements = hunk.OldLines.Select(_ => new List<string>()).ToList();
        var index = -1;
        foreach (var (sign, text, _) in hunk.Lines)
        {
            if (sign != '+')
                index++;
            if (sign != '-')
                replacements[Math.Max(index, 0)].Add(text[..^1]);
        }

        return replacements;
    }

    private static string FormatExpression(int number, List<string> replacement)
    {
        if (replacement.Count == 0)
            return $"{number}d";
        var escaped = replacement.Select(line => string.Concat(line.Select(c => c is '\\' or '&' or '|' ? $"\\{c}" : $"{c}")));
        return $"{number}s|.*|{string.Join("\\n", escaped)}|";
    }

    /// <summary>The empty quotes keep tags and braces from being read as the runbook's placeholders.</summary>
    private static string Quote(string text) => ShellQuoting.Quote(text)
        .Replace("<", "<''", StringComparison.Ordinal)
        .Replace("{", "{''", StringComparison.Ordinal);
}
