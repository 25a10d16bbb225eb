using System.Net.WebSockets;
using System.Text.Json.Nodes;
using Cavra.Actors.ApiHost.Tests.Support;
using Cavra.Actors.Application.Workers.Frames;

namespace Cavra.Actors.ApiHost.Tests.Agents;

[Collection(ApiCollection.Name)]
[Trait("Tier", "Slow")]
public sealed class WorkerChannelEndpointTests(ApiFixture fixture)
{
    [Fact]
    public async Task B01_Assignment_LateAck_SameWorkerRunsNextAssignment()
    {
        await using var host = await TestApiServer.StartAsync(new() { ["ASSIGNMENT:ACK_TIMEOUT"] = "50ms", ["ASSIGNMENT:BACKOFF"] = "1s,1s,1s" });
        var tenant = new TestTenant(host, "t-late-ack");
        await tenant.SaveHarmlessRunbookAsync();
        await using var worker = await tenant.ConnectWorkerAsync();
        var id = await tenant.StartSessionAsync("rb-harmless");

        await worker.AcceptNextAssignmentAsync(() => tenant.Viewer.WaitForEventAsync(id, "session.assignment_failed"));
        await worker.SendStepResultAsync(await worker.ReceiveFrameAsync("session.command"));

        await tenant.Viewer.WaitForStateAsync(id, "completed");
    }

    [Fact]
    public async Task Channel_ValidFrames_AcksControlByIdAndOutputCumulatively()
    {
        var tenant = fixture.CreateTenant();
        await tenant.SaveHarmlessRunbookAsync();
        await using var worker = await tenant.ConnectWorkerAsync();
        var id = await tenant.StartSessionAsync("rb-harmless");
        var assignment = await worker.ReceiveFrameAsync("session.assign");
        foreach (
            var field in new[]
            {
                "session_id",
                "assignment_id",
                "attempt",
                "ack_within_ms",
                "ticket_id",
                "environment_profile",
                "worker_requirements",
                "runbook_steps",
                "credentials",
                "sandbox_profile",
                "message_id",
            }
        )
            assignment.ContainsKey(field).ShouldBeTrue(field);
        var accepted = TestWorker.CreateReplyFrame(assignment, "session.ack", ("accepted", true));
        await worker.SendFramesAsync(accepted);
        var acknowledged = await worker.ReceiveFrameAsync("ack");
        acknowledged["message_id"]!.GetValue<string>().ShouldBe(accepted["message_id"]!.GetValue<string>());
        acknowledged["code"].ShouldBeNull();
        await worker.SendFramesAsync(
            TestWorker.CreateReplyFrame(
                assignment,
                "session.preflight",
                ("ok", true),
                (
                    "checks",
                    new JsonArray(
                        new JsonObject
                        {
                            ["name"] = "sandbox",
                            ["ok"] = true,
                            ["detail"] = "there",
                        }
                    )
                )
            )
        );
        var command = await worker.ReceiveFrameAsync("session.command");
        foreach (
            var field in new[]
            {
                "session_id",
                "assignment_id",
                "step_number",
                "attempt",
                "command",
                "args",
                "digest",
                "timeout_s",
                "is_rollback",
                "rollback",
            }
        )
            command.ContainsKey(field).ShouldBeTrue(field);
        await worker.SendStepStartedAsync(command);
        await worker.SendFramesAsync(TestWorker.CreateOutputFrame(command, 1, "a"), TestWorker.CreateOutputFrame(command, 2, "b"), TestWorker.CreateOutputFrame(command, 3, "c"));
        long ackedSequence = 0;
        while (ackedSequence < 3) ackedSequence = (await worker.ReceiveFrameAsync("output.ack"))["stream_seq"]!.GetValue<long>();
        // Resend as a worker would after a reconnect. The output must not be stored twice.
        await worker.SendFramesAsync(TestWorker.CreateOutputFrame(command, 2, "b"), TestWorker.CreateOutputFrame(command, 3, "c"));
        var repeated = await worker.ReceiveFrameAsync("output.ack");
        repeated["stream_seq"]!.GetValue<long>().ShouldBe(3);
        // Sequence numbers restart at 1 for each step execution, so the ack must identify the execution.
        repeated["attempt"]!.GetValue<int>().ShouldBe(1);
        repeated["is_rollback"]!.GetValue<bool>().ShouldBeFalse();
        await worker.SendStepResultAsync(command, lastStreamSeq: 3);
        (await tenant.Viewer.WaitForStateAsync(id, "completed")).GetProperty("outputs").GetProperty("1").GetProperty("stdout_tail").GetString().ShouldBe("abc");
    }

