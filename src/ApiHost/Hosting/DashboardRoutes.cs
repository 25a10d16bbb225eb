using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.ApiHost.Http.OpenApi;
using Cavra.Actors.Silo.Settings;
using Cavra.Actors.Wire;
using Orleans.Dashboard;

namespace Cavra.Actors.ApiHost.Hosting;

/// <summary>
/// Serves the Orleans dashboard when <c>CAVRA_CLUSTER__DASHBOARD</c> is enabled (docs/reference/observability.md), and the endpoint that
/// grants a browser access to it.
/// </summary>
internal sealed class DashboardRoutes(SiloSettings settings, DashboardCookie cookie)
{
    /// <summary>
    /// Allows only the dashboard's own files and data. Its charts need inline styles, and its style sheet embeds icons as <c>data:</c>
    /// URLs.
    /// </summary>
    private const string SecurityPolicy =
        "default-src 'none'; script-src 'self'; style-src 'self' 'unsafe-inline'; img-src 'self' data:; font-src 'self' data:; connect-src 'self'; " +
        "base-uri 'none'; form-action 'none'; frame-ancestors 'none'";

    public void Map(IEndpointRouteBuilder routes)
    {
        routes
            .MapGroup("/api/v1/admin")
            .RequireAuthorization(AccessPolicies.Admin)
            .Post(
                "/dashboard",
                Open,
                new RouteDoc("Grant this browser read access to the Orleans dashboard for up to one hour")
                {
                    AnswerExample = """{"address":"/orleans/","expires_at":"2026-01-01T13:00:00Z"}""",
                    Codes = [ApiError.NotFound],
                }
            );
        if (settings.Cluster.HasDashboard)
            routes.MapOrleansDashboard(DashboardCookie.Place).RequireAuthorization(AccessPolicies.Admin).AddEndpointFilter(Guard);
    }

    private Task Open(HttpContext context)
    {
        if (!settings.Cluster.HasDashboard)
            return ProblemAnswer.Write(
                context,
                ApiError.NotFound,
                $"The Orleans dashboard is disabled. To enable it, set {SettingTable.Dashboard.Variable}=true on all servers."
            );
        var end = cookie.Give(context, Caller.Of(context), TokenAuthenticationHandler.ReadBearerToken(context.Request)!);
        context.Response.Headers.CacheControl = "no-store";
        return Answer.Json(context, StatusCodes.Status200OK, json =>
        {
            json.WriteStartObject();
            json.WriteString("address", context.Request.PathBase + DashboardCookie.Place + "/");
            json.WriteString("expires_at", WireTime.Text(end));
            json.WriteEndObject();
        });
    }

    private static async ValueTask<object?> Guard(EndpointFilterInvocationContext invocation, EndpointFilterDelegate next)
    {
        var headers = invocation.HttpContext.Response.Headers;
        headers.CacheControl = "no-store";
        headers.ContentSecurityPolicy = SecurityPolicy;
        headers.XContentTypeOptions = "nosniff";
        headers["Referrer-Policy"] = "no-referrer";
        headers["Cross-Origin-Opener-Policy"] = "same-origin";
        // Block the grain state viewer: it calls methods on any grain by key, including the grains of other tenants.
        return invocation.HttpContext.Request.Path.Value!.EndsWith("/GrainState", StringComparison.OrdinalIgnoreCase)
            ? Results.Problem("Viewing grain state is disabled.", statusCode: StatusCodes.Status403Forbidden)
            : await next(invocation);
    }
}
