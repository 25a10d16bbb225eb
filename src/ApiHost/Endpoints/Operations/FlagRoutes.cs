using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.ApiHost.Http.OpenApi;
using Cavra.Actors.Operations;
using Cavra.Actors.Queries;

namespace Cavra.Actors.ApiHost.Endpoints.Operations;

internal sealed class FlagRoutes(IGrainFactory grains)
{
    public void Map(IEndpointRouteBuilder routes)
    {
        var group = routes.MapGroup("/api/v1/feature-flags").RequireAuthorization(AccessPolicies.Read);
        group.Get("", List, new RouteDoc("List the tenant's effective feature flags") { Answer = typeof(Page<FeatureFlagView>), Query = Field.Page });
        group
            .Put(
                "/{name}",
                Set,
                new RouteDoc("Set a feature flag for one tenant or all tenants")
                {
                    Answer = typeof(FeatureFlagView),
                    Body = new("FlagRequest", static body => Change(body)),
                    BodyExample = """{"enabled":false,"scope":"tenant","reason":"worker pool under repair"}""",
                }
            )
            .RequireAuthorization(AccessPolicies.Admin);
    }

    private async Task List(HttpContext context) =>
        await Paging.Answer(context, await grains.GetGrain<IFeatureFlags>("all").List(Caller.Of(context).Actor.Tenant), f => f.Name);

    private async Task Set(HttpContext context)
    {
        using var body = await RequestBody.Object(context);
        if (body is null) return;
        var (enabled, scope, reason) = Change(body);
        if (!await body.IsGood(context)) return;
        var name = context.Request.RouteValues["name"] as string ?? "";
        var reply = await grains
            .GetGrain<IFeatureFlags>("all")
            .Set(Caller.ActorOf(context), name, enabled!.Value, scope == "global", reason, RequestTrace.Of(context).TraceId);
        if (reply.Refusal is { } refusal)
            await ProblemAnswer.Write(context, refusal);
        else
            await Answer.Json(context, StatusCodes.Status200OK, reply.Flag!);
    }

    private static (bool? Enabled, string? Scope, string Reason) Change(JsonBody body) => (
        body.Flag("enabled", "Whether the flag is enabled", required: true),
        body.Word("scope", "The scope of the change (default: tenant)", "global", "tenant"),
        body.MaskedText("reason", "The reason", 2000) ?? "");
}
