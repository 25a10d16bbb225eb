using Cavra.Actors.ApiHost.Tests.Support;

namespace Cavra.Actors.ApiHost.Tests.Identity;

[Trait("Tier", "Slow")]
public sealed class RateLimitMiddlewareTests
{
    [Fact]
    public async Task RateLimit_DeniedRequests_ExhaustLimitExceptForAnonymousEndpoints()
    {
        await using var host = await TestApiServer.StartAsync(new() { ["API:RATE_LIMIT"] = "1", ["API:BURST"] = "2" });
        var viewer = host.CreateClient(host.CreateToken("vera", "t1", "viewer"));

        var response = (await viewer.GetAsync("/api/v1/audit")).ShouldBeProblem(403, "forbidden");
        for (var attempt = 0; attempt < 1000 && response.Status == 403; attempt++) response = await viewer.GetAsync("/api/v1/audit");

        response.ShouldBeProblem(429, "rate_limited");
        for (var attempt = 0; attempt < 5; attempt++) (await viewer.GetAsync("/healthz")).Status.ShouldBe(200);
    }
}
