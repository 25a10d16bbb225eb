namespace Cavra.Actors.Evidence.Bundles;

/// <summary>
/// Counts the bundles in an archive while it is downloaded, by looking for their ZIP file headers. Use the count only to show progress:
/// step output can contain the same bytes.
/// </summary>
public sealed class ArchiveProgressCounter
{
    /// <summary>The response header that gives the number of runs in an archive.</summary>
    public const string RunCountHeader = "X-Cavra-Run-Count";

    // A local file header has 30 bytes before the file name.
    private const int NameOffset = 30;
    private const int PatternLength = NameOffset + 9;

    // The end of the earlier chunks, in which a header may have started.
    private byte[] _tail = [];

    /// <summary>The number of bundles that have started to arrive.</summary>
    public int Bundles { get; private set; }

    /// <summary>The number of bytes received.</summary>
    public long Bytes { get; private set; }

    /// <summary>Processes the next bytes of the archive.</summary>
    public void AddChunk(ReadOnlySpan<byte> chunk)
    {
        Bytes += chunk.Length;
        byte[] window = [.. _tail, .. chunk];
        var rest = window.AsSpan();
        while (rest.IndexOf("PK\u0003\u0004"u8) is >= 0 and var at && at + PatternLength <= rest.Length)
        {
            if (rest[(at + NameOffset)..].StartsWith("evidence-"u8)) Bundles++;
            rest = rest[(at + 1)..];
        }

        _tail = window[Math.Max(0, window.Length - PatternLength + 1)..];
    }
}
