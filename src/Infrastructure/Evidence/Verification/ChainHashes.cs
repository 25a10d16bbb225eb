using Cavra.Actors.Evidence.Bundles;
using Cavra.Actors.Journal;

namespace Cavra.Actors.Evidence.Verification;

/// <summary>The hashes of all events of an archive, on the disk: there may be millions.</summary>
internal sealed class ChainHashes : IDisposable
{
    private readonly FileStream _file = UnnamedFile.Open();

    /// <summary>Adds a chain; answers where it begins.</summary>
    public long Add(IEnumerable<ImmutableArray<byte>> hashes)
    {
        var start = _file.Seek(0, SeekOrigin.End);
        foreach (var hash in hashes) _file.Write(hash.AsSpan());
        return start;
    }

    /// <summary>Whether an event, counted from 1, of the chain that begins somewhere has a hash.</summary>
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
