using Cavra.Actors.ApiHost.Tests.Support;

namespace Cavra.Actors.ApiHost.Tests.Hooks;

/// <summary>Tests that deliveries and alerts are counted per hook name. See docs/reference/observability.md.</summary>
[Collection(ApiCollection.Name)]
public sealed class HookMetricsTests(ApiFixture fixture)
{
    [Fact]
    public async Task Deliveries_AreCountedByResult_AndTheirAlertsByOutcome()
    {
        var tenant = fixture.NewTenant();
        var rules = new[]
        {
            new
            {
                name = "all",
                ticket = "INC-{{/fingerprint}}",
                runbook = await tenant.HarmlessRunbook(),
                environment_profile = "dev-flex",
            },
        };
        var saved = await tenant.Admin.Put(
            "/api/v1/hooks/counted",
            new
            {
                kind = "alertmanager",
                rules,
                starts_per_minute = 1,
            }
        );
        saved.Status.ShouldBe(201, saved.Text);
        var hook = new HookSource(tenant, "counted", saved["hook"].GetProperty("path").GetString()!, saved["secret"].GetString()!);

        (await hook.Deliver(HookSource.Alerts("firing", "a1", "a2", "a3"))).Status.ShouldBe(202);
        (await hook.Send("{}", ("Authorization", "Bearer wrong"))).Status.ShouldBe(401);
        (await hook.Deliver("""{"alerts": 1}""")).Status.ShouldBe(400);

        var metrics = (await fixture.Host.Client(null).Get("/metrics")).Text;
        foreach (var (series, count) in new[]
        {
            ("hook_alerts_total{hook=\"counted\",outcome=\"started\"}", 1),
            ("hook_alerts_total{hook=\"counted\",outcome=\"held_back\"}", 2),
            ("hook_alerts_total{hook=\"counted\",outcome=\"refused\"}", 0),
            ("hook_deliveries_total{hook=\"counted\",result=\"taken\"}", 1),
            ("hook_deliveries_total{hook=\"counted\",result=\"unauthorized\"}", 1),
            ("hook_deliveries_total{hook=\"counted\",result=\"malformed\"}", 1),
        }) metrics.ShouldContain($"\n{series} {count}\n");
    }
}
