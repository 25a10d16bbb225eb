using System.Security.Cryptography;
using Cavra.Actors.Queries;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Storage.Tests.Sessions;

/// <summary>AES-GCM without the installation's keys, which the storage does not know. A chunk opens only at its own address.</summary>
internal sealed class FixedKeyCipher : IChunkCipher
{
    private const int NonceBytes = 12;

    public Task<Refusal?> EncryptAsync(ChunkAddress address, ReadOnlyMemory<byte> content, Memory<byte> header, Memory<byte> encrypted)
    {
        using var cipher = CreateCipher(address);
        RandomNumberGenerator.Fill(header.Span);
        cipher.Encrypt(header.Span[..NonceBytes], content.Span, encrypted.Span, header.Span[NonceBytes..]);
        return Task.FromResult<Refusal?>(null);
    }

    public Task<Refusal?> DecryptAsync(ChunkAddress address, ReadOnlyMemory<byte> header, Memory<byte> content)
    {
        using var cipher = CreateCipher(address);
        cipher.Decrypt(header.Span[..NonceBytes], content.Span, header.Span[NonceBytes..], content.Span);
        return Task.FromResult<Refusal?>(null);
    }

    private static AesGcm CreateCipher(ChunkAddress address) =>
        new(SHA256.HashData(Encoding.UTF8.GetBytes(address.ToString())), IChunkCipher.HeaderBytes - NonceBytes);
}
