using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.ApiHost.Http.OpenApi;
using Cavra.Actors.Operations;
using Cavra.Actors.Queries;

namespace Cavra.Actors.ApiHost.Endpoints.Operations;

internal sealed class FeatureFlagEndpoints(IGrainFactory grains, AdminTenantAuthorizer adminTenant)
{
    public void Map(IEndpointRouteBuilder routes)
    {
        var group = routes.MapGroup("/api/v1/feature-flags").RequireAuthorization(AccessPolicies.Read);
        group.MapGet("", ListFeatureFlagsAsync, new RouteDoc("List the tenant's effective feature flags")
        {
            ResponseType = typeof(Page<FeatureFlagView>),
            QueryParameters = QueryParameterDoc.PagingParameters
        });
        group
            .MapPut(
                "/{name}",
                SetFeatureFlagAsync,
                new RouteDoc("Set a feature flag for one tenant or all tenants")
                {
                    ResponseType = typeof(FeatureFlagView),
                    Body = new("FlagRequest", static body => ReadFlagRequest(body)),
                    BodyExample = """{"enabled":false,"scope":"tenant","reason":"worker pool under repair"}""",
                }
            )
            .RequireAuthorization(AccessPolicies.Admin);
    }

    private async Task ListFeatureFlagsAsync(HttpContext context) =>
        await PaginationHelper.WritePageAsync(
            context, await grains.GetGrain<IFeatureFlags>("all").ListFlagsAsync(AuthenticatedCaller.FromContext(context).Actor.Tenant), f => f.Name);

    private async Task SetFeatureFlagAsync(HttpContext context)
    {
        using var body = await RequestBodyReader.ReadJsonObjectAsync(context);
        if (body is null) return;
        var (enabled, scope, reason) = ReadFlagRequest(body);
        if (!await body.ValidateOrWriteProblemAsync(context)) return;
        if (scope == "global" && await adminTenant.RejectOtherTenantAsync(context, "A global flag", "For your tenant only, use the scope 'tenant'."))
            return;
        var name = context.Request.RouteValues["name"] as string ?? "";
        var reply = await grains
            .GetGrain<IFeatureFlags>("all")
            .SetFlagAsync(AuthenticatedCaller.GetActorWithIpAddress(context), name, enabled!.Value, scope == "global", reason,
                RequestTrace.GetOrCreate(context).TraceId);
        if (reply.Refusal is { } refusal)
            await ProblemResponseWriter.WriteAsync(context, refusal);
        else
            await ApiResponseWriter.WriteJsonAsync(context, StatusCodes.Status200OK, reply.Flag!);
    }

    private static (bool? Enabled, string? Scope, string Reason) ReadFlagRequest(JsonBody body) => (
        body.Flag("enabled", "Whether the flag is enabled", required: true),
        body.ReadChoice("scope", "The scope of the change (default: tenant)", "global", "tenant"),
        body.ReadMaskedString("reason", "The reason", 2000) ?? "");
}
