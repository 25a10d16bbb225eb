using System.Buffers;
using System.Runtime.InteropServices;
using System.Text.RegularExpressions;

namespace Cavra.Actors.Redaction.Settings;

/// <summary>A name in a line, and the value that an assignment, call, XML element or directive gives it.</summary>
[StructLayout(LayoutKind.Auto)]
internal readonly ref partial struct SettingSyntax
{
    private const int MinBareKeyLength = 20;

    private static readonly SearchValues<char> NameCharacters =
        SearchValues.Create("abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_.-");

    private readonly ReadOnlySpan<char> _line;

    /// <summary>Finds the name that contains the anchor.</summary>
    internal SettingSyntax(ScannedLine line)
    {
        _line = line.Text;
        var start = _line[..line.AnchorEnd].LastIndexOfAnyExcept(NameCharacters) + 1;
        var restLength = _line[line.AnchorEnd..].IndexOfAnyExcept(NameCharacters);
        NameStart = start + JoinedPrefixRegex().FindEnd(_line[start..line.AnchorEnd]);
        NameEnd = restLength < 0 ? _line.Length : line.AnchorEnd + restLength;
    }

    internal int NameStart { get; }

    internal int NameEnd { get; }

    internal ReadOnlySpan<char> Name => _line[NameStart..NameEnd];

    /// <summary>Whether the value is in a field of its own, as after <c>name: DB_PASSWORD</c>.</summary>
    internal bool IsPairName => PairLabelRegex().IsMatch(Before);

    /// <summary>Whether the value is a YAML block on the next lines.</summary>
    internal bool StartsBlock => BlockRegex().IsMatch(After) && IsLinePrefix(Before);

    /// <summary>Whether the line has only an XML start tag, so that the value is on the next one.</summary>
    internal bool StartsElement => Before is [.., '<'] && IsLinePrefix(Before) && After.TrimEnd() is ">";

    /// <summary>The column of the name, including its opening quote or bracket.</summary>
    internal int Column => Before is [.., '"' or '\'' or '<'] ? NameStart - 1 : NameStart;

    private ReadOnlySpan<char> Before => _line[..NameStart];

    private ReadOnlySpan<char> After => _line[NameEnd..];

    /// <summary>Returns whether the text has only indentation, a comment sign, and what grep, diff or cat -n put before a line.</summary>
    internal static bool IsLinePrefix(ReadOnlySpan<char> text) => LinePrefixRegex().IsMatch(text);

    internal LineValue FindValue(Secrecy secrecy)
    {
        if (AssignmentRegex().FindEnd(After) is var assignment and > 0)
            return ReadAssignment(NameEnd + assignment, secrecy);
        if (NextArgumentRegex().FindEnd(After) is var comma and > 0 && CallRegex().IsMatch(Before))
            return Judge(ReadValue(NameEnd + comma, WordRegex()), secrecy);
        if ((Before is [.., '<' or ':'] || IsPairName) && TagEndRegex().FindEnd(After) is var tag and > 0)
            return ReadElement(NameEnd + tag, secrecy);
        var gap = DirectiveGapRegex().FindEnd(After);
        return gap > 0 ? ReadDirective(NameEnd + gap, secrecy) : default;
    }

    private LineValue ReadAssignment(int start, Secrecy secrecy)
    {
        var separator = _line[NameEnd..start];
        var isFirst = IsLinePrefix(Before);
        var isLabel = separator.Trim() is ":";
        var isFileOrTestResult = isLabel && (Before is [.., '/'] || Name is "PASS");
        var isEmpty = !isFirst && separator is ['=', ' ', ..];
        if (isFileOrTestResult || isEmpty) return default;

        var isIniLine = isFirst && separator is [' ' or '\t', ..] && separator.Trim() is "=";
        var value = ReadValue(start, isFirst ? WordRegex() : InlineWordRegex());
        var isQuoted = value.Start > start;
        var isMessage = isLabel && !isQuoted && !(isFirst && EndsLine(value));
        if (isMessage) secrecy = Weaken(secrecy);
        else if (isFirst && !isLabel && Name is "pass" or "PASS" or "pw" or "token" or "community") secrecy = Secrecy.Certain;
        value = Judge(value, secrecy);
        return isIniLine && !isQuoted && value.Exists ? value with { End = value.End + MoreWordsRegex().FindEnd(_line[value.End..]) } : value;
    }

    private LineValue ReadElement(int start, Secrecy secrecy)
    {
        var rest = _line[start..];
        var length = rest.IndexOf(_line[start - 1] == '[' ? "]]>" : "</", StringComparison.Ordinal);
        if (rest.TrimStart() is ['<', ..]) return default;
        // Without an end tag, this may be a placeholder in a usage text.
        return length < 0 ? Judge(new(start, _line.Length, '<'), Secrecy.Possible) : Judge(new(start, start + length), secrecy);
    }

    /// <summary>Only a space separates the name from the value, as it does the words of a sentence, so this needs more evidence.</summary>
    private LineValue ReadDirective(int start, Secrecy secrecy)
    {
        if (Name is "PASS" or ['-', ..] or [.., '.'] || Before is [.., not '/', '/']) return default;
        var value = ReadValue(start, WordRegex());
        var isQuoted = value.Start > start;
        if (EndsLine(value) && IsLinePrefix(Before))
            return Judge(value, !isQuoted && OrdinaryNameRegex().IsMatch(Name) ? Weaken(secrecy) : secrecy);
        if (Name is "secret" && isQuoted && _line[value.End..] is [_, ';', ..])
            return Judge(value, secrecy);
        if (!InlineDirectiveRegex().IsMatch(Name)) return default;
        value = Judge(ReadValue(start, InlineWordRegex()), isQuoted ? secrecy : Weaken(secrecy));
        // The next word of a prompt must not wait for the end of its line.
        return value.IsSecret || value.End == _line.Length ? value : default;
    }

    private LineValue ReadValue(int start, Regex unquoted)
    {
        var rest = _line[start..];
        var opening = OpeningQuoteRegex().FindEnd(rest);
        if (opening == 0) return new(start, start + unquoted.FindEnd(rest), ' ');
        var quote = rest[opening - 1];
        var isEscaped = rest[0] == '\\';
        // In `grep "db_pw=" FILE`, the quote ends a string.
        if (!isEscaped && _line[..start].Count(quote) == 1 && rest[opening..] is [] or [' ' or ',' or ']' or '}' or ')', ..]) return default;
        var end = opening;
        while (end < rest.Length && rest[end] != quote && !(isEscaped && rest[end..].StartsWith(rest[..opening])))
            end += rest[end] == '\\' ? 2 : 1;
        return new(start + opening, start + Math.Min(end, rest.Length), quote);
    }

    private LineValue Judge(LineValue value, Secrecy secrecy)
    {
        var text = _line[value.Start..value.End];
        // A bare `key` usually identifies an entry in a map, cache or bucket.
        var isIdentifier = Name is "key" or "Key" or "keys" && (text.Length < MinBareKeyLength || text.ContainsAny("-_:.") || !IsLinePrefix(Before));
        return value with { IsSecret = !isIdentifier && SettingValueClassifier.IsSecret(text, secrecy) };
    }

    private bool EndsLine(LineValue value) => LineEndRegex().IsMatch(_line[value.End..]);

    private static Secrecy Weaken(Secrecy secrecy) => secrecy == Secrecy.Certain ? Secrecy.Likely : secrecy;

    // A diff's minus sign, and the file name or number before one of grep's context lines.
    [GeneratedRegex(@"^( (.*-)?[0-9]+- | .*\.(conf|cfg|cnf|cf|ini|ya?ml)- | -(?!-) )", SpanPatterns.Options, Timeout.Infinite)]
    private static partial Regex JoinedPrefixRegex();

    [GeneratedRegex("""
        ^(?>\s*) ([^\s=]+[:-]|[0-9]+\s)? (?>[\s<>+!\#;/-]*)
        ((?i:set|export|option|setenv|env|define|(fastcgi|uwsgi)_param|proxy_set_header)(?>\s+))? ["'$:]?$
        """, SpanPatterns.Options, Timeout.Infinite)]
    private static partial Regex LinePrefixRegex();

    [GeneratedRegex("""^( (\\{0,3}["'])?(\ ?[\]}])?(?>\s*)(=>|[:?]?=(?![=~])|:(?=[\s"'])) | \\{0,3}["']: )[\ \t]*""",
        SpanPatterns.Options, Timeout.Infinite)]
    private static partial Regex AssignmentRegex();

    [GeneratedRegex("""^["']?(?>\s*),(?>\s*)(?=(<<)?["'])""", SpanPatterns.Options, Timeout.Infinite)]
    private static partial Regex NextArgumentRegex();

    // A call that defines a setting, or an Erlang tuple.
    [GeneratedRegex("""( (?i:define|set|put|property|env|environ\.get)\ ?\(\s*["'$] | \{ )$""",
        SpanPatterns.Options | RegexOptions.RightToLeft, Timeout.Infinite)]
    private static partial Regex CallRegex();

    [GeneratedRegex("""(?i:name|key)\\{0,3}["']?\s*[:=>]\s*\\{0,3}["']?$""", SpanPatterns.Options | RegexOptions.RightToLeft, Timeout.Infinite)]
    private static partial Regex PairLabelRegex();

    [GeneratedRegex("""^["']?(\ [\w:]+="[^"]*")*>(<!\[CDATA\[)?""", SpanPatterns.Options, Timeout.Infinite)]
    private static partial Regex TagEndRegex();

    [GeneratedRegex("""^["']?:(?>\s+)[|>][1-9+-]{0,2}(?>\s*)($|\#)""", SpanPatterns.Options, Timeout.Infinite)]
    private static partial Regex BlockRegex();

    // Routers put the type of encryption before a password.
    [GeneratedRegex(@"^[\ \t]+([05789]\ )?", SpanPatterns.Options, Timeout.Infinite)]
    private static partial Regex DirectiveGapRegex();

    [GeneratedRegex("""^(\\{1,3}|<<|[\[(]\ ?|[bru])?("{3}|["'])""", SpanPatterns.Options, Timeout.Infinite)]
    private static partial Regex OpeningQuoteRegex();

    [GeneratedRegex("""^((?![&;][\w\ ]{1,32}=|["']?[,;]?(\ |$))[^\ \t\0])+""", SpanPatterns.Options, Timeout.Infinite)]
    private static partial Regex WordRegex();

    [GeneratedRegex("""^((?![&;,][\w\ ]{1,32}=|[,;)}\]]{1,8}([\ "]|$))[^\ \t\0"'\\])+""", SpanPatterns.Options, Timeout.Infinite)]
    private static partial Regex InlineWordRegex();

    [GeneratedRegex(@"^(\ [^\ \t\#;=/(]+(?=[\ \t]|$))+(?!\ =)", SpanPatterns.Options, Timeout.Infinite)]
    private static partial Regex MoreWordsRegex();

    [GeneratedRegex("""^["']?[;,]?(?>\s*)($|[\#;!]|//)""", SpanPatterns.Options, Timeout.Infinite)]
    private static partial Regex LineEndRegex();

    // A word in a sentence, or the name of a resource in a table.
    [GeneratedRegex("(^|-)(pass(word|wd|phrase|code)|pwd|secret|token|credentials?|community|psk|key)$",
        SpanPatterns.Options | RegexOptions.IgnoreCase, Timeout.Infinite)]
    private static partial Regex OrdinaryNameRegex();

    [GeneratedRegex("(password|passphrase|bindpw|auth_pass|authentication-key)$", SpanPatterns.Options | RegexOptions.IgnoreCase, Timeout.Infinite)]
    private static partial Regex InlineDirectiveRegex();
}
