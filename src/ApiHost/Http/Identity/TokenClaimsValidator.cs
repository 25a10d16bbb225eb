using Cavra.Actors.Domain.Accounts;
using Cavra.Actors.Identity;
using Cavra.Actors.OnCall;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;
using Microsoft.IdentityModel.Tokens;

namespace Cavra.Actors.ApiHost.Http.Identity;

/// <summary>
/// Validates the claims of a token whose signature has been verified. Error messages can quote claim values: they go to the log and to the
/// caller, who can already read the token.
/// </summary>
/// <param name="issuer">The required <c>iss</c> claim.</param>
/// <param name="audiences">The accepted values of the <c>aud</c> claim.</param>
/// <param name="aiAgentClientIds">The OAuth client IDs of users' AI agents.</param>
internal sealed class TokenClaimsValidator(
    string issuer, ImmutableArray<string> audiences, TokenClaimMapping claimMapping, TimeProvider time,
    ImmutableArray<string> aiAgentClientIds = default)
{
    private const int MaxNameLength = 200;
    private const int MaxRoles = 1000;
    private const string InvalidExpiryMessage = "is missing or is not a timestamp";
    private const string InvalidNotBeforeMessage = "is not a timestamp";

    // The client ID claim from RFC 9068, followed by the names that Keycloak, Entra ID, Google and Okta use.
    private static readonly string[] ClientIdClaims = ["client_id", "azp", "appid", "cid"];

    // Allow for clock skew, because clients use a token immediately after it is issued.
    private static readonly TimeSpan NotBeforeLeeway = TimeSpan.FromMinutes(1);

    /// <summary>The only OAuth clients whose tokens stand for people, or null if every client that is not a listed AI agent does.</summary>
    public IReadOnlyList<string?>? PersonClientIds { get; init; }

    /// <summary>Creates parameters that require a signature by this key, the expected issuer and audience, and a valid lifetime.</summary>
    public TokenValidationParameters CreateValidationParameters(SecurityKey key) => new()
    {
        // Accept only this key. Never use a key that the token refers to or another key of the issuer.
        IssuerSigningKeyResolver = (_, _, _, _) => [key],
        TryAllIssuerSigningKeys = false,
        ValidAlgorithms = [JwksParser.GetSigningAlgorithm(key)],
        ValidIssuer = issuer,
        ValidAudiences = audiences,
        IgnoreTrailingSlashWhenValidatingAudience = false,
        LifetimeValidator = IsLifetimeValid,
    };

    /// <summary>Returns the actor and the token's expiry time, or the claim that failed validation.</summary>
    /// <param name="claims">The claims of a token whose signature has been verified.</param>
    /// <param name="result">The result of validating the token with the parameters from <see cref="CreateValidationParameters"/>.</param>
    public TokenClaimsResult ValidateClaims(JsonElement claims, TokenValidationResult result)
    {
        if (!result.IsValid) return CreateFailureFromException(claims, result.Exception);
        // Check `exp` and `nbf` again, because the JWT library also accepts numbers in quotes.
        if (ReadTimestampClaim(claims, "exp") is not { } expires)
            return CreateClaimFailure("exp", InvalidExpiryMessage);
        if (claims.TryGetProperty("nbf", out _) && ReadTimestampClaim(claims, "nbf") is null)
            return CreateClaimFailure("nbf", InvalidNotBeforeMessage);
        var subject = ReadNameClaim(claims, claimMapping.SubjectClaim);
        if (subject is null) return CreateClaimFailure(
            claimMapping.SubjectClaim, $"does not identify a user: {FormatClaimValue(claims, claimMapping.SubjectClaim)} (CAVRA_CLAIMS__SUBJECT)");
        if (ServiceAccountRules.IsReservedSubject(subject))
            return CreateClaimFailure(claimMapping.SubjectClaim, FormatReservedNameError(claims, claimMapping.SubjectClaim));
        // Require a verified email address, because anyone can register an account with another person's address.
        if (claimMapping.SubjectClaim == "email" && claims.TryGetProperty("email_verified", out var verified)
            && verified.ValueKind != JsonValueKind.True)
            return CreateClaimFailure("email_verified", "must be true, because this server identifies users by email address");
        if ((TokenClaimMapping.FindClaim(claims, claimMapping.TenantClaim) is null
            ? claimMapping.DefaultTenant
            : ReadNameClaim(claims, claimMapping.TenantClaim)) is not { } tenant)
            return CreateClaimFailure(claimMapping.TenantClaim,
                $"does not identify a tenant: {FormatClaimValue(claims, claimMapping.TenantClaim)} (CAVRA_CLAIMS__TENANT, CAVRA_CLAIMS__DEFAULT_TENANT)");
        if (ReadRoles(claims, out var invalidClaim) is not { } roles) return CreateClaimFailure(
            invalidClaim!, $"does not contain valid roles or groups: {FormatClaimValue(claims, invalidClaim!)} (CAVRA_CLAIMS__ROLES)");
        var owner = ReadNameClaim(claims, "owner");
        if (owner is null && claims.TryGetProperty("owner", out _)) return CreateClaimFailure("owner", "does not identify a user");
        if (owner is not null && ServiceAccountRules.IsReservedSubject(owner))
            return CreateClaimFailure("owner", FormatReservedNameError(claims, "owner"));
        if (owner == subject) owner = null;
        var client = ClientIdClaims.Select(c => ReadNameClaim(claims, c)).FirstOrDefault(c => c is not null) ?? FindAudienceClient(claims);
        var actor = new Actor { Subject = subject, Tenant = new TenantId(tenant), Roles = roles, Owner = owner };
        if (client is not null && IsAiAgentClient(client))
            actor = actor with { Source = SessionSource.Agent, Agent = client };
        return new TokenClaimsResult(actor with { DisplayName = ReadDisplayName(claims, subject) }, expires, null) { ClientId = client };
    }

    // An ID token can name its client only in `aud`. The audience of an access token is this API, which says nothing about the client.
    private string? FindAudienceClient(JsonElement claims)
    {
        var audience = claims.GetProperty("aud");
        var names = (audience.ValueKind == JsonValueKind.Array ? audience.EnumerateArray().ToList() : [audience]).ConvertAll(name => name.ToString());
        if (names.Find(IsListedAiAgent) is { } agent) return agent;
        var isIdToken = claims.TryGetProperty("nonce", out _) || claims.TryGetProperty("at_hash", out _);
        return isIdToken && names is [var only] ? only : null;
    }

    private bool IsListedAiAgent(string client) => !aiAgentClientIds.IsDefault && aiAgentClientIds.Contains(client);

    private bool IsAiAgentClient(string client)
    {
        if (IsListedAiAgent(client)) return true;
        return PersonClientIds is not null && !PersonClientIds.Contains(client, StringComparer.Ordinal);
    }

    private bool IsLifetimeValid(DateTime? notBefore, DateTime? expires, SecurityToken token, TokenValidationParameters parameters)
    {
        var now = time.GetUtcNow().UtcDateTime;
        return expires > now && !(notBefore > now + NotBeforeLeeway);
    }

    private TokenClaimsResult CreateFailureFromException(JsonElement claims, Exception? exception) => exception switch
    {
        SecurityTokenInvalidIssuerException =>
            CreateClaimFailure("iss", $"is {FormatClaimValue(claims, "iss")}, but the server expects '{issuer}' (CAVRA_ISSUER)"),
        SecurityTokenInvalidAudienceException => CreateClaimFailure(
            "aud", $"is {FormatClaimValue(claims, "aud")}, but the server expects '{string.Join("' or '", audiences)}' (CAVRA_AUDIENCE)"),
        SecurityTokenInvalidLifetimeException { Expires: null } => CreateClaimFailure("exp", InvalidExpiryMessage),
        SecurityTokenInvalidLifetimeException { Expires: { } expires } when expires <= time.GetUtcNow().UtcDateTime =>
            new(null, default, TokenValidationError.ForExpiry(new DateTimeOffset(expires.Ticks, TimeSpan.Zero))),
        SecurityTokenInvalidLifetimeException { NotBefore: { } start } => CreateClaimFailure(
            "nbf", $"is {start:u}, but the server's time is {time.GetUtcNow():u}. Synchronize the clocks of the server and the identity provider"),
        SecurityTokenInvalidLifetimeException => CreateClaimFailure("nbf", InvalidNotBeforeMessage),
        _ => CreateClaimFailure("signature", "cannot be verified"),
    };

    private ImmutableArray<string>? ReadRoles(JsonElement claims, out string? invalidClaim)
    {
        var claimValues = new List<string>();
        foreach (var path in claimMapping.RoleClaims)
        {
            invalidClaim = path;
            // Entra ID omits the claim if the user is in too many groups. Reject the token instead of treating the user as having no roles.
            if (claims.TryGetProperty("_claim_names", out var externalClaims) && externalClaims.ValueKind == JsonValueKind.Object
                && externalClaims.TryGetProperty(path, out _))
                return null;
            if (TokenClaimMapping.FindClaim(claims, path) is not { } value)
                continue;
            if (value.ValueKind == JsonValueKind.String) claimValues.AddRange(
                path is "scp" or "scope" ? value.GetString()!.Split(' ') : [value.GetString()!]);
            else if (value.ValueKind != JsonValueKind.Array || value.GetArrayLength() > MaxRoles
                || value.EnumerateArray().Any(i => i.ValueKind != JsonValueKind.String)) return null;
            else claimValues.AddRange(value.EnumerateArray().Select(i => i.GetString()!));
            if (claimValues.Any(n => n.Length is 0 or > MaxNameLength || n.Any(char.IsControl))) return null;
        }

        invalidClaim = null;
        // Ignore on-call roles in the token. Only on-call schedules can grant them.
        return [.. claimMapping.GetEffectiveRoles(claimValues).Where(r => !OnCallRole.IsOnCallRole(r)).Distinct(StringComparer.Ordinal)];
    }

    // Prefer what the provider has verified. Other claims are often self-chosen, so they may not look like an address.
    private static string? ReadDisplayName(JsonElement claims, string subject)
    {
        var isVerified = claims.TryGetProperty("email_verified", out var verified) && verified.ValueKind == JsonValueKind.True;
        if (isVerified && ReadNameClaim(claims, "email") is { } email && IsUseful(email)) return email;
        string?[] names = [ReadNameClaim(claims, "name"), ReadNameClaim(claims, "preferred_username")];
        return names.OfType<string>().FirstOrDefault(name => IsUseful(name) && !name.Contains('@', StringComparison.Ordinal));

        bool IsUseful(string name) => name != subject && PersonNameBook.IsValidName(name);
    }

    internal static string? ReadNameClaim(JsonElement claims, string path) =>
        TokenClaimMapping.FindClaim(claims, path) is { ValueKind: JsonValueKind.String } value
            && value.GetString() is { Length: > 0 and <= MaxNameLength } text
            && !text.Any(char.IsControl) && text.Trim() == text ? text : null;

    // A NumericDate can have a fractional part (RFC 7519).
    private static DateTimeOffset? ReadTimestampClaim(JsonElement claims, string name) =>
        claims.TryGetProperty(name, out var value) && value.ValueKind == JsonValueKind.Number && value.TryGetDouble(out var seconds)
            && seconds is > 0 and < 253402300799d
            ? DateTimeOffset.FromUnixTimeMilliseconds((long)(seconds * 1000))
            : null;

    private static string FormatReservedNameError(JsonElement claims, string path) =>
        $"is {FormatClaimValue(claims, path)}, a name that is reserved for service accounts, schedules, webhooks, workers and the server";

    // Formats any claim value as a single line for an error message, truncated to 100 characters.
    private static string FormatClaimValue(JsonElement claims, string path)
    {
        if (TokenClaimMapping.FindClaim(claims, path) is not { } value) return claims.TryGetProperty("_claim_names", out _)
            ? "missing because the identity provider supplies it separately from the token" : "missing";
        var text = new string([.. value.GetRawText().Where(c => !char.IsControl(c)).Take(101)]);
        return text.Length > 100 ? text[..100] + "..." : text;
    }

    private static TokenClaimsResult CreateClaimFailure(string claim, string problem) => new(null, default, new TokenValidationError(claim, problem));
}

