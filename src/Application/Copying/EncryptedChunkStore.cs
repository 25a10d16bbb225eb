using System.Buffers;
using System.Security.Cryptography;
using Cavra.Actors.Application.Credentials;
using Cavra.Actors.Application.Registries;
using Cavra.Actors.Credentials.Memory;
using Cavra.Actors.Credentials.Sealed;
using Cavra.Actors.Queries;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Application.Copying;

/// <summary>Encrypts each chunk with a key that is derived for its file and owner, and binds it to its position.</summary>
internal sealed class EncryptedChunkStore(ICopyChunkStore store, IDatabaseDisk disk, SealedValueService values)
{
    internal static readonly Refusal Missing =
        Refusal.Create(ApiError.NoSuchFile, "The file's content is not on the server, or has expired. Copy the file again.");

    private const int NonceBytes = 12;
    private const int TagBytes = 16;

    public async Task<Refusal?> SaveAsync(StoredCopyId id, int number, ReadOnlyMemory<byte> content, CancellationToken cancellationToken)
    {
        if (!await disk.HasRoomAsync(content.Length, cancellationToken))
        {
            await store.TryExpireAsync(id, cancellationToken);
            return IDatabaseDisk.Full;
        }

        try
        {
            using var cipher = await CreateCipherAsync(id);
            var header = RandomNumberGenerator.GetBytes(NonceBytes + TagBytes);
            var buffer = ArrayPool<byte>.Shared.Rent(content.Length);
            var encrypted = buffer.AsMemory(0, content.Length);
            cipher.Encrypt(header.AsSpan(0, NonceBytes), content.Span, encrypted.Span, header.AsSpan(NonceBytes), GetAssociatedData(number));
            var isSaved = await store.TrySaveAsync(id, number, header, encrypted, cancellationToken);
            // After a failure, a stalled database connection may still be reading the buffer.
            ArrayPool<byte>.Shared.Return(buffer);
            return isSaved ? null : Refusal.Create(ApiError.FilesFull, "Unfinished copies fill the server's storage. Each expires after 24 hours.");
        }
        catch (Exception error) when (error is SealedValueException or SecretMemoryException)
        {
            return Refusal.Create(ApiError.CredentialError, error.Message);
        }
    }

    public async Task<EditResult<byte[]>> LoadAsync(StoredCopyId id, int number, CancellationToken cancellationToken)
    {
        if (await store.FindAsync(id, number, cancellationToken) is not ({ Length: NonceBytes + TagBytes } header, var content))
            return new(null, Missing);
        try
        {
            using var cipher = await CreateCipherAsync(id);
            cipher.Decrypt(header.AsSpan(0, NonceBytes), content, header.AsSpan(NonceBytes), content, GetAssociatedData(number));
            return new(content);
        }
        catch (Exception error) when (error is SealedValueException or SecretMemoryException)
        {
            return EditResult<byte[]>.FromRefusal(ApiError.CredentialError, error.Message);
        }
        catch (AuthenticationTagMismatchException)
        {
            return EditResult<byte[]>.FromRefusal(ApiError.DigestMismatch, "The stored content is damaged. Copy the file again.");
        }
    }

    private static byte[] GetAssociatedData(int number) => Encoding.ASCII.GetBytes(number.ToString(CultureInfo.InvariantCulture));

    private async Task<AesGcm> CreateCipherAsync(StoredCopyId id)
    {
        using var key = await ShellStateKeyProvider.DeriveKeyAsync(values, id.Tenant, $"copies/{id.Name}/{id.Owner}");
        return new AesGcm(key.GetSpan(), TagBytes);
    }
}
