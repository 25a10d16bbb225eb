using Cavra.Actors.ApiHost.Tests.Support;

namespace Cavra.Actors.ApiHost.Tests.Identity;

[Trait("Tier", "Slow")]
public sealed class RateLimitMiddlewareTests
{
    [Fact]
    public async Task DeniedRequests_CountAgainstTheLimit_ButAnonymousEndpointsDoNot()
    {
        await using var host = await TestHost.Start(new() { ["API:RATE_LIMIT"] = "1", ["API:BURST"] = "2" });
        var viewer = host.Client(host.Token("vera", "t1", "viewer"));

        var response = (await viewer.Get("/api/v1/audit")).ShouldBeProblem(403, "forbidden");
        for (var attempt = 0; attempt < 1000 && response.Status == 403; attempt++) response = await viewer.Get("/api/v1/audit");

        response.ShouldBeProblem(429, "rate_limited");
        for (var attempt = 0; attempt < 5; attempt++) (await viewer.Get("/healthz")).Status.ShouldBe(200);
    }
}
