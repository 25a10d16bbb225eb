using Cavra.Actors.ApiHost.Hosting;
using Microsoft.IdentityModel.JsonWebTokens;
using Microsoft.IdentityModel.Tokens;

namespace Cavra.Actors.ApiHost.Http.Identity;

/// <summary>
/// Verifies JWTs. A token must be signed with ES256 or RS256 by a key that the issuer publishes, and must not have duplicate JSON
/// properties. Encrypted tokens are not supported, and keys that a token embeds or links to are ignored.
/// </summary>
internal sealed class JwtVerifier(
    JwksKeyCache keys, TokenClaimsValidator claims, NamedAdminResolver? admins = null, EntraSubjectResolver? entraSubjects = null)
{
    /// <summary>
    /// The maximum token length, which is enough for a user in a few hundred groups. All headers of a request share a 64 KiB limit.
    /// </summary>
    public const int MaxTokenLength = 24 * 1024;

    private static readonly JsonWebTokenHandler Handler = new() { MaximumTokenSizeInBytes = MaxTokenLength };
    private static readonly JsonDocumentOptions StrictJsonOptions = new() { AllowDuplicateProperties = false, MaxDepth = 8 };

    /// <summary>Verifies a token and returns its actor and expiration time, or the reason why it was rejected.</summary>
    public async ValueTask<TokenClaimsResult> VerifyTokenAsync(string token, CancellationToken cancellationToken)
    {
        if (token.Length > MaxTokenLength) return new(null, default, TokenValidationError.Oversized);
        if (token.AsSpan().Count('.') != 2) return new(null, default, TokenValidationError.Opaque);
        try
        {
            return await VerifySignatureAndClaimsAsync(new JsonWebToken(token), cancellationToken);
        }
        catch (Exception e) when (e is ArgumentException or JsonException or FormatException)
        {
            return CreateRejection("form", "is not a valid JWT, or a registered claim does not have the type that RFC 7519 requires");
        }
    }

    private async ValueTask<TokenClaimsResult> VerifySignatureAndClaimsAsync(JsonWebToken token, CancellationToken cancellationToken)
    {
        using var header = ParseJwtSegment(token.EncodedHeader);
        if (string.IsNullOrEmpty(token.Kid) || header.RootElement.TryGetProperty("crit", out _)) return CreateRejection(
            "header", "has no key ID, or requires a JWT extension that this server does not support");
        var key = await keys.FindSigningKeyAsync(token.Kid, cancellationToken);
        if (key is null && keys.LoadFailure is { } failure) return CreateRejection("signature", $"cannot be verified, because {failure}");
        if (key is null) return CreateRejection("signature", "uses a key that the identity provider does not publish (CAVRA_JWKS)");
        if (token.Alg != JwksParser.GetSigningAlgorithm(key)) return CreateRejection("header", "specifies an algorithm that does not match the key");
        var result = await Handler.ValidateTokenAsync(token, claims.CreateValidationParameters(key));
        if (result.Exception is SecurityTokenInvalidSignatureException) return CreateRejection("signature", "is invalid");
        using var payload = ParseJwtSegment(token.EncodedPayload);
        var verdict = claims.ValidateClaims(payload.RootElement, result) with { ProviderSubject = token.Subject };
        if (verdict.Actor is not { } actor) return verdict;
        if (entraSubjects is not null) actor = await entraSubjects.ResolveAsync(actor, payload.RootElement, cancellationToken);
        if (admins is not null) actor = await admins.AddRolesAsync(actor, payload.RootElement, cancellationToken);
        return verdict with { Actor = actor };
    }

    // Reject duplicate properties. The JWT library uses the last duplicate, but another parser of the same token might use the first.
    private static JsonDocument ParseJwtSegment(string segment) => JsonDocument.Parse(Base64UrlEncoder.DecodeBytes(segment), StrictJsonOptions);

    private static TokenClaimsResult CreateRejection(string part, string problem) => new(null, default, new TokenValidationError(part, problem));
}
