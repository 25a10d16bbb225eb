using System.Security.Cryptography;

namespace Cavra.Actors.Evidence.Bundles;

/// <summary>A write-only stream that computes the SHA-256 and length of the data passing through it.</summary>
internal sealed class HashingWriteStream(Stream destination) : WriteOnlyStreamBase
{
    private readonly IncrementalHash _hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);

    /// <summary>Returns a manifest entry with the hash and length of the data written so far.</summary>
    public ManifestMember ToManifestMember(string name) => new(name, Convert.ToHexStringLower(_hash.GetCurrentHash()), BytesWritten);

    public override void Write(ReadOnlySpan<byte> buffer)
    {
        destination.Write(buffer);
        UpdateHashAndLength(buffer);
    }

    public override async ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        await destination.WriteAsync(buffer, cancellationToken);
        UpdateHashAndLength(buffer.Span);
    }

    // Flushing a compressor would only make the member larger. It is flushed when the member is closed.
    public override void Flush()
    {
    }

    public override Task FlushAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    protected override void Dispose(bool disposing)
    {
        if (disposing) _hash.Dispose();
        base.Dispose(disposing);
    }

    private void UpdateHashAndLength(ReadOnlySpan<byte> written)
    {
        _hash.AppendData(written);
        BytesWritten += written.Length;
    }
}
