namespace Cavra.Actors.Redaction;

public sealed partial class RedactionStream
{
    /// <summary>A command is considered ended after this many bytes, even without a terminator.</summary>
    private const int LongestCommand = 8 * 1024;

    /// <summary>A bit mask of the program groups named by the command currently being printed, or 0 outside a command.</summary>
    private int _programs;

    /// <summary>
    /// The position at which the current command starts. <see cref="_commandRead"/> is how far the search for its end has progressed, so
    /// each byte is scanned once.
    /// </summary>
    private long _commandStart;
    private long _commandRead;
    private byte _quote;
    private Break _break;

    /// <summary>Tracks progress through a line break and list dash, because a command can continue in the next item of a list.</summary>
    private enum Break
    {
        None,
        Line,
        Dash,
    }

    /// <summary>Starts tracking a command after a program name was found. The name ends just before <paramref name="end"/>.</summary>
    private void BeginCommand(int programs, int start, int end)
    {
        var before = _text.Span[..start];
        // Ignore a match that is part of a longer name or that names something else, such as a container.
        if (before.Length > 0 && (IsWord(before[^1]) || before[^1] is (byte)'-' or (byte)'.' or (byte)'=')) return;
        if (before.EndsWith("name "u8)) return;
        FollowCommand(end);
        if (_programs == 0)
        {
            (_quote, _break) = (0, _text.Span[end - 1] == '\n' ? Break.Line : Break.None);
            _commandStart = _commandRead = _origin + end;
        }

        _programs |= programs;
    }

    /// <summary>Scans for the unquoted terminator that ends the current command.</summary>
    private void FollowCommand(int end)
    {
        if (_programs == 0) return;
        var text = _text.Span;
        for (var at = (int)(_commandRead - _origin); at < end; at++)
        {
            var b = text[at];
            if (_break == Break.None && !IsEnd(text, at)) continue;
            if (_break == Break.Line && b is (byte)' ' or (byte)'\t' or (byte)'\r' or (byte)'\n') continue;
            if (_break == Break.Line && b == '-')
            {
                _break = Break.Dash;
                continue;
            }

            if (_break != Break.Dash || b != ' ')
            {
                _programs = 0;
                return;
            }

            _break = Break.None;
        }

        _commandRead = _origin + end;
        if (_commandRead - _commandStart > LongestCommand) _programs = 0;
    }

    private bool IsEnd(ReadOnlySpan<byte> text, int at)
    {
        var (b, before) = (text[at], at > 0 ? text[at - 1] : (byte)0);
        if (_quote != 0)
        {
            if (b == _quote) _quote = 0;
            return false;
        }

        switch (b)
        {
            case (byte)'"':
            // An apostrophe after a letter, as in "doesn't", does not open a quote.
            case (byte)'\'' when !char.IsAsciiLetter((char)before):
                _quote = b;
                return false;
            case (byte)'\n':
                if (before != '\\') _break = Break.Line;
                return false;
            case (byte)'&':
                return before == '&';
            default:
                return b is (byte)'|' or (byte)';';
        }
    }
}
