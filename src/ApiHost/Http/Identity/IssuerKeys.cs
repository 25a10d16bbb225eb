using System.Collections.Frozen;
using System.Numerics;
using Microsoft.IdentityModel.Tokens;

namespace Cavra.Actors.ApiHost.Http.Identity;

/// <summary>
/// Which keys of an issuer may sign tokens: EC P-256 for ES256, RSA of 2048 bits or more for RS256. No other algorithm is accepted.
/// </summary>
internal static class IssuerKeys
{
    private const int MinimumRsaBits = 2048;

    /// <summary>The usable keys of a JWKS document by their id. Keys of other kinds and uses, and keys without an id, are left out.</summary>
    /// <exception cref="FormatException">The text is no JWKS document.</exception>
    public static FrozenDictionary<string, SecurityKey> Read(string json)
    {
        var keys = new Dictionary<string, SecurityKey>(StringComparer.Ordinal);
        foreach (var jwk in Parse(json).Keys)
        {
            if (string.IsNullOrEmpty(jwk.KeyId) || jwk.Use is not (null or "" or "sig") || !IsAccepted(jwk)) continue;
            // The certificate beside a key would be taken in its place.
            jwk.X5c.Clear();
            if (JsonWebKeyConverter.TryConvertToSecurityKey(jwk, out var key)) keys.TryAdd(jwk.KeyId, key);
        }

        return keys.ToFrozenDictionary(StringComparer.Ordinal);
    }

    /// <summary>The one algorithm that a key is for: a token that names another is refused, whatever its signature.</summary>
    public static string AlgorithmOf(SecurityKey key) => key is ECDsaSecurityKey ? SecurityAlgorithms.EcdsaSha256 : SecurityAlgorithms.RsaSha256;

    private static JsonWebKeySet Parse(string json)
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

    private static bool IsAccepted(JsonWebKey jwk) => (jwk.Kty, jwk.Alg) switch
    {
        (JsonWebAlgorithmsKeyTypes.EllipticCurve, null or "" or SecurityAlgorithms.EcdsaSha256) => jwk.Crv == JsonWebKeyECTypes.P256,
        (JsonWebAlgorithmsKeyTypes.RSA, null or "" or SecurityAlgorithms.RsaSha256) => BitsOf(jwk.N) >= MinimumRsaBits,
        _ => false,
    };

    private static long BitsOf(string? modulus) =>
        string.IsNullOrEmpty(modulus) ? 0 : new BigInteger(Base64UrlEncoder.DecodeBytes(modulus), isUnsigned: true, isBigEndian: true).GetBitLength();
}
