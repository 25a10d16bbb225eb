namespace Cavra.Actors.Redaction;

public sealed partial class RedactionStream
{
    /// <summary>A command is considered ended after this many bytes, even without a terminator.</summary>
    private const int MaxCommandLength = 8 * 1024;

    /// <summary>A bit mask of the program groups named by the command currently being printed, or 0 outside a command.</summary>
    private int _programGroups;

    /// <summary>
    /// The position at which the current command starts. <see cref="_commandScannedTo"/> is how far the search for its end has progressed, so
    /// each byte is scanned once.
    /// </summary>
    private long _commandStart;
    private long _commandScannedTo;
    private byte _quote;
    private CommandLineBreakState _lineBreak;

    /// <summary>Tracks progress through a line break and list dash, because a command can continue in the next item of a list.</summary>
    private enum CommandLineBreakState
    {
        None,
        Line,
        Dash,
    }

    /// <summary>Starts tracking a command after a program name was found. The name ends just before <paramref name="end"/>.</summary>
    private void StartTrackingCommand(int programGroups, int start, int end)
    {
        var before = _text.Span[..start];
        // Ignore a match that is part of a longer name or that names something else, such as a container.
        if (before.Length > 0 && (IsWordByte(before[^1]) || before[^1] is (byte)'-' or (byte)'.' or (byte)'=')) return;
        if (before.EndsWith("name "u8)) return;
        ScanForCommandEnd(end);
        if (_programGroups == 0)
        {
            (_quote, _lineBreak) = (0, _text.Span[end - 1] == '\n' ? CommandLineBreakState.Line : CommandLineBreakState.None);
            _commandStart = _commandScannedTo = _bufferOffset + end;
        }

        _programGroups |= programGroups;
    }

    /// <summary>Scans for the unquoted terminator that ends the current command.</summary>
    private void ScanForCommandEnd(int end)
    {
        if (_programGroups == 0) return;
        var text = _text.Span;
        for (var index = (int)(_commandScannedTo - _bufferOffset); index < end; index++)
        {
            var b = text[index];
            if (_lineBreak == CommandLineBreakState.None && !IsCommandTerminator(text, index)) continue;
            if (_lineBreak == CommandLineBreakState.Line && b is (byte)' ' or (byte)'\t' or (byte)'\r' or (byte)'\n') continue;
            if (_lineBreak == CommandLineBreakState.Line && b == '-')
            {
                _lineBreak = CommandLineBreakState.Dash;
                continue;
            }

            if (_lineBreak != CommandLineBreakState.Dash || b != ' ')
            {
                _programGroups = 0;
                return;
            }

            _lineBreak = CommandLineBreakState.None;
        }

        _commandScannedTo = _bufferOffset + end;
        if (_commandScannedTo - _commandStart > MaxCommandLength) _programGroups = 0;
    }

    private bool IsCommandTerminator(ReadOnlySpan<byte> text, int index)
    {
        var (b, previous) = (text[index], index > 0 ? text[index - 1] : (byte)0);
        if (_quote != 0)
        {
            if (b == _quote) _quote = 0;
            return false;
        }

        switch (b)
        {
            case (byte)'"':
            // An apostrophe after a letter, as in "doesn't", does not open a quote.
            case (byte)'\'' when !char.IsAsciiLetter((char)previous):
                _quote = b;
                return false;
            case (byte)'\n':
                if (previous != '\\') _lineBreak = CommandLineBreakState.Line;
                return false;
            case (byte)'&':
                return previous == '&';
            default:
                return b is (byte)'|' or (byte)';';
        }
    }
}
