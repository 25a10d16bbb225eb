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
internal sealed class BrowserSession(TokenValidator validator, IssuerTokens issuer, ApiSettings settings, WallClock clock)
{
    private const string Holder = "holder";
    private static readonly TimeSpan RenewBefore = TimeSpan.FromMinutes(1);

    // One working day. The identity provider can end the session sooner.
    private static readonly TimeSpan Longest = TimeSpan.FromHours(12);

    // The ID token is stored only as a hint for the identity provider's sign-out, so it must fit in a URL.
    private const int LongestHint = 4096;

    /// <summary>Stores the token in the browser's cookie and returns its caller. Returns null if the token is invalid.</summary>
    public async ValueTask<Caller?> Begin(HttpContext context, string token)
    {
        var caller = await validator.FindCallerAsync(token, context.RequestAborted);
        // The console is for people, so service account tokens cannot start a browser session.
        if (caller is null || caller.AccountToken is not null) return null;
        var kept = new AuthenticationProperties();
        kept.StoreTokens([new() { Name = OpenIdConnectParameterNames.AccessToken, Value = token }]);
        await Keep(context, kept, caller.Expires);
        return caller;
    }

    /// <summary>
    /// Validates the tokens from an identity provider sign-in and prepares them for the cookie. Returns null if the API accepts none of the
    /// tokens.
    /// </summary>
    public async ValueTask<Caller?> Accept(AuthenticationProperties given, CancellationToken cancellationToken)
    {
        var (access, id) = (given.GetTokenValue(OpenIdConnectParameterNames.AccessToken), given.GetTokenValue(OpenIdConnectParameterNames.IdToken));
        if (await Choose(access, id, cancellationToken) is not var (caller, token)) return null;
        Store(given, token, given.GetTokenValue(OpenIdConnectParameterNames.RefreshToken), id);
        var now = clock.Time.GetUtcNow();
        Lasts(given, given.GetTokenValue(OpenIdConnectParameterNames.RefreshToken) is null ? caller.Expires : now + Longest);
        return caller;
    }

    /// <summary>Returns the browser's token, and refreshes it first if it is about to expire.</summary>
    public async ValueTask<BrowserToken> Read(HttpContext context)
    {
        var kept = (await context.AuthenticateAsync(ConsoleAuthentication.Browser)).Properties;
        if (kept?.GetTokenValue(OpenIdConnectParameterNames.AccessToken) is not { } token) return default;
        if (HolderOf(context) != (kept.GetString(Holder) ?? "")) return default;
        var caller = await validator.FindCallerAsync(token, context.RequestAborted);
        if (kept.GetTokenValue(OpenIdConnectParameterNames.RefreshToken) is not { } refresh || settings.ConsoleClient is null
            || (caller is not null && caller.Expires - clock.Time.GetUtcNow() > RenewBefore)) return new BrowserToken(caller, token);
        var (tokens, refused) = await issuer.Renew(refresh, context.RequestAborted);
        if (tokens is not null && await Choose(tokens.AccessToken, tokens.IdToken, context.RequestAborted) is var (next, renewed))
        {
            Store(kept, renewed, tokens.RefreshToken ?? refresh, tokens.IdToken ?? kept.GetTokenValue(OpenIdConnectParameterNames.IdToken));
            await Keep(context, kept, kept.ExpiresUtc ?? next.Expires);
            return new BrowserToken(next, renewed);
        }

        // Use the old token until it expires. After that, keep the session only if the identity provider is unavailable, because a later
        // refresh might succeed.
        if (caller is not null) return new BrowserToken(caller, token);
        if (!refused && tokens is null) return new BrowserToken(null, "") { IsIssuerAway = true };
        await End(context);
        return default;
    }

    /// <summary>Deletes the browser's session cookie.</summary>
    public static Task End(HttpContext context) => context.SignOutAsync(ConsoleAuthentication.Browser);

    // Some identity providers, such as Google, issue access tokens only for their own APIs. Fall back to the ID token, which is accepted if
    // it matches `CAVRA_AUDIENCE`.
    private async ValueTask<(Caller Caller, string Token)?> Choose(string? access, string? id, CancellationToken cancellationToken)
    {
        foreach (var token in new[] { access, id })
        {
            if (await validator.FindCallerAsync(token, cancellationToken) is { } caller) return (caller, token!);
        }

        return null;
    }

    private static void Store(AuthenticationProperties kept, string access, string? refresh, string? id)
    {
        var tokens = new List<AuthenticationToken> { new() { Name = OpenIdConnectParameterNames.AccessToken, Value = access } };
        if (refresh is not null) tokens.Add(new() { Name = OpenIdConnectParameterNames.RefreshToken, Value = refresh });
        if (id is { Length: <= LongestHint }) tokens.Add(new() { Name = OpenIdConnectParameterNames.IdToken, Value = id });
        kept.StoreTokens(tokens);
    }

    private async Task Keep(HttpContext context, AuthenticationProperties kept, DateTimeOffset until)
    {
        Lasts(kept, until);
        kept.SetString(Holder, HolderOf(context));
        await context.SignInAsync(ConsoleAuthentication.Browser, new ClaimsPrincipal(new ClaimsIdentity(ConsoleAuthentication.Browser)), kept);
    }

    private void Lasts(AuthenticationProperties kept, DateTimeOffset until) =>
        (kept.IsPersistent, kept.IssuedUtc, kept.ExpiresUtc) = (true, clock.Time.GetUtcNow(), until);

    // In development, bind the cookie to the OS user who signed in. The browser might also send the cookie to another user's server on the
    // same host name.
    private string HolderOf(HttpContext context) =>
        settings.IsDevelopment ? LocalPeer.UserOf(context.Connection)?.ToString(CultureInfo.InvariantCulture) ?? "" : "";
}

/// <summary>A browser's signed-in user and token. The default value means that no user is signed in.</summary>
internal readonly record struct BrowserToken(Caller? Caller, string Token)
{
    /// <summary>Whether a user is signed in, but the identity provider is currently unable to refresh the token.</summary>
    public bool IsIssuerAway { get; init; }

    /// <inheritdoc/>
    public override string ToString() => Caller?.Actor.Subject ?? "";
}
