using System.Buffers;

namespace Cavra.Actors.Runbooks.Reading;

/// <summary>Locates the first byte of a file that is not valid UTF-8.</summary>
internal static class Utf8Problem
{
    /// <summary>Returns a problem with the position of the first invalid byte, or null if the content is valid UTF-8.</summary>
    public static RunbookProblem? Find(ReadOnlySpan<byte> bytes)
    {
        for (var at = 0; at < bytes.Length;)
        {
            if (Rune.DecodeFromUtf8(bytes[at..], out _, out var length) != OperationStatus.Done)
            {
                var mark = new LineIndex(bytes).At(at);
                return new RunbookProblem(mark.Line, mark.Column, "", $"The file is not UTF-8 (byte {bytes[at]:X2}). Save it as UTF-8.");
            }

            at += length;
        }

        return null;
    }
}
