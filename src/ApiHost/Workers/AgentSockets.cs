using System.Net.WebSockets;
using Cavra.Actors.ApiHost.Hosting;
using Cavra.Actors.ApiHost.Hosting.Health;
using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.Application.Workers;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.ApiHost.Workers;

/// <summary>
/// Serves the WebSocket endpoint <c>/ws/agents/{worker_id}</c>. The server pings the worker every five seconds. After three unanswered
/// pings, the channel is considered lost and the worker's grain is notified immediately.
/// </summary>
internal sealed class AgentSockets(
    AgentClients clients,
    ApiSettings settings,
    ProcessMetrics metrics,
    TimeProvider time,
    IHostApplicationLifetime lifetime,
    ILogger<AgentSockets> logger
)
{
    /// <summary>The WebSocket subprotocol that allows several frames per message, one per line, in both directions.</summary>
    public const string BatchProtocol = "cavra.agent.batch.v1";

    private const int PingsToLose = 3;

    /// <summary>Accepts a worker's WebSocket and serves the channel until it closes.</summary>
    public async Task Handle(HttpContext context)
    {
        var identity = AgentIdentity.Of(context);
        if (!await identity.IsOwn(context, context.Request.RouteValues["worker_id"] as string)) return;
        if (!context.WebSockets.IsWebSocketRequest)
        {
            await ProblemAnswer.Invalid(context, "Upgrade", "This endpoint requires a WebSocket connection.");
            return;
        }

        var client = clients.Of(identity);
        var worker = client.Port;
        if (await worker.View() is null)
        {
            await Registrations.NotRegistered(context);
            return;
        }

        var batches = context.WebSockets.WebSocketRequestedProtocols.Contains(BatchProtocol);
        using var socket = await context.WebSockets.AcceptWebSocketAsync(new WebSocketAcceptContext
        {
            SubProtocol = batches ? BatchProtocol : null,
            KeepAliveInterval = settings.WorkerPing,
            KeepAliveTimeout = settings.WorkerPing * PingsToLose,
        });
        metrics.AgentChannel(1);
        using var link = new AgentLink(client, Guid.NewGuid().ToString("N"), time, settings.Redaction, logger);
        var reference = client.Refer(link);
        try
        {
            var opened = await worker.OpenChannel(link.ChannelId, reference, TransportChannel.Websocket);
            if (opened.Refusal is { } refusal)
            {
                await socket.CloseAsync(WebSocketCloseStatus.PolicyViolation, refusal.Code, context.RequestAborted);
                return;
            }

            var wire = new AgentSocket(socket, link, batches);
            var latency = new ChannelLatency(context, link, settings.WorkerPing, time);
            await Task.WhenAll(wire.Run(lifetime.ApplicationStopping), latency.Run(link.Closed));
        }
        finally
        {
            metrics.AgentChannel(-1);
            await worker.CloseChannel(link.ChannelId, link.CloseReason);
            client.Release(reference);
        }
    }
}
