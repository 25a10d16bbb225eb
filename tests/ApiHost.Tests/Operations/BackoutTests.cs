using System.Collections.Concurrent;
using Cavra.Actors.ApiHost.Tests.Support;
using Cavra.Actors.Testing;

namespace Cavra.Actors.ApiHost.Tests.Operations;

/// <summary>Toggles worker orchestration on and off while sessions are in every state and new ones are starting.</summary>
[Collection(ApiCollection.Name)]
public sealed class BackoutTests(ApiFixture fixture)
{
    private const string FlagPath = "/api/v1/feature-flags/worker_orchestration.enabled";
    private const string BackoutPath = "/api/v1/admin/backout";

    [Fact]
    [Trait("Tier", "Slow")]
    public async Task F05_Backout_RepeatedUnderLoad_LeavesEverySessionConsistent()
    {
        var tenant = fixture.CreateTenant();
        await CreateRunbooksAsync(tenant);
        var rounds = NightlyRun.IsActive ? 3 : 2;
        for (var round = 0; round < rounds; round++)
        {
            (await tenant.Admin.PutAsync(FlagPath, new { enabled = true, reason = "r" })).Status.ShouldBe(200);
            await using var worker = await tenant.ConnectWorkerAsync($"w-{tenant.Name}-{round}");
            var sessionsByState = await StartSessionsInEveryStateAsync(tenant, worker, round);
            using var stopSource = new CancellationTokenSource();
            var started = new ConcurrentBag<long>();
            var load = Task.WhenAll(Enumerable.Range(0, 4).Select(n => StartSessionsUntilCanceledAsync(tenant, $"L-{round}-{n}", started, stopSource.Token)));
            var response = await tenant.Admin.PostAsync(BackoutPath, new { reason = "faulty release" });
            response.Status.ShouldBe(200, response.Text);
            response["cancelled"].GetInt32().ShouldBeGreaterThanOrEqualTo(sessionsByState.Count);
            await new Poller(TestApiServer.WaitTimeout, TimeSpan.FromMilliseconds(5)).UntilAsync(() => started.Count >= 8 * (round + 1));
            await stopSource.CancelAsync();
            await load;

            foreach (var (state, id) in sessionsByState)
            {
                var session = await tenant.Viewer.WaitForStateAsync(id, "cancelled");
                session.GetProperty("reason").GetString().ShouldBe("backout", state);
                await AssertEventLogIsConsistentAsync(tenant, id);
            }

            foreach (var id in started)
            {
                var session = await tenant.Viewer.WaitForStateAsync(id, "completed", "cancelled");
                if (session.GetProperty("state").GetString() == "completed")
                    session.GetProperty("transport_channel").GetString().ShouldBe("in_process", session.ToString());
                else
                    session.GetProperty("reason").GetString().ShouldBe("backout", session.ToString());
                await AssertEventLogIsConsistentAsync(tenant, id);
            }

            started.ShouldNotBeEmpty();
            (await tenant.Viewer.GetAsync($"/api/v1/workers/{worker.Id}"))["state"].GetString().ShouldBe("draining");
        }

        // Every ticket and every worker slot must have been released.
        (await tenant.Viewer.GetAsync("/api/v1/executions?limit=200"))["items"]
            .EnumerateArray()
            .Select(s => s.GetProperty("state").GetString())
            .ShouldBeSubsetOf(["completed", "cancelled"]);
        (await tenant.Viewer.GetAsync($"/api/v1/workers/w-{tenant.Name}-{rounds - 1}"))["sessions"].GetArrayLength().ShouldBe(0);
    }

    [Fact]
    public async Task F05_Backout_DrainMode_CancelsQueuedAndLetsOthersFinish()
    {
        var tenant = fixture.CreateTenant();
        await CreateRunbooksAsync(tenant);
        await using var worker = await tenant.ConnectWorkerAsync();
        var waiting = await tenant.StartSessionAsync("rb-gated", "INC-W");
        await worker.AcceptNextAssignmentAsync();
        await tenant.Viewer.WaitForStateAsync(waiting, "waiting_for_approval");
        var executing = await tenant.StartSessionAsync("rb-harmless", "INC-E");
        await worker.AcceptNextAssignmentAsync();
        var running = await worker.ReceiveFrameAsync("session.command");
        var queued = await tenant.StartSessionAsync("rb-mars", "INC-Q");

        var response = await tenant.Admin.PostAsync(BackoutPath, new { reason = "planned", mode = "drain" });
        response.Status.ShouldBe(200, response.Text);
        (response["cancelled"].GetInt32(), response["drained_queue"].GetInt32()).ShouldBe((1, 1));
        (await tenant.Viewer.WaitForStateAsync(queued, "cancelled")).GetProperty("reason").GetString().ShouldBe("backout");
        await worker.SendStepResultAsync(running);
        await tenant.Viewer.WaitForStateAsync(executing, "completed");
        (await tenant.Approver.PostAsync($"/api/v1/executions/{waiting}/approve", new { step_number = 1, approved = true })).Status.ShouldBe(200);
        await worker.SendStepResultAsync(await worker.ReceiveFrameAsync("session.command"));
        (await tenant.Viewer.WaitForStateAsync(waiting, "completed")).GetProperty("transport_channel").GetString().ShouldBe("websocket");
        (await tenant.Admin.PostAsync(BackoutPath, new { reason = "r", mode = "explode" })).ShouldHaveFieldError("mode");

        // The next session runs in the server process. Take it through every state that it can have there.
        var inProcess = await tenant.StartSessionAsync("rb-gated", "INC-I");
        var paused = await tenant.Viewer.WaitForStateAsync(inProcess, "waiting_for_approval");
        paused.GetProperty("transport_channel").GetString().ShouldBe("in_process");
        (await tenant.Operator.PostAsync($"/api/v1/executions/{inProcess}/pause", new { reason = "r" }))["state"].GetString().ShouldBe("paused");
        (await tenant.Operator.PostAsync($"/api/v1/executions/{inProcess}/directive", new { directive = "resume", reason = "r" })).Status.ShouldBe(200);
        await tenant.Viewer.WaitForStateAsync(inProcess, "waiting_for_approval");
        (await tenant.Approver.PostAsync($"/api/v1/executions/{inProcess}/approve", new { step_number = 1, approved = true })).Status.ShouldBe(200);
        await tenant.Viewer.WaitForStateAsync(inProcess, "completed");
    }

