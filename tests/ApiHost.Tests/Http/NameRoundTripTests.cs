using Cavra.Actors.ApiHost.Tests.Identity;
using Cavra.Actors.ApiHost.Tests.Support;
using Cavra.Actors.Application.Accounts;

namespace Cavra.Actors.ApiHost.Tests.Http;

/// <summary>Checks that every name that the API accepts can be used in a path. <see cref="RouteAccessTests"/> keeps the routes complete.</summary>
[Collection(ApiCollection.Name)]
public sealed class NameRoundTripTests(ApiFixture fixture)
{
    private const string DrillsPath = "/runtime/go-pilot/rollback-drill-notifications";
    private const string HoldsPath = "/api/v1/retention/holds";

    private static readonly string[] Names = ["OPS/12", "OPS%2F12", "OPS%2f12", "a/b%2Fc%252F", "acme/shop#12", "100% a+b?c=d", "a\\b", "障害/Ü"];

    private static IEnumerable<string> Routes =>
        RouteAccessTests.ValidBodiesByRoute.Keys.Where(route => route.Contains("{id}") || route.Contains("{name}"));

    [Fact]
    public async Task EveryRoute_AwkwardName_IsRefusedOrRoundTrips()
    {
        var client = fixture.CreateTenant().CreateClient("root", [.. Roles.All]);
        HashSet<string> accepting = [];
        foreach (var route in Routes.OrderBy(route => !route.StartsWith("PUT", StringComparison.Ordinal)))
        {
            foreach (var name in Names)
            {
                var response = await CallAsync(client, route, name);
                response.Status.ShouldBeLessThan(500, $"{route} with {name}: {response.Text}");
                if (response.Status >= 400) continue;
                accepting.Add(route);
                var item = response.Json.TryGetProperty("acknowledgement", out var inner) ? inner : response.Json;
                item.GetProperty("schedule_id").GetString().ShouldBe(name, route);
            }
        }

        // The other resources have simpler names, and a hold is created by a route without a name.
        accepting.ShouldBe(
            [$"PUT {DrillsPath}/schedules/{{id}}", $"GET {DrillsPath}/schedules/{{id}}", $"POST {DrillsPath}/{{id}}/acknowledgements"],
            ignoreOrder: true);
    }

    [Fact]
    public async Task ReleaseHold_AwkwardTickets_ReleasesExactlyThatHold()
    {
        var admin = fixture.CreateTenant().Admin;
        foreach (var ticket in Names) (await admin.PostAsync(HoldsPath, new { ticket, reason = "claim" })).Status.ShouldBe(201, ticket);

        foreach (var ticket in Names)
        {
            var released = await CallAsync(admin, $"DELETE {HoldsPath}/{{id}}", "ticket:" + ticket);
            released.Status.ShouldBe(200, ticket);
            released["subject"].GetString().ShouldBe(ticket);
        }

        (await admin.GetAsync(HoldsPath))["items"].GetArrayLength().ShouldBe(0);
        (await admin.PostAsync(HoldsPath, new { ticket = "a/../b", reason = "claim" })).ShouldHaveFieldError("ticket");
    }

    private static Task<TestApiResponse> CallAsync(TestApiClient client, string route, string name)
    {
        var escaped = Uri.EscapeDataString(name);
        var path = route.Split(' ')[1].Replace("{id}", escaped).Replace("{name}", escaped).Replace("{step}", "1");
        var body = RouteAccessTests.ValidBodiesByRoute[route] is { } json ? new StringContent(json, Encoding.UTF8, "application/json") : null;
        return client.SendAsync(new HttpMethod(route.Split(' ')[0]), path, body);
    }
}
