using System.Text.Json.Nodes;
using Cavra.Actors.ApiHost.Tests.Support;
using Cavra.Actors.Testing;

namespace Cavra.Actors.ApiHost.Tests.Agents;

/// <summary>Tests the long-polling worker channel against the same server and failure cases as the WebSocket channel.</summary>
[Collection(ApiCollection.Name)]
[Trait("Tier", "Slow")]
public sealed class PolledChannelTests(ApiFixture fixture)
{
    [Fact]
    public async Task WorkerThatPolls_RunsASession()
    {
        var tenant = fixture.NewTenant();
        await tenant.HarmlessRunbook(2);
        using var worker = await PollingWorker.Connect(fixture.Host, "poll-1", tenant.Name);
        var id = await tenant.Start("rb-harmless");
        var assignment = await worker.Next("session.assign");
        assignment["runbook_steps"]!.AsArray().Count.ShouldBe(2);
        await worker.Send(Accept(assignment));
        for (var step = 1; step <= 2; step++)
        {
            var command = await worker.Next("session.command");
            await worker.Send(TestWorker.Output(command, 1, "a"), TestWorker.Output(command, 2, "b"));
            (await worker.Next("output.ack"))["stream_seq"]!.GetValue<long>().ShouldBe(2);
            await worker.Send(TestWorker.Result(command, lastStreamSeq: 2));
        }

        (await tenant.Viewer.Until(id, "completed")).GetProperty("outputs").GetProperty("2").GetProperty("stdout_tail").GetString().ShouldBe("ab");
    }

    [Fact]
    public async Task LostAnswer_ComesAgain_AndWhatWasSentTwiceCountsOnce()
    {
        var tenant = fixture.NewTenant();
        await tenant.HarmlessRunbook();
        using var worker = await PollingWorker.Connect(fixture.Host, "poll-2", tenant.Name);
        var id = await tenant.Start("rb-harmless");
        var first = await worker.Ask(0, 10);
        var again = await worker.Ask(0, 10);
        again.Text.ShouldBe(first.Text);
        first["frames"][0].GetProperty("type").GetString().ShouldBe("session.assign");
        var assignment = await worker.Next("session.assign");
        await worker.Send(Accept(assignment));
        var command = await worker.Next("session.command");
        JsonObject[] frames = [TestWorker.Output(command, 1, "once"), TestWorker.Result(command, lastStreamSeq: 1)];
        // Simulate two responses that never reach the worker.
        (await worker.Ask(worker.Since, 0, frames)).Status.ShouldBe(200);
        (await worker.Ask(worker.Since, 0, frames)).Status.ShouldBe(200);
        await worker.Send(frames);
        var session = await tenant.Viewer.Until(id, "completed");
        session.GetProperty("outputs").GetProperty("1").GetProperty("bytes").GetInt64().ShouldBe(4);
        session.GetProperty("steps")[0].GetProperty("attempt").GetInt32().ShouldBe(1);
    }

    [Fact]
    public async Task LaterChannelOfAWorker_ReplacesTheEarlier_WhateverTheirWires()
    {
        var tenant = fixture.NewTenant();
        await using var socket = await tenant.Worker("both-1");
        // The WebSocket handshake completes before the worker's grain records the channel. Wait, or the WebSocket could become the newer
        // channel.
        var poller = new Poller(TimeSpan.FromMinutes(1), TimeSpan.FromMilliseconds(20));
        await poller.UntilAsync(async () => (await tenant.Viewer.Get("/api/v1/workers/both-1"))["transport"].ValueKind != JsonValueKind.Null);
        var opened = await socket.Http.PostRaw("/api/v1/agent/both-1/frames", "[]");
        opened.Status.ShouldBe(200, opened.Text);
        (await socket.Closed()).Reason.ShouldBe("replaced by a newer connection");

        var waiting = socket.Http.PostRaw($"/api/v1/agent/both-1/frames?channel={opened["channel"]}&wait=10", "[]");
        await using var later = await TestWorker.Reconnect(fixture.Host, socket);
        (await waiting).ShouldBeProblem(409, "channel_closed")["detail"].GetString()!.ShouldContain("replaced by a newer connection");
        (await socket.Http.PostRaw($"/api/v1/agent/both-1/frames?channel={opened["channel"]}", "[]")).ShouldBeProblem(409, "channel_closed");
        later.Socket.State.ShouldBe(System.Net.WebSockets.WebSocketState.Open);
    }

    [Fact]
    public async Task LaterRequest_EndsTheWaitOfTheEarlier_AndGetsTheFrames()
    {
        var tenant = fixture.NewTenant();
        await tenant.HarmlessRunbook();
        using var worker = await PollingWorker.Connect(fixture.Host, "poll-3", tenant.Name);
        var earlier = worker.Ask(0, 10);
        var later = worker.Next("session.assign");
        (await earlier)["frames"].GetArrayLength().ShouldBe(0);
        await tenant.Start("rb-harmless");
        await later;
    }

