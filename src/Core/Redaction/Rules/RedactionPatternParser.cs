namespace Cavra.Actors.Redaction.Rules;

/// <summary>
/// Parses redaction patterns, a subset of regular expressions that can be matched without backtracking or buffering the text. A pattern is
/// an optional <c>(?i)</c>, an optional <c>\b</c>, a start, and any number of parts. The start is a literal of three or more characters, or
/// alternative literals in <c>(?:a|b)</c>. A part is a character, an escaped character, <c>\d</c>, <c>\w</c>, <c>\s</c>, <c>.</c> or
/// <c>[...]</c>, optionally followed by <c>?</c>, <c>*</c>, <c>+</c>, <c>{n}</c>, <c>{n,}</c> or <c>{n,m}</c>. One pair of plain
/// parentheses marks the text to mask; without it, the whole match is masked. Only the last part may be open-ended.
/// </summary>
internal sealed class RedactionPatternParser
{
    internal const int MaxPatternLength = 1024;
    internal const int MaxLookahead = 4096;
    private const int MinAnchorLength = 3;
    private const int MaxAnchorLength = 128;
    private const int MaxInnerRepetitions = 255;
    private readonly string _pattern;
    private int _position;

    private RedactionPatternParser(string pattern) => _pattern = pattern;

    /// <summary>Parses a pattern into a rule with the given ID.</summary>
    /// <exception cref="RedactionPatternException">The pattern is invalid or uses unsupported syntax.</exception>
    internal static RedactionRule Parse(string id, string pattern)
    {
        if (pattern.Length > MaxPatternLength)
            throw new RedactionPatternException($"longer than {MaxPatternLength} characters");
        return new RedactionPatternParser(pattern).ParseRule(id);
    }

    private RedactionRule ParseRule(string id)
    {
        var ignoreCase = TryConsume("(?i)");
        var atWordStart = TryConsume("\\b");
        var anchors = TryConsume("(?:") ? ParseAnchorAlternatives() : [ParseLiteralAnchor()];
        if (ignoreCase)
            anchors = [.. anchors.Select(a => a.ToLowerInvariant())];
        foreach (var anchor in anchors)
            if (anchor.Length < MinAnchorLength)
                throw new RedactionPatternException($"must start with at least {MinAnchorLength} literal characters; '{anchor}' is too short");
        var parts = ImmutableArray.CreateBuilder<RedactionRulePart>();
        var (maskFrom, maskTo) = (-1, -1);
        while (_position < _pattern.Length)
        {
            var c = _pattern[_position];
            if (c == '(' && maskFrom < 0)
                (maskFrom, _position) = (parts.Count, _position + 1);
            else if (c == ')' && maskFrom >= 0 && maskTo < 0)
                (maskTo, _position) = (parts.Count, _position + 1);
            else if (c is '(' or ')' or '|')
                throw CreateSyntaxError("a pattern can have only one capture group, and alternatives (a|b) are allowed only at the start");
            else
                ParsePart(parts);
        }

        if (maskFrom >= 0 && (maskTo < 0 || maskTo == maskFrom))
            throw new RedactionPatternException("the parentheses are empty or not closed");
        return ValidateRuleLimits(new RedactionRule
        {
            Id = id,
            Anchors = [.. anchors.Select(Encoding.UTF8.GetBytes)],
            IgnoreCase = ignoreCase,
            AtWordStart = atWordStart,
            Parts = parts.ToImmutable(),
            MaskFrom = maskFrom,
            MaskTo = maskTo < 0 ? parts.Count : maskTo,
        });
    }