    [Fact]
    public async Task Channel_WithoutBatchProtocol_SendsOneFramePerMessage()
    {
        var tenant = fixture.CreateTenant();
        await tenant.SaveHarmlessRunbookAsync(3);
        await using var worker = await TestWorker.ConnectAsync(fixture.Host, "single-1", tenant.Name, protocol: null);
        worker.Socket.SubProtocol.ShouldBeNull();
        var id = await tenant.StartSessionAsync("rb-harmless");
        var assignment = await worker.ReceiveFrameAsync("session.assign");
        await worker.SendFramesAsync(TestWorker.CreateReplyFrame(assignment, "session.ack", ("accepted", true)));
        await worker.SendFramesAsync(TestWorker.CreateReplyFrame(assignment, "session.preflight", ("ok", true), ("checks", new JsonArray())));
        for (var step = 1; step <= 3; step++) await worker.SendStepResultAsync(await worker.ReceiveFrameAsync("session.command"));
        await tenant.Viewer.WaitForStateAsync(id, "completed");
    }

    [Theory]
    [InlineData("{")]
    [InlineData("[]")]
    [InlineData("null")]
    [InlineData("7")]
    [InlineData("{}")]
    [InlineData("""{"type":"session.explode","message_id":"m"}""")]
    [InlineData(
        """{"type":"session.command","message_id":"m","session_id":1,"assignment_id":"a","step_number":1,"attempt":1,"command":["x"],"args":{"timeout":1,"cwd":"/","shell":false},"digest":"d","timeout_s":1}"""
    )]
    [InlineData(
        """{"type":"step.output","message_id":"m","session_id":1,"assignment_id":"a","step_number":1,"stream_seq":1,"chunk_type":"stdlog","data":"x"}"""
    )]
    [InlineData(
        """{"type":"step.output","message_id":"m","session_id":1,"assignment_id":"a","step_number":1,"stream_seq":0,"chunk_type":"stdout","data":"x"}"""
    )]
    [InlineData(
        """{"type":"step.output","message_id":"m","session_id":0,"assignment_id":"a","step_number":1,"stream_seq":1,"chunk_type":"stdout","data":"x"}"""
    )]
    [InlineData(
        """{"type":"step.output","message_id":"m","session_id":1,"assignment_id":"","step_number":1,"stream_seq":1,"chunk_type":"stdout","data":"x"}"""
    )]
    [InlineData(
        """{"type":"step.output","message_id":"m","session_id":1,"assignment_id":"a","step_number":1,"stream_seq":1,"chunk_type":"stdout","data":"\ud800"}"""
    )]
    [InlineData("""{"type":"session.result","message_id":"m","session_id":1,"assignment_id":"a","step_number":1,"attempt":1,"status":"great"}""")]
    [InlineData("""{"type":"session.ack","message_id":"m","session_id":1,"assignment_id":"a"}""")]
    [InlineData("""{"type":"session.preflight","message_id":"m","session_id":1,"assignment_id":"a","ok":true,"checks":[null]}""")]
    public async Task Channel_MalformedFrame_RejectsFrameAndStaysOpen(string frame)
    {
        var tenant = fixture.CreateTenant();
        await using var worker = await tenant.ConnectWorkerAsync();
        await worker.SendTextAsync(frame);
        (await worker.ReceiveFrameAsync("ack"))["code"]!.GetValue<string>().ShouldBe("malformed_frame");
        worker.Socket.State.ShouldBe(WebSocketState.Open);
    }

    [Fact]
    public async Task F04_Channel_UnknownFrameFields_AreIgnored()
    {
        var tenant = fixture.CreateTenant();
        await tenant.SaveHarmlessRunbookAsync();
        await using var worker = await tenant.ConnectWorkerAsync();
        await tenant.StartSessionAsync("rb-harmless");
        var assignment = await worker.ReceiveFrameAsync("session.assign");
        await worker.SendFramesAsync(TestWorker.CreateReplyFrame(assignment, "session.ack", ("accepted", true), ("mood", "good")));
        (await worker.ReceiveFrameAsync("ack"))["code"].ShouldBeNull();
    }

    [Fact]
    public async Task OutputFrame_DataSize_IsLimitedTo32KiB()
    {
        var tenant = fixture.CreateTenant();
        await tenant.SaveHarmlessRunbookAsync();
        await using var worker = await tenant.ConnectWorkerAsync();
        var id = await tenant.StartSessionAsync("rb-harmless");
        await worker.AcceptNextAssignmentAsync();
        var command = await worker.ReceiveFrameAsync("session.command");
        await worker.SendStepStartedAsync(command);
        var oversized = TestWorker.CreateOutputFrame(command, 1, new string('x', FrameKind.MaxDataBytes + 1));
        await worker.SendFramesAsync(oversized);
        JsonObject ack;
        do ack = await worker.ReceiveFrameAsync("ack");
        while (ack["message_id"]!.GetValue<string>() != oversized["message_id"]!.GetValue<string>());
        ack["code"]!.GetValue<string>().ShouldBe("malformed_frame");
        await worker.SendFramesAsync(TestWorker.CreateOutputFrame(command, 1, new string('\u0001', FrameKind.MaxDataBytes)));
        (await worker.ReceiveFrameAsync("output.ack"))["stream_seq"]!.GetValue<long>().ShouldBe(1);
        await worker.SendStepResultAsync(command, lastStreamSeq: 1);
        (await tenant.Viewer.WaitForStateAsync(id, "completed"))
            .GetProperty("outputs")
            .GetProperty("1")
            .GetProperty("bytes")
            .GetInt64()
            .ShouldBe(FrameKind.MaxDataBytes);
    }

