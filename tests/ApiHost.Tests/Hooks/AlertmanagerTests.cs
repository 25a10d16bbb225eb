using Cavra.Actors.ApiHost.Tests.Support;

namespace Cavra.Actors.ApiHost.Tests.Hooks;

/// <summary>Tests the sample receiver configuration in deploy/observability with a real Alertmanager.</summary>
[Collection(ApiCollection.Name)]
[Trait("Tier", "Slow")]
public sealed class AlertmanagerTests(ApiFixture fixture)
{
    [Fact]
    public async Task AlertOfARealAlertmanager_StartsARun_AndIsResolved()
    {
        var tenant = fixture.NewTenant();
        var hook = await HookSource.Add(tenant, await tenant.HarmlessRunbook(), ticket: "INC-{{/labels/alertname}}", onResolved: "cancel");
        await using var alertmanager = await AlertmanagerServer.Start(new(fixture.Host.Address, hook.Path), hook.Secret);
        var start = DateTimeOffset.UtcNow.AddMinutes(-1);

        await alertmanager.Tell("DiskFull", start);

        await AlertmanagerServer.Poller.UntilAsync(async () => (await Outcomes(hook)).Contains("started"));
        var run = (await tenant.Viewer.Get("/api/v1/executions?ticket_id=INC-DiskFull"))["items"][0];
        run.GetProperty("origin").GetProperty("reason").GetString().ShouldBe("DiskFull fired");
        await alertmanager.Tell("DiskFull", start, DateTimeOffset.UtcNow);
        await AlertmanagerServer.Poller.UntilAsync(async () => (await Outcomes(hook)).Contains("cancelled"));
    }

    private static async Task<List<string?>> Outcomes(HookSource hook) =>
        [.. (await hook.Deliveries()).SelectMany(d => d.GetProperty("alerts").EnumerateArray()).Select(a => a.GetProperty("outcome").GetString())];
}
