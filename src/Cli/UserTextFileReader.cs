using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Wire;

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

    /// <inheritdoc cref="ReadBytesAsync"/>
    internal static async Task<string> ReadTextAsync(
        CliContext context, string path, int maxBytes, string maxSizeText, CancellationToken cancellationToken) =>
        Decode(path, await ReadBytesAsync(context, path, maxBytes, maxSizeText, cancellationToken));

    /// <exception cref="CliFailureException">The file cannot be decoded.</exception>
    internal static string Decode(string path, byte[] bytes)
    {
        try
        {
            return TextFileDecoder.Decode(bytes);
        }
        catch (TextFileException error)
        {
            throw new CliFailureException(error.Describe(path == "-" ? "standard input" : path), ExitCodes.Usage);
        }
    }

    /// <summary>Converts a file's bytes to UTF-8 without a byte order mark, for the API.</summary>
    internal static byte[] ConvertToUtf8(string path, byte[] bytes) => Encoding.UTF8.GetBytes(Decode(path, bytes));
}
