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
public sealed class OrleansDashboardAccessTests
{
    [Fact]
    public async Task Dashboard_Enabled_AdmitsOnlyAdminsWithDashboardScopedCookie()
    {
        await using var host = await TestApiServer.StartAsync(new() { ["CLUSTER:DASHBOARD"] = "true" });
        var tenant = new TestTenant(host, "demo");
        var anonymous = host.CreateClient(token: null);
        (await anonymous.GetAsync("/orleans/")).ShouldBeProblem(401, "unauthorized");
        (await tenant.Operator.GetAsync("/orleans/")).ShouldBeProblem(403, "forbidden");
        (await tenant.Operator.PostAsync("/api/v1/admin/dashboard", null)).ShouldBeProblem(403, "forbidden");
        var otherAdmin = new TestTenant(host, "other").Admin;
        (await otherAdmin.GetAsync("/orleans/")).ShouldBeProblem(403, "forbidden");
        (await otherAdmin.PostAsync("/api/v1/admin/dashboard", null)).ShouldBeProblem(403, "forbidden");
        (await tenant.Admin.GetAsync("/orleans/")).Type.ShouldBe("text/html");

        var opened = await tenant.Admin.PostAsync("/api/v1/admin/dashboard", null);
        opened.Status.ShouldBe(200, opened.Text);
        var setCookie = opened.Headers["Set-Cookie"];
        foreach (var part in new[] { "path=/orleans", "httponly", "samesite=strict", "max-age=" }) setCookie.ShouldContain(part);
        setCookie.ShouldNotContain(tenant.Admin.Token);
        var cookie = ("Cookie", setCookie.Split(';')[0]);

        var page = await anonymous.GetAsync("/orleans/", cookie);
        page.Status.ShouldBe(200, page.Text);
        page.Headers["Content-Security-Policy"].ShouldContain("script-src 'self'");
        var counters = await anonymous.GetAsync("/orleans/DashboardCounters", cookie);
        counters.Status.ShouldBe(200, counters.Text);
        counters.Text.ShouldContain("hosts");
        // These routes are blocked: the log stream contains every tenant's logs, and reading a grain's state calls its methods.
        (await anonymous.GetAsync("/orleans/Trace", cookie)).Status.ShouldBe(403);
        (await anonymous.GetAsync("/orleans/GrainState?grainId=1&grainType=x", cookie)).Status.ShouldBe(403);
        (await anonymous.GetAsync("/api/v1/workers", cookie)).ShouldBeProblem(401, "unauthorized");
        (await anonymous.PostAsync("/api/v1/admin/dashboard", null, cookie)).ShouldBeProblem(401, "unauthorized");
        (await anonymous.GetAsync("/orleans/", ("Cookie", "cavra_dashboard=made-up"))).ShouldBeProblem(401, "unauthorized");
    }

    [Theory]
    [InlineData(8, 60)]
    [InlineData(0.5, 30)]
    public void IssueCookie_Lifetime_IsLimitedByTokenExpiryAndOneHour(double tokenHours, int minutes)
    {
        var time = new ManualTimeProvider();
        var cookieManager = new DashboardCookieManager(new EphemeralDataProtectionProvider(), new WallClock(time));
        var services = new ServiceCollection().AddSingleton(cookieManager).BuildServiceProvider();
        var caller = new AuthenticatedCaller(
            new Actor { Subject = "ada", Tenant = new TenantId("demo") },
            time.Start.AddHours(tokenHours),
            new RequestRateLimiterCache(time, 1, 1).GetOrCreateLimiter("demo", "ada")
        );
        var issuingContext = new DefaultHttpContext();
        // The token is too large for a single cookie.
        var token = new string('t', 6000);

        cookieManager.IssueCookie(issuingContext, caller, token).ShouldBe(time.Start.AddMinutes(minutes));

        var request = new DefaultHttpContext { RequestServices = services };
        (request.Request.Method, request.Request.Path) = ("GET", "/orleans/ClusterStats");
        request.Request.Headers.Cookie = string.Join("; ", issuingContext.Response.Headers.SetCookie.Select(c => c!.Split(';')[0]));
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
    public async Task Dashboard_Disabled_Returns404AndNamesSetting()
    {
        await using var host = await TestApiServer.StartAsync();
        var admin = new TestTenant(host, "demo").Admin;

        (await admin.GetAsync("/orleans/")).ShouldBeProblem(404, "not_found");
        (await admin.PostAsync("/api/v1/admin/dashboard", null)).Text.ShouldContain("CAVRA_CLUSTER__DASHBOARD");
    }
}
