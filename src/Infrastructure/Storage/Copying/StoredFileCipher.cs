using Cavra.Actors.Identity;
using Cavra.Actors.Queries;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Storage.Copying;

/// <summary>Encrypts input files and artifacts. It throws if it cannot, so that an unreadable file is not taken for a missing one.</summary>
internal sealed class StoredFileCipher(IChunkCipher cipher)
{
    internal static ChunkAddress GetInputAddress(TenantId tenant, string sha256, int offset) => new(tenant, $"input-files/{sha256}", offset);

    internal static ChunkAddress GetArtifactAddress(ArtifactId file, long offset) =>
        new(file.Tenant, $"artifacts/{file.Session}/{file.Sha256}", offset);

    /// <summary>Encrypts each chunk of the content on its own, so that it can be read without the others. The header has an entry for each.</summary>
    internal async Task<(byte[] Header, byte[] Content)> EncryptAsync(ChunkAddress start, ReadOnlyMemory<byte> content)
    {
        var count = FileCopy.CountChunks(content.Length);
        var header = new byte[count * IChunkCipher.HeaderBytes];
        var encrypted = new byte[content.Length];
        for (var index = 0; index < count; index++)
        {
            var offset = index * FileCopy.ChunkBytes;
            var length = Math.Min(FileCopy.ChunkBytes, content.Length - offset);
            var address = start with { Position = start.Position + offset };
            var entry = header.AsMemory(index * IChunkCipher.HeaderBytes, IChunkCipher.HeaderBytes);
            ThrowIfRefused(await cipher.EncryptAsync(address, content.Slice(offset, length), entry, encrypted.AsMemory(offset, length)));
        }

        return (header, encrypted);
    }

    /// <summary>Decrypts a chunk in place.</summary>
    /// <param name="header">Null for content of an earlier release that is not encrypted yet.</param>
    internal async Task DecryptAsync(ChunkAddress address, byte[]? header, byte[] content)
    {
        if (header is not null)
            ThrowIfRefused(await cipher.DecryptAsync(address, header, content));
    }

    private static void ThrowIfRefused(Refusal? refusal)
    {
        if (refusal is not null)
            throw new StoreUnavailableException($"A stored file cannot be encrypted or decrypted: {refusal.Detail}");
    }
}
