using System.Text.Json.Nodes;
using Cavra.Actors.ApiHost.Tests.Support;
using Cavra.Actors.Testing;

namespace Cavra.Actors.ApiHost.Tests.Agents;

/// <summary>Tests that workers receive a session's idempotency key and that their policy refusals are counted.</summary>
[Collection(ApiCollection.Name)]
public sealed class WorkerSpecificationTests(ApiFixture fixture)
{
    [Fact]
    public async Task KeyOfTheStart_IsInTheFramesOfItsSteps()
    {
        var tenant = fixture.NewTenant();
        await tenant.HarmlessRunbook();
        await using var worker = await tenant.Worker();
        var ask = new { ticket_id = "INC-1", runbook_id = "rb-harmless", environment_profile = "dev-flex" };
        (await tenant.Operator.Post("/api/v1/executions", ask, ("Idempotency-Key", "ticket-INC-1"))).Status.ShouldBe(201);

        (await worker.TakeAssignment())["session_idempotency_key"]!.GetValue<string>().ShouldBe("ticket-INC-1");
        (await worker.Next("session.command"))["session_idempotency_key"]!.GetValue<string>().ShouldBe("ticket-INC-1");
    }

    [Fact]
    public async Task WorkersRefusalByPolicyAtPreflight_IsCounted()
    {
        var tenant = fixture.NewTenant();
        var session = await tenant.Start(await tenant.HarmlessRunbook());
        await using var worker = await tenant.Worker();
        var before = await Violations();
        var assignment = await worker.Next("session.assign");
        var check = new JsonObject { ["name"] = "commands", ["ok"] = false, ["detail"] = "step 1: denied here" };

        await worker.Send(
            TestWorker.About(assignment, "session.ack", ("accepted", true)),
            TestWorker.About(assignment, "session.preflight", ("ok", false), ("checks", new JsonArray(check))));

        await tenant.Viewer.UntilEvent(session, "session.assignment_failed");

        // Scrapes are cached briefly, so poll until the value changes.
        var poller = new Poller(TimeSpan.FromSeconds(10), TimeSpan.FromMilliseconds(100));
        await poller.UntilAsync(async () => await Violations() != before);
        (await Violations()).ShouldBe(before + 1);
    }

    private async Task<int> Violations()
    {
        const string Series = """sandbox_policy_violations_total{policy_id="worker:policy_denied"} """;
        var lines = (await fixture.Host.Client(null).Get("/metrics")).Text.Split('\n');
        var line = lines.FirstOrDefault(l => l.StartsWith(Series, StringComparison.Ordinal));
        return line is null ? 0 : int.Parse(line[Series.Length..], System.Globalization.CultureInfo.InvariantCulture);
    }
}
