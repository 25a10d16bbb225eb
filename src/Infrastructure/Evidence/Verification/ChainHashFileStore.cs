using Cavra.Actors.Evidence.Bundles;
using Cavra.Actors.Journal;

namespace Cavra.Actors.Evidence.Verification;

/// <summary>Stores the event hashes of an archive in a temporary file, because there may be millions of them.</summary>
internal sealed class ChainHashFileStore : IDisposable
{
    private readonly FileStream _file = UnlinkedTempFile.Create();

    /// <summary>Appends a chain's hashes and returns the offset of the first one.</summary>
    public long AppendChain(IEnumerable<ImmutableArray<byte>> hashes)
    {
        var start = _file.Seek(0, SeekOrigin.End);
        foreach (var hash in hashes) _file.Write(hash.AsSpan());
        return start;
    }

    /// <summary>Returns whether an event has the given hash. The event is identified by its chain's offset and its 1-based number.</summary>
    public bool HasEventHash(long chainOffset, long eventNumber, ReadOnlySpan<byte> hash)
    {
        Span<byte> storedHash = stackalloc byte[EventChain.HashBytes];
        _file.Position = chainOffset + ((eventNumber - 1) * EventChain.HashBytes);
        _file.ReadExactly(storedHash);
        return hash.SequenceEqual(storedHash);
    }

    /// <inheritdoc/>
    public void Dispose() => _file.Dispose();
}