/// <summary>The result of validating a token: the actor and expiry time, or the reason for rejection.</summary>
internal readonly record struct TokenClaimsResult(Actor? Actor, DateTimeOffset ExpiresAt, TokenValidationError? Error)
{
    /// <summary>The OAuth client that the token was issued to, or null if the token has no client claim.</summary>
    public string? ClientId { get; init; }

    /// <inheritdoc cref="AuthenticatedCaller.SignInId"/>
    public string? SignInId { get; init; }

    /// <inheritdoc cref="AuthenticatedCaller.ProviderSubject"/>
    public string? ProviderSubject { get; init; }
}

/// <summary>The reason why a token was rejected.</summary>
/// <param name="Claim">
/// The invalid claim. The value is <c>signature</c>, <c>header</c> or <c>form</c> if no claim can be trusted, and <c>checksum</c> or
/// <c>account</c> for service account errors.
/// </param>
/// <param name="Problem">A description of the problem, phrased to follow the claim name. It must never contain the token.</param>
internal sealed record TokenValidationError(string Claim, string Problem)
{
    public static TokenValidationError Oversized { get; } = new(
        "form", $"is longer than {JwtVerifier.MaxTokenLength} characters. Configure the identity provider to include fewer groups");

    public static TokenValidationError Opaque { get; } = new(
        "form", "is not a valid JWT. If the identity provider issues opaque access tokens, add the client ID to CAVRA_AUDIENCE to use ID tokens");

    /// <summary>The stable API error code.</summary>
    public ApiError Code { get; init; } = ApiError.Unauthorized;

    /// <summary>The service account that owns the token, or null if the owner is unknown.</summary>
    public Actor? Account { get; init; }

    private string CauseKind { get; init; } = CauseKinds.TokenRejected;

    public static TokenValidationError ForExpiry(DateTimeOffset? expiry) =>
        new("exp", $"shows that it expired at {expiry:u}") { CauseKind = CauseKinds.TokenExpired };

    public RefusalCause ToCause() => new(CauseKind) { Reason = $"{this}." };

    /// <summary>Formats the error as a clause for use in an error message.</summary>
    public override string ToString() =>
        Claim is "form" ? $"it {Problem}"
        : Claim is "signature" or "header" or "checksum" or "account" ? $"its {Claim} {Problem}" : $"its claim {Claim} {Problem}";
}
