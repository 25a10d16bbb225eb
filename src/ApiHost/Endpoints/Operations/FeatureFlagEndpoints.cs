using System.ComponentModel;
using System.ComponentModel.DataAnnotations;
using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.ApiHost.Http.Requests;
using Cavra.Actors.Operations;
using Cavra.Actors.Queries;

namespace Cavra.Actors.ApiHost.Endpoints.Operations;

internal sealed class FeatureFlagEndpoints(IGrainFactory grains, AdminTenantAuthorizer adminTenant)
{
    public void Map(IEndpointRouteBuilder routes)
    {
        var group = routes.MapGroup("/api/v1/feature-flags").RequireAuthorization(AccessPolicies.Read);
        group.MapGet("", ListAsync).WithSummary("List the tenant's effective feature flags");
        group.MapPut("/{name}", SetAsync)
            .WithSummary("Set a feature flag for one tenant or all tenants")
            .WithRequestExample("""{"enabled":false,"scope":"tenant","reason":"worker pool under repair"}""")
            .RequireAuthorization(AccessPolicies.Admin);
    }

    private async Task<ApiResult<Page<FeatureFlagView>>> ListAsync(Query<PageQuery> query, ApiCaller caller) =>
        PaginationHelper.ToPage(await grains.GetGrain<IFeatureFlags>("all").ListFlagsAsync(caller.Tenant), flag => flag.Name, query.Value);

    private async Task<ApiResult<FeatureFlagView>> SetAsync(string name, FlagRequest request, ApiCaller caller, CancellationToken token)
    {
        const string Alternative = "For your tenant only, use the scope 'tenant'.";
        var isGlobal = request.Scope == "global";
        if (isGlobal && await adminTenant.CheckAsync(caller.Tenant, "A global flag", Alternative, token) is { } forbidden) return forbidden;
        var flags = grains.GetGrain<IFeatureFlags>("all");
        var reply = await flags.SetFlagAsync(caller.Actor, name, request.Enabled, isGlobal, request.Reason, caller.TraceId);
        return reply.Refusal is { } refusal ? refusal : reply.Flag!;
    }
}

internal sealed record FlagRequest : IApiRequest
{
    [Required, Description("Whether the flag is enabled")]
    public bool Enabled { get; init; }

    [AllowedValues("global", "tenant"), Description("The scope of the change (default: tenant)")]
    public string? Scope { get; init; }

    [Masked(2000), Description("The reason")]
    public string Reason { get; init; } = "";
}
