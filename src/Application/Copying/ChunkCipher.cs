using System.Security.Cryptography;
using Cavra.Actors.Application.Credentials;
using Cavra.Actors.Credentials.Memory;
using Cavra.Actors.Credentials.Sealed;
using Cavra.Actors.Queries;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Application.Copying;

/// <summary>Uses AES-256-GCM with a key that is derived for each file. A new installation key re-encrypts only the tenant's root key.</summary>
public sealed class ChunkCipher(SealedValueService values) : IChunkCipher
{
    private const int NonceBytes = 12;
    private const int TagBytes = IChunkCipher.HeaderBytes - NonceBytes;

    private static readonly Refusal Damaged = Refusal.Create(ApiError.DigestMismatch, "The stored content is damaged. Copy the file again.");

    public Task<Refusal?> EncryptAsync(ChunkAddress address, ReadOnlyMemory<byte> content, Memory<byte> header, Memory<byte> encrypted) =>
        ApplyAsync(address, cipher =>
        {
            var nonce = header.Span[..NonceBytes];
            RandomNumberGenerator.Fill(nonce);
            cipher.Encrypt(nonce, content.Span, encrypted.Span, header.Span[NonceBytes..], GetAssociatedData(address));
        });

    public async Task<Refusal?> DecryptAsync(ChunkAddress address, ReadOnlyMemory<byte> header, Memory<byte> content)
    {
        if (header.Length != IChunkCipher.HeaderBytes)
            return Damaged;
        return await ApplyAsync(address, cipher =>
            cipher.Decrypt(header.Span[..NonceBytes], content.Span, header.Span[NonceBytes..], content.Span, GetAssociatedData(address)));
    }

    private static byte[] GetAssociatedData(ChunkAddress address) => Encoding.ASCII.GetBytes(address.Position.ToString(CultureInfo.InvariantCulture));

    private async Task<Refusal?> ApplyAsync(ChunkAddress address, Action<AesGcm> apply)
    {
        try
        {
            using var cipher = await CreateCipherAsync(address);
            apply(cipher);
            return null;
        }
        catch (Exception error) when (error is SealedValueException or SecretMemoryException)
        {
            return Refusal.Create(ApiError.CredentialError, error.Message);
        }
        catch (AuthenticationTagMismatchException)
        {
            return Damaged;
        }
    }

    private async Task<AesGcm> CreateCipherAsync(ChunkAddress address)
    {
        using var key = await ShellStateKeyProvider.DeriveKeyAsync(values, address.Tenant, address.File);
        return new AesGcm(key.GetSpan(), TagBytes);
    }
}
