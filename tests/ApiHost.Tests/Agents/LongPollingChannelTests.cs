using System.Text.Json.Nodes;
using Cavra.Actors.ApiHost.Tests.Support;
using Cavra.Actors.Testing;

namespace Cavra.Actors.ApiHost.Tests.Agents;

/// <summary>Tests the long-polling worker channel against the same server and failure cases as the WebSocket channel.</summary>
[Collection(ApiCollection.Name)]
[Trait("Tier", "Slow")]
public sealed class LongPollingChannelTests(ApiFixture fixture)
{
    [Fact]
    public async Task PollingWorker_AssignedSession_CompletesIt()
    {
        var tenant = fixture.CreateTenant();
        await tenant.SaveHarmlessRunbookAsync(2);
        using var worker = await PollingWorker.ConnectAsync(fixture.Host, "poll-1", tenant.Name);
        var id = await tenant.StartSessionAsync("rb-harmless");
        var assignment = await worker.ReceiveFrameAsync("session.assign");
        assignment["runbook_steps"]!.AsArray().Count.ShouldBe(2);
        await worker.SendFramesAsync(CreateAcceptanceFrames(assignment));
        for (var step = 1; step <= 2; step++)
        {
            var command = await worker.ReceiveFrameAsync("session.command");
            await worker.SendFramesAsync(TestWorker.CreateOutputFrame(command, 1, "a"), TestWorker.CreateOutputFrame(command, 2, "b"));
            (await worker.ReceiveFrameAsync("output.ack"))["stream_seq"]!.GetValue<long>().ShouldBe(2);
            await worker.SendFramesAsync(TestWorker.CreateResultFrame(command, lastStreamSeq: 2));
        }

        (await tenant.Viewer.WaitForStateAsync(id, "completed")).GetProperty("outputs").GetProperty("2").GetProperty("stdout_tail").GetString().ShouldBe("ab");
    }

    [Fact]
    public async Task Poll_RetryAfterLostResponse_IsIdempotent()
    {
        var tenant = fixture.CreateTenant();
        await tenant.SaveHarmlessRunbookAsync();
        using var worker = await PollingWorker.ConnectAsync(fixture.Host, "poll-2", tenant.Name);
        var id = await tenant.StartSessionAsync("rb-harmless");
        var first = await worker.PollChannelAsync(0, 10);
        var again = await worker.PollChannelAsync(0, 10);
        again.Text.ShouldBe(first.Text);
        first["frames"][0].GetProperty("type").GetString().ShouldBe("session.assign");
        var assignment = await worker.ReceiveFrameAsync("session.assign");
        await worker.SendFramesAsync(CreateAcceptanceFrames(assignment));
        var command = await worker.ReceiveFrameAsync("session.command");
        JsonObject[] frames = [TestWorker.CreateOutputFrame(command, 1, "once"), TestWorker.CreateResultFrame(command, lastStreamSeq: 1)];
        // Simulate two responses that never reach the worker.
        (await worker.PollChannelAsync(worker.Since, 0, frames)).Status.ShouldBe(200);
        (await worker.PollChannelAsync(worker.Since, 0, frames)).Status.ShouldBe(200);
        await worker.SendFramesAsync(frames);
        var session = await tenant.Viewer.WaitForStateAsync(id, "completed");
        session.GetProperty("outputs").GetProperty("1").GetProperty("bytes").GetInt64().ShouldBe(4);
        session.GetProperty("steps")[0].GetProperty("attempt").GetInt32().ShouldBe(1);
    }

