using System.Buffers;
using Cavra.Actors.Cli.Terminal;

namespace Cavra.Actors.Cli;

/// <summary>Reads and decodes text files supplied by the user.</summary>
internal static class UserTextFileReader
{
    /// <summary>Reads a file, or standard input if the path is <c>-</c>. Throws if it is larger than <paramref name="maxBytes"/> bytes.</summary>
    /// <param name="maxSizeText">The size limit as text, for the error message.</param>
    internal static async Task<byte[]> ReadBytesAsync(
        CliContext context, string path, int maxBytes, string maxSizeText, CancellationToken cancellationToken)
    {
        try
        {
            await using var input = path == "-" ? context.OpenInput() : File.OpenRead(Path.GetFullPath(path, context.CurrentDirectory));
            using var bytes = new MemoryStream();
            var buffer = new byte[81920];
            while (await input.ReadAsync(buffer, cancellationToken) is > 0 and var count)
            {
                await bytes.WriteAsync(buffer.AsMemory(0, count), cancellationToken);
                if (bytes.Length > maxBytes) throw new CliFailureException($"{path} is larger than {maxSizeText}.", ExitCodes.Usage);
            }

            if (path == "-") Keyboard.ThrowIfClosed();
            return bytes.ToArray();
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new CliFailureException($"cannot read {path}: {e.Message}", ExitCodes.Usage);
        }
    }

    /// <summary>
    /// Converts a file's bytes to UTF-8 for the API. A byte-order mark is honored. Without one, the file must be valid UTF-8, because
    /// guessing the encoding could change the text.
    /// </summary>
    internal static byte[] ConvertToUtf8(string path, byte[] bytes)
    {
        if (bytes is [0xFF, 0xFE, ..] or [0xFE, 0xFF, ..])
            return Encoding.UTF8.GetBytes((bytes[0] == 0xFF ? Encoding.Unicode : Encoding.BigEndianUnicode).GetString(bytes, 2, bytes.Length - 2));
        var text = bytes.AsSpan(bytes is [0xEF, 0xBB, 0xBF, ..] ? 3 : 0);
        var validLength = GetValidUtf8Length(text);
        if (validLength == text.Length)
            return text.ToArray();
        var validPrefix = text[..validLength];
        var line = validPrefix.Count((byte)'\n') + 1;
        var column = Encoding.UTF8.GetCharCount(validPrefix[(validPrefix.LastIndexOf((byte)'\n') + 1)..]) + 1;
        throw new CliFailureException($"{path}:{line}:{column}: the file is not UTF-8 (byte {text[validLength]:X2}). Save it as UTF-8 and try again.",
            ExitCodes.Usage);
    }

    /// <summary>
    /// Returns the length of the valid UTF-8 prefix. A zero byte is treated as invalid, which detects UTF-16 without a byte-order mark.
    /// </summary>
    private static int GetValidUtf8Length(ReadOnlySpan<byte> bytes)
    {
        var offset = 0;
        while (offset < bytes.Length && bytes[offset] != 0 && Rune.DecodeFromUtf8(bytes[offset..], out _, out var length) == OperationStatus.Done)
            offset += length;
        return offset;
    }
}
