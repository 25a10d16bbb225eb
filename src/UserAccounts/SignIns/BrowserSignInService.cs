using System.Security.Claims;
using Cavra.Actors.UserAccounts.Data;
using Cavra.Actors.UserAccounts.Pages;
using Microsoft.AspNetCore.Authentication;
using Microsoft.AspNetCore.Authentication.Cookies;
using Microsoft.AspNetCore.Http;

namespace Cavra.Actors.UserAccounts.SignIns;

/// <summary>Manages the cookie that refers to a browser's sign-in, and the one that marks a browser as known.</summary>
public sealed class BrowserSignInService(
    SignInStore signIns, SignInAuditor audit, TicketProtector tickets, PageWriter pages, UserAccountOptions options)
{
    public const string SignInPath = "/auth/sign-in";
    public const string AccountPath = "/auth/account";

    internal const string CookieScheme = "account";

    private const string UserClaim = "uid";
    private const string KnownBrowserCookie = "cavra_browser";
    private static readonly TimeSpan SignInLifetime = TimeSpan.FromHours(12);
    private static readonly TimeSpan KnownBrowserLifetime = TimeSpan.FromDays(365);

    public async Task<UserSignIn?> FindAsync(HttpContext context) =>
        await ReadSignInIdAsync(context) is { } id ? await signIns.FindActiveAsync(id, context.RequestAborted) : null;

    /// <summary>Returns whether the account with which this browser signed in has since been disabled.</summary>
    public async Task<bool> IsDisabledAsync(HttpContext context) =>
        (await context.AuthenticateAsync(CookieScheme)).Principal?.FindFirstValue(UserClaim) is { } userId
        && await signIns.IsDisabledAsync(userId, context.RequestAborted);

    /// <summary>Returns null after redirecting to the sign-in page, which returns to the requested URL.</summary>
    public async Task<UserSignIn?> FindOrRedirectAsync(HttpContext context)
    {
        if (await FindAsync(context) is { } signIn) return signIn;
        var target = $"{options.BaseUri.AbsolutePath.TrimEnd('/')}{context.Request.Path}{context.Request.QueryString}";
        pages.Redirect(context, $"{SignInPath}?return={Uri.EscapeDataString(target)}");
        return null;
    }

    public async Task SignOutAsync(HttpContext context)
    {
        if (await FindAsync(context) is { } signIn)
        {
            await signIns.EndAsync(signIn.Id, context.RequestAborted);
            await audit.RecordAsync(context, signIn.User, "user.sign_out", null);
        }

        await context.SignOutAsync(CookieScheme);
    }

    internal static void ConfigureCookie(CookieAuthenticationOptions authentication, UserAccountOptions options)
    {
        authentication.Cookie = CreateCookie("cavra_account", options);
        authentication.ExpireTimeSpan = SignInLifetime;
        authentication.SlidingExpiration = false;
    }

    /// <summary>Replaces the browser's sign-in. Call this only after checking the person's credentials.</summary>
    internal async Task SignInAsync(HttpContext context, UserAccount user)
    {
        if (await ReadSignInIdAsync(context) is { } previousId) await signIns.EndAsync(previousId, context.RequestAborted);
        var signIn = await signIns.StartAsync(context, user, UserAccountOptions.ConsoleClientId, SignInLifetime);
        var identity = new ClaimsIdentity([new Claim(SignInStore.IdClaim, signIn.Id), new Claim(UserClaim, user.Id)], CookieScheme);
        await context.SignInAsync(CookieScheme, new ClaimsPrincipal(identity), new AuthenticationProperties { IsPersistent = true });

        var cookie = CreateCookie(KnownBrowserCookie, options);
        cookie.MaxAge = KnownBrowserLifetime;
        var browserId = tickets.Protect(RandomToken.Create(), FormatBrowserPurpose(user), KnownBrowserLifetime);
        context.Response.Cookies.Append(cookie.Name!, browserId, cookie.Build(context));
    }

    /// <summary>Returns the browser's ID if this person has signed in with it before. It only selects a rate limit.</summary>
    internal string? FindKnownBrowserId(HttpContext context, UserAccount? user) =>
        tickets.Unprotect<string>(context.Request.Cookies[CreateCookie(KnownBrowserCookie, options).Name!], FormatBrowserPurpose(user));

    private static string FormatBrowserPurpose(UserAccount? user) => $"browser {user?.Id} {user?.SecurityStamp}";

    private static async Task<string?> ReadSignInIdAsync(HttpContext context) =>
        (await context.AuthenticateAsync(CookieScheme)).Principal?.FindFirstValue(SignInStore.IdClaim);

    // `Lax` keeps people signed in when they follow a link from a chat or an AI agent.
    private static CookieBuilder CreateCookie(string name, UserAccountOptions options) => new()
    {
        Name = options.IsHttps ? "__Secure-" + name : name,
        Path = options.BaseUri.AbsolutePath + "auth",
        HttpOnly = true,
        SameSite = SameSiteMode.Lax,
        SecurePolicy = options.IsHttps ? CookieSecurePolicy.Always : CookieSecurePolicy.None,
    };
}
