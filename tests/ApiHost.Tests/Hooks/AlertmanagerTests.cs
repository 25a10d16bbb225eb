using Cavra.Actors.ApiHost.Tests.Support;
using Cavra.Actors.Testing.Processes;

namespace Cavra.Actors.ApiHost.Tests.Hooks;

/// <summary>Tests the sample receiver configuration in deploy/observability with a real Alertmanager.</summary>
[Collection(ApiCollection.Name)]
[Trait("Tier", "Slow")]
public sealed class AlertmanagerTests(ApiFixture fixture)
{
    [Fact]
    public async Task Alertmanager_AlertFiresThenResolves_StartsAndCancelsSession()
    {
        var tenant = fixture.CreateTenant();
        var hook = await HookTestSender.CreateHookAsync(tenant, await tenant.SaveHarmlessRunbookAsync(), ticket: "INC-{{/labels/alertname}}", onResolved: "cancel");
        await using var alertmanager = await AlertmanagerServer.StartAsync(new(fixture.Host.Address, hook.Path), hook.Secret);
        var start = DateTimeOffset.UtcNow.AddMinutes(-1);

        await alertmanager.PostAlertAsync("DiskFull", start);

        await AlertmanagerServer.Poller.UntilAsync(async () => (await GetAlertOutcomesAsync(hook)).Contains("started"));
        var session = (await tenant.Viewer.GetAsync("/api/v1/executions?ticket_id=INC-DiskFull"))["items"][0];
        session.GetProperty("origin").GetProperty("reason").GetString().ShouldBe("DiskFull fired");
        await alertmanager.PostAlertAsync("DiskFull", start, DateTimeOffset.UtcNow);
        await AlertmanagerServer.Poller.UntilAsync(async () => (await GetAlertOutcomesAsync(hook)).Contains("cancelled"));
    }

    private static async Task<List<string?>> GetAlertOutcomesAsync(HookTestSender hook) =>
        [.. (await hook.ListDeliveriesAsync()).SelectMany(d => d.GetProperty("alerts").EnumerateArray()).Select(a => a.GetProperty("outcome").GetString())];
}
