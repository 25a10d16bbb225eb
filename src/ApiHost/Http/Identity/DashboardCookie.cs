using System.Security.Cryptography;
using Cavra.Actors.Application.Clock;
using Microsoft.AspNetCore.Authentication.Cookies;
using Microsoft.AspNetCore.DataProtection;

namespace Cavra.Actors.ApiHost.Http.Identity;

/// <summary>
/// Carries an admin's token in a cookie for the Orleans dashboard, because browsers do not send a bearer token when they load a page. The
/// cookie is encrypted, scoped to the dashboard's path and accepted only for GET requests (docs/adr/0016).
/// </summary>
internal sealed class DashboardCookie(IDataProtectionProvider protection, WallClock clock)
{
    public const string Place = "/orleans";

    private const string Name = "cavra_dashboard";
    private static readonly TimeSpan Longest = TimeSpan.FromHours(1);

    // Split the value across cookies, because a token that lists several hundred groups exceeds the cookie size limit.
    private readonly ChunkingCookieManager _cookies = new();
    private readonly IDataProtector _seal = protection.CreateProtector("cavra dashboard");

    /// <summary>Returns the token from the cookie for a GET request to the dashboard, or null for any other request.</summary>
    public static string? Token(HttpContext context) =>
        HttpMethods.IsGet(context.Request.Method) && context.Request.Path.StartsWithSegments(Place, StringComparison.Ordinal)
            ? context.RequestServices.GetService<DashboardCookie>()?.Read(context)
            : null;

    /// <summary>
    /// Sets the cookie on the response and returns its expiry time. The cookie expires with the token or after one hour, whichever is
    /// sooner.
    /// </summary>
    public DateTimeOffset Give(HttpContext context, Caller caller, string token)
    {
        var now = clock.Time.GetUtcNow();
        var end = caller.Expires < now + Longest ? caller.Expires : now + Longest;
        _cookies.AppendResponseCookie(
            context,
            Name,
            _seal.Protect(end.UtcTicks.ToString(CultureInfo.InvariantCulture) + ' ' + token),
            new CookieOptions
            {
                Path = context.Request.PathBase + Place,
                HttpOnly = true,
                Secure = context.Request.IsHttps,
                SameSite = SameSiteMode.Strict,
                MaxAge = end - now,
            }
        );
        return end;
    }

    private string? Read(HttpContext context)
    {
        if (_cookies.GetRequestCookie(context, Name) is not { Length: > 0 } given) return null;
        try
        {
            var parts = _seal.Unprotect(given).Split(' ', 2);
            return long.Parse(parts[0], CultureInfo.InvariantCulture) > clock.Time.GetUtcNow().UtcTicks ? parts[1] : null;
        }
        catch (Exception e) when (e is CryptographicException or FormatException)
        {
            // The cookie was encrypted by another instance or has been tampered with.
            return null;
        }
    }
}
