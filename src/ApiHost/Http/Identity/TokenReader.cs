using Microsoft.IdentityModel.JsonWebTokens;
using Microsoft.IdentityModel.Tokens;

namespace Cavra.Actors.ApiHost.Http.Identity;

/// <summary>
/// Verifies JWTs: ES256 or RS256 by a key that the issuer publishes, and no member named twice. Encrypted tokens, and keys that a token brings
/// along or points to, are not looked at.
/// </summary>
internal sealed class TokenReader(KeyRing keys, TokenClaims claims)
{
    /// <summary>Longest token: somebody in a few hundred groups. All headers of a request share 64 KiB.</summary>
    public const int MaxToken = 24 * 1024;

    private static readonly JsonWebTokenHandler Handler = new() { MaximumTokenSizeInBytes = MaxToken };
    private static readonly JsonDocumentOptions Strict = new() { AllowDuplicateProperties = false, MaxDepth = 8 };

    /// <summary>The actor and the token's end, or why it is refused.</summary>
    public async ValueTask<TokenVerdict> Read(string token, CancellationToken cancellationToken)
    {
        if (token.Length > MaxToken || token.AsSpan().Count('.') != 2) return Refused("form", "is not a valid JWT, or is too long");
        try
        {
            return await Verify(new JsonWebToken(token), cancellationToken);
        }
        catch (Exception e) when (e is ArgumentException or JsonException or FormatException)
        {
            return Refused("form", "is not a valid JWT, or a registered claim does not have the type that RFC 7519 requires");
        }
    }

    private async ValueTask<TokenVerdict> Verify(JsonWebToken token, CancellationToken cancellationToken)
    {
        using var header = Members(token.EncodedHeader);
        if (string.IsNullOrEmpty(token.Kid) || header.RootElement.TryGetProperty("crit", out _)) return Refused(
            "header", "has no key ID, or requires an unsupported extension");
        var key = await keys.Find(token.Kid, cancellationToken);
        if (key is null) return Refused("signature", "uses a key that the identity provider does not publish (CAVRA_JWKS)");
        if (token.Alg != IssuerKeys.AlgorithmOf(key)) return Refused("header", "specifies an algorithm that does not match the key");
        var result = await Handler.ValidateTokenAsync(token, claims.Rules(key));
        if (result.Exception is SecurityTokenInvalidSignatureException) return Refused("signature", "is invalid");
        using var payload = Members(token.EncodedPayload);
        return claims.Judge(payload.RootElement, result);
    }

    // The library takes the last of two members of one name; another reader of the same token may take the first.
    private static JsonDocument Members(string part) => JsonDocument.Parse(Base64UrlEncoder.DecodeBytes(part), Strict);

    private static TokenVerdict Refused(string part, string problem) => new(null, default, new TokenFault(part, problem));
}
