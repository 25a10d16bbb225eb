using System.Text.Json.Nodes;
using Cavra.Actors.ApiHost.Tests.Support;
using Cavra.Actors.Testing;

namespace Cavra.Actors.ApiHost.Tests.Agents;

/// <summary>Tests that workers receive a session's idempotency key and that their policy refusals are counted.</summary>
[Collection(ApiCollection.Name)]
public sealed class WorkerAssignmentFrameTests(ApiFixture fixture)
{
    [Fact]
    public async Task StartSession_WithIdempotencyKey_IncludesKeyInWorkerFrames()
    {
        var tenant = fixture.CreateTenant();
        await tenant.SaveHarmlessRunbookAsync();
        await using var worker = await tenant.ConnectWorkerAsync();
        var request = new { ticket_id = "INC-1", runbook_id = "rb-harmless", environment_profile = "dev-flex" };
        (await tenant.Operator.PostAsync("/api/v1/executions", request, ("Idempotency-Key", "ticket-INC-1"))).Status.ShouldBe(201);

        (await worker.AcceptNextAssignmentAsync())["session_idempotency_key"]!.GetValue<string>().ShouldBe("ticket-INC-1");
        (await worker.ReceiveFrameAsync("session.command"))["session_idempotency_key"]!.GetValue<string>().ShouldBe("ticket-INC-1");
    }

    [Fact]
    public async Task Preflight_DeniedByWorkerPolicy_IncrementsViolationMetric()
    {
        var tenant = fixture.CreateTenant();
        var session = await tenant.StartSessionAsync(await tenant.SaveHarmlessRunbookAsync());
        await using var worker = await tenant.ConnectWorkerAsync();
        var before = await GetPolicyViolationCountAsync();
        var assignment = await worker.ReceiveFrameAsync("session.assign");
        var check = new JsonObject { ["name"] = "commands", ["ok"] = false, ["detail"] = "step 1: denied here" };

        await worker.SendFramesAsync(
            TestWorker.CreateReplyFrame(assignment, "session.ack", ("accepted", true)),
            TestWorker.CreateReplyFrame(assignment, "session.preflight", ("ok", false), ("checks", new JsonArray(check))));

        await tenant.Viewer.WaitForEventAsync(session, "session.assignment_failed");

        // Scrapes are cached briefly, so poll until the value changes.
        var poller = new Poller(TimeSpan.FromSeconds(10), TimeSpan.FromMilliseconds(100));
        await poller.UntilAsync(async () => await GetPolicyViolationCountAsync() != before);
        (await GetPolicyViolationCountAsync()).ShouldBe(before + 1);
    }

    private async Task<int> GetPolicyViolationCountAsync()
    {
        const string Series = """sandbox_policy_violations_total{policy_id="worker:policy_denied"} """;
        var lines = (await fixture.Host.CreateClient(null).GetAsync("/metrics")).Text.Split('\n');
        var line = lines.FirstOrDefault(l => l.StartsWith(Series, StringComparison.Ordinal));
        return line is null ? 0 : int.Parse(line[Series.Length..], System.Globalization.CultureInfo.InvariantCulture);
    }
}
