using System.Collections.Concurrent;
using Cavra.Actors.ApiHost.Tests.Support;
using Cavra.Actors.Testing;

namespace Cavra.Actors.ApiHost.Tests.Operations;

/// <summary>Toggles worker orchestration on and off while sessions are in every state and new ones are starting.</summary>
[Collection(ApiCollection.Name)]
public sealed class BackoutTests(ApiFixture fixture)
{
    private const string Flag = "/api/v1/feature-flags/worker_orchestration.enabled";
    private const string Backout = "/api/v1/admin/backout";

    [Fact]
    public async Task F05_ToggledBackAndForthUnderLoad_WithSessionsInEveryState_NothingIsCorrupted()
    {
        var tenant = fixture.NewTenant();
        await Runbooks(tenant);
        for (var round = 0; round < 3; round++)
        {
            (await tenant.Admin.Put(Flag, new { enabled = true, reason = "r" })).Status.ShouldBe(200);
            await using var worker = await tenant.Worker($"w-{tenant.Name}-{round}");
            var held = await InEveryState(tenant, worker, round);
            using var stop = new CancellationTokenSource();
            var started = new ConcurrentBag<long>();
            var load = Task.WhenAll(Enumerable.Range(0, 4).Select(n => Load(tenant, $"L-{round}-{n}", started, stop.Token)));
            var answer = await tenant.Admin.Post(Backout, new { reason = "faulty release" });
            answer.Status.ShouldBe(200, answer.Text);
            answer["cancelled"].GetInt32().ShouldBeGreaterThanOrEqualTo(held.Count);
            await new Poller(TestHost.Patience, TimeSpan.FromMilliseconds(5)).UntilAsync(() => started.Count >= 8 * (round + 1));
            await stop.CancelAsync();
            await load;

            foreach (var (state, id) in held)
            {
                var session = await tenant.Viewer.Until(id, "cancelled");
                session.GetProperty("reason").GetString().ShouldBe("backout", state);
                await IsWhole(tenant, id);
            }

            foreach (var id in started)
            {
                var session = await tenant.Viewer.Until(id, "completed", "cancelled");
                if (session.GetProperty("state").GetString() == "completed")
                    session.GetProperty("transport_channel").GetString().ShouldBe("in_process", session.ToString());
                else
                    session.GetProperty("reason").GetString().ShouldBe("backout", session.ToString());
                await IsWhole(tenant, id);
            }

            started.ShouldNotBeEmpty();
            (await tenant.Viewer.Get($"/api/v1/workers/{worker.Id}"))["state"].GetString().ShouldBe("draining");
        }

        // Every ticket and every worker slot must have been released.
        (await tenant.Viewer.Get("/api/v1/executions?limit=200"))["items"]
            .EnumerateArray()
            .Select(s => s.GetProperty("state").GetString())
            .ShouldBeSubsetOf(["completed", "cancelled"]);
        (await tenant.Viewer.Get($"/api/v1/workers/w-{tenant.Name}-2"))["sessions"].GetArrayLength().ShouldBe(0);
    }

    [Fact]
    public async Task F05_Drain_EmptiesTheQueue_AndLetsTheOthersFinish()
    {
        var tenant = fixture.NewTenant();
        await Runbooks(tenant);
        await using var worker = await tenant.Worker();
        var waiting = await tenant.Start("rb-gated", "INC-W");
        await worker.TakeAssignment();
        await tenant.Viewer.Until(waiting, "waiting_for_approval");
        var executing = await tenant.Start("rb-harmless", "INC-E");
        await worker.TakeAssignment();
        var running = await worker.Next("session.command");
        var queued = await tenant.Start("rb-mars", "INC-Q");

        var answer = await tenant.Admin.Post(Backout, new { reason = "planned", mode = "drain" });
        answer.Status.ShouldBe(200, answer.Text);
        (answer["cancelled"].GetInt32(), answer["drained_queue"].GetInt32()).ShouldBe((1, 1));
        (await tenant.Viewer.Until(queued, "cancelled")).GetProperty("reason").GetString().ShouldBe("backout");
        await worker.Finish(running);
        await tenant.Viewer.Until(executing, "completed");
        (await tenant.Approver.Post($"/api/v1/executions/{waiting}/approve", new { step_number = 1, approved = true })).Status.ShouldBe(200);
        await worker.Finish(await worker.Next("session.command"));
        (await tenant.Viewer.Until(waiting, "completed")).GetProperty("transport_channel").GetString().ShouldBe("websocket");
        (await tenant.Admin.Post(Backout, new { reason = "r", mode = "explode" })).ShouldName("mode");

        // The next session runs in the server process. Take it through every state that it can have there.
        var inside = await tenant.Start("rb-gated", "INC-I");
        var paused = await tenant.Viewer.Until(inside, "waiting_for_approval");
        paused.GetProperty("transport_channel").GetString().ShouldBe("in_process");
        (await tenant.Operator.Post($"/api/v1/executions/{inside}/pause", new { reason = "r" }))["state"].GetString().ShouldBe("paused");
        (await tenant.Operator.Post($"/api/v1/executions/{inside}/directive", new { directive = "resume", reason = "r" })).Status.ShouldBe(200);
        await tenant.Viewer.Until(inside, "waiting_for_approval");
        (await tenant.Approver.Post($"/api/v1/executions/{inside}/approve", new { step_number = 1, approved = true })).Status.ShouldBe(200);
        await tenant.Viewer.Until(inside, "completed");
    }

