using System.Buffers;
using Cavra.Actors.Redaction.Sql;

namespace Cavra.Actors.Redaction.Rules;

/// <summary>Recognizes rule matches in a shell command that are not secrets: variables, paths, search patterns and unrelated options.</summary>
internal static class SecretFalsePositiveFilter
{
    private const int MaxLookBehind = 1024;
    private const int MinTokenRun = 14;

    private static readonly SearchValues<char> ValueTerminators = SearchValues.Create(";|&),}]<>\\");
    private static readonly string[] CommandSeparators = [";", "&&", "| ", "\n", "$(", "-exec"];
    private static readonly string[] Schemes = ["bearer ", "basic ", "token "];
    private static readonly string[] PatternStarts = [".", "[", "\\", "(", "|", "^", "*", "/", "+", "?"];
    private static readonly string[] SecretNames = ["--secret", ":secret", "existingsecret", "pullsecret", "tlssecret", "tls.secret", "fromsecret"];
    private static readonly HashSet<string> SearchPrograms = CreateSet("grep egrep fgrep zgrep zegrep xzgrep bzgrep pgrep rg ag journalctl find");
    private static readonly HashSet<string> EditorPrograms = CreateSet("sed awk gawk mawk perl jq yq");

    // These programs do not start other programs, so a program name in their arguments is really a path, a unit or a user.
    private static readonly HashSet<string> PlainPrograms = CreateSet(
        "find ls ps cp du df mkdir rmdir chown chmod tar rsync scp systemctl journalctl");

    private static readonly HashSet<string> Placeholders = CreateSet("true false null none nil yes no on off public redacted hidden masked %s %s/");

    /// <summary>Whether a match is known not to be a literal secret.</summary>
    internal static bool IsFalsePositive(string text, RedactionRuleMatch match) => match.Rule switch
    {
        "keyword" or "argument" or "authorization" or "cookie" or "url_password" or "pgpass" => IsFalsePositiveValue(text, match),
        "private_key" => HardcodedSecretFinding.IsQuotedPemHeaderOnly(text, match.Start),
        // Names such as `npm_config_loglevel` merely share a prefix with a token.
        "api_token" => !RandomTextDetector.HasAlphanumericRun(Encoding.Latin1.GetBytes(text[match.Start..match.End]), MinTokenRun),
        SettingRedactionRules.Id => true,
        _ => false,
    };

    private static bool IsFalsePositiveValue(string text, RedactionRuleMatch match)
    {
        var value = StripSchemeOrCookieName(text[match.Start..match.End], match.Rule);
        var before = text[Math.Max(0, match.Start - MaxLookBehind)..match.Start];
        // `$'...'` is a quoted literal, not a variable reference.
        if (value == "$" && text.AsSpan(match.End).StartsWith("'")) return false;
        if (IsVariableOrSubstitution(value) || IsPath(value) || IsPlaceholder(value) || IsEmptyValue(before, value)) return true;
        var key = before.TrimEnd(' ', '\t', '=', ':', '"', '\'');
        if (SecretNames.Any(name => key.EndsWith(name, StringComparison.OrdinalIgnoreCase))) return true;
        if (IsJoinCondition(key, value)) return true;
        // In `password = MD5(...)`, only the argument can be the secret, and other rules check it.
        if (before.TrimEnd() is [.., '='] && SqlPasswordFinder.StartsWithHashCall(value)) return true;
        // Ignore volume mounts such as `-v /etc/passwd:/etc/passwd:ro`.
        if (before.EndsWith(':') && before[(before.LastIndexOf(' ') + 1)..].StartsWith('/')) return true;
        var command = GetCurrentCommand(before);
        // Ignore Redis setting names, as in `CONFIG GET requirepass masterauth`.
        if (command.Contains("config get ", StringComparison.OrdinalIgnoreCase) && match.Rule == "keyword") return true;
        var words = command.Split([' ', '\t', '"', '\'', '|', '('], StringSplitOptions.RemoveEmptyEntries).Select(GetProgramName).ToArray();
        return (match.Rule == "argument" && IsUnrelatedOption(words, value)) || IsSearchPatternOrFile(words, command, value);
    }

    /// <summary>Removes <c>Bearer</c> or a cookie's name from the front of a header value.</summary>
    private static string StripSchemeOrCookieName(string value, string rule)
    {
        if (rule == "cookie") return value[(value.IndexOf('=', StringComparison.Ordinal) + 1)..];
        var scheme = Array.Find(Schemes, s => (value + " ").StartsWith(s, StringComparison.OrdinalIgnoreCase));
        return rule == "authorization" && scheme is not null ? value[(scheme.Length - 1)..].TrimStart() : value;
    }

