using System.IO.Compression;
using Cavra.Actors.Evidence.Signing;

namespace Cavra.Actors.Evidence.Bundles;

/// <summary>
/// Writes a session bundle or an archive of bundles as a ZIP file, one member at a time, to a stream that does not need to be seekable. The
/// signed manifest is written last, when all hashes are known.
/// </summary>
public sealed class SignedZip : IAsyncDisposable
{
    private readonly AsynchronousStream _to;
    private readonly ZipArchive _zip;
    private readonly DateTimeOffset _at;
    private readonly CompressionLevel _level;
    private readonly ImmutableArray<ManifestMember>.Builder _members = ImmutableArray.CreateBuilder<ManifestMember>();

    private SignedZip(AsynchronousStream to, ZipArchive zip, DateTimeOffset at, CompressionLevel level) =>
        (_to, _zip, _at, _level) = (to, zip, at, level);

    /// <summary>Starts a ZIP file.</summary>
    /// <param name="to">The destination stream, which is left open.</param>
    /// <param name="at">The last-write time of every member.</param>
    /// <param name="isOfBundles">Whether the members are already compressed.</param>
    public static async Task<SignedZip> Begin(Stream to, DateTimeOffset at, CancellationToken cancellationToken, bool isOfBundles = false)
    {
#pragma warning disable CA2000 // Holds a few bytes of memory; what lies behind it is the caller's.
        var stream = new AsynchronousStream(to);
#pragma warning restore CA2000
        var zip = await ZipArchive.CreateAsync(stream, ZipArchiveMode.Create, leaveOpen: true, entryNameEncoding: null, cancellationToken);
        return new(stream, zip, at, isOfBundles ? CompressionLevel.NoCompression : CompressionLevel.Fastest);
    }

    /// <summary>Adds a member with the given content.</summary>
    public Task Add(string name, ReadOnlyMemory<byte> content, CancellationToken cancellationToken) =>
        Add(name, (to, token) => to.WriteAsync(content, token).AsTask(), cancellationToken);

    /// <summary>Adds a member whose content the callback writes to a stream.</summary>
    public async Task Add(string name, Func<Stream, CancellationToken, Task> write, CancellationToken cancellationToken)
    {
        await using var entry = await Entry(name, cancellationToken);
        await using var content = new HashedStream(entry);
        await write(content, cancellationToken);
        _members.Add(content.Member(name));
    }

    /// <summary>Writes the manifest and its signature as the last members.</summary>
    /// <param name="manifest">Serializes the manifest for the members that were added.</param>
    public async Task Seal(Func<ImmutableArray<ManifestMember>, byte[]> manifest, ISigningKey key, CancellationToken cancellationToken)
    {
        var bytes = manifest(_members.ToImmutable());
        var signature = await key.SignAsync(bytes, cancellationToken);
        await using (var entry = await Entry(MemberNames.Manifest, cancellationToken)) await entry.WriteAsync(bytes, cancellationToken);
        await using (var entry = await Entry(MemberNames.Signature, cancellationToken)) await entry.WriteAsync(signature, cancellationToken);
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        await _zip.DisposeAsync();
        await _to.FlushAsync();
    }

    private async Task<Stream> Entry(string name, CancellationToken cancellationToken)
    {
        var entry = _zip.CreateEntry(name, _level);
        entry.LastWriteTime = _at;
        return await entry.OpenAsync(cancellationToken);
    }
}
