using System.Security.Claims;
using Cavra.Actors.ApiHost.Hosting;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.Application.Clock;
using Microsoft.AspNetCore.Authentication;
using Microsoft.IdentityModel.Protocols.OpenIdConnect;

namespace Cavra.Actors.ApiHost.Http.SignIn;

/// <summary>
/// What a browser keeps between two loads of the page: its token, sealed in a cookie that goes to <c>/auth</c> alone. The page asks for the token and
/// holds it in memory; the API itself takes no cookie, so no other site can act with it. An issuer's access tokens are good for minutes: shortly
/// before the end the page asks again, and gets the next one as long as the issuer gives it.
/// </summary>
internal sealed class BrowserSession(TokenValidator validator, IssuerTokens issuer, ApiSettings settings, WallClock clock)
{
    private const string Holder = "holder";
    private static readonly TimeSpan RenewBefore = TimeSpan.FromMinutes(1);

    // A working day; the issuer may end it sooner.
    private static readonly TimeSpan Longest = TimeSpan.FromHours(12);

    // An ID token is kept for the issuer's sign-out only, where it stands in an address.
    private const int LongestHint = 4096;

    /// <summary>Keeps a token for this browser; null when it is not a valid one.</summary>
    public async ValueTask<Caller?> Begin(HttpContext context, string token)
    {
        var caller = await validator.FindCallerAsync(token, context.RequestAborted);
        // The console is for people: a program's token has no place in a browser.
        if (caller is null || caller.AccountToken is not null) return null;
        var kept = new AuthenticationProperties();
        kept.StoreTokens([new() { Name = OpenIdConnectParameterNames.AccessToken, Value = token }]);
        await Keep(context, kept, caller.Expires);
        return caller;
    }

    /// <summary>Takes what the issuer gave somebody who signed in there; null when this API accepts none of it.</summary>
    public async ValueTask<Caller?> Accept(AuthenticationProperties given, CancellationToken cancellationToken)
    {
        var (access, id) = (given.GetTokenValue(OpenIdConnectParameterNames.AccessToken), given.GetTokenValue(OpenIdConnectParameterNames.IdToken));
        if (await Choose(access, id, cancellationToken) is not var (caller, token)) return null;
        Store(given, token, given.GetTokenValue(OpenIdConnectParameterNames.RefreshToken), id);
        var now = clock.Time.GetUtcNow();
        Lasts(given, given.GetTokenValue(OpenIdConnectParameterNames.RefreshToken) is null ? caller.Expires : now + Longest);
        return caller;
    }

    /// <summary>The token that this browser has, renewed when its end is near.</summary>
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

        // The old token is good to its end. After that only an issuer that does not answer can still give another.
        if (caller is not null) return new BrowserToken(caller, token);
        if (!refused && tokens is null) return new BrowserToken(null, "") { IsIssuerAway = true };
        await End(context);
        return default;
    }

    /// <summary>Forgets it.</summary>
    public static Task End(HttpContext context) => context.SignOutAsync(ConsoleAuthentication.Browser);

    // Some issuers' access tokens are for their own API alone (Google): their ID tokens say who somebody is, and are taken where CAVRA_AUDIENCE does.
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

    // On a development machine the cookie is good only for the user who signed in: another one's server on this host name may have been sent it.
    private string HolderOf(HttpContext context) =>
        settings.IsDevelopment ? LocalPeer.UserOf(context.Connection)?.ToString(CultureInfo.InvariantCulture) ?? "" : "";
}

/// <summary>Who is signed in at a browser; nobody by default.</summary>
internal readonly record struct BrowserToken(Caller? Caller, string Token)
{
    /// <summary>Whether somebody is signed in whose next token the issuer cannot give now.</summary>
    public bool IsIssuerAway { get; init; }

    /// <inheritdoc/>
    public override string ToString() => Caller?.Actor.Subject ?? "";
}
