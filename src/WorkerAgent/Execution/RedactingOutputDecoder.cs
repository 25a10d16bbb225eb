using Cavra.Actors.Redaction;

namespace Cavra.Actors.WorkerAgent.Execution;

/// <summary>Converts the bytes of a step's standard output or standard error to redacted text.</summary>
/// <param name="type"><c>stdout</c> or <c>stderr</c>.</param>
/// <param name="host">The host that produces the output, if the step runs on hosts.</param>
/// <param name="unredactedTail">Receives the unredacted bytes, or null if they are not needed.</param>
internal sealed class RedactingOutputDecoder(
    string type, int tailCharacters, RedactionStream redaction, string? host = null, UnredactedTailBuffer? unredactedTail = null)
    : IDisposable
{
    // Stateful, so that a character split across two reads is decoded correctly. Invalid UTF-8 becomes U+FFFD.
    private readonly Decoder _decoder = new UTF8Encoding(false).GetDecoder();
    private readonly TextTailBuffer _tail = new(tailCharacters);
    private char[] _charBuffer = [];

    internal string Type { get; } = type;

    internal string? Host { get; } = host;

    /// <summary>Receives all further text after the head of the step's output has reached its limit. Null until then.</summary>
    internal OutputOverflowBuffer? Overflow { get; set; }

    /// <summary>Whether the redactor is holding back text that may be part of a secret.</summary>
    internal bool HasPendingText => redaction.IsHolding;

    internal string GetTail(int maxChars) => _tail.ReadTail(maxChars);

    /// <summary>Redacts and decodes the next bytes, and returns the text that is safe to show.</summary>
    internal string ProcessBytes(ReadOnlySpan<byte> bytes)
    {
        unredactedTail?.Append(bytes);
        return DecodeRedacted(redaction.Append(bytes), isFinal: false);
    }

    /// <summary>Returns held-back text that cannot be part of a secret. Called when the stream has been idle for a while.</summary>
    internal string FlushOnIdle() => DecodeRedacted(redaction.FlushOnIdle(), isFinal: false);

    /// <summary>Returns the remaining text when the stream ends or the rest of it is discarded.</summary>
    internal string FlushFinal() => DecodeRedacted(redaction.Complete(), isFinal: true);

    /// <inheritdoc/>
    public void Dispose() => redaction.Dispose();

    private string DecodeRedacted(ReadOnlySpan<byte> bytes, bool isFinal)
    {
        var needed = Encoding.UTF8.GetMaxCharCount(bytes.Length + 4);
        if (_charBuffer.Length < needed)
            _charBuffer = new char[needed];
        var length = _decoder.GetChars(bytes, _charBuffer, isFinal);
        var text = _charBuffer.AsSpan(0, length);
        // Replace NUL, because PostgreSQL cannot store it in text and it is not printable.
        text.Replace('\0', '\uFFFD');
        var decoded = text.ToString();
        _tail.Append(decoded);
        return decoded;
    }
}
