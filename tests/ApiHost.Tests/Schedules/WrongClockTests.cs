using Cavra.Actors.ApiHost.Tests.Support;
using Cavra.Actors.Silo.Schedules;
using Cavra.Actors.Testing;
using Cavra.Actors.Testing.Postgres;
using Microsoft.Extensions.DependencyInjection;

namespace Cavra.Actors.ApiHost.Tests.Schedules;

[Trait("Tier", "Slow")]
public sealed class WrongClockTests
{
    private const string FarReminders = "SELECT grainid FROM orleans.orleansreminderstable WHERE starttime > now() + interval '2 days'";

    private static readonly Poller Poller = new(TimeSpan.FromSeconds(60), TimeSpan.FromMilliseconds(50));

    [Fact]
    public async Task Server_StartedOnceAYearAhead_ReportsItAndRecovers()
    {
        await using var database = await TestDatabase.CreateAsync();
        string runbook;
        await using (var first = await StartAsync(database, "0s"))
        {
            runbook = await new TestTenant(first, "demo").SaveHarmlessRunbookAsync();
            (await ReadChecksAsync(first)).ShouldNotContainKey("server_clock");
        }

        await using (var ahead = await StartAsync(database, "+365d"))
        {
            var schedule = new { runbook_id = runbook, every = "1h", environment_profile = "dev-flex" };
            (await ahead.CreateClient(ahead.Api.DevFile.Tokens["operator"]).PutAsync("/api/v1/schedules/hourly", schedule)).Status.ShouldBe(201);
            (await ReadChecksAsync(ahead))["server_clock"].ShouldBe("warning");
        }

        (await database.ReadFirstColumnAsync(FarReminders)).ShouldNotBeEmpty();
        await using var corrected = await StartAsync(database, "0s");

        await Poller.UntilAsync(async () => (await ReadChecksAsync(corrected))["schedules"] == "ok");
        (await ReadChecksAsync(corrected)).ShouldNotContainKey("server_clock");
        (await database.ReadFirstColumnAsync(FarReminders)).ShouldBeEmpty();
        var next = (await new TestTenant(corrected, "demo").Operator.GetAsync("/api/v1/schedules/hourly"))["next"][0].GetProperty("at");
        next.GetDateTimeOffset().ShouldBeLessThan(DateTimeOffset.UtcNow.AddHours(1));

        // The grain does not see this edit, so the schedule stays overdue.
        await database.ExecuteAsync("UPDATE schedules SET decided_at = now() - interval '3 hours'");
        await corrected.Api.Services.GetRequiredService<OverdueScheduleMonitor>().RunOnceAsync(TestContext.Current.CancellationToken);
        (await ReadChecksAsync(corrected))["schedules"].ShouldBe("warning");
        (await corrected.CreateClient(null).GetAsync("/metrics")).Text.ShouldMatch(@"\nschedule_overdue_seconds [1-9]");
    }

    private static Task<TestApiServer> StartAsync(TestDatabase database, string offset) =>
        TestApiServer.StartAsync(new() { ["CLOCK_OFFSET"] = offset }, _ => database.OwnerConnectionString);

    private static async Task<Dictionary<string, string>> ReadChecksAsync(TestApiServer host) =>
        (await host.CreateClient(host.Api.DevFile.Tokens["admin"]).GetAsync("/api/v1/diagnostics"))["checks"].EnumerateArray()
        .DistinctBy(check => check.GetProperty("name").GetString())
        .ToDictionary(check => check.GetProperty("name").GetString()!, check => check.GetProperty("status").GetString()!);
}
