using System.Collections.Concurrent;
using Cavra.Actors.ApiHost.Hosting;
using Cavra.Actors.ApiHost.Hosting.Health;
using Cavra.Actors.ApiHost.Http;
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
internal sealed class PolledChannels : IHostedService
{
    /// <summary>
    /// The maximum wait that a request can specify. The server still responds within two ping intervals, so that it detects a silent worker
    /// as it does on a WebSocket.
    /// </summary>
    private const int MaxWait = 60;

    private static readonly TimeSpan AcceptBound = TimeSpan.FromSeconds(5);
    private readonly AgentClients _clients;
    private readonly ApiSettings _settings;
    private readonly ProcessMetrics _metrics;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;
    private readonly CancellationToken _stopping;
    private readonly ConcurrentDictionary<WorkerId, OpenPoll> _open = new();

    public PolledChannels(
        AgentClients clients,
        ApiSettings settings,
        ProcessMetrics metrics,
        TimeProvider time,
        IHostApplicationLifetime lifetime,
        ILogger<PolledChannels> logger)
    {
        (_clients, _settings, _metrics, _time, _logger, _stopping) = (clients, settings, metrics, time, logger, lifetime.ApplicationStopping);
        // Close the channels before the listeners stop. The listeners wait for pending requests, which would keep waiting for frames.
        _stopping.Register(() =>
        {
            foreach (var poll in _open.Values) _ = poll.Channel.Link.Close(ChannelEnds.HostStops);
        });
    }

    /// <inheritdoc/>
    public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <inheritdoc/>
    public Task StopAsync(CancellationToken cancellationToken) => Task.WhenAll(_open.Values.Select(p => p.Ended)).WaitAsync(cancellationToken);

    /// <summary>Accepts the worker's frames and responds with the frames that are queued for the worker.</summary>
    public async Task Handle(HttpContext context)
    {
        var identity = AgentIdentity.Of(context);
        if (!await identity.IsOwn(context, context.Request.RouteValues["worker_id"] as string)) return;
        var query = new Query(context);
        var name = query.Text("channel");
        var since = query.Number("since", 0, 0, long.MaxValue)!.Value;
        var wait = TimeSpan.FromSeconds(query.Number("wait", 0, 0, MaxWait)!.Value);
        if (!await query.IsGood() || await FrameArray.Read(context) is not { } frames) return;
        if (await Find(context, identity, name) is not { } poll) return;
        var (channel, link) = (poll.Channel, poll.Channel.Link);
        if (name is not null && since > channel.Last)
        {
            await ProblemAnswer.Invalid(context, "since", $"must be the 'next' value from the previous response (at most {channel.Last})");
            return;
        }

        await poll.Heard(context);
        if (!await channel.Accept(Read(link, frames), AcceptBound))
        {
            await ProblemAnswer.Write(context, ApiError.Overloaded, "Frames from earlier requests are still being processed. Resend these frames.");
            return;
        }

        var longest = _settings.WorkerPing * 2;
        var (next, sent) = await channel.Take(name is null ? 0 : since, wait < longest ? wait : longest, context.RequestAborted);
        if (link.Closed.IsCancellationRequested) await Closed(context, link.CloseReason);
        else await Write(context, link.ChannelId, next, sent);
    }

    private static List<SessionFrame> Read(AgentLink link, List<ReadOnlyMemory<byte>> frames)
    {
        var read = new List<SessionFrame>(frames.Count);
        foreach (var bytes in frames)
        {
            var (frame, fault, messageId) = FrameCheck.Read(bytes.Span);
            if (frame is SessionFrame session) read.Add(session);
            else if (fault is not null) link.Refuse(messageId, fault);
        }

        if (link.HasTooManyFaults) _ = link.Close(ChannelEnds.TooManyFaults);
        return read;
    }

    private static Task Write(HttpContext context, string channel, long next, IReadOnlyList<byte[]> frames) =>
        Answer.Json(context, StatusCodes.Status200OK, json =>
        {
            json.WriteStartObject();
            json.WriteString("channel", channel);
            json.WriteNumber("next", next);
            json.WriteStartArray("frames");
            foreach (var frame in frames) json.WriteRawValue(frame, skipInputValidation: true);
            json.WriteEndArray();
            json.WriteEndObject();
        });

    private static Task Closed(HttpContext context, string reason) => ProblemAnswer.Write(
        context, ApiError.ChannelClosed,
        $"The channel is closed: {reason}. Register again, open a new channel and resend any unacknowledged frames.");

    private async Task<OpenPoll?> Find(HttpContext context, AgentIdentity identity, string? name)
    {
        if (name is null) return await Open(context, identity);
        if (_open.TryGetValue(identity.Worker, out var poll) && poll.Channel.Link.ChannelId == name) return poll;
        await Closed(context, ChannelEnds.Unknown);
        return null;
    }

    private async Task<OpenPoll?> Open(HttpContext context, AgentIdentity identity)
    {
        var client = _clients.Of(identity);
        if (await client.Port.View() is null)
        {
            await Registrations.NotRegistered(context);
            return null;
        }

        var link = new AgentLink(client, Guid.NewGuid().ToString("N"), _time, _settings.Redaction, _logger);
        var poll = new OpenPoll(client, link, _settings.WorkerPing, _time);
        var refusal = await poll.Open();
        if (refusal is not null)
        {
            await ProblemAnswer.Write(context, refusal);
            return null;
        }

        _metrics.AgentChannel(1);
        // The grain also closes the previous channel, but only if it can reach that channel.
        if (_open.TryGetValue(identity.Worker, out var earlier)) await earlier.Channel.Link.Close(ChannelEnds.Replaced);
        _open[identity.Worker] = poll;
        _ = Forget(poll, identity.Worker);
        if (_stopping.IsCancellationRequested) await poll.Channel.Link.Close(ChannelEnds.HostStops);
        return poll;
    }

    private async Task Forget(OpenPoll poll, WorkerId worker)
    {
        await poll.Ended;
        _open.TryRemove(KeyValuePair.Create(worker, poll));
        _metrics.AgentChannel(-1);
    }
}
