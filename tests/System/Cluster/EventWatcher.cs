using System.Net.WebSockets;
using System.Text.Json.Nodes;
using Cavra.Actors.Testing;

namespace Cavra.Actors.SystemTests.Cluster;

/// <summary>Somebody who watches a session at one host, and goes on at another, after the last event that he saw, when his own is gone.</summary>
internal sealed class EventWatcher(RunningCluster cluster, long session, int host)
{
    private static readonly TimeSpan Bound = TimeSpan.FromMinutes(4);

    /// <summary>Every event, as it came.</summary>
    public List<JsonNode> Seen { get; } = [];

    /// <summary>How often he had to go elsewhere.</summary>
    public int Moves { get; private set; }

    /// <summary>Completes with the session's end.</summary>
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

    // True when the host said that the session has ended.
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