    [Fact]
    public async Task D09_Channel_OversizedMessage_ClosesWith1009()
    {
        await using var worker = await fixture.CreateTenant().ConnectWorkerAsync();
        await worker.SendTextAsync(new string(' ', (1 << 20) + 1));
        (await worker.WaitForCloseAsync()).Code.ShouldBe(1009);
    }

    [Fact]
    public async Task D09_Channel_BinaryMessage_ClosesWith1003()
    {
        await using var worker = await fixture.CreateTenant().ConnectWorkerAsync();
        await worker.Socket.SendAsync(new byte[10], WebSocketMessageType.Binary, true, CancellationToken.None);
        (await worker.WaitForCloseAsync()).Code.ShouldBe(1003);
    }

    [Fact]
    public async Task D09_Channel_FloodOfMalformedFrames_ClosesWith1008()
    {
        await using var worker = await fixture.CreateTenant().ConnectWorkerAsync();
        await worker.SendTextAsync(string.Join('\n', Enumerable.Repeat("{", 200)));
        (await worker.WaitForCloseAsync()).Code.ShouldBe(1008);
    }

    [Fact]
    public async Task D03_Channel_FrameForOtherWorkersSession_IsRejectedWithoutEffect()
    {
        var tenant = fixture.CreateTenant();
        await tenant.SaveHarmlessRunbookAsync();
        await using var owner = await tenant.ConnectWorkerAsync("owner-2");
        var id = await tenant.StartSessionAsync("rb-harmless");
        await owner.AcceptNextAssignmentAsync();
        var command = await owner.ReceiveFrameAsync("session.command");
        await using var rogue = await tenant.ConnectWorkerAsync("rogue-3");
        var forged = TestWorker.CreateResultFrame(command, "failed", 1);
        await rogue.SendFramesAsync(forged, TestWorker.CreateOutputFrame(command, 1, "forged"));
        var ack = await rogue.ReceiveFrameAsync("ack");
        ack["message_id"]!.GetValue<string>().ShouldBe(forged["message_id"]!.GetValue<string>());
        ack["code"]!.GetValue<string>().ShouldBe("stale_assignment");
        await owner.SendStepResultAsync(command);
        var session = await tenant.Viewer.WaitForStateAsync(id, "completed");
        session.GetProperty("steps")[0].GetProperty("outcome").GetString().ShouldBe("succeeded");
        rogue.Socket.State.ShouldBe(WebSocketState.Open);
    }

    [Fact]
    public async Task Channel_FrameForUnknownSession_IsRejected()
    {
        await using var worker = await fixture.CreateTenant().ConnectWorkerAsync();
        await worker.SendTextAsync("""{"type":"session.ack","message_id":"m","session_id":987654321,"assignment_id":"asg-987654321-1","accepted":true}""");
        (await worker.ReceiveFrameAsync("ack"))["code"].ShouldNotBeNull();
    }

    [Fact]
    public async Task Connect_SecondChannelOfSameWorker_ReplacesFirst()
    {
        var tenant = fixture.CreateTenant();
        await using var worker = await tenant.ConnectWorkerAsync();
        using var socket = new ClientWebSocket();
        using var invoker = new HttpMessageInvoker(new SocketsHttpHandler { SslOptions = worker.Tls });
        await socket.ConnectAsync(
            new UriBuilder(new Uri(fixture.Host.WorkerAddress, $"/ws/agents/{worker.Id}")) { Scheme = "wss" }.Uri,
            invoker,
            CancellationToken.None
        );
        await worker.WaitForCloseAsync();
        socket.State.ShouldBe(WebSocketState.Open);
    }

    [Fact]
    public async Task Connect_RegisteredWorkerAfterLostChannel_RunsSessions()
    {
        var tenant = fixture.CreateTenant();
        await tenant.SaveHarmlessRunbookAsync();
        var workerId = "back-1";
        await using var first = await tenant.ConnectWorkerAsync(workerId);
        first.Socket.Abort();
        await first.WaitForCloseAsync();
        await using var second = await TestWorker.ReconnectAsync(fixture.Host, first);
        var id = await tenant.StartSessionAsync("rb-harmless");
        _ = second.CompleteAllCommandsAsync();
        await tenant.Viewer.WaitForStateAsync(id, "completed");
    }
}
