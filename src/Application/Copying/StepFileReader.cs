using System.Security.Cryptography;
using Cavra.Actors.Application.Registries;
using Cavra.Actors.Identity;
using Cavra.Actors.Queries;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Application.Copying;

/// <summary>Reads a file of a step, whether it is an upload of the requester's or one of the tenant's stored files.</summary>
public sealed class StepFileReader(IInputFileStore files, ICopyChunkStore uploads, IDatabaseDisk disk, IChunkCipher cipher)
{
    private readonly EncryptedChunkStore _uploads = new(uploads, disk, cipher);

    /// <summary>Returns null if the file is missing or larger than <see cref="InputFile.MaxBytes"/>, or if its owner has replaced it.</summary>
    public async Task<byte[]?> LoadAsync(TenantId tenant, string owner, InputFile file, CancellationToken cancellationToken)
    {
        if (file.Size > InputFile.MaxBytes)
            return null;
        if (file.FindUploadId() is null)
            return await files.LoadContentAsync(tenant, file.Sha256, cancellationToken);

        using var buffer = new MemoryStream((int)file.Size);
        for (var number = 1; number <= FileCopy.CountChunks(file.Size); number++)
        {
            if ((await LoadChunkAsync(tenant, owner, file, number, cancellationToken)).Item is not { } chunk)
                return null;
            await buffer.WriteAsync(chunk, cancellationToken);
            ChunkBufferPool.Return(chunk);
        }

        var content = buffer.ToArray();
        return Convert.ToHexStringLower(SHA256.HashData(content)) == file.Sha256 ? content : null;
    }

    internal async Task<EditResult<byte[]>> LoadChunkAsync(
        TenantId tenant, string owner, InputFile file, int number, CancellationToken cancellationToken)
    {
        if (file.FindUploadId() is { } id)
            return await _uploads.LoadAsync(EncryptedChunkStore.GetUploadId(tenant, owner, id), number, cancellationToken);
        var chunk = await files.LoadChunkAsync(tenant, file.Sha256, number, cancellationToken);
        return chunk is null ? new(null, EncryptedChunkStore.Missing) : new(chunk);
    }
}
