using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.Silo.Settings;
using Cavra.Actors.Wire;
using Orleans.Dashboard;

namespace Cavra.Actors.ApiHost.Hosting;

/// <summary>
/// Serves the Orleans dashboard when <c>CAVRA_CLUSTER__DASHBOARD</c> is enabled (docs/reference/observability.md), and the endpoint that
/// grants a browser access to it.
/// </summary>
internal sealed class OrleansDashboardEndpoints(SiloSettings settings, DashboardCookieManager cookie, AdminTenantAuthorizer adminTenant)
{
    /// <summary>
    /// Allows only the dashboard's own files and data. Its charts need inline styles, and its style sheet embeds icons as <c>data:</c>
    /// URLs.
    /// </summary>
    private const string ContentSecurityPolicy =
        "default-src 'none'; script-src 'self'; style-src 'self' 'unsafe-inline'; img-src 'self' data:; font-src 'self' data:; connect-src 'self'; " +
        "base-uri 'none'; form-action 'none'; frame-ancestors 'none'";

    public void Map(IEndpointRouteBuilder routes)
    {
        routes.MapPost("/api/v1/admin/dashboard", GrantDashboardAccessAsync)
            .WithSummary("Grant this browser read access to the Orleans dashboard for up to one hour")
            .WithResponseExample("""{"address":"/orleans/","expires_at":"2026-01-01T13:00:00Z"}""")
            .ProducesErrors(ApiError.NotFound)
            .RequireAuthorization(AccessPolicies.Admin);
        if (settings.Cluster.HasDashboard)
            routes.MapOrleansDashboard(DashboardCookieManager.DashboardPath).RequireAuthorization(AccessPolicies.Admin)
                .AddEndpointFilter(ApplySecurityRestrictionsAsync);
    }

    private async Task GrantDashboardAccessAsync(HttpContext context)
    {
        if (!settings.Cluster.HasDashboard || !await RejectOtherTenantAsync(context)) await WriteGrantAsync(context);
    }

    private ValueTask<bool> RejectOtherTenantAsync(HttpContext context) => adminTenant.RejectOtherTenantAsync(context, "Access to the Orleans dashboard");

    private Task WriteGrantAsync(HttpContext context)
    {
        if (!settings.Cluster.HasDashboard)
            return ProblemResponseWriter.WriteAsync(
                context,
                ApiError.NotFound,
                $"The Orleans dashboard is disabled. To enable it, set {SiloSettingTable.Dashboard.VariableName}=true on all servers."
            );
        var expiresAt = cookie.IssueCookie(
            context, AuthenticatedCaller.FromContext(context), TokenAuthenticationHandler.ReadBearerToken(context.Request)!);
        context.Response.Headers.CacheControl = "no-store";
        return ApiResponseWriter.WriteJsonAsync(context, StatusCodes.Status200OK, json =>
        {
            json.WriteStartObject();
            json.WriteString("address", context.Request.PathBase + DashboardCookieManager.DashboardPath + "/");
            json.WriteString("expires_at", WireTimeFormatter.FormatTimestamp(expiresAt));
            json.WriteEndObject();
        });
    }

    private async ValueTask<object?> ApplySecurityRestrictionsAsync(EndpointFilterInvocationContext invocation, EndpointFilterDelegate next)
    {
        if (await RejectOtherTenantAsync(invocation.HttpContext)) return Results.Empty;
        var headers = invocation.HttpContext.Response.Headers;
        headers.CacheControl = "no-store";
        headers.ContentSecurityPolicy = ContentSecurityPolicy;
        headers.XContentTypeOptions = "nosniff";
        headers["Referrer-Policy"] = "no-referrer";
        headers["Cross-Origin-Opener-Policy"] = "same-origin";
        // Block the grain state viewer: it calls methods on any grain by key, including the grains of other tenants.
        return invocation.HttpContext.Request.Path.Value!.EndsWith("/GrainState", StringComparison.OrdinalIgnoreCase)
            ? Results.Problem("Viewing internal state in the Orleans dashboard is disabled.", statusCode: StatusCodes.Status403Forbidden)
            : await next(invocation);
    }
}