    private static bool IsVariableOrSubstitution(string value) => value.TrimStart('\\') switch
    {
        ['$', '{' or '(' or '_', ..] or ['`', ..] or ['{', '{', ..] or ['<', '(', ..] => true,
        // `$1` is a positional parameter, but `$6$salt$hash` is a password hash.
        ['$', var first, .. var rest] => char.IsAsciiLetter(first) || !rest.Any(char.IsAsciiLetterOrDigit),
        _ => value.StartsWith("os.environ", StringComparison.Ordinal) || value.StartsWith("os.getenv", StringComparison.Ordinal),
    };

    private static bool IsPath(string value)
    {
        var path = value.StartsWith("file:", StringComparison.Ordinal) ? value["file:".Length..] : value.TrimStart('@');
        // Check the first path segment, because a base64 key can also start with a slash.
        return path.TrimStart('.', '~') is ['/', .. var rest] && rest.Split('/')[0].All(c => char.IsAsciiLetterLower(c) || c is '.' or '_' or '-');
    }

    /// <summary>Recognizes two qualified names of the same column, as in <c>t.token = i.token</c>.</summary>
    private static bool IsJoinCondition(string key, string value)
    {
        if (value.TrimEnd(';', ')', ',', '"', '\'').Split('.') is not [[_, ..] table, [_, ..] column])
            return false;
        return key.EndsWith("." + column, StringComparison.OrdinalIgnoreCase) && table.All(c => char.IsAsciiLetterOrDigit(c) || c == '_');
    }

    private static bool IsPlaceholder(string value)
    {
        var word = value.AsSpan().IndexOfAny(ValueTerminators) is var end and > 0 ? value[..end] : value;
        return !value.Any(char.IsLetterOrDigit) || Placeholders.Contains(word) || word is "0" or "1" || word.All(c => c is 'x' or 'X' or '*');
    }

    /// <summary>
    /// Returns whether the keyword has no value and the rule matched the next word instead, as in <c>grep password= FILE</c> or
    /// <c>grep 'password=' FILE</c>.
    /// </summary>
    private static bool IsEmptyValue(string before, string value)
    {
        if (char.IsWhiteSpace(value[0])) return true;
        if (before is [.., not (' ' or '\t'), '=', ' ']) return true;
        var isQuoted = before is [.., '"' or '\''] && before.AsSpan().Count(before[^1]) % 2 == 1;
        return !isQuoted && value[0] is ';' or '|' or ')' or '>' or '<';
    }

    private static string GetCurrentCommand(string before) =>
        before[CommandSeparators.Max(end => before.LastIndexOf(end, StringComparison.Ordinal) is var index and >= 0 ? index + end.Length : 0)..];

    private static string GetProgramName(string word) => word[(word.LastIndexOf('/') + 1)..];

    /// <summary>
    /// Returns whether the matched option belongs to another program. For example, <c>find /var/lib/mysql -print</c> and
    /// <c>ssh mysql -p2222</c> do not run mysql.
    /// </summary>
    private static bool IsUnrelatedOption(string[] words, string value) => words switch
    {
        ["sudo", "-u", _, .. var rest] => IsUnrelatedOption(rest, value),
        ["sudo", .. var rest] => IsUnrelatedOption(rest, value),
        ["ssh", _, "-p"] => value.All(char.IsAsciiDigit),
        ["openssl", "rand", ..] => true,
        [var program, ..] => PlainPrograms.Contains(program),
        _ => false,
    };

    /// <summary>Whether the value is part of a search pattern, or the file name after one.</summary>
    private static bool IsSearchPatternOrFile(string[] words, string command, string value)
    {
        var programIndex = Array.FindIndex(words, word => SearchPrograms.Contains(word) || EditorPrograms.Contains(word));
        if (programIndex < 0) return false;
        if (PatternStarts.Any(start => value.StartsWith(start, StringComparison.Ordinal))) return true;
        var arguments = command.AsSpan(command.IndexOf(words[programIndex], StringComparison.Ordinal));
        if (arguments.Count('"') % 2 == 0 && arguments.Count('\'') % 2 == 0 && char.IsWhiteSpace(command[^1])) return true;
        // In a search, a plain word is a status such as `token=expired`. In an editor such as sed, it may be the new password.
        return SearchPrograms.Contains(words[programIndex]) && value.All(c => char.IsAsciiLetter(c) || c is ' ' or '_' or '|' or '=' or '.' or '*');
    }

    private static HashSet<string> CreateSet(string words) => new(words.Split(' '), StringComparer.OrdinalIgnoreCase);
}