    private static RedactionRule ValidateRuleLimits(RedactionRule rule)
    {
        long window = rule.Anchors.Max(a => a.Length);
        if (window > MaxAnchorLength)
            throw new RedactionPatternException($"the literal prefix is longer than {MaxAnchorLength} bytes");
        for (var i = 0; i < rule.Parts.Length; i++)
        {
            var isLast = i == rule.Parts.Length - 1;
            if (rule.Parts[i].Max == RedactionRulePart.Unbounded && !isLast)
                throw new RedactionPatternException(
                    "only the last quantifier in a pattern may be unbounded; give the others an upper bound, e.g. {1,64}");
            window += isLast ? Math.Max(1, rule.Parts[i].Min) : rule.Parts[i].Max;
        }

        if (window > MaxLookahead)
            throw new RedactionPatternException($"the pattern may require up to {window} bytes of lookahead; the maximum is {MaxLookahead}");
        return rule;
    }

    private List<string> ParseAnchorAlternatives()
    {
        var anchors = new List<string> { "" };
        while (_position < _pattern.Length)
        {
            var c = _pattern[_position++];
            if (c == ')')
                return anchors;
            if (c == '|')
                anchors.Add("");
            else
                anchors[^1] += c == '\\' ? ReadEscapedCharacter() : ValidateLiteralCharacter(c);
        }

        throw new RedactionPatternException("a group that starts with '(?:' is not closed");
    }

    // Parses the leading literal. It ends before the first character with a quantifier, which is parsed as a part instead.
    private string ParseLiteralAnchor()
    {
        var anchor = "";
        while (_position < _pattern.Length)
        {
            var (c, start) = (_pattern[_position], _position);
            if (c is '[' or '(' or ')' or '.' or '|'
                || (c == '\\' && _position + 1 < _pattern.Length && _pattern[_position + 1] is 'd' or 'w' or 's'))
                return anchor;
            _position++;
            var letter = c == '\\' ? ReadEscapedCharacter() : ValidateLiteralCharacter(c);
            if (_position < _pattern.Length && _pattern[_position] is '?' or '*' or '+' or '{')
            {
                _position = start;
                return anchor;
            }

            anchor += letter;
        }

        return anchor;
    }

    private void ParsePart(ImmutableArray<RedactionRulePart>.Builder parts)
    {
        var c = _pattern[_position++];
        if (c == '[')
        {
            parts.Add(ParseQuantifier(ParseCharacterClass()));
            return;
        }

        if (c == '.')
        {
            parts.Add(ParseQuantifier(new ByteSet().AddRange((byte)'\n', (byte)'\n').AddRange((byte)'\r', (byte)'\r').CreateComplement()));
            return;
        }

        if (c == '\\' && _position < _pattern.Length && GetShorthandClass(_pattern[_position]) is { } set)
        {
            _position++;
            parts.Add(ParseQuantifier(set));
            return;
        }

        var bytes = Encoding.UTF8.GetBytes([c == '\\' ? ReadEscapedCharacter() : ValidateLiteralCharacter(c)]);
        if (bytes.Length == 1)
            parts.Add(ParseQuantifier(ByteSet.FromByte(bytes[0])));
        else
            foreach (var b in bytes)
                parts.Add(new RedactionRulePart(ByteSet.FromByte(b), 1, 1));
    }

    private ByteSet ParseCharacterClass()
    {
        var set = new ByteSet();
        var isNegated = TryConsume("^");
        for (var isFirst = true; ; isFirst = false)
        {
            if (_position >= _pattern.Length)
                throw new RedactionPatternException("a character class that starts with '[' is not closed");
            var c = _pattern[_position++];
            if (c == ']' && !isFirst)
                break;
            if (c == '\\' && _position < _pattern.Length && GetShorthandClass(_pattern[_position]) is { } shorthand)
            {
                _position++;
                set.UnionWith(shorthand);
                continue;
            }

            var low = ToAsciiByte(c == '\\' ? ReadEscapedCharacter() : c);
            var high = low;
            if (_position + 1 < _pattern.Length && _pattern[_position] == '-' && _pattern[_position + 1] != ']')
            {
                _position++;
                var end = _pattern[_position++];
                high = ToAsciiByte(end == '\\' ? ReadEscapedCharacter() : end);
            }

            if (high < low)
                throw CreateSyntaxError("a character range must be in ascending order, such as a-z");
            set.AddRange(low, high);
        }

        if (isNegated)
            set = set.CreateComplement();
        return set.IsEmpty ? throw CreateSyntaxError("the character class is empty") : set;
    }

