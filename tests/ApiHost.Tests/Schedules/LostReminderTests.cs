using Cavra.Actors.ApiHost.Tests.Support;
using Cavra.Actors.Testing;
using Cavra.Actors.Testing.Postgres;

namespace Cavra.Actors.ApiHost.Tests.Schedules;

[Trait("Tier", "Slow")]
public sealed class LostReminderTests
{
    private const string SchedulePath = "/api/v1/schedules/nightly";

    [Fact]
    public async Task Schedule_ReminderLost_FiresAfterRestart()
    {
        await using var database = await TestDatabase.CreateAsync();
        await using (var host = await TestApiServer.StartAsync([], _ => database.OwnerConnectionString))
        {
            var tenant = new TestTenant(host, "demo");
            var schedule = new { runbook_id = await tenant.SaveHarmlessRunbookAsync(), every = "1h", environment_profile = "dev-flex" };
            (await tenant.Operator.PutAsync(SchedulePath, schedule)).Status.ShouldBe(201);
        }

        await database.ExecuteAsync("DELETE FROM orleans.orleansreminderstable WHERE grainid = 'schedule/demo/nightly'");

        // Restart with the server's clock one hour ahead.
        await using var restarted = await TestApiServer.StartAsync(new() { ["CLOCK_OFFSET"] = "+3601s" }, _ => database.OwnerConnectionString);
        var viewer = restarted.CreateClient(restarted.Api.DevFile.Tokens["approver"]);
        var poller = new Poller(TimeSpan.FromSeconds(60), TimeSpan.FromMilliseconds(50));
        await poller.UntilAsync(async () => (await viewer.GetAsync(SchedulePath))["last_run"].ValueKind != JsonValueKind.Null);

        (await viewer.GetAsync(SchedulePath))["last_run"].GetProperty("outcome").GetString().ShouldBe("started");
        // The run is visible before the reminder is registered again.
        await poller.UntilAsync(async () =>
            (await database.ReadFirstColumnAsync("SELECT grainid FROM orleans.orleansreminderstable")).Contains("schedule/demo/nightly"));
    }
}
