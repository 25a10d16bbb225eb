using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.ApiHost.Tests.Support;
using Microsoft.AspNetCore.Authorization;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.AspNetCore.Routing.Patterns;
using Microsoft.Extensions.DependencyInjection;

namespace Cavra.Actors.ApiHost.Tests.Identity;

[Collection(ApiCollection.Name)]
public sealed class AccessPoliciesTests(ApiFixture fixture)
{
    private IServiceProvider Services => fixture.Host.Api.Services;

    [Fact]
    public async Task AccessControl_EndpointWithoutPolicy_DeniesEvenAdmin()
    {
        (await SendAsAdminAsync(AccessPolicies.Admin)).ShouldBe(204);
        (await SendAsAdminAsync()).ShouldBe(403);
        (await SendAsAdminAsync(new AuthorizeAttribute())).ShouldBe(403);
    }

    [Fact]
    public async Task WorkerPolicy_OnApiPort_Returns403() => (await SendAsAdminAsync(AccessPolicies.Worker)).ShouldBe(403);

    [Fact]
    public async Task AccessControl_UnsupportedMethodWithoutToken_Returns405() =>
        (await fixture.Host.CreateClient(null).DeleteAsync("/api/v1/me")).ShouldBeProblem(405, "method_not_allowed");

    [Fact]
    public async Task AccessControl_GroupAndEndpointPoliciesFail_ListsEndpointRoles()
    {
        var response = await fixture.CreateTenant().Viewer.DeleteAsync("/api/v1/credentials/any");

        response.ShouldBeProblem(403, "forbidden");
        response["detail"].GetString().ShouldMention("roles: admin.");
    }

    // AllowAnonymous overrides every policy, even one that is set on the endpoint itself.
    [Fact]
    public void Endpoints_AllowingAnonymous_HaveNoPolicy() => GetEndpoints()
        .Where(endpoint => endpoint.Metadata.GetMetadata<IAllowAnonymous>() is not null)
        .Where(endpoint => endpoint.Metadata.GetMetadata<IAuthorizeData>() is not null)
        .ShouldBeEmpty();

    // Errors and the OpenAPI document list only the endpoint's roles, so the group must allow all of them.
    [Fact]
    public void EndpointPolicies_WithinGroup_OnlyNarrowGroupPolicy()
    {
        foreach (var endpoint in GetEndpoints())
        {
            var access = EndpointAuthorizationSummary.FromEndpoint(endpoint).ShouldNotBeNull(endpoint.DisplayName);
            var requirements = endpoint.Metadata.GetOrderedMetadata<AuthorizationPolicy>().SelectMany(policy => policy.Requirements);
            var documented = access.Roles.Append(access.BreakGlassRole).OfType<string>().ToList();
            foreach (var requirement in requirements.OfType<RoleRequirement>())
                documented.Except(requirement.Roles.Append(requirement.BreakGlassRole)).ShouldBeEmpty(endpoint.DisplayName);
        }
    }

    private IReadOnlyList<Endpoint> GetEndpoints() => Services.GetRequiredService<EndpointDataSource>().Endpoints;

    private async Task<int> SendAsAdminAsync(params object[] metadata)
    {
        var pipeline = new ApplicationBuilder(Services).UseAccessControl();
        pipeline.Run(Results.NoContent().ExecuteAsync);
        await using var scope = Services.CreateAsyncScope();
        var context = new DefaultHttpContext { RequestServices = scope.ServiceProvider };
        context.Request.Headers.Authorization = "Bearer " + fixture.CreateTenant().Admin.Token;
        context.SetEndpoint(new RouteEndpoint(_ => Task.CompletedTask, RoutePatternFactory.Parse("/new"), 0, new(metadata), "new"));
        await pipeline.Build()(context);
        return context.Response.StatusCode;
    }
}
