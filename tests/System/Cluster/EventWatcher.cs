using System.Net.WebSockets;
using System.Text.Json.Nodes;
using Cavra.Actors.Testing;

namespace Cavra.Actors.SystemTests.Cluster;

/// <summary>
/// Streams a session's events from one server. If the connection is lost, it resumes on another server after the last event received.
/// </summary>
internal sealed class EventWatcher(RunningCluster cluster, long session, int host)
{
    private static readonly TimeSpan Bound = TimeSpan.FromMinutes(4);

    /// <summary>All events, in the order received.</summary>
    public List<JsonNode> Seen { get; } = [];

    /// <summary>The number of times that the watcher switched to another server.</summary>
    public int Moves { get; private set; }

    public async Task Watch()
    {
        var poller = new Poller(Bound, TimeSpan.FromMilliseconds(100));
        await poller.UntilAsync(async cancellationToken =>
        {
            if (await AtOneHost(cancellationToken)) return true;
            Moves++;
            return false;
        }, "the event stream to report the end of the run");
    }

    // Returns true if the server closed the stream normally, which means that the session has ended.
    private async Task<bool> AtOneHost(CancellationToken cancellationToken)
    {
        using var socket = new ClientWebSocket();
        socket.Options.SetRequestHeader("Authorization", "Bearer " + cluster.Tokens["viewer"]);
        if (Seen.Count > 0) socket.Options.SetRequestHeader("last_event_id", Seen[^1]["event_id"]!.ToString());
        try
        {
            var address = new UriBuilder(new Uri(cluster.Hosts[(host + Moves) % cluster.Hosts.Count], $"/ws/executions/{session}"))
            {
                Scheme = "ws",
            }.Uri;
            await socket.ConnectAsync(address, cancellationToken);
            while (await Next(socket, cancellationToken) is { } one) Seen.Add(one);
            return socket.CloseStatus == WebSocketCloseStatus.NormalClosure;
        }
        catch (WebSocketException)
        {
            return false;
        }
    }

    private static async Task<JsonNode?> Next(ClientWebSocket socket, CancellationToken cancellationToken)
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
