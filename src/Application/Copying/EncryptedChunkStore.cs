using System.Buffers;
using Cavra.Actors.Application.Registries;
using Cavra.Actors.Identity;
using Cavra.Actors.Queries;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Application.Copying;

/// <summary>Stores the chunks of uploads and downloads, encrypted for their file and owner.</summary>
internal sealed class EncryptedChunkStore(ICopyChunkStore store, IDatabaseDisk disk, IChunkCipher cipher)
{
    internal static readonly Refusal Missing =
        Refusal.Create(ApiError.NoSuchFile, "The file's content is not on the server, or has expired. Copy the file again.");

    public static StoredCopyId GetUploadId(TenantId tenant, string owner, string id) => new(tenant, owner, $"upload-{id}");

    public async Task<Refusal?> SaveAsync(StoredCopyId id, int number, ReadOnlyMemory<byte> content, CancellationToken cancellationToken)
    {
        if (!await disk.HasRoomAsync(content.Length, cancellationToken))
        {
            await store.TryExpireAsync(id, cancellationToken);
            return IDatabaseDisk.Full;
        }

        var header = new byte[IChunkCipher.HeaderBytes];
        var buffer = ArrayPool<byte>.Shared.Rent(content.Length);
        var encrypted = buffer.AsMemory(0, content.Length);
        if (await cipher.EncryptAsync(GetAddress(id, number), content, header, encrypted) is { } refusal)
            return refusal;
        var isSaved = await store.TrySaveAsync(id, number, header, encrypted, cancellationToken);
        // After a failure, a stalled database connection may still be reading the buffer.
        ArrayPool<byte>.Shared.Return(buffer);
        return isSaved ? null : Refusal.Create(ApiError.FilesFull, "Unfinished copies fill the server's storage. Each expires after 24 hours.");
    }

    public async Task<EditResult<byte[]>> LoadAsync(StoredCopyId id, int number, CancellationToken cancellationToken)
    {
        if (await store.FindAsync(id, number, cancellationToken) is not var (header, content))
            return new(null, Missing);
        return await cipher.DecryptAsync(GetAddress(id, number), header, content) is { } refusal ? new(null, refusal) : new(content);
    }

    private static ChunkAddress GetAddress(StoredCopyId id, int number) => new(id.Tenant, $"copies/{id.Name}/{id.Owner}", number);
}
