using System.Security.Claims;
using Cavra.Actors.ApiHost.Hosting;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.Application.Clock;
using Microsoft.AspNetCore.Authentication;
using Microsoft.IdentityModel.Protocols.OpenIdConnect;

namespace Cavra.Actors.ApiHost.Http.SignIn;

/// <summary>
/// Stores a browser's token between page loads in an encrypted cookie that is sent only to <c>/auth</c>. The page fetches the token and
/// holds it in memory. The API does not accept cookies, so other sites cannot forge requests. Access tokens last only minutes, so the page
/// fetches a new one shortly before expiry, for as long as the identity provider renews it.
/// </summary>
internal sealed class BrowserSessionManager(TokenValidator validator, OidcTokenRefresher tokenRefresher, ApiSettings settings, WallClock clock)
{
    private const string CookieOwnerKey = "holder";
    private static readonly TimeSpan RefreshMargin = TimeSpan.FromMinutes(1);

    // One working day. The identity provider can end the session sooner.
    private static readonly TimeSpan MaxSessionLifetime = TimeSpan.FromHours(12);

    // The ID token is stored only as a hint for the identity provider's sign-out, so it must fit in a URL.
    private const int MaxIdTokenLength = 4096;

    /// <summary>Stores the token in the browser's cookie and returns its caller. Returns null if the token is invalid.</summary>
    public async ValueTask<AuthenticatedCaller?> SignInWithTokenAsync(HttpContext context, string token)
    {
        var caller = await validator.FindCallerAsync(token, context.RequestAborted);
        // The console is for people, so service account tokens cannot start a browser session.
        if (caller is null || caller.AccountTokenHash is not null) return null;
        var properties = new AuthenticationProperties();
        properties.StoreTokens([new() { Name = OpenIdConnectParameterNames.AccessToken, Value = token }]);
        await IssueCookieAsync(context, properties, caller.TokenExpiresAt);
        return caller;
    }

    /// <summary>
    /// Validates the tokens from an identity provider sign-in and prepares them for the cookie. Returns an empty list if the API accepts
    /// one of the tokens, and otherwise the reason for each rejection.
    /// </summary>
    public async ValueTask<List<TokenValidationError>> AcceptIssuerTokensAsync(
        AuthenticationProperties properties, CancellationToken cancellationToken)
    {
        var (accessToken, idToken) = (properties.GetTokenValue(OpenIdConnectParameterNames.AccessToken),
            properties.GetTokenValue(OpenIdConnectParameterNames.IdToken));
        List<TokenValidationError> faults = [];
        if (await FindFirstValidTokenAsync(accessToken, idToken, faults, cancellationToken) is not var (caller, token))
            return faults.Count > 0 ? faults : [new TokenValidationError("form", "is missing")];
        SetTokens(properties, token, properties.GetTokenValue(OpenIdConnectParameterNames.RefreshToken), idToken);
        var now = clock.Time.GetUtcNow();
        SetExpiration(properties, properties.GetTokenValue(OpenIdConnectParameterNames.RefreshToken) is null
            ? caller.TokenExpiresAt
            : now + MaxSessionLifetime);
        return [];
    }

