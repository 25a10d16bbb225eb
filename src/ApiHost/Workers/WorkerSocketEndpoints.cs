using System.Net.WebSockets;
using Cavra.Actors.ApiHost.Hosting;
using Cavra.Actors.ApiHost.Hosting.Health;
using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.Application.Workers;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Workers;

/// <summary>
/// Serves the WebSocket endpoint <c>/ws/agents/{worker_id}</c>. The server pings the worker every five seconds. After three unanswered
/// pings, the channel is considered lost and the worker's grain is notified immediately.
/// </summary>
internal sealed class WorkerSocketEndpoints(
    WorkerGrainClientFactory clients,
    ApiSettings settings,
    ApiServerMetrics metrics,
    TimeProvider time,
    IHostApplicationLifetime lifetime,
    ILogger<WorkerSocketEndpoints> logger
)
{
    /// <summary>The WebSocket subprotocol that allows several frames per message, one per line, in both directions.</summary>
    public const string BatchProtocol = "cavra.agent.batch.v1";

    private const int MaxMissedPings = 3;

    public void Map(IEndpointRouteBuilder routes) => routes.MapGet("/ws/agents/{worker_id}", ServeChannelAsync)
        .WithSummary("Exchange worker protocol messages over WebSocket")
        .WithStatus(StatusCodes.Status101SwitchingProtocols)
        .ProducesErrors(ApiError.WorkerNotRegistered);

    /// <summary>Accepts a worker's WebSocket and serves the channel until it closes.</summary>
    private async Task ServeChannelAsync(HttpContext context)
    {
        if (!context.WebSockets.IsWebSocketRequest)
        {
            await ProblemResponseWriter.WriteValidationErrorAsync(context, "Upgrade", "This endpoint requires a WebSocket connection.");
            return;
        }

        var client = clients.CreateForWorker(WorkerConnectionIdentity.FromHttpContext(context));
        var worker = client.WorkerGrain;
        if (await worker.GetWorkerViewAsync() is null)
        {
            await ProblemResponseWriter.WriteAsync(context, WorkerRefusals.NotRegistered);
            return;
        }

        var useBatching = context.WebSockets.WebSocketRequestedProtocols.Contains(BatchProtocol);
        using var socket = await context.WebSockets.AcceptWebSocketAsync(new WebSocketAcceptContext
        {
            SubProtocol = useBatching ? BatchProtocol : null,
            KeepAliveInterval = settings.WorkerPingInterval,
            KeepAliveTimeout = settings.WorkerPingInterval * MaxMissedPings,
        });
        metrics.AdjustWorkerChannelCount(1);
        using var link = new WorkerChannelLink(client, Guid.NewGuid().ToString("N"), time, settings.Redaction, logger);
        var reference = client.CreateChannelReference(link);
        try
        {
            var opened = await worker.OpenChannelAsync(link.ChannelId, reference, TransportChannel.Websocket);
            if (opened.Refusal is { } refusal)
            {
                await socket.CloseAsync(WebSocketCloseStatus.PolicyViolation, refusal.Code, context.RequestAborted);
                return;
            }

            var transport = new WorkerSocket(socket, link, useBatching, opened.View);
            var latency = new ChannelLatencyReporter(context, link, settings.WorkerPingInterval, time);
            await Task.WhenAll(transport.RunAsync(lifetime.ApplicationStopping), latency.RunAsync(link.ClosedToken));
        }
        finally
        {
            metrics.AdjustWorkerChannelCount(-1);
            await worker.CloseChannelAsync(link.ChannelId, link.CloseReason);
            client.DeleteChannelReference(reference);
        }
    }
}
