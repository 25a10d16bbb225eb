using Cavra.Actors.Redaction.Rules;
using Cavra.Actors.Redaction.Sql;

namespace Cavra.Actors.Redaction;

/// <summary>
/// The location of a literal secret in a shell command that a user typed. Commands are stored and signed exactly as they run, so they
/// cannot be masked. Unlike <see cref="HardcodedSecretFinding"/>, detection uses every redaction rule and excludes only matches that the shell
/// context shows to be harmless.
/// </summary>
/// <param name="Line">The one-based line number.</param>
/// <param name="Column">The one-based column number.</param>
/// <param name="Rule">The ID of the redaction rule that matched.</param>
public sealed record CommandSecretFinding(int Line, int Column, string Rule)
{
    /// <summary>Returns the first secret in a command, or null.</summary>
    public static CommandSecretFinding? FindFirstSecret(string command, RedactionRules rules)
    {
        var bytes = Encoding.UTF8.GetBytes(command);
        if (FindSecrets(bytes, rules).Take(1).ToList() is not [var match]) return null;
        var lineStart = bytes.AsSpan(0, match.Start).LastIndexOf((byte)'\n') + 1;
        var column = Encoding.UTF8.GetCharCount(bytes.AsSpan(lineStart..match.Start)) + 1;
        return new(bytes.AsSpan(0, lineStart).Count((byte)'\n') + 1, column, match.Rule);
    }

    /// <summary>Returns the character ranges of all secrets in a command, ordered by their start.</summary>
    public static IReadOnlyList<(int Start, int End)> FindSecretRanges(string command, RedactionRules rules) =>
        // One byte per character makes the byte offsets of the matches valid string indexes.
        [.. FindSecrets([.. command.Select(c => char.IsAscii(c) ? (byte)c : (byte)'z')], rules).Select(m => (m.Start, m.End))];

    private static IEnumerable<RedactionRuleMatch> FindSecrets(byte[] bytes, RedactionRules rules)
    {
        // Decode as Latin-1, one character per byte, so that the byte offsets of the matches are valid string indexes.
        var text = Encoding.Latin1.GetString(bytes);
        using var redactor = new Redactor(rules);
        using var stream = redactor.OpenDetectionStream();
        var matches = stream.FindRuleMatches(bytes).Concat(FindPipedPasswords(text)).Concat(SqlPasswordFinder.Find(text));
        foreach (var match in matches.OrderBy(m => m.Start))
        {
            if (SecretFalsePositiveFilter.IsFalsePositive(text, match)) continue;
            var lineStart = text.AsSpan(0, match.Start).LastIndexOf('\n') + 1;
            var lineEnd = text.IndexOf('\n', match.Start);
            if (!HardcodedSecretFinding.HasSuppressionMarker(text, lineStart, lineEnd < 0 ? text.Length : lineEnd)) yield return match;
        }
    }

    /// <summary>
    /// Finds <c>echo PASSWORD | sudo -S ...</c> and similar commands. Streaming rules cannot detect these because the password precedes the
    /// program.
    /// </summary>
    private static IEnumerable<RedactionRuleMatch> FindPipedPasswords(string text)
    {
        var offset = 0;
        var stages = text.Split('|');
        foreach (var (stage, next) in stages.Zip(stages.Skip(1)))
        {
            var start = offset;
            offset += stage.Length + 1;
            var consumer = next.Split([';', '&', '\n'], 2)[0].Split(' ', StringSplitOptions.RemoveEmptyEntries);
            var isChpasswd = consumer is ["chpasswd", ..] or ["sudo", "chpasswd", ..];
            var readsPassword = isChpasswd || consumer is ["sudo", "-S" or "-kS" or "-Sk" or "--stdin", ..] || consumer.Contains("--password-stdin")
                || (consumer.Contains("passwd") && consumer.Contains("--stdin"));
            var words = stage[(stage.LastIndexOfAny([';', '&', '\n']) + 1)..].Split(' ', StringSplitOptions.RemoveEmptyEntries);
            if (!readsPassword || words is not ["echo" or "printf", .., var last] || stage.Contains("$(", StringComparison.Ordinal))
                continue;
            var value = (isChpasswd ? last[(last.IndexOf(':', StringComparison.Ordinal) + 1)..] : last).Trim('"', '\'');
            if (value.Length == 0) continue;
            var valueStart = start + stage.LastIndexOf(value, StringComparison.Ordinal);
            yield return new("argument", valueStart, valueStart + value.Length);
        }
    }
}
