namespace Cavra.Actors.CommandAnalysis.Reading;

/// <summary>
/// Classifies sed programs by parsing them as GNU sed does. The read-only subset has every command except <c>e</c>, <c>w</c> and <c>W</c>,
/// and every flag of <c>s</c> except <c>e</c> and <c>w</c>. A program that cannot be parsed is treated as mutating.
/// </summary>
internal sealed class SedProgram
{
    /// <summary>Commands without an argument.</summary>
    public const string PlainCommands = "=dDgGhHnNpPxzF";

    private readonly string _text;
    private int _at;
    private bool _isUnproven;

    private SedProgram(string text) => _text = text;

    private char Current => _at < _text.Length ? _text[_at] : '\0';

    public static CodeEffect Classify(ReadingArguments read)
    {
        var given = read.Values("e", "--expression").ToList();
        var program = given.Count > 0 ? ShellWord.Join(given) with { Text = string.Join('\n', given.Select(g => g.Text)) }
            : read.Operands.FirstOrDefault();
        return program is { Dynamic: false, Text.Length: > 0 } ? Classify(program.Text) : CodeEffect.Changes;
    }

    public static CodeEffect Classify(string program)
    {
        var parser = new SedProgram(program);
        return !parser.ParseCommands() ? CodeEffect.Changes : parser._isUnproven ? CodeEffect.Unproven : CodeEffect.Reads;
    }

    private static bool IsBlank(char c) => c is ' ' or '\t';

    private bool ParseCommands()
    {
        for (SkipSeparators(); _at < _text.Length; SkipSeparators())
        {
            if (!ParseAddress() || (Take(',') && !ParseAddress()))
                return false;
            SkipWhile(c => c == '!' || IsBlank(c));
            if (_at >= _text.Length || !ParseCommand(_text[_at++]))
                return false;
        }

        return true;
    }

    private void SkipSeparators() => SkipWhile(c => IsBlank(c) || c is '\n' or ';');

    /// <summary>Parses an optional address: a line number with a step or an offset, <c>$</c>, or a pattern with flags.</summary>
    private bool ParseAddress()
    {
        SkipWhile(IsBlank);
        if (Current is not ('/' or '\\'))
        {
            SkipWhile(c => char.IsAsciiDigit(c) || IsBlank(c) || c is '$' or '~' or '+');
            return true;
        }

        Take('\\');
        if (!TryTakeDelimiter(out var delimiter) || !ParseDelimited(delimiter, isPattern: true))
            return false;
        SkipWhile(c => c is 'I' or 'M' || IsBlank(c));
        return true;
    }

    private bool ParseCommand(char command)
    {
        switch (command)
        {
            case '{':
                return true;
            case '#' or 'r' or 'R':
                // A backslash does not continue a comment or a file name.
                SkipWhile(c => c != '\n');
                return true;
            case 'a' or 'i' or 'c':
                while (_at < _text.Length && Current != '\n')
                    _at += Current == '\\' ? 2 : 1;
                return true;
            case ':' or 'b' or 't' or 'T':
                return ParseLabel();
            case 'q' or 'Q' or 'l' or 'L':
                SkipWhile(c => IsBlank(c) || char.IsAsciiDigit(c));
                return IsAtCommandEnd();
            case 's' or 'y':
                if (!TryTakeDelimiter(out var delimiter) || !ParseDelimited(delimiter, command == 's')
                    || !ParseDelimited(delimiter, isPattern: false))
                    return false;
                SkipWhile(c => command == 's' && (char.IsAsciiDigit(c) || c is 'g' or 'p' or 'i' or 'I' or 'm' or 'M'));
                return IsAtCommandEnd();
            default:
                return (command == '}' || PlainCommands.Contains(command, StringComparison.Ordinal)) && IsAtCommandEnd();
        }
    }

    /// <summary>
    /// Parses a label. GNU sed ends a label at a space or semicolon and then reads another command, whereas BSD sed uses the whole line.
    /// </summary>
    private bool ParseLabel()
    {
        SkipWhile(IsBlank);
        SkipWhile(c => char.IsLetterOrDigit(c) || c is '_' or '-' or '.' or '$' or '@' or '+' or ':');
        if (Current is not ('\0' or ' ' or '\t' or '\n' or ';' or '}'))
            return false;
        // Some sed versions include a closing brace in the label and would parse the following text differently.
        if (Current == '}' && _at + 1 < _text.Length && _text[_at + 1] is not (' ' or '\t' or '\n' or ';' or '}'))
            return false;
        _isUnproven |= !IsAtCommandEnd() || (Current != '\n' && _text.AsSpan(_at).Contains("\\\n", StringComparison.Ordinal));
        return true;
    }

    private bool IsAtCommandEnd()
    {
        SkipWhile(IsBlank);
        return _at >= _text.Length || Current is ';' or '\n' or '}' or '#';
    }

    private bool TryTakeDelimiter(out char delimiter)
    {
        delimiter = Current;
        _at++;
        _isUnproven |= !"/|#,:@!%_~;=+".Contains(delimiter, StringComparison.Ordinal);
        return delimiter is not ('\0' or '\\' or '\n');
    }

    private bool ParseDelimited(char delimiter, bool isPattern)
    {
        for (; _at < _text.Length && Current != '\n'; _at++)
        {
            if (Take(delimiter))
                return true;
            if (Current == '\\')
                _at++;
            else if (isPattern && Current == '[' && !BracketExpression.Skip(_text, ref _at))
                return false;
        }

        return false;
    }

    private bool Take(char c)
    {
        var isThere = Current == c;
        _at += isThere ? 1 : 0;
        return isThere;
    }

    private void SkipWhile(Func<char, bool> matches)
    {
        while (_at < _text.Length && matches(Current))
            _at++;
    }
}
