namespace Cavra.Actors.Wire;

/// <summary>Turns a file's bytes into text. The file is UTF-8, unless its byte order mark names another encoding. The mark is removed.</summary>
public static class TextFileDecoder
{
    private const char Replacement = '\uFFFD';

    // Without the identifier, the reader would switch to a lenient encoding when it finds the byte order mark of UTF-8.
    private static readonly UTF8Encoding StrictUtf8 = new(encoderShouldEmitUTF8Identifier: true, throwOnInvalidBytes: true);

    /// <exception cref="TextFileException">The file is in another encoding, or is not text.</exception>
    public static string Decode(ReadOnlySpan<byte> bytes)
    {
        try
        {
            var text = Read(bytes, StrictUtf8);
            // UTF-16 without a byte order mark can be valid UTF-8, with a NUL after each letter.
            return text.Contains('\0', StringComparison.Ordinal) ? throw CreateError(text, '\0', 0) : text;
        }
        catch (DecoderFallbackException error)
        {
            throw CreateError(DecodeLossy(bytes), Replacement, error.BytesUnknown![0]);
        }
    }

    /// <summary>Replaces invalid bytes. Use it only to search a file that may not be text, and never pass on the result.</summary>
    public static string DecodeLossy(ReadOnlySpan<byte> bytes) => Read(bytes, Encoding.UTF8);

    /// <summary>Opens a file that is too large for memory. The reader throws <see cref="DecoderFallbackException"/> at invalid UTF-8.</summary>
    public static StreamReader OpenReader(Stream file) => OpenReader(file, StrictUtf8);

    private static StreamReader OpenReader(Stream file, Encoding encoding) => new(file, encoding, detectEncodingFromByteOrderMarks: true);

    private static string Read(ReadOnlySpan<byte> bytes, Encoding encoding)
    {
        using var reader = OpenReader(new MemoryStream(bytes.ToArray()), encoding);
        return reader.ReadToEnd();
    }

    private static TextFileException CreateError(string text, char invalid, byte value)
    {
        var before = text.AsSpan(0, text.IndexOf(invalid, StringComparison.Ordinal));
        return new(before.Count('\n') + 1, before.Length - before.LastIndexOf('\n'), $"not UTF-8 (byte {value:X2})");
    }
}

/// <summary>A file cannot be decoded. The line and column start at 1.</summary>
public sealed class TextFileException(int line, int column, string problem) : FormatException($"The file is {problem}. Save it as UTF-8.")
{
    public int Line => line;

    public int Column => column;

    /// <summary>Formats the error as a compiler would.</summary>
    public string Describe(string path) => $"{path}:{line}:{column}: the file is {problem}. Save it as UTF-8 and try again.";
}
