using System.Security.Cryptography;

namespace Cavra.Actors.Evidence.Bundles;

/// <summary>A write-only stream that computes the SHA-256 and length of the data passing through it.</summary>
internal sealed class HashedStream(Stream to) : WritingStream
{
    private readonly IncrementalHash _hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);

    /// <summary>Returns a manifest entry with the hash and length of the data written so far.</summary>
    public ManifestMember Member(string name) => new(name, Convert.ToHexStringLower(_hash.GetCurrentHash()), Written);

    public override void Write(ReadOnlySpan<byte> buffer)
    {
        to.Write(buffer);
        Count(buffer);
    }

    public override async ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        await to.WriteAsync(buffer, cancellationToken);
        Count(buffer.Span);
    }

    public override void Flush() => to.Flush();

    public override Task FlushAsync(CancellationToken cancellationToken) => to.FlushAsync(cancellationToken);

    protected override void Dispose(bool disposing)
    {
        if (disposing) _hash.Dispose();
        base.Dispose(disposing);
    }

    private void Count(ReadOnlySpan<byte> written)
    {
        _hash.AppendData(written);
        Written += written.Length;
    }
}