    /// <summary>Returns the browser's token, and refreshes it first if it is about to expire.</summary>
    public async ValueTask<BrowserToken> GetOrRefreshTokenAsync(HttpContext context)
    {
        var properties = (await context.AuthenticateAsync(ConsoleAuthentication.CookieScheme)).Properties;
        if (properties?.GetTokenValue(OpenIdConnectParameterNames.AccessToken) is not { } token)
            return default;
        if (GetCookieOwner(context) != (properties.GetString(CookieOwnerKey) ?? "")) return default;
        var (caller, fault) = await validator.ValidateAsync(token, context.RequestAborted);
        if (fault == ProviderLinkResolver.Disabled)
        {
            await SignOutAsync(context);
            return new BrowserToken(null, "") { IsDisabled = true };
        }

        if (properties.GetTokenValue(OpenIdConnectParameterNames.RefreshToken) is not { } refreshToken || settings.ConsoleClientId is null
            || (caller is not null && caller.TokenExpiresAt - clock.Time.GetUtcNow() > RefreshMargin))
            return new BrowserToken(caller, token);
        var (tokens, isRefused) = await tokenRefresher.RefreshTokensAsync(refreshToken, context.RequestAborted);
        if (tokens is not null
            && await FindFirstValidTokenAsync(tokens.AccessToken, tokens.IdToken, [], context.RequestAborted) is var (renewedCaller, renewedToken))
        {
            SetTokens(properties, renewedToken, tokens.RefreshToken ?? refreshToken,
                tokens.IdToken ?? properties.GetTokenValue(OpenIdConnectParameterNames.IdToken));
            await IssueCookieAsync(context, properties, properties.ExpiresUtc ?? renewedCaller.TokenExpiresAt);
            return new BrowserToken(renewedCaller, renewedToken);
        }

        // A provider can omit the ID token from a refresh, but still use up the refresh token. Keep the new one for the next attempt.
        if (caller is not null && tokens?.RefreshToken is { } rotated)
        {
            SetTokens(properties, token, rotated, properties.GetTokenValue(OpenIdConnectParameterNames.IdToken));
            await IssueCookieAsync(context, properties, properties.ExpiresUtc ?? caller.TokenExpiresAt);
        }

        // Use the old token until it expires. After that, keep the session only if the identity provider is unavailable, because a later
        // refresh might succeed.
        if (caller is not null) return new BrowserToken(caller, token);
        if (!isRefused && tokens is null) return new BrowserToken(null, "") { IsIssuerUnavailable = true };
        await SignOutAsync(context);
        return default;
    }

    /// <summary>Deletes the browser's session cookie.</summary>
    public static Task SignOutAsync(HttpContext context) => context.SignOutAsync(ConsoleAuthentication.CookieScheme);

    // Some identity providers, such as Google, issue access tokens only for their own APIs. Fall back to the ID token, which is accepted if
    // it matches `CAVRA_AUDIENCE`.
    private async ValueTask<(AuthenticatedCaller Caller, string Token)?> FindFirstValidTokenAsync(
        string? accessToken, string? idToken, List<TokenValidationError> faults, CancellationToken cancellationToken)
    {
        foreach (var token in new[] { accessToken, idToken })
        {
            var (caller, fault) = await validator.ValidateAsync(token, cancellationToken);
            if (caller is not null) return (caller, token!);
            if (fault is not null) faults.Add(fault);
        }

        return null;
    }

    private static void SetTokens(AuthenticationProperties properties, string accessToken, string? refreshToken, string? idToken)
    {
        var tokens = new List<AuthenticationToken> { new() { Name = OpenIdConnectParameterNames.AccessToken, Value = accessToken } };
        if (refreshToken is not null) tokens.Add(new() { Name = OpenIdConnectParameterNames.RefreshToken, Value = refreshToken });
        if (idToken is { Length: <= MaxIdTokenLength }) tokens.Add(new() { Name = OpenIdConnectParameterNames.IdToken, Value = idToken });
        properties.StoreTokens(tokens);
    }

    private async Task IssueCookieAsync(HttpContext context, AuthenticationProperties properties, DateTimeOffset expiresAt)
    {
        SetExpiration(properties, expiresAt);
        properties.SetString(CookieOwnerKey, GetCookieOwner(context));
        await context.SignInAsync(
            ConsoleAuthentication.CookieScheme, new ClaimsPrincipal(new ClaimsIdentity(ConsoleAuthentication.CookieScheme)), properties);
    }

    private void SetExpiration(AuthenticationProperties properties, DateTimeOffset expiresAt) =>
        (properties.IsPersistent, properties.IssuedUtc, properties.ExpiresUtc) = (true, clock.Time.GetUtcNow(), expiresAt);

    // In development, bind the cookie to the OS user who signed in. The browser might also send the cookie to another user's server on the
    // same host name.
    private string GetCookieOwner(HttpContext context) =>
        settings.IsDevelopment ? LoopbackPeerResolver.FindPeerUserId(context.Connection)?.ToString(CultureInfo.InvariantCulture) ?? "" : "";
}

/// <summary>A browser's signed-in user and token. The default value means that no user is signed in.</summary>
internal readonly record struct BrowserToken(AuthenticatedCaller? Caller, string Token)
{
    /// <summary>Whether a user is signed in, but the identity provider is currently unable to refresh the token.</summary>
    public bool IsIssuerUnavailable { get; init; }

    /// <summary>Whether the sign-in ended because an admin disabled the user.</summary>
    public bool IsDisabled { get; init; }

    /// <inheritdoc/>
    public override string ToString() => Caller?.Actor.Subject ?? "";
}
