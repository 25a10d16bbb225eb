using System.Buffers;

namespace Cavra.Actors.Runbooks.Reading;

/// <summary>Locates the first byte of a file that is not valid UTF-8.</summary>
internal static class Utf8FileValidator
{
    /// <summary>Returns a problem with the position of the first invalid byte, or null if the content is valid UTF-8.</summary>
    public static RunbookProblem? FindInvalidByte(ReadOnlySpan<byte> bytes)
    {
        for (var offset = 0; offset < bytes.Length;)
        {
            if (Rune.DecodeFromUtf8(bytes[offset..], out _, out var length) != OperationStatus.Done)
            {
                var mark = new SourceLineMap(bytes).GetPosition(offset);
                return new RunbookProblem(mark.Line, mark.Column, "", $"The file is not UTF-8 (byte {bytes[offset]:X2}). Save it as UTF-8.");
            }

            offset += length;
        }

        return null;
    }
}