    private static async Task Runbooks(Tenant tenant)
    {
        await tenant.HarmlessRunbook();
        await tenant.GatedRunbook();
        await tenant.Runbook(
            "rb-mars",
            "  - name: A\n    command: [\"/bin/true\"]\n    confidence_score: 0.99\n",
            "worker_requirements: {capabilities: [mars]}\n"
        );
        await tenant.Runbook(
            "rb-back",
            "  - name: A\n    command: [\"/bin/true\"]\n    confidence_score: 0.99\n    rollback: {command: [\"/bin/true\"]}\n  - name: B\n    command: [\"/bin/true\"]\n    critical: true\n"
        );
    }

    private static async Task<Dictionary<string, long>> InEveryState(Tenant tenant, TestWorker worker, int round)
    {
        var held = new Dictionary<string, long>();
        held["queued"] = await tenant.Start("rb-mars", $"Q-{round}");
        held["paused"] = await tenant.Start("rb-mars", $"P-{round}");
        (await tenant.Operator.Post($"/api/v1/executions/{held["paused"]}/pause", new { reason = "r" }))["state"].GetString().ShouldBe("paused");
        held["waiting_for_approval"] = await tenant.Start("rb-gated", $"W-{round}");
        await worker.TakeAssignment();
        await tenant.Viewer.Until(held["waiting_for_approval"], "waiting_for_approval");
        held["executing"] = await tenant.Start("rb-harmless", $"E-{round}");
        await worker.TakeAssignment();
        await worker.Start(await worker.Next("session.command"));
        held["rollback"] = await tenant.Start("rb-back", $"R-{round}");
        await worker.TakeAssignment();
        await worker.Finish(await worker.Next("session.command"));
        await tenant.Viewer.Until(held["rollback"], "waiting_for_approval");
        (await tenant.Operator.Post($"/api/v1/executions/{held["rollback"]}/rollback", new { reason = "undo" })).Status.ShouldBe(202);
        await tenant.Viewer.Until(held["rollback"], "rollback");
        held["assigning_worker"] = await tenant.Start("rb-harmless", $"A-{round}");
        await worker.Next("session.assign");
        (await tenant.Viewer.Get($"/api/v1/executions/{held["assigning_worker"]}"))["state"].GetString().ShouldBe("assigning_worker");
        return held;
    }

    private static async Task Load(Tenant tenant, string ticket, ConcurrentBag<long> started, CancellationToken cancellationToken)
    {
        for (var n = 0; !cancellationToken.IsCancellationRequested; n++)
        {
            var answer = await tenant.Operator.Post(
                "/api/v1/executions",
                new
                {
                    ticket_id = $"{ticket}-{n}",
                    runbook_id = "rb-harmless",
                    environment_profile = "dev-flex",
                }
            );
            answer.Status.ShouldBe(201, answer.Text);
            started.Add(answer["session_id"].GetInt64());
        }
    }

    /// <summary>
    /// Asserts that event IDs are consecutive, that only the last event is final, and that each state transition starts where the previous
    /// one ended.
    /// </summary>
    private static async Task IsWhole(Tenant tenant, long session)
    {
        var page = await tenant.Viewer.Get($"/api/v1/executions/{session}/events?limit=1000");
        var events = page["events"].EnumerateArray().ToList();
        events.Select(e => e.GetProperty("event_id").GetInt64()).ShouldBe(Enumerable.Range(1, events.Count).Select(n => (long)n));
        events.Count(e => e.GetProperty("event").GetString() is "session.completed" or "session.failed" or "session.cancelled").ShouldBe(1);
        events[^1].GetProperty("event").GetString().ShouldBeOneOf("session.completed", "session.cancelled");
        page["end"].GetBoolean().ShouldBeTrue();
        var moves = events.Where(e => e.GetProperty("payload").TryGetProperty("to", out var to) && to.ValueKind == JsonValueKind.String).ToList();
        for (var n = 1; n < moves.Count; n++)
            moves[n]
                .GetProperty("payload")
                .GetProperty("from")
                .GetString()
                .ShouldBe(moves[n - 1].GetProperty("payload").GetProperty("to").GetString());
    }
}
