using System.Collections.Frozen;
using System.Numerics;
using Microsoft.IdentityModel.Tokens;

namespace Cavra.Actors.ApiHost.Http.Identity;

/// <summary>
/// Parses the identity provider's token signing keys. Only EC P-256 keys (ES256) and RSA keys of at least 2048 bits (RS256) are accepted.
/// </summary>
internal static class JwksParser
{
    private const int MinRsaBits = 2048;

    /// <summary>
    /// Returns the usable signing keys in a JWKS document, indexed by key ID. Keys of other types or uses and keys without an ID are
    /// skipped.
    /// </summary>
    /// <exception cref="FormatException">The text is not a valid JWKS document.</exception>
    public static FrozenDictionary<string, SecurityKey> ParseSigningKeys(string json)
    {
        var keys = new Dictionary<string, SecurityKey>(StringComparer.Ordinal);
        foreach (var jwk in ParseKeySet(json).Keys)
        {
            if (string.IsNullOrEmpty(jwk.KeyId) || jwk.Use is not (null or "" or "sig") || !IsSupportedKey(jwk)) continue;
            // Remove the `x5c` certificates, because the converter would use them instead of the key that was just checked.
            jwk.X5c.Clear();
            if (JsonWebKeyConverter.TryConvertToSecurityKey(jwk, out var key)) keys.TryAdd(jwk.KeyId, key);
        }

        return keys.ToFrozenDictionary(StringComparer.Ordinal);
    }

    /// <summary>
    /// Returns the only algorithm allowed for the key. A token that specifies another algorithm is rejected, regardless of its signature.
    /// </summary>
    public static string GetSigningAlgorithm(SecurityKey key) =>
        key is ECDsaSecurityKey ? SecurityAlgorithms.EcdsaSha256 : SecurityAlgorithms.RsaSha256;

    private static JsonWebKeySet ParseKeySet(string json)
    {
        try
        {
            return new JsonWebKeySet(json);
        }
        catch (ArgumentException e)
        {
            throw new FormatException($"not a valid JWKS document: {e.InnerException?.Message ?? "it is empty"}", e);
        }
    }

    private static bool IsSupportedKey(JsonWebKey jwk) => (jwk.Kty, jwk.Alg) switch
    {
        (JsonWebAlgorithmsKeyTypes.EllipticCurve, null or "" or SecurityAlgorithms.EcdsaSha256) => jwk.Crv == JsonWebKeyECTypes.P256,
        (JsonWebAlgorithmsKeyTypes.RSA, null or "" or SecurityAlgorithms.RsaSha256) => GetModulusBitLength(jwk.N) >= MinRsaBits,
        _ => false,
    };

    private static long GetModulusBitLength(string? modulus) =>
        string.IsNullOrEmpty(modulus) ? 0 : new BigInteger(Base64UrlEncoder.DecodeBytes(modulus), isUnsigned: true, isBigEndian: true).GetBitLength();
}
