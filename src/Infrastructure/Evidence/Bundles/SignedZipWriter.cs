using System.IO.Compression;
using Cavra.Actors.Evidence.Signing;

namespace Cavra.Actors.Evidence.Bundles;

/// <summary>
/// Writes a session bundle or an archive of bundles as a ZIP file, one member at a time, to a stream that does not need to be seekable. The
/// signed manifest is written last, when all hashes are known. Without it, the ZIP directory is not written either, so an interrupted
/// export cannot be opened as a smaller archive.
/// </summary>
public sealed class SignedZipWriter : IAsyncDisposable
{
    private readonly AsyncOnlyWriteStream _destination;
    private readonly ZipArchive _zip;
    private readonly DateTimeOffset _timestamp;
    private readonly CompressionLevel _level;
    private readonly ImmutableArray<ManifestMember>.Builder _members = ImmutableArray.CreateBuilder<ManifestMember>();

    private SignedZipWriter(AsyncOnlyWriteStream destination, ZipArchive zip, DateTimeOffset timestamp, CompressionLevel level) =>
        (_destination, _zip, _timestamp, _level) = (destination, zip, timestamp, level);

    /// <summary>Starts a ZIP file.</summary>
    /// <param name="destination">The destination stream, which is left open.</param>
    /// <param name="timestamp">The last-write time of every member.</param>
    /// <param name="isPrecompressed">Whether the members are already compressed.</param>
    public static async Task<SignedZipWriter> CreateAsync(
        Stream destination, DateTimeOffset timestamp, CancellationToken cancellationToken, bool isPrecompressed = false)
    {
#pragma warning disable CA2000 // Holds a few bytes of memory; what lies behind it is the caller's.
        var stream = new AsyncOnlyWriteStream(destination);
#pragma warning restore CA2000
        var zip = await ZipArchive.CreateAsync(stream, ZipArchiveMode.Create, leaveOpen: true, entryNameEncoding: null, cancellationToken);
        return new(stream, zip, timestamp, isPrecompressed ? CompressionLevel.NoCompression : CompressionLevel.Fastest);
    }

    /// <summary>Adds a member with the given content.</summary>
    public Task AddMemberAsync(string name, ReadOnlyMemory<byte> content, CancellationToken cancellationToken) =>
        AddMemberAsync(name, (to, token) => to.WriteAsync(content, token).AsTask(), cancellationToken);

    /// <summary>Adds a member whose content the callback writes to a stream.</summary>
    public async Task AddMemberAsync(string name, Func<Stream, CancellationToken, Task> write, CancellationToken cancellationToken)
    {
        await using var entry = await OpenNewEntryAsync(name, cancellationToken);
        await using var content = new HashingWriteStream(entry);
        await write(content, cancellationToken);
        _members.Add(content.ToManifestMember(name));
    }

    /// <summary>Writes the manifest and its signature as the last members, and completes the file.</summary>
    /// <param name="serializeManifest">Serializes the manifest for the members that were added.</param>
    public async Task WriteSignedManifestAsync(
        Func<ImmutableArray<ManifestMember>, byte[]> serializeManifest, ISigningKey key, CancellationToken cancellationToken)
    {
        var bytes = serializeManifest(_members.ToImmutable());
        var signature = await key.SignAsync(bytes, cancellationToken);
        await using (var entry = await OpenNewEntryAsync(EvidenceMemberNames.Manifest, cancellationToken))
            await entry.WriteAsync(bytes, cancellationToken);
        await using (var entry = await OpenNewEntryAsync(EvidenceMemberNames.Signature, cancellationToken))
            await entry.WriteAsync(signature, cancellationToken);
        await _zip.DisposeAsync();
        await _destination.CompleteAsync(cancellationToken);
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        await _destination.DisposeAsync();
        await _zip.DisposeAsync();
    }

    private async Task<Stream> OpenNewEntryAsync(string name, CancellationToken cancellationToken)
    {
        var entry = _zip.CreateEntry(name, _level);
        entry.LastWriteTime = _timestamp;
        return await entry.OpenAsync(cancellationToken);
    }
}
