using System.Security.Cryptography;
using Cavra.Actors.Credentials.Memory;

namespace Cavra.Actors.Credentials.Sealed;

/// <summary>One key of the key file, in locked memory.</summary>
/// <param name="Id">Public: it stands beside each value that the key opens.</param>
/// <param name="Key">What seals.</param>
internal sealed record SealingKey(string Id, SecretBuffer Key)
{
    internal const int Bytes = 32;
    private const int IdBytes = 8;

    /// <summary>Both are derived (HKDF), so that the id tells nothing about the key.</summary>
    internal static SealingKey From(ReadOnlySpan<byte> secret)
    {
        Span<byte> id = stackalloc byte[IdBytes];
        HKDF.Expand(HashAlgorithmName.SHA256, secret, id, "cavra installation key id"u8);
        var key = SecretBuffer.Create(Bytes);
        HKDF.Expand(HashAlgorithmName.SHA256, secret, key.GetSpan(), "cavra sealed values"u8);
        return new(Convert.ToHexStringLower(id), key);
    }

    /// <summary>Names it.</summary>
    public override string ToString() => Id;
}
