using System.Net.WebSockets;
using System.Text.Json.Nodes;
using Cavra.Actors.Testing;

namespace Cavra.Actors.SystemTests.Cluster;

/// <summary>
/// Streams a session's events from one server. If the connection is lost, it resumes on another server after the last event received.
/// </summary>
internal sealed class ReconnectingEventWatcher(RunningCluster cluster, long session, int serverIndex)
{
    private static readonly TimeSpan WaitTimeout = TimeSpan.FromMinutes(4);

    /// <summary>All events, in the order received.</summary>
    public List<JsonNode> ReceivedEvents { get; } = [];

    /// <summary>The number of times that the watcher switched to another server.</summary>
    public int ReconnectCount { get; private set; }

    public async Task WatchUntilSessionEndsAsync()
    {
        var poller = new Poller(WaitTimeout, TimeSpan.FromMilliseconds(100));
        await poller.UntilAsync(async cancellationToken =>
        {
            if (await StreamFromCurrentServerAsync(cancellationToken)) return true;
            ReconnectCount++;
            return false;
        }, "the event stream to report the end of the run");
    }

    // Returns true if the server closed the stream normally, which means that the session has ended.
    private async Task<bool> StreamFromCurrentServerAsync(CancellationToken cancellationToken)
    {
        using var socket = new ClientWebSocket();
        socket.Options.SetRequestHeader("Authorization", "Bearer " + cluster.Tokens["viewer"]);
        if (ReceivedEvents.Count > 0) socket.Options.SetRequestHeader("last_event_id", ReceivedEvents[^1]["event_id"]!.ToString());
        try
        {
            var address = new UriBuilder(new Uri(cluster.ApiUrls[(serverIndex + ReconnectCount) % cluster.ApiUrls.Count], $"/ws/executions/{session}"))
            {
                Scheme = "ws",
            }.Uri;
            await socket.ConnectAsync(address, cancellationToken);
            while (await ReceiveEventAsync(socket, cancellationToken) is { } sessionEvent) ReceivedEvents.Add(sessionEvent);
            return socket.CloseStatus == WebSocketCloseStatus.NormalClosure;
        }
        catch (WebSocketException)
        {
            return false;
        }
    }

    private static async Task<JsonNode?> ReceiveEventAsync(ClientWebSocket socket, CancellationToken cancellationToken)
    {
        using var message = new MemoryStream();
        var buffer = new byte[64 << 10];
        while (true)
        {
            var part = await socket.ReceiveAsync(buffer.AsMemory(), cancellationToken);
            if (part.MessageType == WebSocketMessageType.Close) return null;
            message.Write(buffer, 0, part.Count);
            if (part.EndOfMessage) return JsonNode.Parse(message.ToArray());
        }
    }
}
