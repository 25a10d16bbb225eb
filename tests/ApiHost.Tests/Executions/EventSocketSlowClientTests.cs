using System.Diagnostics;
using System.Net.Sockets;
using System.Net.WebSockets;
using Cavra.Actors.ApiHost.Endpoints.Executions.Events;
using Cavra.Actors.ApiHost.Tests.Support;

namespace Cavra.Actors.ApiHost.Tests.Executions;

[Collection(ApiCollection.Name)]
public sealed class EventSocketSlowClientTests(ApiFixture fixture)
{
    [Fact]
    [Trait("Tier", "Slow")]
    public async Task D08_EventSocket_SlowClient_ClosesOnlyThatClientWithResumableGap()
    {
        // The backlog limit, plus the largest socket buffer. A longer flood could outlast the pings that the slow client never answers.
        const int outputs = 450;
        const int size = 32 * 1024;
        var tenant = fixture.CreateTenant();
        await tenant.SaveHarmlessRunbookAsync();
        await using var worker = await tenant.ConnectWorkerAsync();
        var id = await tenant.StartSessionAsync("rb-harmless");
        await worker.AcceptNextAssignmentAsync();
        var command = await worker.ReceiveFrameAsync("session.command");
        await worker.SendStepStartedAsync(command);
        using var slow = await ConnectWithSmallBufferAsync(id, tenant.Viewer.Token);
        using var fast = await EventSocketClient.ConnectAsync(fixture.Host, id, tenant.Viewer.Token);
        // Make sure that the slow client is receiving live events before the flood starts.
        (await ReadMessageAsync(slow)).ShouldNotBeNull();
        var data = new string('x', size);
        var flood = new Stopwatch();
        var sent = 0;
        long seen = 0;
        // Send until the slow client exceeds both the backlog and time limits. The fast client keeps up throughout.
        while (sent < outputs || flood.Elapsed < EventSocketConnection.SlowClientTimeout + TimeSpan.FromSeconds(1))
        {
            await worker.SendFramesAsync(TestWorker.CreateOutputFrame(command, ++sent, sent <= outputs ? data : "."));
            // By now, the server's send is certainly blocked.
            if (sent == outputs) flood.Start();
            JsonElement item;
            do
            {
                item = (await fast.ReadNextEventAsync())!.Value;
                item.GetProperty("event_id").GetInt64().ShouldBe(++seen);
            }
            while (item.GetProperty("event").GetString() != "execution.step.output");
        }

        await worker.SendStepResultAsync(command, lastStreamSeq: sent);
        await fast.ReadRemainingEventIdsAsync();
        fast.CloseCode.ShouldBe(1000);
        long lastEventId = 1;
        JsonElement? gap = null;
        while (await ReadMessageAsync(slow) is { } message)
        {
            if (message.GetProperty("event").GetString() == "stream.gap") gap = message;
            else message.GetProperty("event_id").GetInt64().ShouldBe(++lastEventId);
        }

        slow.CloseStatus.ShouldBe((WebSocketCloseStatus)1013);
        gap.ShouldNotBeNull().GetProperty("resume_from").GetInt64().ShouldBe(lastEventId);
        ((long)outputs * size).ShouldBeGreaterThan(EventSocketConnection.MaxBytesBehind);
        using var resumed = await EventSocketClient.ConnectAsync(fixture.Host, id, tenant.Viewer.Token, lastEventId);
        (await resumed.ReadRemainingEventIdsAsync())[0].ShouldBe(lastEventId + 1);
        resumed.CloseCode.ShouldBe(1000);
    }

    // Uses a 4 KiB receive buffer so that the server's sends block quickly.
    private async Task<WebSocket> ConnectWithSmallBufferAsync(long id, string token)
    {
        var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp) { ReceiveBufferSize = 4096 };
        await socket.ConnectAsync(fixture.Host.Address.Host, fixture.Host.Address.Port);
        var stream = new NetworkStream(socket, ownsSocket: true);
        await stream.WriteAsync(
            Encoding.ASCII.GetBytes(
                $"GET /ws/executions/{id} HTTP/1.1\r\nHost: {fixture.Host.Address.Authority}\r\nUpgrade: websocket\r\nConnection: Upgrade\r\nSec-WebSocket-Version: 13\r\nSec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\nAuthorization: Bearer {token}\r\n\r\n"
            )
        );
        var response = new StringBuilder();
        var buffer = new byte[1];
        while (!response.ToString().EndsWith("\r\n\r\n", StringComparison.Ordinal))
        {
            (await stream.ReadAsync(buffer)).ShouldBe(1);
            response.Append((char)buffer[0]);
        }

        response.ToString().ShouldStartWith("HTTP/1.1 101");
        return WebSocket.CreateFromStream(stream, new WebSocketCreationOptions { IsServer = false });
    }

    private static async Task<JsonElement?> ReadMessageAsync(WebSocket socket)
    {
        using var timeout = new CancellationTokenSource(TimeSpan.FromSeconds(30));
        var buffer = new byte[64 * 1024];
        var length = 0;
        while (true)
        {
            var part = await socket.ReceiveAsync(buffer.AsMemory(length), timeout.Token);
            if (part.MessageType == WebSocketMessageType.Close) return null;
            length += part.Count;
            if (part.EndOfMessage) return JsonDocument.Parse(buffer.AsMemory(0, length).ToArray()).RootElement;
        }
    }
}
