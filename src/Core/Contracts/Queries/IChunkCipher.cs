using Cavra.Actors.Identity;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Queries;

/// <summary>The place of a chunk. Its encrypted content cannot be opened in any other place.</summary>
/// <param name="File">Identifies the file within the tenant.</param>
public readonly record struct ChunkAddress(TenantId Tenant, string File, long Position);

/// <summary>Encrypts the content of every stored file: copies, piped input, folders, input files and artifacts.</summary>
public interface IChunkCipher
{
    /// <summary>The size of a chunk's nonce and tag. The encrypted content is as long as the original.</summary>
    const int HeaderBytes = 28;

    /// <summary>Fills <paramref name="header"/> and <paramref name="encrypted"/>, or returns why the key is unavailable.</summary>
    Task<Refusal?> EncryptAsync(ChunkAddress address, ReadOnlyMemory<byte> content, Memory<byte> header, Memory<byte> encrypted);

    /// <summary>Decrypts the content in place, or returns why that is impossible.</summary>
    Task<Refusal?> DecryptAsync(ChunkAddress address, ReadOnlyMemory<byte> header, Memory<byte> content);
}
