using Cavra.Actors.Domain.Workers;
using Cavra.Actors.Identity;
using Cavra.Actors.Sessions;
using Cavra.Actors.Workers;
using Cavra.Actors.Workers.Channel;

namespace Cavra.Actors.Simulation;

/// <summary>
/// A worker that follows the channel protocol and keeps a journal, but starts no processes. It can be killed, restarted, frozen and
/// partitioned. Every step that it starts is checked against the recorded decisions.
/// </summary>
internal sealed partial class SimulatedWorker(
    SimulationContext run,
    SimulatedCavraServer cavraServer,
    StepExecutionChecker executionChecker,
    FrameReceiptChecker receiptChecker,
    SimulatedSqlServer sqlServer,
    string name,
    int maxConcurrency,
    int maxWaiting
)
{
    private static readonly WorkerTimingOptions Timing = new();
    private readonly SeededRandom _random = run.GetRandom(name);
    private SimulatedWorkerJournal _journal = new();
    private readonly Dictionary<AssignmentId, SimulatedAssignmentState> _held = [];
    private readonly List<(SimulatedWorkerChannel From, SessionFrame Frame)> _inbox = [];
    private readonly List<SimulatedWorkerChannel> _connections = [];
    private SimulatedWorkerChannel? _connection;
    private DateTimeOffset _leaseUntil;
    private int _generation;
    private int _channelCount;

    public string Name { get; } = name;

    public WorkerId Id { get; } = new(name);

    public bool IsAlive { get; private set; }

    public bool IsFrozen { get; private set; }

    public bool IsCutOff
    {
        get;
        set
        {
            field = value;
            UpdateReachability();
        }
    }

    public Task StartAsync()
    {
        (IsAlive, IsFrozen) = (true, false);
        var generation = ++_generation;
        run.AddTimelineEntry(Name, $"started, life {generation}");
        UpdateReachability();
        RecoverFromJournal();
        _ = RunHeartbeatLoopAsync(generation);
        return RunConnectionLoopAsync(generation);
    }

    public void Kill()
    {
        if (!IsAlive) return;
        run.AddTimelineEntry(Name, "killed");
        (IsAlive, _leaseUntil) = (false, default);
        UpdateReachability();
        _generation++;
        foreach (var held in _held.Values)
            if (held.Running is { } running) executionChecker.OnStepEnded(running);
        _held.Clear();
        _outbox.Clear();
        _sendingSessions.Clear();
        _inbox.Clear();
        CloseConnection();
    }

    /// <summary>
    /// Simulates SIGTERM: repeatedly asks the server to drain and unregister the worker. Returns true if the server allows it to exit.
    /// </summary>
    public async Task<bool> TryShutDownGracefullyAsync()
    {
        run.AddTimelineEntry(Name, "told to stop");
        var generation = _generation;
        for (var attempt = 0; attempt < 20 && IsGenerationAlive(generation) && !IsFrozen && !IsCutOff; attempt++)
        {
            try
            {
                var worker = cavraServer.Grains.GetGrain<IAgentWorker>(Name);
                await worker.DrainAsync(Actor.ForWorker(Id, new("demo")), "requested by the worker");
                if ((await worker.UnregisterAsync()).Refusal is null && IsGenerationAlive(generation))
                {
                    if (_held.Count > 0) run.RecordSituation(CoverageSituation.StoppedWhileWaiting);
                    return true;
                }
            }
            catch (Exception e)
            {
                run.AddTimelineEntry(Name, $"leaving: {e.GetType().Name}");
            }

            await run.DelayAsync(TimeSpan.FromSeconds(1));
        }

        return false;
    }

    /// <summary>Discards the journal, as happens when a container restarts with an empty data folder.</summary>
    public void DiscardJournal()
    {
        run.AddTimelineEntry(Name, "lost its data folder");
        run.RecordSituation(CoverageSituation.DataLost);
        _journal = new();
    }

    public async Task FreezeProcessAsync(TimeSpan duration)
    {
        if (!IsAlive || IsFrozen) return;
        run.AddTimelineEntry(Name, $"frozen for {duration.TotalSeconds:0.0} s");
        IsFrozen = true;
        UpdateReachability();
        var generation = _generation;
        await run.DelayAsync(duration);
        if (generation != _generation) return;
        IsFrozen = false;
        UpdateReachability();
        run.AddTimelineEntry(Name, "thawed");
        foreach (var (channel, frame) in _inbox.ToArray()) HandleFrame(channel, frame);
        _inbox.Clear();
        StartSendingAll();
    }

    /// <summary>Breaks the socket. The server notices either immediately or not at all.</summary>
    public void BreakConnection()
    {
        if (_connection is { IsOpen: true }) run.AddTimelineEntry(Name, "channel cut");
        CloseConnection();
    }

    public void ReceiveFrame(SimulatedWorkerChannel channel, SessionFrame frame)
    {
        if (!IsAlive || IsCutOff || !ReferenceEquals(channel, _connection))
        {
            channel.HasDroppedFrame = true;
            return;
        }

        if (IsFrozen) _inbox.Add((channel, frame));
        else HandleFrame(channel, frame);
    }

    private bool IsGenerationAlive(int generation) => generation == _generation && !run.HasEnded;

    private void CloseConnection()
    {
        if (_connection is not { } connection) return;
        _connection = null;
        var notifyServer = run.FaultsStopped || _random.NextBool(0.5);
        _ = connection.Close("socket");
        if (notifyServer && cavraServer.IsUp && connection.Generation == cavraServer.Generation)
            _ = CallIgnoringErrorsAsync(g => g.GetGrain<IAgentWorker>(Name).CloseChannelAsync(connection.Id, "reset"));
    }

    /// <summary>Sends heartbeats, which renew the lease. Registers the worker if the server does not know it.</summary>
    private async Task RunHeartbeatLoopAsync(int generation)
    {
        while (IsGenerationAlive(generation))
        {
            if (!IsFrozen && !IsCutOff) await SendHeartbeatAsync(generation);
            await run.DelayAsync(Timing.HeartbeatInterval);
        }
    }

    private async Task SendHeartbeatAsync(int generation)
    {
        var sentAt = run.Time.GetUtcNow();
        try
        {
            var worker = cavraServer.Grains.GetGrain<IAgentWorker>(Name);
            var reply = await worker.RecordHeartbeatAsync(new()
            {
                WorkerId = Name,
                CurrentLoad = _held.Count,
                Sessions = [.. _held.Values.Select(h => new HeldSession(h.Frame.SessionId, h.Frame.AssignmentId, h.QueueNumber is not null))],
            });
            if (!IsGenerationAlive(generation) || IsFrozen || IsCutOff) return;
            if (reply.State is null)
            {
                if ((await worker.RegisterWorkerAsync(CreateRegistration())).Refusal is null) run.Model.OnHeartbeat(Name, sentAt);
                return;
            }

            run.Model.OnHeartbeat(Name, sentAt);
            LastHeartbeatAt = sentAt;
            if (reply.MayStart) _leaseUntil = sentAt + Timing.FailoverGrace;
            foreach (var revoked in reply.Revoked) RevokeAssignment(revoked);
        }
        catch (Exception e)
        {
            run.AddTimelineEntry(Name, $"heartbeat: {e.GetType().Name}");
        }
    }

    /// <summary>Keeps a channel open: connects, responds to pings and reconnects after a disconnect.</summary>
    private async Task RunConnectionLoopAsync(int generation)
    {
        while (IsGenerationAlive(generation))
        {
            if (!IsFrozen && !IsCutOff) await PongOrReconnectAsync(generation);
            await run.DelayAsync(_connection is null ? _random.NextSeconds(0.5, 3) : Timing.PingInterval);
        }
    }

    private async Task PongOrReconnectAsync(int generation)
    {
        try
        {
            if (_connection is { IsOpen: true } open && open.Generation == cavraServer.Generation)
            {
                if (!await cavraServer.Grains.GetGrain<IAgentWorker>(Name).RecordChannelPongAsync(open.Id, 10) && ReferenceEquals(open, _connection))
                    CloseConnection();
                return;
            }

            _connection = null;
            await RegisterAndOpenChannelAsync(generation);
        }
        catch (Exception e)
        {
            run.AddTimelineEntry(Name, $"channel: {e.GetType().Name}");
            _connection = null;
        }
    }

    private async Task RegisterAndOpenChannelAsync(int generation)
    {
        var worker = cavraServer.Grains.GetGrain<IAgentWorker>(Name);
        var connection = new SimulatedWorkerChannel(run, this, $"{Name}-{++_channelCount}", cavraServer.Generation);

        // Keep a strong reference: the server holds observers weakly, and garbage collection would make the run nondeterministic.
        _connections.Add(connection);
        var sentAt = run.Time.GetUtcNow();
        if ((await worker.RegisterWorkerAsync(CreateRegistration())).Refusal is { } refusal)
        {
            run.AddTimelineEntry(Name, $"register: {refusal.Code}");
            return;
        }

        run.Model.OnHeartbeat(Name, sentAt);
        if (!IsGenerationAlive(generation) || IsFrozen || IsCutOff) return;
        LastHeartbeatAt = sentAt;

        // Set the connection first, because frames may arrive before the reply.
        _connection = connection;
        var reply = await worker.OpenChannelAsync(
            connection.Id, cavraServer.CreateObserverReference<IAgentChannel>(connection), TransportChannel.Websocket);
        run.AddTimelineEntry(Name, $"channel {connection.Id}: {reply.Refusal?.Code ?? "open"}");
        if (_channelCount > 1) run.RecordSituation(CoverageSituation.ChannelReplaced);
        if (reply.Refusal is not null) _connection = null;
        else StartSendingAll();
        _openSince = run.Time.GetUtcNow();
    }

    private AgentRegistration CreateRegistration()
    {
        run.Model.OnWorkerRegistered(Name, maxConcurrency + maxWaiting);
        return new()
        {
            WorkerId = Name,
            Capabilities = IsCustom ? ["shell"] : ["shell", Rollout.StopCapability],
            NetworkSegment = "local",
            Environments = [TargetEnvironment.Dev, TargetEnvironment.Staging, TargetEnvironment.Prod],
            MaxConcurrency = maxConcurrency,
            Labels = ImmutableSortedDictionary<string, string>
                .Empty.Add(AgentRegistration.MaxWaitingLabel, $"{maxWaiting}")
                .Add(AgentRegistration.ResumesLabel, IsCustom ? "false" : "true"),
            Sandbox = ["dev-flex"],
            CertificateKey = "key-" + Name,
        };
    }

    private async Task CallIgnoringErrorsAsync(Func<IGrainFactory, Task> call)
    {
        try
        {
            await run.DelayAsync(SimulatedLatency.NextDelay(run));
            await call(cavraServer.Grains);
        }
        catch (Exception e)
        {
            run.AddTimelineEntry(Name, $"not told: {e.GetType().Name}");
        }
    }
}
