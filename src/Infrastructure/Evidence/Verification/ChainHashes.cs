using Cavra.Actors.Evidence.Bundles;
using Cavra.Actors.Journal;

namespace Cavra.Actors.Evidence.Verification;

/// <summary>Stores the event hashes of an archive in a temporary file, because there may be millions of them.</summary>
internal sealed class ChainHashes : IDisposable
{
    private readonly FileStream _file = UnnamedFile.Open();

    /// <summary>Appends a chain's hashes and returns the offset of the first one.</summary>
    public long Add(IEnumerable<ImmutableArray<byte>> hashes)
    {
        var start = _file.Seek(0, SeekOrigin.End);
        foreach (var hash in hashes) _file.Write(hash.AsSpan());
        return start;
    }

    /// <summary>Returns whether an event has the given hash. The event is identified by its chain's offset and its 1-based number.</summary>
    public bool Has(long start, long number, ReadOnlySpan<byte> hash)
    {
        Span<byte> known = stackalloc byte[EventChain.HashBytes];
        _file.Position = start + ((number - 1) * EventChain.HashBytes);
        _file.ReadExactly(known);
        return hash.SequenceEqual(known);
    }

    /// <inheritdoc/>
    public void Dispose() => _file.Dispose();
}
