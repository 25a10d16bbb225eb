using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.ApiHost.Tests.Support;
using Cavra.Actors.Application.Accounts;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;

namespace Cavra.Actors.ApiHost.Tests.Http;

/// <summary>Tests that a command on a nonexistent resource changes nothing and returns an error.</summary>
[Collection(ApiCollection.Name)]
public sealed class UnknownResourceTests(ApiFixture fixture)
{
    // These routes create the resource if it does not exist.
    private static readonly string[] UpsertRoutes =
    [
        "PUT /api/v1/accounts/{id}", "PUT /api/v1/runbooks/{id}", "PUT /api/v1/hosts/{id}", "PUT /api/v1/hooks/{id}", "PUT /api/v1/sources/{id}", "PUT /api/v1/credentials/{id}",
        "PUT /api/v1/schedules/{id}", "PUT /api/v1/kube-clusters/{id}", "PUT /api/v1/folder-archives/{id}", "PUT /api/v1/notification-channels/{id}",
        "PUT /runtime/go-pilot/rollback-drill-notifications/schedules/{id}", "PUT /api/v1/databases/{id}", "PUT /api/v1/uploads/{id}",
        "PUT /api/v1/clouds/{id}",
    ];

    [Fact]
    public async Task MutatingRoutes_UnknownResource_Return404WithCode()
    {
        var tenant = fixture.CreateTenant();
        var routes = GetMutatingResourceRoutes().ToList();
        routes.Count.ShouldBeGreaterThan(15);
        foreach (var (method, path, doc) in routes)
        {
            var allRolesClient = tenant.CreateClient("eve", [.. Roles.All]);
            using var body = doc.BodyExample is { } example ? new StringContent(example, Encoding.UTF8, "application/json") : null;
            var response = await allRolesClient.SendAsync(new(method), SubstituteUnknownIds(path), body);
            (response.Status, response.Text.Contains("\"code\":\"", StringComparison.Ordinal)).ShouldBe((404, true), $"{method} {path}: {response.Text}");
        }
    }

    private static string SubstituteUnknownIds(string path) => path
        .Replace("{id}", path.Contains("/executions/", StringComparison.Ordinal) ? "999999999" : "no-such-name", StringComparison.Ordinal)
        .Replace("{name}", "no-such-name", StringComparison.Ordinal).Replace("{step}", "1", StringComparison.Ordinal);

    private IEnumerable<(string Method, string Path, RouteDescription Doc)> GetMutatingResourceRoutes() =>
        from endpoint in fixture.Host.Api.Services.GetRequiredService<EndpointDataSource>().Endpoints.OfType<RouteEndpoint>()
        where EndpointAuthorizationSummary.FromEndpoint(endpoint) is { IsAnonymous: false, IsWorker: false }
        let method = endpoint.Metadata.GetMetadata<IHttpMethodMetadata>()!.HttpMethods[0]
        let path = "/" + endpoint.RoutePattern.RawText!.Trim('/')
        where method != "GET" && path.Contains('{', StringComparison.Ordinal) && !UpsertRoutes.Contains($"{method} {path}")
        select (method, path, RouteDescription.From(endpoint));
}
