using Cavra.Actors.Redaction;

namespace Cavra.Actors.WorkerAgent.Execution;

/// <summary>Converts the bytes of a step's standard output or standard error to redacted text.</summary>
/// <param name="type"><c>stdout</c> or <c>stderr</c>.</param>
/// <param name="host">The host that produces the output, if the step runs on hosts.</param>
/// <param name="plain">Receives the unredacted bytes, or null if they are not needed.</param>
internal sealed class OutputStream(string type, int tailCharacters, RedactionStream redaction, string? host = null, PlainTail? plain = null)
    : IDisposable
{
    // Stateful, so that a character split across two reads is decoded correctly. Invalid UTF-8 becomes U+FFFD.
    private readonly Decoder _decoder = new UTF8Encoding(false).GetDecoder();
    private readonly TextTail _tail = new(tailCharacters);
    private char[] _characters = [];

    internal string Type { get; } = type;

    internal string? Host { get; } = host;

    /// <summary>Receives all further text after the head of the step's output has reached its limit. Null until then.</summary>
    internal OutputRest? Rest { get; set; }

    /// <summary>Whether the redactor is holding back text that may be part of a secret.</summary>
    internal bool IsHolding => redaction.IsHolding;

    internal string Tail(int characters) => _tail.Read(characters);

    /// <summary>Redacts and decodes the next bytes, and returns the text that is safe to show.</summary>
    internal string Push(ReadOnlySpan<byte> bytes)
    {
        plain?.Append(bytes);
        return Pass(redaction.Push(bytes), end: false);
    }

    /// <summary>Returns held-back text that cannot be part of a secret. Called when the stream has been idle for a while.</summary>
    internal string Idle() => Pass(redaction.Idle(), end: false);

    /// <summary>Returns the remaining text when the stream ends or the rest of it is discarded.</summary>
    internal string End() => Pass(redaction.End(), end: true);

    /// <inheritdoc/>
    public void Dispose() => redaction.Dispose();

    private string Pass(ReadOnlySpan<byte> bytes, bool end)
    {
        var needed = Encoding.UTF8.GetMaxCharCount(bytes.Length + 4);
        if (_characters.Length < needed)
            _characters = new char[needed];
        var length = _decoder.GetChars(bytes, _characters, end);
        var text = _characters.AsSpan(0, length);
        // Replace NUL, because PostgreSQL cannot store it in text and it is not printable.
        text.Replace('\0', '\uFFFD');
        var shown = text.ToString();
        _tail.Append(shown);
        return shown;
    }
}
