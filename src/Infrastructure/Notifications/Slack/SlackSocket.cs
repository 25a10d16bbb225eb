using System.Buffers;
using System.Net.WebSockets;
using System.Runtime.CompilerServices;
using System.Text.Json.Nodes;
using Cavra.Actors.Notifications.Settings;

namespace Cavra.Actors.Notifications.Slack;

/// <summary>Receives and acknowledges the envelopes of a Socket Mode connection.</summary>
public static class SlackSocket
{
    private const int MaxEnvelopeBytes = 1 << 20;

    /// <summary>Slack shows an error after three seconds.</summary>
    private static readonly TimeSpan MaxAcknowledgmentDelay = TimeSpan.FromSeconds(2);

    private static readonly TimeSpan PingInterval = TimeSpan.FromSeconds(15);

    /// <summary>Runs until Slack asks for a new connection.</summary>
    /// <param name="handle">Handles an envelope, and returns the text to reply with, or null.</param>
    public static async Task ListenAsync(
        SlackApiClient client, NotificationProviderSettings app, Func<JsonElement, Task<string?>> handle, CancellationToken cancellationToken)
    {
        using var socket = new ClientWebSocket { Options = { KeepAliveInterval = PingInterval, KeepAliveTimeout = PingInterval } };
        await client.ConnectAsync(app, socket, cancellationToken);
        var parallelism = new ParallelOptions { MaxDegreeOfParallelism = 16, CancellationToken = cancellationToken };
        await Parallel.ForEachAsync(ReceiveAsync(socket, cancellationToken), parallelism, async (envelope, token) =>
        {
            var handling = handle(envelope);
            await Task.WhenAny(handling, Task.Delay(MaxAcknowledgmentDelay, token));
            var acknowledgment = new JsonObject { ["envelope_id"] = envelope.ReadText("envelope_id") };
            if (handling.IsCompleted && await handling is { } reply) acknowledgment["payload"] = SlackLayout.ForText(reply);
            await socket.SendAsync(Encoding.UTF8.GetBytes(acknowledgment.ToJsonString()), WebSocketMessageType.Text, endOfMessage: true, token);
            await handling;
        });
    }

    private static async IAsyncEnumerable<JsonElement> ReceiveAsync(
        ClientWebSocket socket, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var buffer = new ArrayBufferWriter<byte>();
        while (true)
        {
            var received = await socket.ReceiveAsync(buffer.GetMemory(4096), cancellationToken);
            if (received.MessageType == WebSocketMessageType.Close) yield break;
            buffer.Advance(received.Count);
            if (buffer.WrittenCount > MaxEnvelopeBytes) throw new WebSocketException("Slack sent a message of more than 1 MiB");
            if (!received.EndOfMessage) continue;
            var message = JsonElement.Parse(buffer.WrittenSpan);
            buffer.Clear();
            // Slack would end each new connection at once, so this is a failure, whose retries slow down.
            if (message.ReadText("reason") == "link_disabled") throw new WebSocketException("Socket Mode is turned off in the app's settings");
            if (message.ReadText("type") == "disconnect") yield break;
            if (message.ReadText("envelope_id").Length > 0) yield return message;
        }
    }
}
