using Cavra.Actors.Domain.Accounts;
using Cavra.Actors.Identity;
using Cavra.Actors.OnCall;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;
using Microsoft.IdentityModel.Tokens;

namespace Cavra.Actors.ApiHost.Http.Identity;

/// <summary>
/// Judges the claims of a token whose signature is good. What it says of a refusal goes to the caller, who can read his own token, and to the log.
/// </summary>
/// <param name="issuer">Who makes the tokens.</param>
/// <param name="audiences">What this API is called in them.</param>
/// <param name="map">Where they say who somebody is.</param>
/// <param name="time">The clock.</param>
/// <param name="agents">Programs at the issuer that are people's AI agents.</param>
internal sealed class TokenClaims(
    string issuer, ImmutableArray<string> audiences, ClaimMap map, TimeProvider time, ImmutableArray<string> agents = default)
{
    private const int MaxName = 200;
    private const int MaxRoles = 1000;
    private const string NoTime = "is missing or is not a timestamp";
    private const string NotYet = "is in the future or is not a timestamp";

    // RFC 9068, and what Keycloak, Entra ID, Google and Okta call it.
    private static readonly string[] ClientClaims = ["client_id", "azp", "appid", "cid"];

    // Clocks differ by seconds, and a token is sent the moment it is made.
    private static readonly TimeSpan NotBeforeLeeway = TimeSpan.FromMinutes(1);

    /// <summary>What a token must satisfy: signed by this key, from the issuer, for this API, in force.</summary>
    public TokenValidationParameters Rules(SecurityKey key) => new()
    {
        // Only this key: not one that the token points to, nor another one of the issuer.
        IssuerSigningKeyResolver = (_, _, _, _) => [key],
        TryAllIssuerSigningKeys = false,
        ValidAlgorithms = [IssuerKeys.AlgorithmOf(key)],
        ValidIssuer = issuer,
        ValidAudiences = audiences,
        IgnoreTrailingSlashWhenValidatingAudience = false,
        LifetimeValidator = IsInForce,
    };

    /// <summary>The actor and the token's end, or the claim that is not accepted.</summary>
    /// <param name="claims">The claims of a token whose signature is good.</param>
    /// <param name="result">What came of the <see cref="Rules"/>.</param>
    public TokenVerdict Judge(JsonElement claims, TokenValidationResult result)
    {
        if (!result.IsValid) return Refused(claims, result.Exception);
        // The library takes numbers in quotes too.
        if (Moment(claims, "exp") is not { } expires) return Refused("exp", NoTime);
        if (claims.TryGetProperty("nbf", out _) && Moment(claims, "nbf") is null) return Refused("nbf", NotYet);
        if (Name(claims, map.Subject) is not { } subject) return Refused(
            map.Subject, $"does not identify a user: {Shown(claims, map.Subject)} (CAVRA_CLAIMS__SUBJECT)");
        if (AccountRules.IsReserved(subject)) return Refused(map.Subject, Reserved(claims, map.Subject));
        // Anybody can register another's address; the issuer says whether it was proven.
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
            // Entra leaves the list out of the token when somebody is in too many groups: no rights is not what that means.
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
        // Who is on call stands in the schedules.
        return [.. map.Effective(named).Where(r => !OnCallRole.Is(r)).Distinct(StringComparer.Ordinal)];
    }

    private static string? Name(JsonElement claims, string path) =>
        ClaimMap.Find(claims, path) is { ValueKind: JsonValueKind.String } value && value.GetString() is { Length: > 0 and <= MaxName } text
            && !text.Any(char.IsControl) && text.Trim() == text ? text : null;

    // NumericDate may have a fraction (RFC 7519).
    private static DateTimeOffset? Moment(JsonElement claims, string name) =>
        claims.TryGetProperty(name, out var value) && value.ValueKind == JsonValueKind.Number && value.TryGetDouble(out var seconds)
            && seconds is > 0 and < 253402300799d
            ? DateTimeOffset.FromUnixTimeMilliseconds((long)(seconds * 1000))
            : null;

    private static string Reserved(JsonElement claims, string path) =>
        $"is {Shown(claims, path)}, a name that is reserved for service accounts, schedules, webhooks, workers and the server";

    // One line, short, whatever stands there.
    private static string Shown(JsonElement claims, string path)
    {
        if (ClaimMap.Find(claims, path) is not { } value) return claims.TryGetProperty("_claim_names", out _)
            ? "omitted by the identity provider, which stores it outside the token" : "missing";
        var text = new string([.. value.GetRawText().Where(c => !char.IsControl(c)).Take(101)]);
        return text.Length > 100 ? text[..100] + "..." : text;
    }

    private static TokenVerdict Refused(string claim, string problem) => new(null, default, new TokenFault(claim, problem));
}

/// <summary>Who a token is, or why it is nobody's.</summary>
internal readonly record struct TokenVerdict(Actor? Actor, DateTimeOffset Expires, TokenFault? Fault)
{
    /// <summary>The program that the issuer gave it to; null when it does not say.</summary>
    public string? Client { get; init; }
}

/// <summary>Why a token is refused.</summary>
/// <param name="Claim">The claim; or <c>signature</c>, <c>header</c>, <c>form</c> where none can be believed; or <c>checksum</c>,
/// <c>account</c>.</param>
/// <param name="Problem">What is wrong with it: a clause that follows the claim's name. Never the token.</param>
internal sealed record TokenFault(string Claim, string Problem)
{
    /// <summary>The stable code of the refusal.</summary>
    public ApiError Code { get; init; } = ApiError.Unauthorized;

    /// <summary>The service account whose token it is; null when it is nobody's that is known.</summary>
    public Actor? Account { get; init; }

    /// <summary>As a sentence.</summary>
    public override string ToString() =>
        Claim is "form" ? $"it {Problem}"
        : Claim is "signature" or "header" or "checksum" or "account" ? $"its {Claim} {Problem}" : $"its claim {Claim} {Problem}";
}