    [Fact]
    public async Task OpenChannel_AnyTransport_ReplacesPreviousChannel()
    {
        var tenant = fixture.CreateTenant();
        await using var socket = await tenant.ConnectWorkerAsync("both-1");
        // The WebSocket handshake completes before the worker's grain records the channel. Wait, or the WebSocket could become the newer
        // channel.
        var poller = new Poller(TimeSpan.FromMinutes(1), TimeSpan.FromMilliseconds(20));
        await poller.UntilAsync(async () => (await tenant.Viewer.GetAsync("/api/v1/workers/both-1"))["transport"].ValueKind != JsonValueKind.Null);
        var opened = await socket.Http.PostRawAsync("/api/v1/agent/both-1/frames", "[]");
        opened.Status.ShouldBe(200, opened.Text);
        (await socket.WaitForCloseAsync()).Reason.ShouldBe("replaced by a newer connection");

        var waiting = socket.Http.PostRawAsync($"/api/v1/agent/both-1/frames?channel={opened["channel"]}&wait=10", "[]");
        await using var later = await TestWorker.ReconnectAsync(fixture.Host, socket);
        (await waiting).ShouldBeProblem(409, "channel_closed")["detail"].GetString()!.ShouldContain("replaced by a newer connection");
        (await socket.Http.PostRawAsync($"/api/v1/agent/both-1/frames?channel={opened["channel"]}", "[]")).ShouldBeProblem(409, "channel_closed");
        later.Socket.State.ShouldBe(System.Net.WebSockets.WebSocketState.Open);
    }

    [Fact]
    public async Task Poll_SecondRequest_EndsFirstWaitAndReceivesFrames()
    {
        var tenant = fixture.CreateTenant();
        await tenant.SaveHarmlessRunbookAsync();
        using var worker = await PollingWorker.ConnectAsync(fixture.Host, "poll-3", tenant.Name);
        var earlier = worker.PollChannelAsync(0, 10);
        var later = worker.ReceiveFrameAsync("session.assign");
        (await earlier)["frames"].GetArrayLength().ShouldBe(0);
        await tenant.StartSessionAsync("rb-harmless");
        await later;
    }

    [Fact]
    public async Task Poll_StaleOrMalformedFrames_AreRejectedIndividually()
    {
        var tenant = fixture.CreateTenant();
        await tenant.SaveHarmlessRunbookAsync();
        using var worker = await PollingWorker.ConnectAsync(fixture.Host, "poll-4", tenant.Name);
        var id = await tenant.StartSessionAsync("rb-harmless");
        await worker.SendFramesAsync(CreateAcceptanceFrames(await worker.ReceiveFrameAsync("session.assign")));
        var command = await worker.ReceiveFrameAsync("session.command");
        var stale = TestWorker.CreateResultFrame(command);
        stale["assignment_id"] = "asg-1-999";
        var malformed = TestWorker.CreateResultFrame(command);
        malformed["status"] = "great";
        await worker.SendFramesAsync(stale, malformed, TestWorker.CreateResultFrame(command));
        var acksById = new Dictionary<string, JsonObject>();
        while (!acksById.ContainsKey(stale["message_id"]!.GetValue<string>()) || !acksById.ContainsKey(malformed["message_id"]!.GetValue<string>()))
        {
            var ack = await worker.ReceiveFrameAsync("ack");
            acksById[ack["message_id"]!.GetValue<string>()] = ack;
        }

        acksById[stale["message_id"]!.GetValue<string>()]["code"]!.GetValue<string>().ShouldBe("stale_assignment");
        acksById[malformed["message_id"]!.GetValue<string>()]["path"]!.GetValue<string>().ShouldBe("$.status");
        (await tenant.Viewer.WaitForStateAsync(id, "completed")).GetProperty("steps")[0].GetProperty("outcome").GetString().ShouldBe("succeeded");
    }

    [Fact]
    public async Task SendFrames_MoreThanBufferCapacity_AllAcceptedOnBothTransports()
    {
        const int FrameCount = 1300;
        var tenant = fixture.CreateTenant();
        await tenant.SaveHarmlessRunbookAsync(2);
        await using var socket = await tenant.ConnectWorkerAsync("many-1");
        var id = await tenant.StartSessionAsync("rb-harmless");
        await socket.AcceptNextAssignmentAsync();
        var command = await socket.ReceiveFrameAsync("session.command");
        await socket.SendFramesAsync([.. Enumerable.Range(1, FrameCount).Select(n => TestWorker.CreateOutputFrame(command, n, "x"))]);
        await socket.SendStepResultAsync(command, lastStreamSeq: FrameCount);
        command = await socket.ReceiveFrameAsync("session.command");
        var outputs = Enumerable.Range(1, FrameCount).Select(n => TestWorker.CreateOutputFrame(command, n, "y").ToJsonString());
        var opened = await socket.Http.PostRawAsync("/api/v1/agent/many-1/frames", $"[{string.Join(',', outputs)}]");
        opened.Status.ShouldBe(200, opened.Text);
        var result = TestWorker.CreateResultFrame(command, lastStreamSeq: FrameCount).ToJsonString();
        (await socket.Http.PostRawAsync($"/api/v1/agent/many-1/frames?channel={opened["channel"]}", $"[{result}]")).Status.ShouldBe(200);
        (await tenant.Viewer.WaitForStateAsync(id, "completed")).GetProperty("outputs").GetProperty("2").GetProperty("bytes").GetInt64().ShouldBe(FrameCount);
    }

