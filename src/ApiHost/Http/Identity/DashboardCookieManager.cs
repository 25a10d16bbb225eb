using System.Security.Cryptography;
using Cavra.Actors.Application.Clock;
using Microsoft.AspNetCore.Authentication.Cookies;
using Microsoft.AspNetCore.DataProtection;

namespace Cavra.Actors.ApiHost.Http.Identity;

/// <summary>
/// Carries an admin's token in a cookie for the Orleans dashboard, because browsers do not send a bearer token when they load a page. The
/// cookie is encrypted, scoped to the dashboard's path and accepted only for GET requests (docs/adr/0016).
/// </summary>
internal sealed class DashboardCookieManager(IDataProtectionProvider protection, WallClock clock)
{
    public const string DashboardPath = "/orleans";

    private const string CookieName = "cavra_dashboard";
    private static readonly TimeSpan MaxLifetime = TimeSpan.FromHours(1);

    // Split the value across cookies, because a token that lists several hundred groups exceeds the cookie size limit.
    private readonly ChunkingCookieManager _cookies = new();
    private readonly IDataProtector _protector = protection.CreateProtector("cavra dashboard");

    /// <summary>Returns the token from the cookie for a GET request to the dashboard, or null for any other request.</summary>
    public static string? GetDashboardToken(HttpContext context) =>
        HttpMethods.IsGet(context.Request.Method) && context.Request.Path.StartsWithSegments(DashboardPath, StringComparison.Ordinal)
            ? context.RequestServices.GetService<DashboardCookieManager>()?.ReadTokenFromCookie(context)
            : null;

    /// <summary>
    /// Sets the cookie on the response and returns its expiry time. The cookie expires with the token or after one hour, whichever is
    /// sooner.
    /// </summary>
    public DateTimeOffset IssueCookie(HttpContext context, AuthenticatedCaller caller, string token)
    {
        var now = clock.Time.GetUtcNow();
        var expiresAt = caller.TokenExpiresAt < now + MaxLifetime ? caller.TokenExpiresAt : now + MaxLifetime;
        _cookies.AppendResponseCookie(
            context,
            CookieName,
            _protector.Protect(expiresAt.UtcTicks.ToString(CultureInfo.InvariantCulture) + ' ' + token),
            new CookieOptions
            {
                Path = context.Request.PathBase + DashboardPath,
                HttpOnly = true,
                Secure = context.Request.IsHttps,
                SameSite = SameSiteMode.Strict,
                MaxAge = expiresAt - now,
            }
        );
        return expiresAt;
    }

    private string? ReadTokenFromCookie(HttpContext context)
    {
        if (_cookies.GetRequestCookie(context, CookieName) is not { Length: > 0 } cookieValue)
            return null;
        try
        {
            var parts = _protector.Unprotect(cookieValue).Split(' ', 2);
            return long.Parse(parts[0], CultureInfo.InvariantCulture) > clock.Time.GetUtcNow().UtcTicks ? parts[1] : null;
        }
        catch (Exception e) when (e is CryptographicException or FormatException)
        {
            // The cookie was encrypted by another instance or has been tampered with.
            return null;
        }
    }
}
