using System.Collections.Concurrent;
using System.ComponentModel;
using System.ComponentModel.DataAnnotations;
using Cavra.Actors.ApiHost.Hosting;
using Cavra.Actors.ApiHost.Hosting.Health;
using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Requests;
using Cavra.Actors.Application.Workers;
using Cavra.Actors.Identity;
using Cavra.Actors.Wire;
using Cavra.Actors.Workers.Channel;

namespace Cavra.Actors.ApiHost.Workers.Polling;

/// <summary>
/// Serves <c>POST /api/v1/agent/{worker_id}/frames</c>, a long-polling channel for networks that block WebSockets. Each request delivers
/// the worker's frames and waits for frames from the server. Like any channel, it is replaced by a newer channel on either transport, and
/// is lost if the worker goes silent.
/// </summary>
internal sealed class LongPollEndpoints : IHostedService
{
    private static readonly TimeSpan AcceptTimeout = TimeSpan.FromSeconds(5);
    private readonly WorkerGrainClientFactory _clients;
    private readonly ApiSettings _settings;
    private readonly ApiServerMetrics _metrics;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;
    private readonly CancellationToken _stopping;
    private readonly ConcurrentDictionary<WorkerId, LongPollConnection> _connections = new();

    public LongPollEndpoints(
        WorkerGrainClientFactory clients,
        ApiSettings settings,
        ApiServerMetrics metrics,
        TimeProvider time,
        IHostApplicationLifetime lifetime,
        ILogger<LongPollEndpoints> logger)
    {
        (_clients, _settings, _metrics, _time, _logger, _stopping) = (clients, settings, metrics, time, logger, lifetime.ApplicationStopping);
        // Close the channels before the listeners stop. The listeners wait for pending requests, which would keep waiting for frames.
        _stopping.Register(() =>
        {
            foreach (var poll in _connections.Values) _ = poll.Channel.Link.Close(ChannelCloseReasons.ServerShuttingDown);
        });
    }

    /// <inheritdoc/>
    public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <inheritdoc/>
    public Task StopAsync(CancellationToken cancellationToken) =>
        Task.WhenAll(_connections.Values.Select(p => p.Completion)).WaitAsync(cancellationToken);

    public void Map(IEndpointRouteBuilder group) => group.MapPost("/{worker_id}/frames", ExchangeFramesAsync)
        .WithSummary("Exchange worker protocol messages by long polling")
        .WithResponseExample("""{"channel":"9f84ad8971184f03a87fa4aa92214903","next":1,"frames":[{"type":"ack","message_id":"m-1","code":null}]}""")
        .ProducesErrors(
            ApiError.ChannelClosed, ApiError.WorkerNotRegistered, ApiError.Overloaded, ApiError.MalformedBody, ApiError.ValidationFailed,
            ApiError.BodyTooLarge, ApiError.UnsupportedMediaType);

    /// <summary>Accepts the worker's frames and responds with the frames that are queued for the worker.</summary>
    private async Task ExchangeFramesAsync(Query<LongPollQuery> query, WorkerConnectionIdentity identity, HttpContext context)
    {
        var (channelId, since, wait) = (query.Value.Channel, query.Value.Since, TimeSpan.FromSeconds(query.Value.Wait));
        if (await FrameArrayReader.ReadFramesOrWriteProblemAsync(context) is not { } frames) return;
        var connection = await FindOrOpenConnectionAsync(context, identity, channelId);
        if (connection is null) return;
        var (channel, link) = (connection.Channel, connection.Channel.Link);
        if (channelId is not null && since > channel.LastSequence)
        {
            await ProblemResponseWriter.WriteValidationErrorAsync(
                context, "since", $"must be the 'next' value from the previous response (at most {channel.LastSequence})");
            return;
        }

        await connection.RecordActivityAsync(context);
        if (!await channel.TryAcceptFramesAsync(ParseSessionFrames(link, frames), AcceptTimeout))
        {
            await ProblemResponseWriter.WriteAsync(
                context, ApiError.Overloaded, "Messages from earlier requests are still being processed. Send this request again.");
            return;
        }

        // Respond within two ping intervals, so that a silent worker is detected as on a WebSocket.
        var maxWait = _settings.WorkerPingInterval * 2;
        var (next, outgoing) = await channel.PollFramesAsync(channelId is null ? 0 : since, wait < maxWait ? wait : maxWait, context.RequestAborted);
        if (link.ClosedToken.IsCancellationRequested) await WriteChannelClosedAsync(context, link.CloseReason);
        else await WriteFramesResponseAsync(context, link.ChannelId, next, outgoing);
    }

