using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.ApiHost.Tests.Support;
using Cavra.Actors.Application.Accounts;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;

namespace Cavra.Actors.ApiHost.Tests.Http;

/// <summary>Tests that a misspelled filter is rejected instead of returning unfiltered results.</summary>
[Collection(ApiCollection.Name)]
public sealed class UnknownFilterTests(ApiFixture fixture)
{
    [Fact]
    public async Task GetRoutes_UnknownFilter_IsRejectedExceptCacheBuster()
    {
        var tenant = fixture.CreateTenant();
        var session = await tenant.StartSessionAsync(await tenant.SaveHarmlessRunbookAsync());
        var allRolesClient = tenant.CreateClient("eve", [.. Roles.All]);
        var paths = GetQueryablePaths(session).ToList();
        paths.Count.ShouldBeGreaterThan(25);
        foreach (var path in paths)
        {
            var refused = await allRolesClient.GetAsync(path + "?no_such_filter=1");
            (refused.Status, refused.Text.Contains("no_such_filter", StringComparison.Ordinal)).ShouldBe((400, true), $"{path}: {refused.Text}");
            // The event stream never ends, so a successful request would not complete.
            if (path == "/api/v1/events") continue;
            var accepted = await allRolesClient.GetAsync(path + "?_=1");
            accepted.Text.ShouldNotContain("\"_\"", customMessage: path);
            accepted.Text.ShouldNotContain("_ is not ", customMessage: path);
        }
    }

    // Returns the paths of lists, dashboards and every other GET route that documents query parameters.
    private IEnumerable<string> GetQueryablePaths(long session) =>
        from endpoint in fixture.Host.Api.Services.GetRequiredService<EndpointDataSource>().Endpoints.OfType<RouteEndpoint>()
        where EndpointAuthorizationSummary.FromEndpoint(endpoint) is { IsAnonymous: false, IsWorker: false }
            && endpoint.Metadata.GetMetadata<IHttpMethodMetadata>()!.HttpMethods.Contains("GET")
        let path = "/" + endpoint.RoutePattern.RawText!.Trim('/')
        where !path.Contains('{', StringComparison.Ordinal) || RouteDescription.From(endpoint).QueryType is not null
        select path.Replace("{id}", path.Contains("/runbooks/", StringComparison.Ordinal) ? "rb-harmless" : $"{session}", StringComparison.Ordinal)
            .Replace("{step}", "1", StringComparison.Ordinal);
}
