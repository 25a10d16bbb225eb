using Cavra.Actors.ApiHost.Tests.Support;

namespace Cavra.Actors.ApiHost.Tests.Hooks;

/// <summary>Tests that deliveries and alerts are counted per hook name. See docs/reference/observability.md.</summary>
[Collection(ApiCollection.Name)]
public sealed class HookMetricsTests(ApiFixture fixture)
{
    [Fact]
    public async Task Metrics_AfterDeliveries_CountDeliveriesByResultAndAlertsByOutcome()
    {
        var tenant = fixture.CreateTenant();
        var rules = new[]
        {
            new
            {
                name = "all",
                ticket = "INC-{{/fingerprint}}",
                runbook = await tenant.SaveHarmlessRunbookAsync(),
                environment_profile = "dev-flex",
            },
        };
        var saved = await tenant.Admin.PutAsync(
            "/api/v1/hooks/counted",
            new
            {
                kind = "alertmanager",
                rules,
                starts_per_minute = 1,
            }
        );
        saved.Status.ShouldBe(201, saved.Text);
        var hook = new HookTestSender(tenant, "counted", saved["hook"].GetProperty("path").GetString()!, saved["secret"].GetString()!);

        (await hook.DeliverWithBearerTokenAsync(HookTestSender.BuildAlertmanagerPayload("firing", "a1", "a2", "a3"))).Status.ShouldBe(202);
        (await hook.DeliverWithHeadersAsync("{}", ("Authorization", "Bearer wrong"))).Status.ShouldBe(401);
        (await hook.DeliverWithBearerTokenAsync("""{"alerts": 1}""")).Status.ShouldBe(400);

        var metrics = (await fixture.Host.CreateClient(null).GetAsync("/metrics")).Text;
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
