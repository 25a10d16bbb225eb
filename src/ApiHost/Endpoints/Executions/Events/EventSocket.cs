using System.Net.WebSockets;

namespace Cavra.Actors.ApiHost.Endpoints.Executions.Events;

/// <summary>
/// Sends a session's events over one WebSocket and ignores client messages. The connection ends with a <see cref="SocketEnd"/>.
/// </summary>
/// <param name="sent">Called after each event is sent.</param>
internal sealed class EventSocket(WebSocket socket, TimeProvider time, Action<EventBytes> sent)
{
    /// <summary>The number of events that a live client can fall behind before it is considered too slow.</summary>
    public const int MaxEventsBehind = 8192;

    /// <summary>The number of bytes that a live client can fall behind before it is considered too slow.</summary>
    public const int MaxBytesBehind = 8 << 20;

    /// <summary>
    /// How long a client can stay too far behind before it is disconnected. Short bursts are tolerated, because a lagging client costs the
    /// server only a database read.
    /// </summary>
    public static readonly TimeSpan Patience = TimeSpan.FromSeconds(2);

    private const int MaxClientMessage = 4 * 1024;
    private static readonly TimeSpan CloseBound = TimeSpan.FromSeconds(5);

    // Caps the token expiry timer, because `CancellationTokenSource` rejects very long delays.
    private static readonly TimeSpan LongestTimer = TimeSpan.FromDays(24);
    private Task<SocketEnd>? _listening;

    /// <summary>Relays events until the session ends, the client disconnects, the token expires or is revoked, or the server stops.</summary>
    public async Task<SocketEnd> Relay(
        SessionFeed feed,
        EventCursor cursor,
        DateTimeOffset expires,
        CancellationToken revoked,
        CancellationToken cancellationToken
    )
    {
        var left = expires - time.GetUtcNow();
        if (left <= TimeSpan.Zero) return SocketEnd.Unauthorized;
        using var expiry = new CancellationTokenSource(left < LongestTimer ? left : LongestTimer, time);
        using var ended = new CancellationTokenSource();
        using var any = CancellationTokenSource.CreateLinkedTokenSource(expiry.Token, ended.Token, revoked, cancellationToken);
        _listening = Listen(ended);
        try
        {
            return await Send(feed, cursor, any.Token);
        }
        catch (OperationCanceledException) when (any.IsCancellationRequested)
        {
            if (ended.IsCancellationRequested) return await _listening;
            return expiry.IsCancellationRequested || revoked.IsCancellationRequested ? SocketEnd.Unauthorized : SocketEnd.Stopping;
        }
        catch (WebSocketException)
        {
            return SocketEnd.Gone;
        }
    }

    /// <summary>
    /// Sends the close frame and waits briefly for the client's close frame. If the client closed first, its close code is echoed.
    /// </summary>
    public async Task Close(int code, string reason)
    {
        using var bound = new CancellationTokenSource(CloseBound, time);
        try
        {
            if (socket is { State: WebSocketState.CloseReceived, CloseStatus: { } said })
                await socket.CloseOutputAsync(said, said == WebSocketCloseStatus.Empty ? null : "", bound.Token);
            else if (code != 0 && socket.State == WebSocketState.Open)
                await socket.CloseOutputAsync((WebSocketCloseStatus)code, reason, bound.Token);
            using var drained = new CancellationTokenSource();
            if (socket.State == WebSocketState.CloseSent) await (_listening ?? Listen(drained)).WaitAsync(bound.Token);
        }
        catch (Exception e) when (e is WebSocketException or OperationCanceledException or InvalidOperationException or IOException)
        {
            socket.Abort();
        }
    }

    private async Task<SocketEnd> Send(SessionFeed feed, EventCursor cursor, CancellationToken cancellationToken)
    {
        long? liveBytes = null;
        long? behindSince = null;
        while (true)
        {
            var events = await cursor.Next(cancellationToken);
            if (cursor.IsLive) liveBytes ??= feed.TotalBytes;
            foreach (var item in events)
            {
                var started = time.GetTimestamp();
                // Never cancel a send in progress: cancellation would abort the connection before the close code is sent.
                await socket.SendAsync(item.Utf8, WebSocketMessageType.Text, endOfMessage: true, CancellationToken.None);
                sent(item);
                if (item.IsFinal) return SocketEnd.Done;
                liveBytes += item.Utf8.Length;
                cancellationToken.ThrowIfCancellationRequested();
                behindSince = IsBehind(feed, item.Id, liveBytes) ? behindSince ?? started : null;
                if (behindSince is null || time.GetElapsedTime(behindSince.Value) < Patience) continue;
                await socket.SendAsync(Gap(item.Id), WebSocketMessageType.Text, endOfMessage: true, CancellationToken.None);
                return SocketEnd.TooSlow;
            }
        }
    }

    private static bool IsBehind(SessionFeed feed, long sent, long? sentBytes) =>
        sentBytes is { } bytes && (feed.Last - sent > MaxEventsBehind || feed.TotalBytes - bytes > MaxBytesBehind);

    private static byte[] Gap(long sent) =>
        Encoding.UTF8.GetBytes(string.Create(CultureInfo.InvariantCulture, $$"""{"event":"stream.gap","resume_from":{{sent}}}"""));

    private async Task<SocketEnd> Listen(CancellationTokenSource ended)
    {
        var end = SocketEnd.Gone;
        try
        {
            var buffer = new byte[MaxClientMessage];
            var size = 0;
            while (true)
            {
                var received = await socket.ReceiveAsync(buffer.AsMemory(), CancellationToken.None);
                if (received.MessageType == WebSocketMessageType.Close) break;
                size += received.Count;
                if (size > MaxClientMessage || (size == MaxClientMessage && !received.EndOfMessage))
                {
                    end = SocketEnd.TooBig;
                    break;
                }

                if (received.EndOfMessage) size = 0;
            }
        }
        catch (Exception e) when (e is WebSocketException or OperationCanceledException or IOException or ObjectDisposedException)
        {
            // The client disconnected.
        }

        await ended.CancelAsync();
        return end;
    }
}
