namespace Cavra.Actors.Redaction.Rules;

/// <summary>
/// Parses redaction patterns, a subset of regular expressions that can be matched without backtracking or buffering the text. A pattern is
/// an optional <c>(?i)</c>, an optional <c>\b</c>, a start, and any number of parts. The start is a literal of three or more characters, or
/// alternative literals in <c>(?:a|b)</c>. A part is a character, an escaped character, <c>\d</c>, <c>\w</c>, <c>\s</c>, <c>.</c> or
/// <c>[...]</c>, optionally followed by <c>?</c>, <c>*</c>, <c>+</c>, <c>{n}</c>, <c>{n,}</c> or <c>{n,m}</c>. One pair of plain
/// parentheses marks the text to mask; without it, the whole match is masked. Only the last part may be open-ended.
/// </summary>
internal sealed class PatternReader
{
    internal const int MaxPattern = 1024;
    internal const int MaxWindow = 4096;
    private const int ShortestAnchor = 3;
    private const int LongestAnchor = 128;
    private const int UnboundedRun = 255;
    private readonly string _pattern;
    private int _at;

    private PatternReader(string pattern) => _pattern = pattern;

    /// <summary>Parses a pattern into a rule with the given ID.</summary>
    /// <exception cref="PatternException">The pattern is invalid or uses unsupported syntax.</exception>
    internal static RedactionRule Read(string id, string pattern)
    {
        if (pattern.Length > MaxPattern)
            throw new PatternException($"longer than {MaxPattern} characters");
        return new PatternReader(pattern).Read(id);
    }

    private RedactionRule Read(string id)
    {
        var ignoreCase = Take("(?i)");
        var atWordStart = Take("\\b");
        var anchors = Take("(?:") ? Alternatives() : [Literal()];
        if (ignoreCase)
            anchors = [.. anchors.Select(a => a.ToLowerInvariant())];
        foreach (var anchor in anchors)
            if (anchor.Length < ShortestAnchor)
                throw new PatternException($"must start with at least {ShortestAnchor} literal characters; '{anchor}' is too short");
        var parts = ImmutableArray.CreateBuilder<RulePart>();
        var (from, to) = (-1, -1);
        while (_at < _pattern.Length)
        {
            var c = _pattern[_at];
            if (c == '(' && from < 0)
                (from, _at) = (parts.Count, _at + 1);
            else if (c == ')' && from >= 0 && to < 0)
                (to, _at) = (parts.Count, _at + 1);
            else if (c is '(' or ')' or '|')
                throw Wrong("a pattern can have only one capture group, and alternatives (a|b) are allowed only at the start");
            else
                Part(parts);
        }

        if (from >= 0 && (to < 0 || to == from))
            throw new PatternException("the parentheses are empty or not closed");
        return Checked(new RedactionRule
        {
            Id = id,
            Anchors = [.. anchors.Select(Encoding.UTF8.GetBytes)],
            IgnoreCase = ignoreCase,
            AtWordStart = atWordStart,
            Parts = parts.ToImmutable(),
            MaskFrom = from,
            MaskTo = to < 0 ? parts.Count : to,
        });
    }

    private static RedactionRule Checked(RedactionRule rule)
    {
        long window = rule.Anchors.Max(a => a.Length);
        if (window > LongestAnchor)
            throw new PatternException($"the literal prefix is longer than {LongestAnchor} bytes");
        for (var i = 0; i < rule.Parts.Length; i++)
        {
            var isLast = i == rule.Parts.Length - 1;
            if (rule.Parts[i].Max == RulePart.Open && !isLast)
                throw new PatternException("only the last quantifier in a pattern may be unbounded; give the others an upper bound, e.g. {1,64}");
            window += isLast ? Math.Max(1, rule.Parts[i].Min) : rule.Parts[i].Max;
        }

        if (window > MaxWindow)
            throw new PatternException($"the pattern may require up to {window} bytes of lookahead; the maximum is {MaxWindow}");
        return rule;
    }

    private List<string> Alternatives()
    {
        var words = new List<string> { "" };
        while (_at < _pattern.Length)
        {
            var c = _pattern[_at++];
            if (c == ')')
                return words;
            if (c == '|')
                words.Add("");
            else
                words[^1] += c == '\\' ? Escaped() : Plain(c);
        }

        throw new PatternException("a group that starts with '(?:' is not closed");
    }

    // Parses the leading literal. It ends before the first character with a quantifier, which is parsed as a part instead.
    private string Literal()
    {
        var word = "";
        while (_at < _pattern.Length)
        {
            var (c, start) = (_pattern[_at], _at);
            if (c is '[' or '(' or ')' or '.' or '|' || (c == '\\' && _at + 1 < _pattern.Length && _pattern[_at + 1] is 'd' or 'w' or 's'))
                return word;
            _at++;
            var letter = c == '\\' ? Escaped() : Plain(c);
            if (_at < _pattern.Length && _pattern[_at] is '?' or '*' or '+' or '{')
            {
                _at = start;
                return word;
            }

            word += letter;
        }

        return word;
    }