    private static List<SessionFrame> ParseSessionFrames(WorkerChannelLink link, List<ReadOnlyMemory<byte>> frames)
    {
        var parsed = new List<SessionFrame>(frames.Count);
        foreach (var bytes in frames)
        {
            var (frame, fault, messageId) = WorkerFrameParser.ParseFrame(bytes.Span);
            if (frame is SessionFrame sessionFrame) parsed.Add(sessionFrame);
            else if (fault is not null) link.RejectMalformedFrame(messageId, fault);
        }

        if (link.HasTooManyMalformedFrames) _ = link.Close(ChannelCloseReasons.TooManyMalformedFrames);
        return parsed;
    }

    private static Task WriteFramesResponseAsync(HttpContext context, string channelId, long next, IReadOnlyList<byte[]> frames) =>
        ApiResponseWriter.WriteJsonAsync(context, StatusCodes.Status200OK, json =>
        {
            json.WriteStartObject();
            json.WriteString("channel", channelId);
            json.WriteNumber("next", next);
            json.WriteStartArray("frames");
            foreach (var frame in frames) json.WriteRawValue(frame, skipInputValidation: true);
            json.WriteEndArray();
            json.WriteEndObject();
        });

    private static Task WriteChannelClosedAsync(HttpContext context, string reason) => ProblemResponseWriter.WriteAsync(
        context, ApiError.ChannelClosed,
        $"The channel is closed: {reason}. Register again, open a new channel and resend any unacknowledged messages.");

    private async Task<LongPollConnection?> FindOrOpenConnectionAsync(HttpContext context, WorkerConnectionIdentity identity, string? channelId)
    {
        if (channelId is null) return await OpenConnectionAsync(context, identity);
        if (_connections.TryGetValue(identity.Worker, out var connection) && connection.Channel.Link.ChannelId == channelId)
            return connection;
        await WriteChannelClosedAsync(context, ChannelCloseReasons.UnknownChannel);
        return null;
    }

    private async Task<LongPollConnection?> OpenConnectionAsync(HttpContext context, WorkerConnectionIdentity identity)
    {
        if (await identity.CheckKeyAsync(context, opensChannel: true) is { } retired)
        {
            await ProblemResponseWriter.WriteAsync(context, retired);
            return null;
        }

        var client = _clients.CreateForWorker(identity);
        if (await client.WorkerGrain.GetWorkerViewAsync() is null)
        {
            await ProblemResponseWriter.WriteAsync(context, WorkerRefusals.NotRegistered);
            return null;
        }

        var link = new WorkerChannelLink(client, Guid.NewGuid().ToString("N"), _time, _settings.Redaction, _logger);
        var connection = new LongPollConnection(client, link, _settings.WorkerPingInterval, _time);
        var refusal = await connection.OpenAsync();
        if (refusal is not null)
        {
            await ProblemResponseWriter.WriteAsync(context, refusal);
            return null;
        }

        _metrics.AdjustWorkerChannelCount(1);
        // The grain also closes the previous channel, but only if it can reach that channel.
        if (_connections.TryGetValue(identity.Worker, out var previous)) await previous.Channel.Link.Close(ChannelCloseReasons.Replaced);
        _connections[identity.Worker] = connection;
        _ = RemoveWhenClosedAsync(connection, identity.Worker);
        if (_stopping.IsCancellationRequested) await connection.Channel.Link.Close(ChannelCloseReasons.ServerShuttingDown);
        return connection;
    }

    private async Task RemoveWhenClosedAsync(LongPollConnection connection, WorkerId worker)
    {
        await connection.Completion;
        _connections.TryRemove(KeyValuePair.Create(worker, connection));
        _metrics.AdjustWorkerChannelCount(-1);
    }
}

internal sealed record LongPollQuery : IApiRequest
{
    [Description("The channel ID from the previous response. Omit it to open a new channel, which replaces the worker's current channel")]
    public string? Channel { get; init; }

    [Range(0, long.MaxValue), Description("The 'next' value from the previous response. Sending it acknowledges the messages in that response")]
    public long Since { get; init; }

    [Range(0, 60), Description("Seconds to wait for a message, from 0 to 60. The server may respond sooner")]
    public int Wait { get; init; }
}