    [Fact]
    public async Task FrameUnderAnOldFence_IsRefused_AndAMalformedOneNamesItsMember()
    {
        var tenant = fixture.NewTenant();
        await tenant.HarmlessRunbook();
        using var worker = await PollingWorker.Connect(fixture.Host, "poll-4", tenant.Name);
        var id = await tenant.Start("rb-harmless");
        await worker.Send(Accept(await worker.Next("session.assign")));
        var command = await worker.Next("session.command");
        var stale = TestWorker.Result(command);
        stale["assignment_id"] = "asg-1-999";
        var wrong = TestWorker.Result(command);
        wrong["status"] = "great";
        await worker.Send(stale, wrong, TestWorker.Result(command));
        var codes = new Dictionary<string, JsonObject>();
        while (!codes.ContainsKey(stale["message_id"]!.GetValue<string>()) || !codes.ContainsKey(wrong["message_id"]!.GetValue<string>()))
        {
            var ack = await worker.Next("ack");
            codes[ack["message_id"]!.GetValue<string>()] = ack;
        }

        codes[stale["message_id"]!.GetValue<string>()]["code"]!.GetValue<string>().ShouldBe("stale_assignment");
        codes[wrong["message_id"]!.GetValue<string>()]["path"]!.GetValue<string>().ShouldBe("$.status");
        (await tenant.Viewer.Until(id, "completed")).GetProperty("steps")[0].GetProperty("outcome").GetString().ShouldBe("succeeded");
    }

    [Fact]
    public async Task MoreFramesThanThereIsRoomForAtOnce_AreAllTaken_OnBothWires()
    {
        const int Many = 1300;
        var tenant = fixture.NewTenant();
        await tenant.HarmlessRunbook(2);
        await using var socket = await tenant.Worker("many-1");
        var id = await tenant.Start("rb-harmless");
        await socket.TakeAssignment();
        var command = await socket.Next("session.command");
        await socket.Send([.. Enumerable.Range(1, Many).Select(n => TestWorker.Output(command, n, "x"))]);
        await socket.Finish(command, lastStreamSeq: Many);
        command = await socket.Next("session.command");
        var outputs = Enumerable.Range(1, Many).Select(n => TestWorker.Output(command, n, "y").ToJsonString());
        var opened = await socket.Http.PostRaw("/api/v1/agent/many-1/frames", $"[{string.Join(',', outputs)}]");
        opened.Status.ShouldBe(200, opened.Text);
        var result = TestWorker.Result(command, lastStreamSeq: Many).ToJsonString();
        (await socket.Http.PostRaw($"/api/v1/agent/many-1/frames?channel={opened["channel"]}", $"[{result}]")).Status.ShouldBe(200);
        (await tenant.Viewer.Until(id, "completed")).GetProperty("outputs").GetProperty("2").GetProperty("bytes").GetInt64().ShouldBe(Many);
    }

    [Fact]
    public async Task WrongRequests_AreRefusedWithACode_AndTheChannelGoesOn()
    {
        var tenant = fixture.NewTenant();
        using var worker = await PollingWorker.Connect(fixture.Host, "poll-5", tenant.Name);
        var address = $"/api/v1/agent/{worker.Id}/frames";
        var channel = $"{address}?channel={worker.Channel}";
        foreach (var body in (string[])["{}", "[", "[{}", "[] []", "7"])
            (await worker.Http.PostRaw(channel, body)).ShouldBeProblem(400, "malformed_body");
        (await worker.Http.PostRaw(channel, $"[\"{new string('x', 1 << 20)}\"]")).ShouldBeProblem(413, "body_too_large");
        (await worker.Http.PostRaw(channel, "[]", "text/plain")).ShouldBeProblem(415, "unsupported_media_type");
        (await worker.Http.PostRaw(channel + "&wait=61", "[]")).ShouldName("wait");
        (await worker.Http.PostRaw(channel + "&since=7", "[]")).ShouldName("since");
        (await worker.Http.PostRaw(channel + "&hurry=1", "[]")).ShouldName("hurry");
        (await worker.Http.PostRaw(address + "?channel=another", "[]")).ShouldBeProblem(409, "channel_closed");
        (await worker.Http.PostRaw("/api/v1/agent/somebody/frames", "[]")).ShouldBeProblem(403, "worker_mismatch");
        using var stranger = TestWorker.Client(fixture.Host, "poll-none", tenant.Name);
        (await new ApiClient(stranger).PostRaw("/api/v1/agent/poll-none/frames", "[]")).ShouldBeProblem(404, "worker_not_registered");
        (await worker.Http.PostRaw(channel, "[]")).Status.ShouldBe(200);
        var flood = await worker.Http.PostRaw(channel, $"[{string.Join(',', Enumerable.Repeat("7", 101))}]");
        flood.ShouldBeProblem(409, "channel_closed")["detail"].GetString()!.ShouldContain("too many malformed messages");
    }

    [Fact]
    public async Task WorkerThatPollsNoMore_IsLost_AndAnotherGetsTheSession()
    {
        await using var host = await TestHost.Start(new() { ["WORKERS:PING"] = "1s", ["WORKERS:FAILOVER_GRACE"] = "200ms" });
        var tenant = new Tenant(host, "silent");
        await tenant.HarmlessRunbook();
        using var silent = await PollingWorker.Connect(host, "silent-1", tenant.Name);
        var id = await tenant.Start("rb-harmless");
        await silent.Next("session.assign");
        await using var other = await tenant.Worker("other-1");
        _ = other.RunAll();
        (await tenant.Viewer.Until(id, "completed")).GetProperty("worker_id").GetString().ShouldBe("other-1");
        (await silent.Ask(silent.Since, 0)).ShouldBeProblem(409, "channel_closed");
    }

    private static JsonObject[] Accept(JsonObject assignment) =>
    [
        TestWorker.About(assignment, "session.ack", ("accepted", true)),
        TestWorker.About(assignment, "session.preflight", ("ok", true), ("checks", new JsonArray())),
    ];
}