    private void Part(ImmutableArray<RulePart>.Builder parts)
    {
        var c = _pattern[_at++];
        if (c == '[')
        {
            parts.Add(Quantified(Class()));
            return;
        }

        if (c == '.')
        {
            parts.Add(Quantified(new ByteSet().Add((byte)'\n', (byte)'\n').Add((byte)'\r', (byte)'\r').Complement()));
            return;
        }

        if (c == '\\' && _at < _pattern.Length && Shorthand(_pattern[_at]) is { } set)
        {
            _at++;
            parts.Add(Quantified(set));
            return;
        }

        var bytes = Encoding.UTF8.GetBytes([c == '\\' ? Escaped() : Plain(c)]);
        if (bytes.Length == 1)
            parts.Add(Quantified(ByteSet.Of(bytes[0])));
        else
            foreach (var b in bytes)
                parts.Add(new RulePart(ByteSet.Of(b), 1, 1));
    }

    private ByteSet Class()
    {
        var set = new ByteSet();
        var isNegated = Take("^");
        for (var isFirst = true; ; isFirst = false)
        {
            if (_at >= _pattern.Length)
                throw new PatternException("a character class that starts with '[' is not closed");
            var c = _pattern[_at++];
            if (c == ']' && !isFirst)
                break;
            if (c == '\\' && _at < _pattern.Length && Shorthand(_pattern[_at]) is { } named)
            {
                _at++;
                set.Add(named);
                continue;
            }

            var low = Ascii(c == '\\' ? Escaped() : c);
            var high = low;
            if (_at + 1 < _pattern.Length && _pattern[_at] == '-' && _pattern[_at + 1] != ']')
            {
                _at++;
                var end = _pattern[_at++];
                high = Ascii(end == '\\' ? Escaped() : end);
            }

            if (high < low)
                throw Wrong("a range must be in ascending order");
            set.Add(low, high);
        }

        if (isNegated)
            set = set.Complement();
        return set.IsEmpty ? throw Wrong("the character class is empty") : set;
    }

    private RulePart Quantified(ByteSet set)
    {
        if (_at >= _pattern.Length)
            return new RulePart(set, 1, 1);
        switch (_pattern[_at])
        {
            case '?':
                _at++;
                return new RulePart(set, 0, 1);
            case '*':
                _at++;
                return new RulePart(set, 0, Unbounded());
            case '+':
                _at++;
                return new RulePart(set, 1, Unbounded());
            case '{':
                _at++;
                return Counted(set);
            default:
                return new RulePart(set, 1, 1);
        }
    }

    private RulePart Counted(ByteSet set)
    {
        var end = _pattern.IndexOf('}', _at);
        var text = end < 0 ? "" : _pattern[_at..end];
        var comma = text.IndexOf(',', StringComparison.Ordinal);
        var low = comma < 0 ? text : text[..comma];
        if (!int.TryParse(low, System.Globalization.NumberStyles.None, null, out var min) || min > MaxWindow)
            throw Wrong("a quantifier must be {n}, {n,} or {n,m}");
        _at = end + 1;
        if (comma < 0)
            return new RulePart(set, min, Math.Max(1, min));
        if (comma == text.Length - 1)
            return new RulePart(set, min, Unbounded());
        if (!int.TryParse(text.AsSpan(comma + 1), System.Globalization.NumberStyles.None, null, out var max) || max < min || max == 0)
            throw Wrong("a quantifier must be {n}, {n,} or {n,m}, with m at least n");
        return new RulePart(set, min, max);
    }

    // Except in the last part, `+` and `*` match at most 255 bytes, so that a match is decided within a bounded distance.
    private int Unbounded() => _at >= _pattern.Length || _pattern[_at..] == ")" ? RulePart.Open : UnboundedRun;

    private static ByteSet? Shorthand(char c) => c switch
    {
        'd' => new ByteSet().Add((byte)'0', (byte)'9'),
        'w' => new ByteSet().Add((byte)'0', (byte)'9').Add((byte)'A', (byte)'Z').Add((byte)'a', (byte)'z').Add((byte)'_', (byte)'_'),
        's' => new ByteSet().Add((byte)' ', (byte)' ').Add((byte)'\t', (byte)'\r'),
        _ => null,
    };

    private char Escaped()
    {
        if (_at >= _pattern.Length)
            throw new PatternException("ends with a backslash");
        var c = _pattern[_at++];
        return c switch
        {
            'n' => '\n',
            'r' => '\r',
            't' => '\t',
            _ when char.IsAsciiLetterOrDigit(c) => throw Wrong($"\\{c} is not a supported escape sequence"),
            _ => c,
        };
    }

    private char Plain(char c) =>
        c is '^' or '$' or '*' or '+' or '?' or '{' or '}' or '(' or '[' ? throw Wrong($"'{c}' must be escaped with a backslash")
        : char.IsSurrogate(c) ? throw Wrong("characters beyond U+FFFF are not supported")
        : c;

    private byte Ascii(char c) => c <= 0x7F ? (byte)c : throw Wrong("character classes support only ASCII characters");

    private bool Take(string text)
    {
        if (string.CompareOrdinal(_pattern, _at, text, 0, text.Length) != 0)
            return false;
        _at += text.Length;
        return true;
    }

    private PatternException Wrong(string what) => new($"{what} (at character {_at})");
}
