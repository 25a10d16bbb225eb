using System.Buffers;
using System.Net.WebSockets;
using Cavra.Actors.Application.Workers;
using Cavra.Actors.Workers.Channel;

namespace Cavra.Actors.ApiHost.Workers;

/// <summary>
/// The WebSocket transport for an <see cref="AgentLink"/>. Frames are sent as JSON text: one per message, or one per line with the batch
/// subprotocol.
/// </summary>
internal sealed class AgentSocket(WebSocket socket, AgentLink link, bool batches)
{
    private static readonly TimeSpan CloseBound = TimeSpan.FromSeconds(3);

    private readonly FrameLines _lines = new(link, batches);

    /// <summary>Sends and receives frames until either direction ends, and then closes the socket.</summary>
    public async Task Run(CancellationToken cancellationToken)
    {
        using var any = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, link.Closed);
        var receiving = Receive();
        var sending = Send(any.Token);
        var told = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await using var onEnd = any.Token.Register(told.SetResult);
        var first = await Task.WhenAny(receiving, sending, told.Task);
        (WebSocketCloseStatus? code, var reason) =
            first == receiving ? await receiving
            : first == sending ? await sending
            : (WebSocketCloseStatus.NormalClosure, link.CloseReason);
        if (cancellationToken.IsCancellationRequested)
            (code, reason) = (WebSocketCloseStatus.EndpointUnavailable, ChannelEnds.HostStops);
        await link.Close(reason);
        await Task.WhenAny(sending, Task.Delay(CloseBound, CancellationToken.None));
        // If the worker has stopped reading, the last send never completes.
        if (!sending.IsCompleted) socket.Abort();
        await Quietly(sending);
        await Close(code, reason, receiving);
    }

    private async Task<(WebSocketCloseStatus? Code, string Reason)> Receive()
    {
        var buffer = ArrayPool<byte>.Shared.Rent(16 * 1024);
        try
        {
            var length = 0;
            while (true)
            {
                if (length == buffer.Length) buffer = Grow(buffer);
                var received = await socket.ReceiveAsync(buffer.AsMemory(length), CancellationToken.None);
                if (received.MessageType == WebSocketMessageType.Close) return (WebSocketCloseStatus.NormalClosure, "closed by the worker");
                if (received.MessageType != WebSocketMessageType.Text) return (WebSocketCloseStatus.InvalidMessageType, ChannelEnds.NotText);
                length += received.Count;
                if (length > (batches ? FrameLines.MaxMessageBytes : FrameCheck.MaxFrameBytes))
                    return (WebSocketCloseStatus.MessageTooBig, ChannelEnds.TooLarge);
                if (!received.EndOfMessage) continue;
                await link.Accept(_lines.ReadMessage(buffer.AsSpan(0, length)));
                if (link.HasTooManyFaults) return (WebSocketCloseStatus.PolicyViolation, ChannelEnds.TooManyFaults);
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

    private async Task<(WebSocketCloseStatus? Code, string Reason)> Send(CancellationToken cancellationToken)
    {
        var buffer = new ArrayBufferWriter<byte>(4096);
        try
        {
            while (await link.WaitToSend(cancellationToken))
            {
                while (_lines.TryWriteMessage(buffer))
                {
                    await socket.SendAsync(buffer.WrittenMemory, WebSocketMessageType.Text, endOfMessage: true, CancellationToken.None);
                    if (buffer.Capacity > FrameLines.MaxMessageBytes) buffer = new ArrayBufferWriter<byte>(4096);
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

    private async Task Close(WebSocketCloseStatus? code, string reason, Task receiving)
    {
        using var bound = new CancellationTokenSource(CloseBound);
        try
        {
            if (code is { } status && socket.State is WebSocketState.Open or WebSocketState.CloseReceived)
                await socket.CloseOutputAsync(status, reason.Length <= 100 ? reason : reason[..100], bound.Token);
            await receiving.WaitAsync(bound.Token);
        }
        catch (Exception e) when (e is WebSocketException or OperationCanceledException or InvalidOperationException)
        {
            socket.Abort();
            await Quietly(receiving);
        }
    }

    private static byte[] Grow(byte[] buffer)
    {
        var larger = ArrayPool<byte>.Shared.Rent(buffer.Length * 2);
        buffer.CopyTo(larger, 0);
        ArrayPool<byte>.Shared.Return(buffer);
        return larger;
    }

    private static async Task Quietly(Task task)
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
