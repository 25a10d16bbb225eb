using Cavra.Actors.ApiHost.Tests.Support;
using Cavra.Actors.Testing;
using Cavra.Actors.Testing.Postgres;

namespace Cavra.Actors.ApiHost.Tests.Schedules;

[Trait("Tier", "Slow")]
public sealed class LostReminderTests
{
    private const string Nightly = "/api/v1/schedules/nightly";

    [Fact]
    public async Task ScheduleWhoseReminderIsLost_FiresAfterARestart()
    {
        await using var database = await TestDatabase.CreateAsync();
        await using (var host = await TestHost.Start([], _ => database.OwnerConnectionString))
        {
            var tenant = new Tenant(host, "demo");
            var schedule = new { runbook_id = await tenant.HarmlessRunbook(), every = "1h", environment_profile = "dev-flex" };
            (await tenant.Operator.Put(Nightly, schedule)).Status.ShouldBe(201);
        }

        await database.ExecuteAsync("DELETE FROM orleans.orleansreminderstable WHERE grainid = 'schedule/demo/nightly'");

        // Restart with the server's clock one hour ahead.
        await using var later = await TestHost.Start(new() { ["CLOCK_OFFSET"] = "+3601s" }, _ => database.OwnerConnectionString);
        var viewer = later.Client(later.Api.DevFile.Tokens["approver"]);
        var poller = new Poller(TimeSpan.FromSeconds(60), TimeSpan.FromMilliseconds(50));
        await poller.UntilAsync(async () => (await viewer.Get(Nightly))["last_run"].ValueKind != JsonValueKind.Null);

        (await viewer.Get(Nightly))["last_run"].GetProperty("outcome").GetString().ShouldBe("started");
        (await database.ReadAsync("SELECT grainid FROM orleans.orleansreminderstable")).ShouldContain("schedule/demo/nightly");
    }
}
