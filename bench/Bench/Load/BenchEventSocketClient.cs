using System.Net.WebSockets;

namespace Cavra.Actors.Bench.Load;

/// <summary>A WebSocket client that streams a session's events until the session ends.</summary>
internal static class BenchEventSocketClient
{
    /// <summary>Invokes the callback with each event and the milliseconds since its timestamp. Returns after the final event.</summary>
    internal static async Task FollowSessionAsync(
        Uri api, string token, long sessionId, Action<JsonElement, double> onEvent, CancellationToken cancellationToken)
    {
        using var socket = new ClientWebSocket();
        socket.Options.SetRequestHeader("Authorization", "Bearer " + token);
        await socket.ConnectAsync(new Uri($"ws://{api.Authority}/ws/executions/{sessionId}"), cancellationToken);
        var buffer = new byte[256 * 1024];
        while (true)
        {
            var filled = 0;
            ValueWebSocketReceiveResult part;
            do
            {
                part = await socket.ReceiveAsync(buffer.AsMemory(filled), cancellationToken);
                filled += part.Count;
            }
            while (!part.EndOfMessage && part.MessageType != WebSocketMessageType.Close);
            if (part.MessageType == WebSocketMessageType.Close) return;
            var now = DateTimeOffset.UtcNow;
            using var document = JsonDocument.Parse(buffer.AsMemory(0, filled));
            onEvent(document.RootElement, (now - document.RootElement.GetProperty("timestamp").GetDateTimeOffset()).TotalMilliseconds);
        }
    }
}
