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

    /// <summary>Slack closes a connection about ten seconds after it asks for a new one.</summary>
    private static readonly TimeSpan MaxOverlap = TimeSpan.FromSeconds(15);

    /// <summary>Returns when Slack asks for a new connection. The old one goes on receiving, so that no click is lost in between.</summary>
    /// <param name="handle">Handles an envelope, and returns the text to reply with, or null.</param>
    public static async Task ListenAsync(
        SlackApiClient client, NotificationProviderSettings app, Func<JsonElement, Task<string?>> handle, CancellationToken cancellationToken)
    {
        var replacement = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await await Task.WhenAny(ServeAsync(), replacement.Task);

        async Task ServeAsync()
        {
            using var lifetime = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
            try
            {
                await AcknowledgeAsync(client, app, handle, RequestReplacement, lifetime.Token);
            }
            catch (Exception) when (replacement.Task.IsCompleted)
            {
                // A replaced connection is expected to fail.
            }

            void RequestReplacement()
            {
                if (replacement.TrySetResult()) lifetime.CancelAfter(MaxOverlap);
            }
        }
    }

    private static async Task AcknowledgeAsync(
        SlackApiClient client, NotificationProviderSettings app, Func<JsonElement, Task<string?>> handle, Action requestReplacement,
        CancellationToken cancellationToken)
    {
        using var socket = new ClientWebSocket { Options = { KeepAliveInterval = PingInterval, KeepAliveTimeout = PingInterval } };
        await client.ConnectAsync(app, socket, cancellationToken);
        var parallelism = new ParallelOptions { MaxDegreeOfParallelism = 16, CancellationToken = cancellationToken };
        await Parallel.ForEachAsync(ReceiveAsync(socket, requestReplacement, cancellationToken), parallelism, async (envelope, token) =>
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
        ClientWebSocket socket, Action requestReplacement, [EnumeratorCancellation] CancellationToken cancellationToken)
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
            // Slack would end each new connection immediately, so this is a failure, whose retries slow down.
            if (message.ReadText("reason") == "link_disabled") throw new WebSocketException("Socket Mode is turned off in the app's settings");
            if (message.ReadText("type") == "disconnect") requestReplacement();
            if (message.ReadText("envelope_id").Length > 0) yield return message;
        }
    }
}