    private RedactionRulePart ParseQuantifier(ByteSet set)
    {
        if (_position >= _pattern.Length)
            return new RedactionRulePart(set, 1, 1);
        switch (_pattern[_position])
        {
            case '?':
                _position++;
                return new RedactionRulePart(set, 0, 1);
            case '*':
                _position++;
                return new RedactionRulePart(set, 0, GetOpenQuantifierMax());
            case '+':
                _position++;
                return new RedactionRulePart(set, 1, GetOpenQuantifierMax());
            case '{':
                _position++;
                return ParseBraceQuantifier(set);
            default:
                return new RedactionRulePart(set, 1, 1);
        }
    }

    private RedactionRulePart ParseBraceQuantifier(ByteSet set)
    {
        var end = _pattern.IndexOf('}', _position);
        var text = end < 0 ? "" : _pattern[_position..end];
        var comma = text.IndexOf(',', StringComparison.Ordinal);
        var low = comma < 0 ? text : text[..comma];
        if (!int.TryParse(low, System.Globalization.NumberStyles.None, null, out var min) || min > MaxLookahead)
            throw CreateSyntaxError("a quantifier must be {n}, {n,} or {n,m}");
        _position = end + 1;
        if (comma < 0)
            return new RedactionRulePart(set, min, Math.Max(1, min));
        if (comma == text.Length - 1)
            return new RedactionRulePart(set, min, GetOpenQuantifierMax());
        if (!int.TryParse(text.AsSpan(comma + 1), System.Globalization.NumberStyles.None, null, out var max) || max < min || max == 0)
            throw CreateSyntaxError("a quantifier must be {n}, {n,} or {n,m}, where m is at least n");
        return new RedactionRulePart(set, min, max);
    }

    // Except in the last part, `+` and `*` match at most 255 bytes, so that a match is decided within a bounded distance.
    private int GetOpenQuantifierMax() =>
        _position >= _pattern.Length || _pattern[_position..] == ")" ? RedactionRulePart.Unbounded : MaxInnerRepetitions;

    private static ByteSet? GetShorthandClass(char c) => c switch
    {
        'd' => new ByteSet().AddRange((byte)'0', (byte)'9'),
        'w' => new ByteSet().AddRange((byte)'0', (byte)'9').AddRange((byte)'A', (byte)'Z').AddRange((byte)'a', (byte)'z')
            .AddRange((byte)'_', (byte)'_'),
        's' => new ByteSet().AddRange((byte)' ', (byte)' ').AddRange((byte)'\t', (byte)'\r'),
        _ => null,
    };

    private char ReadEscapedCharacter()
    {
        if (_position >= _pattern.Length)
            throw new RedactionPatternException("ends with a backslash");
        var c = _pattern[_position++];
        return c switch
        {
            'n' => '\n',
            'r' => '\r',
            't' => '\t',
            _ when char.IsAsciiLetterOrDigit(c) => throw CreateSyntaxError($"\\{c} is not a supported escape sequence"),
            _ => c,
        };
    }

    private char ValidateLiteralCharacter(char c) =>
        c is '^' or '$' or '*' or '+' or '?' or '{' or '}' or '(' or '[' ? throw CreateSyntaxError($"'{c}' must be escaped with a backslash")
        : char.IsSurrogate(c) ? throw CreateSyntaxError("characters beyond U+FFFF are not supported")
        : c;

    private byte ToAsciiByte(char c) => c <= 0x7F ? (byte)c : throw CreateSyntaxError("character classes support only ASCII characters");

    private bool TryConsume(string text)
    {
        if (string.CompareOrdinal(_pattern, _position, text, 0, text.Length) != 0)
            return false;
        _position += text.Length;
        return true;
    }

    private RedactionPatternException CreateSyntaxError(string message) => new($"{message} (at character {_position})");
}
