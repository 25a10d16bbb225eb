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
/// <param name="agents">The OAuth client IDs of users' AI agents.</param>
internal sealed class TokenClaims(
    string issuer, ImmutableArray<string> audiences, ClaimMap map, TimeProvider time, ImmutableArray<string> agents = default)
{
    private const int MaxName = 200;
    private const int MaxRoles = 1000;
    private const string NoTime = "is missing or is not a timestamp";
    private const string NotYet = "is in the future or is not a timestamp";

    // The client ID claim from RFC 9068, followed by the names that Keycloak, Entra ID, Google and Okta use.
    private static readonly string[] ClientClaims = ["client_id", "azp", "appid", "cid"];

    // Allow for clock skew, because clients use a token immediately after it is issued.
    private static readonly TimeSpan NotBeforeLeeway = TimeSpan.FromMinutes(1);

    /// <summary>Creates parameters that require a signature by this key, the expected issuer and audience, and a valid lifetime.</summary>
    public TokenValidationParameters Rules(SecurityKey key) => new()
    {
        // Accept only this key. Never use a key that the token refers to or another key of the issuer.
        IssuerSigningKeyResolver = (_, _, _, _) => [key],
        TryAllIssuerSigningKeys = false,
        ValidAlgorithms = [IssuerKeys.AlgorithmOf(key)],
        ValidIssuer = issuer,
        ValidAudiences = audiences,
        IgnoreTrailingSlashWhenValidatingAudience = false,
        LifetimeValidator = IsInForce,
    };

    /// <summary>Returns the actor and the token's expiry time, or the claim that failed validation.</summary>
    /// <param name="claims">The claims of a token whose signature has been verified.</param>
    /// <param name="result">The result of validating the token with the parameters from <see cref="Rules"/>.</param>
    public TokenVerdict Judge(JsonElement claims, TokenValidationResult result)
    {
        if (!result.IsValid) return Refused(claims, result.Exception);
        // Check `exp` and `nbf` again, because the JWT library also accepts numbers in quotes.
        if (Moment(claims, "exp") is not { } expires) return Refused("exp", NoTime);
        if (claims.TryGetProperty("nbf", out _) && Moment(claims, "nbf") is null) return Refused("nbf", NotYet);
        if (Name(claims, map.Subject) is not { } subject) return Refused(
            map.Subject, $"does not identify a user: {Shown(claims, map.Subject)} (CAVRA_CLAIMS__SUBJECT)");
        if (AccountRules.IsReserved(subject)) return Refused(map.Subject, Reserved(claims, map.Subject));
        // Require a verified email address, because anyone can register an account with another person's address.
        if (map.Subject == "email" && claims.TryGetProperty("email_verified", out var verified) && verified.ValueKind != JsonValueKind.True)
            return Refused("email_verified", "must be true, because this server identifies users by email address");
        if ((ClaimMap.Find(claims, map.Tenant) is null ? map.DefaultTenant : Name(claims, map.Tenant)) is not { } tenant)
            return Refused(map.Tenant,
                $"does not identify a tenant: {Shown(claims, map.Tenant)} (CAVRA_CLAIMS__TENANT, CAVRA_CLAIMS__DEFAULT_TENANT)");
        if (RolesOf(claims, out var wrong) is not { } roles) return Refused(
            wrong!, $"does not contain valid roles or groups: {Shown(claims, wrong!)} (CAVRA_CLAIMS__ROLES)");
        var owner = Name(claims, "owner");
        if (owner is null && claims.TryGetProperty("owner", out _)) return Refused("owner", "does not identify a user");
        if (owner is not null && AccountRules.IsReserved(owner)) return Refused("owner", Reserved(claims, "owner"));
        if (owner == subject) owner = null;
        var client = ClientClaims.Select(c => Name(claims, c)).FirstOrDefault(c => c is not null);
        var actor = new Actor { Subject = subject, Tenant = new TenantId(tenant), Roles = roles, Owner = owner };
        if (client is not null && !agents.IsDefault && agents.Contains(client)) actor = actor with { Source = SessionSource.Agent, Agent = client };
        return new TokenVerdict(actor, expires, null) { Client = client };
    }

    private bool IsInForce(DateTime? notBefore, DateTime? expires, SecurityToken token, TokenValidationParameters rules)
    {
        var now = time.GetUtcNow().UtcDateTime;
        return expires > now && !(notBefore > now + NotBeforeLeeway);
    }

    private TokenVerdict Refused(JsonElement claims, Exception? reason) => reason switch
    {
        SecurityTokenInvalidIssuerException => Refused("iss", $"is {Shown(claims, "iss")}, but the server expects '{issuer}' (CAVRA_ISSUER)"),
        SecurityTokenInvalidAudienceException => Refused(
            "aud", $"is {Shown(claims, "aud")}, but the server expects '{string.Join("' or '", audiences)}' (CAVRA_AUDIENCE)"),
        SecurityTokenInvalidLifetimeException { Expires: null } => Refused("exp", NoTime),
        SecurityTokenInvalidLifetimeException { Expires: { } expires } when expires <= time.GetUtcNow().UtcDateTime => Refused(
            "exp", $"shows that it expired at {expires:u}"),
        SecurityTokenInvalidLifetimeException => Refused("nbf", NotYet),
        _ => Refused("signature", "cannot be verified"),
    };

    private ImmutableArray<string>? RolesOf(JsonElement claims, out string? wrong)
    {
        var named = new List<string>();
        foreach (var path in map.Roles)
        {
            wrong = path;
            // Entra ID omits the claim if the user is in too many groups. Reject the token instead of treating the user as having no roles.
            if (claims.TryGetProperty("_claim_names", out var elsewhere) && elsewhere.ValueKind == JsonValueKind.Object
                && elsewhere.TryGetProperty(path, out _)) return null;
            if (ClaimMap.Find(claims, path) is not { } value) continue;
            if (value.ValueKind == JsonValueKind.String) named.AddRange(
                path is "scp" or "scope" ? value.GetString()!.Split(' ') : [value.GetString()!]);
            else if (value.ValueKind != JsonValueKind.Array || value.GetArrayLength() > MaxRoles
                || value.EnumerateArray().Any(i => i.ValueKind != JsonValueKind.String)) return null;
            else named.AddRange(value.EnumerateArray().Select(i => i.GetString()!));
            if (named.Any(n => n.Length is 0 or > MaxName || n.Any(char.IsControl))) return null;
        }

        wrong = null;
        // Ignore on-call roles in the token. Only on-call schedules can grant them.
        return [.. map.Effective(named).Where(r => !OnCallRole.Is(r)).Distinct(StringComparer.Ordinal)];
    }

    private static string? Name(JsonElement claims, string path) =>
        ClaimMap.Find(claims, path) is { ValueKind: JsonValueKind.String } value && value.GetString() is { Length: > 0 and <= MaxName } text
            && !text.Any(char.IsControl) && text.Trim() == text ? text : null;

    // A NumericDate can have a fractional part (RFC 7519).
    private static DateTimeOffset? Moment(JsonElement claims, string name) =>
        claims.TryGetProperty(name, out var value) && value.ValueKind == JsonValueKind.Number && value.TryGetDouble(out var seconds)
            && seconds is > 0 and < 253402300799d
            ? DateTimeOffset.FromUnixTimeMilliseconds((long)(seconds * 1000))
            : null;

    private static string Reserved(JsonElement claims, string path) =>
        $"is {Shown(claims, path)}, a name that is reserved for service accounts, schedules, webhooks, workers and the server";

    // Formats any claim value as a single line for an error message, truncated to 100 characters.
    private static string Shown(JsonElement claims, string path)
    {
        if (ClaimMap.Find(claims, path) is not { } value) return claims.TryGetProperty("_claim_names", out _)
            ? "omitted by the identity provider, which stores it outside the token" : "missing";
        var text = new string([.. value.GetRawText().Where(c => !char.IsControl(c)).Take(101)]);
        return text.Length > 100 ? text[..100] + "..." : text;
    }

    private static TokenVerdict Refused(string claim, string problem) => new(null, default, new TokenFault(claim, problem));
}

