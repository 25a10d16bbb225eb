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
    RunContext run,
    SimulatedHost host,
    ExecutionChecker executions,
    ReceiptChecker receiptRules,
    SimulatedServer server,
    string name,
    int room,
    int aside
)
{
    private static readonly WorkerTimingOptions Timing = new();
    private readonly Dice _dice = run.DiceOf(name);
    private WorkerJournal _journal = new();
    private readonly Dictionary<AssignmentId, HeldAssignment> _held = [];
    private readonly List<(Connection From, SessionFrame Frame)> _inbox = [];
    private readonly List<Connection> _connections = [];
    private Connection? _connection;
    private DateTimeOffset _leaseUntil;
    private int _life;
    private int _channels;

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
            NotePresence();
        }
    }

    public Task Start()
    {
        (IsAlive, IsFrozen) = (true, false);
        var life = ++_life;
        run.Note(Name, $"started, life {life}");
        NotePresence();
        Recover();
        _ = Beat(life);
        return Stay(life);
    }

    public void Kill()
    {
        if (!IsAlive) return;
        run.Note(Name, "killed");
        (IsAlive, _leaseUntil) = (false, default);
        NotePresence();
        _life++;
        foreach (var held in _held.Values)
            if (held.Running is { } running) executions.Ends(running);
        _held.Clear();
        _outbox.Clear();
        _pumped.Clear();
        _inbox.Clear();
        Hang();
    }

    /// <summary>
    /// Simulates SIGTERM: repeatedly asks the server to drain and unregister the worker. Returns true if the server allows it to exit.
    /// </summary>
    public async Task<bool> Leave()
    {
        run.Note(Name, "told to stop");
        var life = _life;
        for (var asked = 0; asked < 20 && Lives(life) && !IsFrozen && !IsCutOff; asked++)
        {
            try
            {
                var worker = host.Grains.GetGrain<IAgentWorker>(Name);
                await worker.DrainAsync(Actor.ForWorker(Id, new("demo")), "requested by the worker");
                if ((await worker.UnregisterAsync()).Refusal is null && Lives(life))
                {
                    if (_held.Count > 0) run.Reach(Situation.StoppedWhileWaiting);
                    return true;
                }
            }
            catch (Exception e)
            {
                run.Note(Name, $"leaving: {e.GetType().Name}");
            }

            await run.Pause(TimeSpan.FromSeconds(1));
        }

        return false;
    }

    /// <summary>Discards the journal, as happens when a container restarts with an empty data folder.</summary>
    public void LoseData()
    {
        run.Note(Name, "lost its data folder");
        run.Reach(Situation.DataLost);
        _journal = new();
    }

    public async Task Freeze(TimeSpan length)
    {
        if (!IsAlive || IsFrozen) return;
        run.Note(Name, $"frozen for {length.TotalSeconds:0.0} s");
        IsFrozen = true;
        NotePresence();
        var life = _life;
        await run.Pause(length);
        if (life != _life) return;
        IsFrozen = false;
        NotePresence();
        run.Note(Name, "thawed");
        foreach (var (from, frame) in _inbox.ToArray()) Handle(from, frame);
        _inbox.Clear();
        PumpAll();
    }

    /// <summary>Breaks the socket. The server notices either immediately or not at all.</summary>
    public void Cut()
    {
        if (_connection is { IsOpen: true }) run.Note(Name, "channel cut");
        Hang();
    }

    public void Receive(Connection from, SessionFrame frame)
    {
        if (!IsAlive || IsCutOff || !ReferenceEquals(from, _connection))
        {
            from.HasLost = true;
            return;
        }

        if (IsFrozen) _inbox.Add((from, frame));
        else Handle(from, frame);
    }

    private bool Lives(int life) => life == _life && !run.Over;

    private void Hang()
    {
        if (_connection is not { } connection) return;
        _connection = null;
        var told = run.Calm || _dice.Chance(0.5);
        _ = connection.Close("socket");
        if (told && host.IsUp && connection.Generation == host.Generation)
            _ = Quietly(g => g.GetGrain<IAgentWorker>(Name).CloseChannelAsync(connection.Id, "reset"));
    }

    /// <summary>Sends heartbeats, which renew the lease. Registers the worker if the server does not know it.</summary>
    private async Task Beat(int life)
    {
        while (Lives(life))
        {
            if (!IsFrozen && !IsCutOff) await BeatOnce(life);
            await run.Pause(Timing.HeartbeatInterval);
        }
    }

    private async Task BeatOnce(int life)
    {
        var sent = run.Time.GetUtcNow();
        try
        {
            var worker = host.Grains.GetGrain<IAgentWorker>(Name);
            var reply = await worker.RecordHeartbeatAsync(new()
            {
                WorkerId = Name,
                CurrentLoad = _held.Count,
                Sessions = [.. _held.Values.Select(h => new HeldSession(h.Frame.SessionId, h.Frame.AssignmentId, h.Waits is not null))],
            });
            if (!Lives(life) || IsFrozen || IsCutOff) return;
            if (reply.State is null)
            {
                if ((await worker.RegisterWorkerAsync(Registration())).Refusal is null) run.Model.Heard(Name, sent);
                return;
            }

            run.Model.Heard(Name, sent);
            HeardAt = sent;
            if (reply.MayStart) _leaseUntil = sent + Timing.FailoverGrace;
            foreach (var revoked in reply.Revoked) Revoke(revoked);
        }
        catch (Exception e)
        {
            run.Note(Name, $"heartbeat: {e.GetType().Name}");
        }
    }

    /// <summary>Keeps a channel open: connects, responds to pings and reconnects after a disconnect.</summary>
    private async Task Stay(int life)
    {
        while (Lives(life))
        {
            if (!IsFrozen && !IsCutOff) await StayOnce(life);
            await run.Pause(_connection is null ? _dice.Seconds(0.5, 3) : Timing.PingInterval);
        }
    }

    private async Task StayOnce(int life)
    {
        try
        {
            if (_connection is { IsOpen: true } open && open.Generation == host.Generation)
            {
                if (!await host.Grains.GetGrain<IAgentWorker>(Name).RecordChannelPongAsync(open.Id, 10) && ReferenceEquals(open, _connection)) Hang();
                return;
            }

            _connection = null;
            await Connect(life);
        }
        catch (Exception e)
        {
            run.Note(Name, $"channel: {e.GetType().Name}");
            _connection = null;
        }
    }

    private async Task Connect(int life)
    {
        var worker = host.Grains.GetGrain<IAgentWorker>(Name);
        var connection = new Connection(run, this, $"{Name}-{++_channels}", host.Generation);

        // Keep a strong reference: the server holds observers weakly, and garbage collection would make the run nondeterministic.
        _connections.Add(connection);
        var sent = run.Time.GetUtcNow();
        if ((await worker.RegisterWorkerAsync(Registration())).Refusal is { } unregistered)
        {
            run.Note(Name, $"register: {unregistered.Code}");
            return;
        }

        run.Model.Heard(Name, sent);
        if (!Lives(life) || IsFrozen || IsCutOff) return;
        HeardAt = sent;

        // Set the connection first, because frames may arrive before the reply.
        _connection = connection;
        var reply = await worker.OpenChannelAsync(connection.Id, host.Observe<IAgentChannel>(connection), TransportChannel.Websocket);
        run.Note(Name, $"channel {connection.Id}: {reply.Refusal?.Code ?? "open"}");
        if (_channels > 1) run.Reach(Situation.ChannelReplaced);
        if (reply.Refusal is not null) _connection = null;
        else PumpAll();
        _openSince = run.Time.GetUtcNow();
    }

    private AgentRegistration Registration()
    {
        run.Model.Registers(Name, room + aside);
        return new()
        {
            WorkerId = Name,
            Capabilities = IsOfOldProgram ? ["shell"] : ["shell", Rollout.StopCapability],
            NetworkSegment = "local",
            Environments = [TargetEnvironment.Dev, TargetEnvironment.Staging, TargetEnvironment.Prod],
            MaxConcurrency = room,
            Labels = ImmutableSortedDictionary<string, string>
                .Empty.Add(AgentRegistration.MaxWaitingLabel, $"{aside}")
                .Add(AgentRegistration.ResumesLabel, IsOfOldProgram ? "false" : "true"),
            Sandbox = ["dev-flex"],
            CertificateKey = "key-" + Name,
        };
    }

    private async Task Quietly(Func<IGrainFactory, Task> call)
    {
        try
        {
            await run.Pause(Latency.Draw(run));
            await call(host.Grains);
        }
        catch (Exception e)
        {
            run.Note(Name, $"not told: {e.GetType().Name}");
        }
    }
}