    private static async Task CreateRunbooksAsync(TestTenant tenant)
    {
        await tenant.SaveHarmlessRunbookAsync();
        await tenant.SaveGatedRunbookAsync();
        await tenant.SaveRunbookAsync(
            "rb-mars",
            "  - name: A\n    command: [\"/bin/true\"]\n    confidence_score: 0.99\n",
            "worker_requirements: {capabilities: [mars]}\n"
        );
        await tenant.SaveRunbookAsync(
            "rb-back",
            "  - name: A\n    command: [\"/bin/true\"]\n    confidence_score: 0.99\n    rollback: {command: [\"/bin/true\"]}\n  - name: B\n    command: [\"/bin/true\"]\n    critical: true\n"
        );
    }

    private static async Task<Dictionary<string, long>> StartSessionsInEveryStateAsync(TestTenant tenant, TestWorker worker, int round)
    {
        var sessionsByState = new Dictionary<string, long>();
        sessionsByState["queued"] = await tenant.StartSessionAsync("rb-mars", $"Q-{round}");
        sessionsByState["paused"] = await tenant.StartSessionAsync("rb-mars", $"P-{round}");
        (await tenant.Operator.PostAsync($"/api/v1/executions/{sessionsByState["paused"]}/pause", new { reason = "r" }))["state"].GetString().ShouldBe("paused");
        sessionsByState["waiting_for_approval"] = await tenant.StartSessionAsync("rb-gated", $"W-{round}");
        await worker.AcceptNextAssignmentAsync();
        await tenant.Viewer.WaitForStateAsync(sessionsByState["waiting_for_approval"], "waiting_for_approval");
        sessionsByState["executing"] = await tenant.StartSessionAsync("rb-harmless", $"E-{round}");
        await worker.AcceptNextAssignmentAsync();
        await worker.SendStepStartedAsync(await worker.ReceiveFrameAsync("session.command"));
        sessionsByState["rollback"] = await tenant.StartSessionAsync("rb-back", $"R-{round}");
        await worker.AcceptNextAssignmentAsync();
        await worker.SendStepResultAsync(await worker.ReceiveFrameAsync("session.command"));
        await tenant.Viewer.WaitForStateAsync(sessionsByState["rollback"], "waiting_for_approval");
        (await tenant.Operator.PostAsync($"/api/v1/executions/{sessionsByState["rollback"]}/rollback", new { reason = "undo" })).Status.ShouldBe(202);
        await tenant.Viewer.WaitForStateAsync(sessionsByState["rollback"], "rollback");
        sessionsByState["assigning_worker"] = await tenant.StartSessionAsync("rb-harmless", $"A-{round}");
        await worker.ReceiveFrameAsync("session.assign");
        (await tenant.Viewer.GetAsync($"/api/v1/executions/{sessionsByState["assigning_worker"]}"))["state"].GetString().ShouldBe("assigning_worker");
        return sessionsByState;
    }

    private static async Task StartSessionsUntilCanceledAsync(
        TestTenant tenant, string ticketPrefix, ConcurrentBag<long> started, CancellationToken cancellationToken)
    {
        // On a slow machine, an unlimited load would queue more runs than the built-in worker can finish.
        for (var n = 0; n < 15 && !cancellationToken.IsCancellationRequested; n++)
        {
            var response = await tenant.Operator.PostAsync(
                "/api/v1/executions",
                new
                {
                    ticket_id = $"{ticketPrefix}-{n}",
                    runbook_id = "rb-harmless",
                    environment_profile = "dev-flex",
                }
            );
            response.Status.ShouldBe(201, response.Text);
            started.Add(response["session_id"].GetInt64());
        }
    }

    /// <summary>
    /// Asserts that event IDs are consecutive, that only the last event is final, and that each state transition starts where the previous
    /// one ended.
    /// </summary>
    private static async Task AssertEventLogIsConsistentAsync(TestTenant tenant, long session)
    {
        var page = await tenant.Viewer.GetAsync($"/api/v1/executions/{session}/events?limit=1000");
        var events = page["events"].EnumerateArray().ToList();
        events.Select(e => e.GetProperty("event_id").GetInt64()).ShouldBe(Enumerable.Range(1, events.Count).Select(n => (long)n));
        events.Count(e => e.GetProperty("event").GetString() is "session.completed" or "session.failed" or "session.cancelled").ShouldBe(1);
        events[^1].GetProperty("event").GetString().ShouldBeOneOf("session.completed", "session.cancelled");
        page["end"].GetBoolean().ShouldBeTrue();
        var transitions = events.Where(e => e.GetProperty("payload").TryGetProperty("to", out var to) && to.ValueKind == JsonValueKind.String).ToList();
        for (var n = 1; n < transitions.Count; n++)
            transitions[n]
                .GetProperty("payload")
                .GetProperty("from")
                .GetString()
                .ShouldBe(transitions[n - 1].GetProperty("payload").GetProperty("to").GetString());
    }
}
