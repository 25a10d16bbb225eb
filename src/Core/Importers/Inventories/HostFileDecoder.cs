using Cavra.Actors.Wire;

namespace Cavra.Actors.Importers.Inventories;

/// <summary>Decodes files saved by editors and spreadsheets.</summary>
internal static class HostFileDecoder
{
    /// <summary>Returns the decoded text with LF line endings.</summary>
    /// <exception cref="HostFileException">The file is too large or is not UTF-8 or UTF-16 text.</exception>
    public static string Decode(ReadOnlySpan<byte> bytes)
    {
        if (bytes.Length > HostFile.MaxBytes) throw new HostFileException(0, $"The file is larger than {HostFile.MaxBytes >> 20} MiB.");
        try
        {
            return TextFileDecoder.Decode(bytes).Replace("\r\n", "\n", StringComparison.Ordinal).Replace('\r', '\n');
        }
        catch (TextFileException error)
        {
            throw new HostFileException(error.Line, error.Message);
        }
    }
}
