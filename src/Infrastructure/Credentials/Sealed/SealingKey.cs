using System.Security.Cryptography;
using Cavra.Actors.Credentials.Memory;

namespace Cavra.Actors.Credentials.Sealed;

/// <summary>A key from the key file, held in locked memory.</summary>
/// <param name="Id">The key's public ID, stored with each value that the key encrypts.</param>
/// <param name="Key">The secret key material.</param>
internal sealed record SealingKey(string Id, SecretBuffer Key)
{
    internal const int KeyBytes = 32;
    private const int IdBytes = 8;

    /// <summary>Derives both the ID and the key with HKDF, so that the ID reveals nothing about the key.</summary>
    internal static SealingKey FromSecret(ReadOnlySpan<byte> secret)
    {
        Span<byte> id = stackalloc byte[IdBytes];
        HKDF.Expand(HashAlgorithmName.SHA256, secret, id, "cavra installation key id"u8);
        var key = SecretBuffer.Create(KeyBytes);
        HKDF.Expand(HashAlgorithmName.SHA256, secret, key.GetSpan(), "cavra sealed values"u8);
        return new(Convert.ToHexStringLower(id), key);
    }

    /// <summary>Returns only the key ID, never the key material.</summary>
    public override string ToString() => Id;
}
