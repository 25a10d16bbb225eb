using System.Text.RegularExpressions;

namespace Cavra.Actors.Hosts.FileEdits;

/// <summary>Replaces the old values in the patch of a credential file with placeholders, because all viewers of a run see its patch.</summary>
internal static class CredentialPatchMasker
{
    /// <summary>Above the numbers of an opened file's own placeholders, which has at most one for every two bytes.</summary>
    private const int FirstNumber = 1_000_001;

    /// <summary>Splits a line of a patch. The padding of a base64 line is no assignment.</summary>
    private static BoundedRegex LineRegex => field ??= new(
        """
        ^(?<label>[-+][\ \t\#;]*(export\ )?((?<name>"?[A-Za-z_][\w.-]{0,63}"?)[\ \t]*(=(?!=|\r?$)|:\ )[\ \t]*)?)(?<value>[^\r]*)(?<end>.*)$
        """,
        RegexOptions.IgnorePatternWhitespace | RegexOptions.ExplicitCapture, limitMs: 5000);

    /// <summary>An added line that repeats a removed setting gets its placeholder. Like any other, that cannot move to another place.</summary>
    /// <param name="patch">Hunks without context.</param>
    public static string Mask(string patch)
    {
        var lines = patch.Split('\n');
        var added = string.Concat(lines.Where(line => line.StartsWith('+')));
        var kept = SecretPlaceholders.Pattern.Matches(added).Select(match => match.Value).ToHashSet(StringComparer.Ordinal);
        var placeholders = new Dictionary<(string Name, string Value), Queue<string>>();
        var number = FirstNumber;
        foreach (var (index, parts) in ListValues(lines, '-'))
        {
            // The added line needs this line's own placeholders, and shows the same text around them.
            if (SecretPlaceholders.Pattern.Matches(parts["value"].Value).Any(match => kept.Contains(match.Value)))
                continue;
            var placeholder = SecretPlaceholders.Format(number++);
            placeholders.TryAdd(GetSetting(parts), new());
            placeholders[GetSetting(parts)].Enqueue(placeholder);
            lines[index] = parts["label"].Value + placeholder + parts["end"].Value;
        }

        foreach (var (index, parts) in ListValues(lines, '+'))
        {
            if (placeholders.TryGetValue(GetSetting(parts), out var unused) && unused.TryDequeue(out var placeholder))
                lines[index] = parts["label"].Value + placeholder + parts["end"].Value;
        }

        return string.Join('\n', lines);
    }

    private static (string Name, string Value) GetSetting(GroupCollection parts) => (parts["name"].Value, parts["value"].Value);

    private static List<(int Index, GroupCollection Parts)> ListValues(string[] lines, char sign) =>
    [
        .. lines.Index().Where(line => line.Item.StartsWith(sign))
            .Select(line => (line.Index, Parts: LineRegex.Match(line.Item).Groups))
            .Where(line => line.Parts["value"].Value.Any(char.IsLetterOrDigit)),
    ];
}
