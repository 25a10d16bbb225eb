using System.Net.WebSockets;

namespace Cavra.Actors.ApiHost.Endpoints.Executions.Events;

/// <summary>
/// Sends a session's events over one WebSocket and ignores client messages. The connection ends with a <see cref="EventSocketCloseReason"/>.
/// </summary>
/// <param name="onEventSent">Called after each event is sent.</param>
internal sealed class EventSocketConnection(WebSocket socket, TimeProvider time, Action<SerializedSessionEvent> onEventSent)
{
    /// <summary>The number of events that a live client can fall behind before it is considered too slow.</summary>
    public const int MaxEventsBehind = 8192;

    /// <summary>The number of bytes that a live client can fall behind before it is considered too slow.</summary>
    public const int MaxBytesBehind = 8 << 20;

    /// <summary>
    /// How long a client can stay too far behind before it is disconnected. Short bursts are tolerated, because a lagging client costs the
    /// server only a database read.
    /// </summary>
    public static readonly TimeSpan SlowClientTimeout = TimeSpan.FromSeconds(2);

    private const int MaxClientMessageBytes = 4 * 1024;
    private static readonly TimeSpan CloseTimeout = TimeSpan.FromSeconds(5);

    // Caps the token expiry timer, because `CancellationTokenSource` rejects very long delays.
    private static readonly TimeSpan MaxTimerDelay = TimeSpan.FromDays(24);
    private Task<EventSocketCloseReason>? _receiveLoop;

    /// <summary>Relays events until the session ends, the client disconnects, the token expires or is revoked, or the server stops.</summary>
    public async Task<EventSocketCloseReason> RelayEventsAsync(
        SessionFeed feed,
        SessionEventCursor cursor,
        PrivateEventFilter filter,
        DateTimeOffset tokenExpiresAt,
        CancellationToken tokenRevoked,
        CancellationToken cancellationToken
    )
    {
        var untilExpiry = tokenExpiresAt - time.GetUtcNow();
        if (untilExpiry <= TimeSpan.Zero) return EventSocketCloseReason.Unauthorized;
        using var expiryCts = new CancellationTokenSource(untilExpiry < MaxTimerDelay ? untilExpiry : MaxTimerDelay, time);
        using var receiveEndedCts = new CancellationTokenSource();
        using var linkedCts = CancellationTokenSource.CreateLinkedTokenSource(
            expiryCts.Token, receiveEndedCts.Token, tokenRevoked, cancellationToken);
        _receiveLoop = RunReceiveLoopAsync(receiveEndedCts);
        try
        {
            return await RunSendLoopAsync(feed, cursor, filter, linkedCts.Token);
        }
        catch (OperationCanceledException) when (linkedCts.IsCancellationRequested)
        {
            if (receiveEndedCts.IsCancellationRequested) return await _receiveLoop;
            return expiryCts.IsCancellationRequested || tokenRevoked.IsCancellationRequested
                ? EventSocketCloseReason.Unauthorized
                : EventSocketCloseReason.ServerStopping;
        }
        catch (WebSocketException)
        {
            return EventSocketCloseReason.ClientDisconnected;
        }
    }

    /// <summary>
    /// Sends the close frame and waits briefly for the client's close frame. If the client closed first, its close code is echoed.
    /// </summary>
    public async Task CloseAsync(int code, string reason)
    {
        using var timeoutCts = new CancellationTokenSource(CloseTimeout, time);
        try
        {
            if (socket is { State: WebSocketState.CloseReceived, CloseStatus: { } clientStatus })
                await socket.CloseOutputAsync(clientStatus, clientStatus == WebSocketCloseStatus.Empty ? null : "", timeoutCts.Token);
            else if (code != 0 && socket.State == WebSocketState.Open)
                await socket.CloseOutputAsync((WebSocketCloseStatus)code, reason, timeoutCts.Token);
            using var receiveEndedCts = new CancellationTokenSource();
            if (socket.State == WebSocketState.CloseSent) await (_receiveLoop ?? RunReceiveLoopAsync(receiveEndedCts)).WaitAsync(timeoutCts.Token);
        }
        catch (Exception e) when (e is WebSocketException or OperationCanceledException or InvalidOperationException or IOException)
        {
            socket.Abort();
        }
    }

    private async Task<EventSocketCloseReason> RunSendLoopAsync(
        SessionFeed feed, SessionEventCursor cursor, PrivateEventFilter filter, CancellationToken cancellationToken)
    {
        long? liveBytes = null;
        long? behindSince = null;
        while (true)
        {
            var events = await cursor.ReadNextEventsAsync(cancellationToken);
            if (cursor.IsLive) liveBytes ??= feed.TotalBytes;
            foreach (var item in await filter.ApplyAsync(events, cancellationToken))
            {
                var sendTimestamp = time.GetTimestamp();
                // Never cancel a send in progress: cancellation would abort the connection before the close code is sent.
                await socket.SendAsync(item.Utf8, WebSocketMessageType.Text, endOfMessage: true, CancellationToken.None);
                onEventSent(item);
                if (item.IsFinal) return EventSocketCloseReason.SessionFinished;
                liveBytes += item.FullSize;
                cancellationToken.ThrowIfCancellationRequested();
                behindSince = IsClientTooFarBehind(feed, item.Id, liveBytes) ? behindSince ?? sendTimestamp : null;
                if (behindSince is null || time.GetElapsedTime(behindSince.Value) < SlowClientTimeout) continue;
                await socket.SendAsync(CreateGapMessage(item.Id), WebSocketMessageType.Text, endOfMessage: true, CancellationToken.None);
                return EventSocketCloseReason.ClientTooSlow;
            }
        }
    }

    private static bool IsClientTooFarBehind(SessionFeed feed, long lastSentId, long? sentBytes) =>
        sentBytes is { } bytes && (feed.LastEventId - lastSentId > MaxEventsBehind || feed.TotalBytes - bytes > MaxBytesBehind);

    private static byte[] CreateGapMessage(long lastSentId) =>
        Encoding.UTF8.GetBytes(string.Create(CultureInfo.InvariantCulture, $$"""{"event":"stream.gap","resume_from":{{lastSentId}}}"""));

    private async Task<EventSocketCloseReason> RunReceiveLoopAsync(CancellationTokenSource receiveEndedCts)
    {
        var closeReason = EventSocketCloseReason.ClientDisconnected;
        try
        {
            var buffer = new byte[MaxClientMessageBytes];
            var messageSize = 0;
            while (true)
            {
                var received = await socket.ReceiveAsync(buffer.AsMemory(), CancellationToken.None);
                if (received.MessageType == WebSocketMessageType.Close) break;
                messageSize += received.Count;
                if (messageSize > MaxClientMessageBytes || (messageSize == MaxClientMessageBytes && !received.EndOfMessage))
                {
                    closeReason = EventSocketCloseReason.MessageTooBig;
                    break;
                }

                if (received.EndOfMessage) messageSize = 0;
            }
        }
        catch (Exception e) when (e is WebSocketException or OperationCanceledException or IOException or ObjectDisposedException)
        {
            // The client disconnected.
        }

        await receiveEndedCts.CancelAsync();
        return closeReason;
    }
}
