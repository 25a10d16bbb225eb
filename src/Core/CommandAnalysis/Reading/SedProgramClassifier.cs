namespace Cavra.Actors.CommandAnalysis.Reading;

/// <summary>
/// Classifies sed programs by parsing them as GNU sed does. The read-only subset has every command except <c>e</c>, <c>w</c> and <c>W</c>,
/// and every flag of <c>s</c> except <c>e</c> and <c>w</c>. A program that cannot be parsed is treated as mutating.
/// </summary>
internal sealed class SedProgramClassifier
{
    /// <summary>Commands without an argument.</summary>
    public const string PlainCommands = "=dDgGhHnNpPxzF";

    private readonly string _text;
    private int _position;
    private bool _isUnproven;

    private SedProgramClassifier(string text) => _text = text;

    private char Current => _position < _text.Length ? _text[_position] : '\0';

    public static CodeEffect ClassifyArguments(ParsedCommandArguments parsed)
    {
        var expressions = parsed.GetOptionValues("e", "--expression").ToList();
        var program = expressions.Count > 0 ? ShellWord.Join(expressions) with { Text = string.Join('\n', expressions.Select(g => g.Text)) }
            : parsed.Operands.FirstOrDefault();
        return program is { Dynamic: false, Text.Length: > 0 } ? ClassifyProgram(program.Text) : CodeEffect.Mutating;
    }

    public static CodeEffect ClassifyProgram(string program)
    {
        var parser = new SedProgramClassifier(program);
        return !parser.TryParseCommands() ? CodeEffect.Mutating : parser._isUnproven ? CodeEffect.Unproven : CodeEffect.ReadOnly;
    }

    private static bool IsBlank(char c) => c is ' ' or '\t';

    private bool TryParseCommands()
    {
        for (SkipSeparators(); _position < _text.Length; SkipSeparators())
        {
            if (!TryParseAddress() || (TryConsume(',') && !TryParseAddress()))
                return false;
            SkipWhile(c => c == '!' || IsBlank(c));
            if (_position >= _text.Length || !TryParseCommand(_text[_position++]))
                return false;
        }

        return true;
    }

    private void SkipSeparators() => SkipWhile(c => IsBlank(c) || c is '\n' or ';');

    /// <summary>Parses an optional address: a line number with a step or an offset, <c>$</c>, or a pattern with flags.</summary>
    private bool TryParseAddress()
    {
        SkipWhile(IsBlank);
        if (Current is not ('/' or '\\'))
        {
            SkipWhile(c => char.IsAsciiDigit(c) || IsBlank(c) || c is '$' or '~' or '+');
            return true;
        }

        TryConsume('\\');
        if (!TryReadDelimiter(out var delimiter) || !TryParseDelimitedText(delimiter, isPattern: true))
            return false;
        SkipWhile(c => c is 'I' or 'M' || IsBlank(c));
        return true;
    }

    private bool TryParseCommand(char command)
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
                while (_position < _text.Length && Current != '\n')
                    _position += Current == '\\' ? 2 : 1;
                return true;
            case ':' or 'b' or 't' or 'T':
                return TryParseLabel();
            case 'q' or 'Q' or 'l' or 'L':
                SkipWhile(c => IsBlank(c) || char.IsAsciiDigit(c));
                return IsAtCommandEnd();
            case 's' or 'y':
                if (!TryReadDelimiter(out var delimiter) || !TryParseDelimitedText(delimiter, command == 's')
                    || !TryParseDelimitedText(delimiter, isPattern: false))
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
    private bool TryParseLabel()
    {
        SkipWhile(IsBlank);
        SkipWhile(c => char.IsLetterOrDigit(c) || c is '_' or '-' or '.' or '$' or '@' or '+' or ':');
        if (Current is not ('\0' or ' ' or '\t' or '\n' or ';' or '}'))
            return false;
        // Some sed versions include a closing brace in the label and would parse the following text differently.
        if (Current == '}' && _position + 1 < _text.Length && _text[_position + 1] is not (' ' or '\t' or '\n' or ';' or '}'))
            return false;
        _isUnproven |= !IsAtCommandEnd() || (Current != '\n' && _text.AsSpan(_position).Contains("\\\n", StringComparison.Ordinal));
        return true;
    }

    private bool IsAtCommandEnd()
    {
        SkipWhile(IsBlank);
        return _position >= _text.Length || Current is ';' or '\n' or '}' or '#';
    }

    private bool TryReadDelimiter(out char delimiter)
    {
        delimiter = Current;
        _position++;
        _isUnproven |= !"/|#,:@!%_~;=+".Contains(delimiter, StringComparison.Ordinal);
        return delimiter is not ('\0' or '\\' or '\n');
    }

    private bool TryParseDelimitedText(char delimiter, bool isPattern)
    {
        for (; _position < _text.Length && Current != '\n'; _position++)
        {
            if (TryConsume(delimiter))
                return true;
            if (Current == '\\')
                _position++;
            else if (isPattern && Current == '[' && !BracketExpressionScanner.TrySkipExpression(_text, ref _position))
                return false;
        }

        return false;
    }

    private bool TryConsume(char c)
    {
        var isMatch = Current == c;
        _position += isMatch ? 1 : 0;
        return isMatch;
    }

    private void SkipWhile(Func<char, bool> matches)
    {
        while (_position < _text.Length && matches(Current))
            _position++;
    }
}
