using System.Buffers;
using System.Net.WebSockets;
using Cavra.Actors.Application.Workers;
using Cavra.Actors.Workers;
using Cavra.Actors.Workers.Channel;

namespace Cavra.Actors.ApiHost.Workers;

/// <summary>
/// The WebSocket transport for an <see cref="WorkerChannelLink"/>. Frames are sent as JSON text: one per message, or one per line with the batch
/// subprotocol.
/// </summary>
internal sealed class WorkerSocket(WebSocket socket, WorkerChannelLink link, bool useBatching, WorkerView? worker)
{
    private static readonly TimeSpan CloseTimeout = TimeSpan.FromSeconds(3);

    private readonly FrameMessageCodec _lines = new(link, useBatching);

    /// <summary>Sends and receives frames until either direction ends, and then closes the socket.</summary>
    public async Task RunAsync(CancellationToken cancellationToken)
    {
        _lines.UseCapabilitiesOf(worker);
        using var linkedSource = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, link.ClosedToken);
        var receiving = RunReceiveLoopAsync();
        var sending = RunSendLoopAsync(linkedSource.Token);
        var cancelled = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await using var registration = linkedSource.Token.Register(cancelled.SetResult);
        var first = await Task.WhenAny(receiving, sending, cancelled.Task);
        (WebSocketCloseStatus? code, var reason) =
            first == receiving ? await receiving
            : first == sending ? await sending
            : (WebSocketCloseStatus.NormalClosure, link.CloseReason);
        if (cancellationToken.IsCancellationRequested)
            (code, reason) = (WebSocketCloseStatus.EndpointUnavailable, ChannelCloseReasons.ServerShuttingDown);
        await link.Close(reason);
        await Task.WhenAny(sending, Task.Delay(CloseTimeout, CancellationToken.None));
        // If the worker has stopped reading, the last send never completes.
        if (!sending.IsCompleted) socket.Abort();
        await AwaitIgnoringDisconnectAsync(sending);
        await CloseOrAbortAsync(code, reason, receiving);
    }

    private async Task<(WebSocketCloseStatus? Code, string Reason)> RunReceiveLoopAsync()
    {
        var buffer = ArrayPool<byte>.Shared.Rent(16 * 1024);
        try
        {
            var length = 0;
            while (true)
            {
                if (length == buffer.Length) buffer = GrowBuffer(buffer);
                var received = await socket.ReceiveAsync(buffer.AsMemory(length), CancellationToken.None);
                if (received.MessageType == WebSocketMessageType.Close) return (WebSocketCloseStatus.NormalClosure, "closed by the worker");
                if (received.MessageType != WebSocketMessageType.Text)
                    return (WebSocketCloseStatus.InvalidMessageType, ChannelCloseReasons.BinaryMessage);
                length += received.Count;
                if (length > (useBatching ? FrameMessageCodec.MaxMessageBytes : WorkerFrameParser.MaxFrameBytes))
                    return (WebSocketCloseStatus.MessageTooBig, ChannelCloseReasons.MessageTooLarge);
                if (!received.EndOfMessage) continue;
                await link.AcceptInboundFramesAsync(_lines.ReadMessage(buffer.AsSpan(0, length)));
                if (link.HasTooManyMalformedFrames) return (WebSocketCloseStatus.PolicyViolation, ChannelCloseReasons.TooManyMalformedFrames);
                length = 0;
            }
        }
        catch (WebSocketException)
        {
            return (null, "connection lost");
        }
        catch (OperationCanceledException)
        {
            return (WebSocketCloseStatus.NormalClosure, link.CloseReason);
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(buffer);
        }
    }

    private async Task<(WebSocketCloseStatus? Code, string Reason)> RunSendLoopAsync(CancellationToken cancellationToken)
    {
        var buffer = new ArrayBufferWriter<byte>(4096);
        try
        {
            while (await link.WaitForOutboundFrameAsync(cancellationToken))
            {
                while (_lines.TryWriteMessage(buffer))
                {
                    await socket.SendAsync(buffer.WrittenMemory, WebSocketMessageType.Text, endOfMessage: true, CancellationToken.None);
                    if (buffer.Capacity > FrameMessageCodec.MaxMessageBytes) buffer = new ArrayBufferWriter<byte>(4096);
                    else buffer.ResetWrittenCount();
                }
            }
        }
        catch (OperationCanceledException)
        {
            // The link is closing or the server is shutting down.
        }
        catch (WebSocketException)
        {
            return (null, "connection lost");
        }

        return (WebSocketCloseStatus.NormalClosure, link.CloseReason);
    }

    private async Task CloseOrAbortAsync(WebSocketCloseStatus? code, string reason, Task receiving)
    {
        using var timeout = new CancellationTokenSource(CloseTimeout);
        try
        {
            if (code is { } status && socket.State is WebSocketState.Open or WebSocketState.CloseReceived)
                await socket.CloseOutputAsync(status, reason.Length <= 100 ? reason : reason[..100], timeout.Token);
            await receiving.WaitAsync(timeout.Token);
        }
        catch (Exception e) when (e is WebSocketException or OperationCanceledException or InvalidOperationException)
        {
            socket.Abort();
            await AwaitIgnoringDisconnectAsync(receiving);
        }
    }

    private static byte[] GrowBuffer(byte[] buffer)
    {
        var larger = ArrayPool<byte>.Shared.Rent(buffer.Length * 2);
        buffer.CopyTo(larger, 0);
        ArrayPool<byte>.Shared.Return(buffer);
        return larger;
    }

    private static async Task AwaitIgnoringDisconnectAsync(Task task)
    {
        try
        {
            await task;
        }
        catch (Exception e) when (e is WebSocketException or OperationCanceledException or IOException)
        {
            // The loop that ended first has already reported the cause.
        }
    }
}
