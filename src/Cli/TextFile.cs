using System.Buffers;

namespace Cavra.Actors.Cli;

/// <summary>Decodes files that people write or save with their editors.</summary>
internal static class TextFile
{
    /// <summary>The bytes of a file, or of standard input for <c>-</c>; more than <paramref name="most"/> are refused.</summary>
    internal static async Task<byte[]> Read(CliContext context, string path, int most, string size, CancellationToken cancellationToken)
    {
        try
        {
            await using var input = path == "-" ? context.OpenInput() : File.OpenRead(Path.GetFullPath(path, context.CurrentDirectory));
            using var bytes = new MemoryStream();
            var buffer = new byte[81920];
            while (await input.ReadAsync(buffer, cancellationToken) is > 0 and var count)
            {
                await bytes.WriteAsync(buffer.AsMemory(0, count), cancellationToken);
                if (bytes.Length > most) throw new CliFailureException($"{path} is larger than {size}.", ExitCodes.Usage);
            }

            return bytes.ToArray();
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new CliFailureException($"cannot read {path}: {e.Message}", ExitCodes.Usage);
        }
    }

    /// <summary>
    /// The text as the API takes it. What a byte-order mark says is believed; anything else has to be UTF-8, because a guess could change the text.
    /// </summary>
    internal static byte[] Utf8(string path, byte[] bytes)
    {
        if (bytes is [0xFF, 0xFE, ..] or [0xFE, 0xFF, ..])
            return Encoding.UTF8.GetBytes((bytes[0] == 0xFF ? Encoding.Unicode : Encoding.BigEndianUnicode).GetString(bytes, 2, bytes.Length - 2));
        var text = bytes.AsSpan(bytes is [0xEF, 0xBB, 0xBF, ..] ? 3 : 0);
        var valid = Utf8Length(text);
        if (valid == text.Length)
            return text.ToArray();
        var before = text[..valid];
        var line = before.Count((byte)'\n') + 1;
        var column = Encoding.UTF8.GetCharCount(before[(before.LastIndexOf((byte)'\n') + 1)..]) + 1;
        throw new CliFailureException($"{path}:{line}:{column}: the file is not UTF-8 (byte {text[valid]:X2}). Save it as UTF-8 and try again.",
            ExitCodes.Usage);
    }

    /// <summary>How many bytes from the beginning are whole UTF-8. No text holds a zero; UTF-16 without its mark does.</summary>
    private static int Utf8Length(ReadOnlySpan<byte> bytes)
    {
        var at = 0;
        while (at < bytes.Length && bytes[at] != 0 && Rune.DecodeFromUtf8(bytes[at..], out _, out var length) == OperationStatus.Done)
            at += length;
        return at;
    }
}
