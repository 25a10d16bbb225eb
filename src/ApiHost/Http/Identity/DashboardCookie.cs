using System.Security.Cryptography;
using Cavra.Actors.Application.Clock;
using Microsoft.AspNetCore.Authentication.Cookies;
using Microsoft.AspNetCore.DataProtection;

namespace Cavra.Actors.ApiHost.Http.Identity;

/// <summary>
/// Carries an administrator's token to the pages of the Orleans dashboard, for a browser sends no bearer token when it loads a page. The cookie is
/// sealed, sent to these pages alone, and counts for reading them only (docs/adr/0016).
/// </summary>
internal sealed class DashboardCookie(IDataProtectionProvider protection, WallClock clock)
{
    /// <summary>Where the dashboard is.</summary>
    public const string Place = "/orleans";

    private const string Name = "cavra_dashboard";
    private static readonly TimeSpan Longest = TimeSpan.FromHours(1);

    // A token that names some hundred groups does not fit into one cookie.
    private readonly ChunkingCookieManager _cookies = new();
    private readonly IDataProtector _seal = protection.CreateProtector("cavra dashboard");

    /// <summary>The token of a request for a page of the dashboard; null for any other request.</summary>
    public static string? Token(HttpContext context) =>
        HttpMethods.IsGet(context.Request.Method) && context.Request.Path.StartsWithSegments(Place, StringComparison.Ordinal)
            ? context.RequestServices.GetService<DashboardCookie>()?.Read(context)
            : null;

    /// <summary>Gives the caller's browser the cookie; answers when it ends: with the token, and after an hour at most.</summary>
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
            // Sealed by another installation, or changed.
            return null;
        }
    }
}
