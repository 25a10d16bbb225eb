using System.Text.RegularExpressions;

namespace Cavra.Actors.Redaction;

/// <summary>Hides the secrets of a file that is opened for editing, and checks that its edit reveals or destroys none.</summary>
public static class EditedSecrets
{
    /// <summary>Replaces each line's part of each secret with a NUL character, so that all lines keep their numbers.</summary>
    public static string Hide(Redactor redactor, string text)
    {
        var hidden = new StringBuilder();
        var position = 0;
        foreach (var (start, end) in redactor.FindSecretRanges(text))
        {
            hidden.Append(text.AsSpan(position..start));
            foreach (var character in text.AsSpan(start..end))
            {
                if (character is '\r' or '\n')
                    hidden.Append(character);
                else if (hidden is not [.., '\0'])
                    hidden.Append('\0');
            }

            position = end;
        }

        return hidden.Append(text.AsSpan(position)).ToString();
    }

    /// <summary>Returns why a hunk of a diff must not be submitted, or null. The message never contains a secret.</summary>
    /// <param name="placeholder">Matches the text that stands for a secret.</param>
    public static (string Message, bool IsNewSecret)? FindProblem(
        ImmutableArray<(char Sign, string Text, int Number)> hunk, Regex placeholder, RedactionRules rules)
    {
        var added = hunk.Where(line => line.Sign == '+').ToList();
        var text = placeholder.Replace(string.Concat(added.Select(line => line.Text)), _ => "$X");
        if (CommandSecretFinding.FindFirstSecret(text, rules) is { } secret)
        {
            return ($"line {added[secret.Line - 1].Number} has a secret (redaction rule '{secret.Rule}'), and an edit is stored and shown to others. "
                + "Write it from a credential in a runbook. If it is not a secret, end the line with '# gitleaks:allow'", true);
        }

        var before = string.Concat(hunk.Where(line => line.Sign != '+').Select(line => line.Text));
        var after = string.Concat(hunk.Where(line => line.Sign != '-').Select(line => line.Text));
        if (placeholder.Count(after) < placeholder.Count(before) && MaskFinder.FindMaskedLine(text, rules) is { } masked)
            return ($"line {added[masked - 1].Number} has *** in place of a placeholder, and writing it would destroy the real value", false);
        using var redactor = new Redactor(rules);
        var exposed = ListUnmasked(after, placeholder, redactor).Except(ListUnmasked(before, placeholder, redactor), StringComparer.Ordinal);
        return exposed.FirstOrDefault() is { } name
            ? ($"after this edit, {name} would no longer be recognized as a secret. Keep the name of its setting, or delete it", false)
            : null;
    }

    /// <summary>Lists the placeholders whose surroundings alone do not mark them as secrets.</summary>
    private static IEnumerable<string> ListUnmasked(string text, Regex placeholder, Redactor redactor)
    {
        var ranges = redactor.FindSecretRanges(placeholder.Replace(text, match => MaskFinder.SampleSecret[..match.Length]));
        return placeholder.Matches(text)
            .Where(match => !ranges.Any(range => range.Start <= match.Index && match.Index < range.End))
            .Select(match => match.Value);
    }
}
