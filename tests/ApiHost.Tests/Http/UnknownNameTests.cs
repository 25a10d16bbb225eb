using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.ApiHost.Http.OpenApi;
using Cavra.Actors.ApiHost.Tests.Support;
using Cavra.Actors.Application.Accounts;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;

namespace Cavra.Actors.ApiHost.Tests.Http;

/// <summary>Tests that a command on a nonexistent resource changes nothing and returns an error.</summary>
[Collection(ApiCollection.Name)]
public sealed class UnknownNameTests(ApiFixture fixture)
{
    // These routes create the resource if it does not exist.
    private static readonly string[] Creating =
    [
        "PUT /api/v1/accounts/{id}", "PUT /api/v1/runbooks/{id}", "PUT /api/v1/hosts/{id}", "PUT /api/v1/hooks/{id}", "PUT /api/v1/sources/{id}", "PUT /api/v1/credentials/{id}",
        "PUT /api/v1/schedules/{id}",
        "PUT /runtime/go-pilot/rollback-drill-notifications/schedules/{id}",
    ];

    [Fact]
    public async Task EveryRouteThatChangesSomethingNamed_AnUnknownName_Is404WithACode()
    {
        var tenant = fixture.NewTenant();
        var routes = Routes().ToList();
        routes.Count.ShouldBeGreaterThan(15);
        foreach (var (method, path, doc) in routes)
        {
            var everybody = tenant.As("eve", [.. Roles.All]);
            using var body = doc.BodyExample is { } example ? new StringContent(example, Encoding.UTF8, "application/json") : null;
            var answer = await everybody.Send(new(method), Named(path), body);
            (answer.Status, answer.Text.Contains("\"code\":\"", StringComparison.Ordinal)).ShouldBe((404, true), $"{method} {path}: {answer.Text}");
        }
    }

    private static string Named(string path) => path
        .Replace("{id}", path.Contains("/executions/", StringComparison.Ordinal) ? "999999999" : "no-such-name", StringComparison.Ordinal)
        .Replace("{name}", "no-such-name", StringComparison.Ordinal).Replace("{step}", "1", StringComparison.Ordinal);

    private IEnumerable<(string Method, string Path, RouteDoc Doc)> Routes() =>
        from endpoint in fixture.Host.Api.Services.GetRequiredService<EndpointDataSource>().Endpoints.OfType<RouteEndpoint>()
        where EndpointAuthorizationSummary.FromEndpoint(endpoint) is { IsAnonymous: false, IsWorker: false }
        let method = endpoint.Metadata.GetMetadata<IHttpMethodMetadata>()!.HttpMethods[0]
        let path = "/" + endpoint.RoutePattern.RawText!.Trim('/')
        where method != "GET" && path.Contains('{', StringComparison.Ordinal) && !Creating.Contains($"{method} {path}")
        select (method, path, endpoint.Metadata.GetMetadata<RouteDoc>()!);
}
