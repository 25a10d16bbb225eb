using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.ApiHost.Tests.Identity;
using Cavra.Actors.ApiHost.Tests.Support;
using Cavra.Actors.Application.Accounts;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;

namespace Cavra.Actors.ApiHost.Tests.Http;

/// <summary>
/// Tests that every JSON route rejects an unknown field by name, so that a misspelled field cannot silently fall back to its default.
/// </summary>
[Collection(ApiCollection.Name)]
public sealed class UnknownFieldTests(ApiFixture fixture)
{
    /// <summary>Routes whose body format is defined by a third party: JSON-RPC and webhook payloads.</summary>
    private static readonly string[] ExcludedRoutes = ["POST /mcp", "POST /api/v1/hooks/{id}/test", "POST /hooks/{id}", "POST /pushes/{id}"];

    private static readonly string[] RootRoutes = ["POST /api/v1/emergency-logins", "POST /api/v1/user-recoveries"];

    [Fact]
    public async Task JsonRoutes_UnknownField_IsRejectedByName()
    {
        var tenant = fixture.CreateTenant();
        var session = await tenant.StartSessionAsync(await tenant.SaveHarmlessRunbookAsync());
        var allRolesClient = tenant.CreateClient("eve", [.. Roles.All]);
        var routes = GetJsonBodyRoutes().ToList();
        routes.Count.ShouldBeGreaterThan(40);
        var acceptingRoutes = new List<string>();
        foreach (var (route, example) in routes)
        {
            var (method, path) = (route.Split(' ')[0], route.Split(' ')[1]);
            var id = path.Contains("/runbooks/", StringComparison.Ordinal) ? "rb-harmless" : $"{session}";
            path = path.Replace("{id}", id, StringComparison.Ordinal)
                .Replace("{name}", "worker_orchestration.enabled", StringComparison.Ordinal)
                .Replace("{token}", "t1", StringComparison.Ordinal);
            var body = RouteAccessTests.ValidBodiesByRoute.GetValueOrDefault(route) ?? example ?? "{}";
            body = body[..^1] + (body == "{}" ? "" : ",") + "\"no_such_field\":1}";
            var client = RootRoutes.Contains(route) ? fixture.Host.CreateClient(fixture.Host.Api.DevFile.RootKey) : allRolesClient;
            var response = await client.SendAsync(new HttpMethod(method), path, new StringContent(body, Encoding.UTF8, "application/json"));
            // Check the text instead of the status, because runbook validation returns 200 with a list of problems.
            if (!response.Text.Contains("no_such_field", StringComparison.Ordinal) || !response.Text.Contains("nown field", StringComparison.Ordinal))
                acceptingRoutes.Add($"{route}: {response.Status} {response.Text}");
        }

        acceptingRoutes.ShouldBeEmpty();
    }

    [Theory]
    [InlineData("/api/v1/executions", """{"ticket_id":"INC-1","environment_profil":"dev-flex"}""", "environment_profil", "did you mean environment_profile?")]
    [InlineData("/api/v1/handoffs", """{"worker_target":["a"]}""", "worker_target", "did you mean worker_targets?")]
    public async Task RequestBody_MisspelledField_SuggestsIntendedField(string path, string body, string field, string hint) =>
        (await fixture.CreateTenant().Operator.PostRawAsync(path, body)).ShouldHaveFieldError(field)["errors"].GetProperty(
            field)[0].GetString()!.ShouldEndWith(hint);

    [Theory]
    [InlineData("POST", "policy/suggest", """ "runbook_id":"rb-a","command":"ls","environment":"dev" """, "runbook_id")]
    [InlineData("PUT", "hooks/alerts", """ "kind":"generic","rules":[] """, "rules")]
    public async Task RequestBody_UnknownFieldAndBrokenRule_ListsBoth(string method, string path, string fields, string invalidField)
    {
        using var body = new StringContent("{" + fields + ""","no_such_field":1}""", Encoding.UTF8, "application/json");

        var response = await fixture.CreateTenant().Admin.SendAsync(new HttpMethod(method), "/api/v1/" + path, body);

        response["errors"].EnumerateObject().Select(error => error.Name).ShouldBe(["no_such_field", invalidField]);
    }

    [Fact]
    public async Task DeliverHealthAlert_MisspelledField_Returns400WithSuggestion()
    {
        var response = await fixture.CreateTenant().Operator.PostRawAsync(
            Assurance.AssuranceServerFixture.AuditsPath + "/worker-health-alerts/deliver", """{"providers":["slack"]}""");
        response.Status.ShouldBe(400);
        response["detail"].GetString().ShouldMention("providers ... provider?");
    }

    private IEnumerable<(string Route, string? Example)> GetJsonBodyRoutes() =>
        from endpoint in fixture.Host.Api.Services.GetRequiredService<EndpointDataSource>().Endpoints.OfType<RouteEndpoint>()
        where EndpointAuthorizationSummary.FromEndpoint(endpoint) is { IsWorker: false }
        let doc = RouteDescription.From(endpoint)
        where doc.AcceptsJson
        from method in endpoint.Metadata.GetMetadata<IHttpMethodMetadata>()!.HttpMethods
        let route = $"{method} /{endpoint.RoutePattern.RawText!.Trim('/')}"
        where !ExcludedRoutes.Contains(route)
        select (route, doc.BodyExample);
}
