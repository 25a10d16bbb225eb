namespace Cavra.Actors.Importers.Inventories;

/// <summary>Decodes files saved by editors and spreadsheets: UTF-8 or UTF-16, with or without a byte order mark.</summary>
internal static class HostFileDecoder
{
    /// <summary>Returns the decoded text with LF line endings.</summary>
    /// <exception cref="HostFileException">The file is too large or is not UTF-8 or UTF-16 text.</exception>
    public static string Decode(ReadOnlySpan<byte> bytes)
    {
        if (bytes.Length > HostFile.MaxBytes) throw new HostFileException(0, $"The file is larger than {HostFile.MaxBytes >> 20} MiB.");
        var encoding = DetectEncoding(bytes);
        try
        {
            var text = encoding.GetString(bytes).TrimStart('\uFEFF');
            if (text.Contains('\0', StringComparison.Ordinal))
                throw new HostFileException(0, "The file is not a text file: it contains NUL characters.");
            return text.Replace("\r\n", "\n", StringComparison.Ordinal).Replace('\r', '\n');
        }
        catch (DecoderFallbackException e)
        {
            var line = bytes[..Math.Clamp(e.Index, 0, bytes.Length)].Count((byte)'\n') + 1;
            throw new HostFileException(line, "The text is neither UTF-8 nor UTF-16. Save the file as UTF-8.");
        }
    }

    // Without a byte order mark, detect UTF-16 by the zero in every second byte of ASCII host names.
    private static Encoding DetectEncoding(ReadOnlySpan<byte> bytes) => bytes switch
    {
        [0xFF, 0xFE, ..] or [not 0, 0, not 0, 0, ..] => new UnicodeEncoding(bigEndian: false, byteOrderMark: true, throwOnInvalidBytes: true),
        [0xFE, 0xFF, ..] or [0, not 0, 0, not 0, ..] => new UnicodeEncoding(bigEndian: true, byteOrderMark: true, throwOnInvalidBytes: true),
        _ => new UTF8Encoding(encoderShouldEmitUTF8Identifier: false, throwOnInvalidBytes: true),
    };
}
