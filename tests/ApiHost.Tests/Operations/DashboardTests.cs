using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.ApiHost.Tests.Support;
using Cavra.Actors.Application.Clock;
using Cavra.Actors.Identity;
using Cavra.Actors.Testing;
using Microsoft.AspNetCore.DataProtection;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;

namespace Cavra.Actors.ApiHost.Tests.Operations;

/// <summary>Tests that only admins can open the Orleans dashboard, using a token or the cookie issued for it.</summary>
[Trait("Tier", "Slow")]
public sealed class DashboardTests
{
    [Fact]
    public async Task Dashboard_OpensForAdministrators_ItsCookieOpensNothingElse()
    {
        await using var host = await TestHost.Start(new() { ["CLUSTER:DASHBOARD"] = "true" });
        var tenant = new Tenant(host, "demo");
        var nobody = host.Client(token: null);
        (await nobody.Get("/orleans/")).ShouldBeProblem(401, "unauthorized");
        (await tenant.Operator.Get("/orleans/")).ShouldBeProblem(403, "forbidden");
        (await tenant.Operator.Post("/api/v1/admin/dashboard", null)).ShouldBeProblem(403, "forbidden");
        (await tenant.Admin.Get("/orleans/")).Type.ShouldBe("text/html");

        var opened = await tenant.Admin.Post("/api/v1/admin/dashboard", null);
        opened.Status.ShouldBe(200, opened.Text);
        var given = opened.Headers["Set-Cookie"];
        foreach (var part in new[] { "path=/orleans", "httponly", "samesite=strict", "max-age=" }) given.ShouldContain(part);
        given.ShouldNotContain(tenant.Admin.Token);
        var cookie = ("Cookie", given.Split(';')[0]);

        var page = await nobody.Get("/orleans/", cookie);
        page.Status.ShouldBe(200, page.Text);
        page.Headers["Content-Security-Policy"].ShouldContain("script-src 'self'");
        var counters = await nobody.Get("/orleans/DashboardCounters", cookie);
        counters.Status.ShouldBe(200, counters.Text);
        counters.Text.ShouldContain("hosts");
        // These routes are blocked: the log stream contains every tenant's logs, and reading a grain's state calls its methods.
        (await nobody.Get("/orleans/Trace", cookie)).Status.ShouldBe(403);
        (await nobody.Get("/orleans/GrainState?grainId=1&grainType=x", cookie)).Status.ShouldBe(403);
        (await nobody.Get("/api/v1/workers", cookie)).ShouldBeProblem(401, "unauthorized");
        (await nobody.Post("/api/v1/admin/dashboard", null, cookie)).ShouldBeProblem(401, "unauthorized");
        (await nobody.Get("/orleans/", ("Cookie", "cavra_dashboard=made-up"))).ShouldBeProblem(401, "unauthorized");
    }

    [Theory]
    [InlineData(8, 60)]
    [InlineData(0.5, 30)]
    public void Cookie_EndsWithTheToken_AndAfterAnHourAtMost(double tokenHours, int minutes)
    {
        var time = new ManualTimeProvider();
        var cookie = new DashboardCookieManager(new EphemeralDataProtectionProvider(), new WallClock(time));
        var services = new ServiceCollection().AddSingleton(cookie).BuildServiceProvider();
        var caller = new AuthenticatedCaller(
            new Actor { Subject = "ada", Tenant = new TenantId("demo") },
            time.Start.AddHours(tokenHours),
            new RequestRateLimiterCache(time, 1, 1).GetOrCreateLimiter("demo", "ada")
        );
        var answer = new DefaultHttpContext();
        // The token is too large for a single cookie.
        var token = new string('t', 6000);

        cookie.IssueCookie(answer, caller, token).ShouldBe(time.Start.AddMinutes(minutes));

        var request = new DefaultHttpContext { RequestServices = services };
        (request.Request.Method, request.Request.Path) = ("GET", "/orleans/ClusterStats");
        request.Request.Headers.Cookie = string.Join("; ", answer.Response.Headers.SetCookie.Select(c => c!.Split(';')[0]));
        DashboardCookieManager.GetDashboardToken(request).ShouldBe(token);
        request.Request.Path = "/orleans-other";
        DashboardCookieManager.GetDashboardToken(request).ShouldBeNull();
        (request.Request.Method, request.Request.Path) = ("POST", "/orleans/");
        DashboardCookieManager.GetDashboardToken(request).ShouldBeNull();
        request.Request.Method = "GET";
        time.Advance(TimeSpan.FromMinutes(minutes));
        DashboardCookieManager.GetDashboardToken(request).ShouldBeNull();
    }

    [Fact]
    public async Task DashboardThatIsOff_IsNowhere_AndTheButtonSaysWhatToSet()
    {
        await using var host = await TestHost.Start();
        var admin = new Tenant(host, "demo").Admin;

        (await admin.Get("/orleans/")).ShouldBeProblem(404, "not_found");
        (await admin.Post("/api/v1/admin/dashboard", null)).Text.ShouldContain("CAVRA_CLUSTER__DASHBOARD");
    }
}