    [Fact]
    public async Task Poll_InvalidRequests_ReturnErrorCodesAndKeepChannelOpen()
    {
        var tenant = fixture.CreateTenant();
        using var worker = await PollingWorker.ConnectAsync(fixture.Host, "poll-5", tenant.Name);
        var address = $"/api/v1/agent/{worker.Id}/frames";
        var channel = $"{address}?channel={worker.Channel}";
        foreach (var body in (string[])["{}", "[", "[{}", "[] []", "7"])
            (await worker.Http.PostRawAsync(channel, body)).ShouldBeProblem(400, "malformed_body");
        (await worker.Http.PostRawAsync(channel, $"[\"{new string('x', 1 << 20)}\"]")).ShouldBeProblem(413, "body_too_large");
        (await worker.Http.PostRawAsync(channel, "[]", "text/plain")).ShouldBeProblem(415, "unsupported_media_type");
        (await worker.Http.PostRawAsync(channel + "&wait=61", "[]")).ShouldHaveFieldError("wait");
        (await worker.Http.PostRawAsync(channel + "&since=7", "[]")).ShouldHaveFieldError("since");
        (await worker.Http.PostRawAsync(channel + "&hurry=1", "[]")).ShouldHaveFieldError("hurry");
        (await worker.Http.PostRawAsync(address + "?channel=another", "[]")).ShouldBeProblem(409, "channel_closed");
        (await worker.Http.PostRawAsync("/api/v1/agent/somebody/frames", "[]")).ShouldBeProblem(403, "worker_mismatch");
        using var stranger = TestWorker.CreateHttpClient(fixture.Host, "poll-none", tenant.Name);
        (await new TestApiClient(stranger).PostRawAsync("/api/v1/agent/poll-none/frames", "[]")).ShouldBeProblem(404, "worker_not_registered");
        (await worker.Http.PostRawAsync(channel, "[]")).Status.ShouldBe(200);
        var flood = await worker.Http.PostRawAsync(channel, $"[{string.Join(',', Enumerable.Repeat("7", 101))}]");
        flood.ShouldBeProblem(409, "channel_closed")["detail"].GetString()!.ShouldContain("too many malformed messages");
    }

    [Fact]
    public async Task PollingWorker_StopsPolling_SessionFailsOverToOtherWorker()
    {
        await using var host = await TestApiServer.StartAsync(new() { ["WORKERS:PING"] = "1s", ["WORKERS:FAILOVER_GRACE"] = "200ms" });
        var tenant = new TestTenant(host, "silent");
        await tenant.SaveHarmlessRunbookAsync();
        // A server's first start can take longer than a worker may stay silent, so the run is queued first.
        var id = await tenant.StartSessionAsync("rb-harmless");
        using var silent = await PollingWorker.ConnectAsync(host, "silent-1", tenant.Name);
        await silent.ReceiveFrameAsync("session.assign");
        await using var other = await tenant.ConnectWorkerAsync("other-1");
        _ = other.CompleteAllCommandsAsync();
        (await tenant.Viewer.WaitForStateAsync(id, "completed")).GetProperty("worker_id").GetString().ShouldBe("other-1");
        (await silent.PollChannelAsync(silent.Since, 0)).ShouldBeProblem(409, "channel_closed");
    }

    private static JsonObject[] CreateAcceptanceFrames(JsonObject assignment) =>
    [
        TestWorker.CreateReplyFrame(assignment, "session.ack", ("accepted", true)),
        TestWorker.CreateReplyFrame(assignment, "session.preflight", ("ok", true), ("checks", new JsonArray())),
    ];
}