/// <summary>The result of validating a token: the actor and expiry time, or the reason for rejection.</summary>
internal readonly record struct TokenVerdict(Actor? Actor, DateTimeOffset Expires, TokenFault? Fault)
{
    /// <summary>The OAuth client that the token was issued to, or null if the token has no client claim.</summary>
    public string? Client { get; init; }
}

/// <summary>The reason why a token was rejected.</summary>
/// <param name="Claim">
/// The invalid claim. The value is <c>signature</c>, <c>header</c> or <c>form</c> if no claim can be trusted, and <c>checksum</c> or
/// <c>account</c> for service account errors.
/// </param>
/// <param name="Problem">A description of the problem, phrased to follow the claim name. It must never contain the token.</param>
internal sealed record TokenFault(string Claim, string Problem)
{
    /// <summary>The stable API error code.</summary>
    public ApiError Code { get; init; } = ApiError.Unauthorized;

    /// <summary>The service account that owns the token, or null if the owner is unknown.</summary>
    public Actor? Account { get; init; }

    /// <summary>Formats the error as a clause for use in an error message.</summary>
    public override string ToString() =>
        Claim is "form" ? $"it {Problem}"
        : Claim is "signature" or "header" or "checksum" or "account" ? $"its {Claim} {Problem}" : $"its claim {Claim} {Problem}";
}
