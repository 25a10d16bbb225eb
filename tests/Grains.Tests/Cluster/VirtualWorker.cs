using Cavra.Actors.Identity;
using Cavra.Actors.Sessions;
using Cavra.Actors.Workers;
using Cavra.Actors.Workers.Channel;

namespace Cavra.Actors.Grains.Cluster;

/// <summary>The duration, outcome and output that a virtual worker simulates for a step.</summary>
internal sealed record Scripted(double Seconds = 0.1, StepOutcome Outcome = StepOutcome.Succeeded, StepReason? Reason = null, int Output = 0)
{
    /// <summary>The results that the worker reports for individual hosts, after the output.</summary>
    public ImmutableArray<HostProgress> Hosts { get; init; } = [];

    public static Scripted Fails(double seconds = 0.1) => new(seconds, StepOutcome.Failed, StepReason.ExitCode);
}

/// <summary>One execution of a step on a virtual worker. The end time is null while the step is running.</summary>
internal sealed record Ran(SessionId Session, int Step, int Attempt, bool IsRollback, DateTimeOffset From)
{
    public DateTimeOffset? To { get; set; }
}

/// <summary>
/// A simulated worker that only exchanges frames: it responds, sends heartbeats and runs steps as the test scripts them. Killing it also
/// ends its running steps.
/// </summary>
internal sealed class VirtualWorker(VirtualCluster cluster, WorkerId id, int room, ImmutableArray<string> capabilities) : IAgentChannel
{
    // Calls need a timeout because a killed silo never responds.
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(2);

    private readonly Dictionary<AssignmentId, SessionId> _held = [];
    private readonly HashSet<AssignmentId> _stopped = [];
    private readonly Dictionary<string, StepResultFrame?> _known = [];
    private int _life;
    private int _channels;
    private string _channel = "";

    public WorkerId Id => id;

    /// <summary>Whether the worker leaves assignments unacknowledged.</summary>
    public bool IgnoresAssignments { get; set; }

    public bool Accepts { get; set; } = true;

    public bool PreflightOk { get; set; } = true;

    /// <summary>Whether the worker stops sending heartbeats, pongs and step results. Running steps continue.</summary>
    public bool IsSilent { get; set; }

    /// <summary>Chooses how each step behaves. By default, a step succeeds after 0.1 s.</summary>
    public Func<CommandFrame, Scripted> Script { get; set; } = _ => new();

    public List<Ran> Ran { get; } = [];

    public List<SessionFrame> Received { get; } = [];

    public bool IsAlive { get; private set; }

    /// <summary>Registers the worker and opens a channel, as a newly started process does.</summary>
    public async Task Connect()
    {
        var life = ++_life;
        IsAlive = true;
        await Reconnect();
        _ = Every(15, life, Beat);
        _ = Every(5, life, () => Grain.RecordChannelPongAsync(_channel, 1));
    }

    /// <summary>Opens a new channel without restarting the worker process.</summary>
    public async Task Reconnect()
    {
        if (!IsAlive) return;
        _channel = $"{id}-{++_channels}";
        var registered = await Grain.RegisterWorkerAsync(new()
        {
            Capabilities = capabilities,
            NetworkSegment = "local",
            Environments = [TargetEnvironment.Dev, TargetEnvironment.Staging, TargetEnvironment.Prod],
            MaxConcurrency = room,
            Labels = ImmutableSortedDictionary<string, string>.Empty.Add(AgentRegistration.ResumesLabel, "true"),
            Sandbox = ["dev-flex"],
            CertificateKey = "key-" + id,
        });
        registered.Refusal.ShouldBeNull();
        (
            await Grain.OpenChannelAsync(_channel, cluster.Host.CreateObjectReference<IAgentChannel>(this), TransportChannel.Websocket)
        ).Refusal.ShouldBeNull();
        await Beat();
    }

    /// <summary>Simulates <c>kill -9</c>: the process, its channel and all running steps end immediately.</summary>
    public async Task Kill()
    {
        IsAlive = false;
        _life++;
        _held.Clear();
        _known.Clear();
        foreach (var one in Ran.Where(r => r.To is null)) one.To = cluster.Time.GetUtcNow();
        await Grain.CloseChannelAsync(_channel, "killed");
    }

    /// <summary>Simulates SIGTERM: the worker exits if the server lets it unregister. Its assignments stay in its journal.</summary>
    public async Task<bool> Stop()
    {
        await Grain.DrainAsync(Actor.ForWorker(id, new("demo")), "requested by the worker");
        if ((await Grain.UnregisterAsync()).Refusal is not null) return false;
        IsAlive = false;
        _life++;
        return true;
    }

    public Task Send(SessionFrame frame)
    {
        Received.Add(frame);
        if (!IsAlive) return Task.CompletedTask;
        var life = _life;
        cluster.Outside(() =>
        {
            if (frame is AssignFrame assign) _ = Take(assign);
            else if (frame is CommandFrame command) _ = Run(command, life);
            else if (frame is CancelFrame cancel) Stop(cancel);
        });
        return Task.CompletedTask;
    }

    public Task Close(string reason) => Task.CompletedTask;

    /// <summary>Reports frames to a session, retrying while the silo is down for as long as the worker process is alive.</summary>
    public async Task<ImmutableArray<FrameReceipt>> Tell(SessionId session, params SessionFrame[] frames)
    {
        var life = _life;
        while (true)
        {
            try
            {
                var receipts = await cluster.Session(session.Value).ReportFramesAsync(id, [.. frames]).WaitAsync(Patience, cluster.Time);
                if (life != _life || !receipts.Any(r => r.Code == "unavailable")) return receipts;
            }
            catch (Exception)
            {
                // The silo is down. Retry.
            }

            await cluster.Pass(0.1);
        }
    }

    public static StepResultFrame Result(CommandFrame c, Scripted how) => new()
    {
        SessionId = c.SessionId,
        AssignmentId = c.AssignmentId,
        StepNumber = c.StepNumber,
        Attempt = c.Attempt,
        IsRollback = c.IsRollback,
        Status = how.Outcome,
        ExitCode = how.Outcome == StepOutcome.Succeeded ? 0 : how.Reason == StepReason.ExitCode ? 1 : null,
        Reason = how.Reason,
        ExecutionMs = (long)(how.Seconds * 1000),
        LastStreamSeq = how.Output + (how.Hosts.IsEmpty ? 0 : 1),
    };

    private IAgentWorker Grain => cluster.Host.GetGrain<IAgentWorker>(id.Value);

    private async Task Beat()
    {
        var reply = await Grain.RecordHeartbeatAsync(
            new() { CurrentLoad = _held.Count, Sessions = [.. _held.Select(h => new HeldSession(h.Value, h.Key))] });
        foreach (var revoked in reply.Revoked) Drop(revoked);
    }

    private async Task Every(double seconds, int life, Func<Task> act)
    {
        while (true)
        {
            await cluster.Pass(seconds);
            if (life != _life) return;
            if (IsSilent) continue;
            try
            {
                await act().WaitAsync(Patience, cluster.Time);
            }
            catch (Exception)
            {
                // The silo is down. Try again at the next interval.
            }
        }
    }

    private async Task Take(AssignFrame assign)
    {
        if (IgnoresAssignments)
            return;
        if (Accepts)
            _held[assign.AssignmentId] = assign.SessionId;
        await Tell(
            assign.SessionId,
            new AssignmentAckFrame
            {
                SessionId = assign.SessionId,
                AssignmentId = assign.AssignmentId,
                Accepted = Accepts,
                Reason = Accepts ? null : "busy",
            }
        );
        if (!Accepts)
            return;
        await Tell(
            assign.SessionId,
            new PreflightFrame
            {
                SessionId = assign.SessionId,
                AssignmentId = assign.AssignmentId,
                Ok = PreflightOk,
                Checks = [new("sandbox.mac", PreflightOk, PreflightOk ? null : "missing")],
            }
        );
    }

    private async Task Run(CommandFrame command, int life)
    {
        if (_known.TryGetValue(command.IdempotencyKey!, out var before))
        {
            // Never run a command twice. Resend its result instead.
            if (before is not null) await Tell(command.SessionId, before);
            return;
        }

        _known[command.IdempotencyKey!] = null;
        var ran = new Ran(command.SessionId, command.StepNumber, command.Attempt, command.IsRollback, cluster.Time.GetUtcNow());
        Ran.Add(ran);
        var how = Script(command);
        await Tell(
            command.SessionId,
            new StepStartedFrame
            {
                SessionId = command.SessionId,
                AssignmentId = command.AssignmentId,
                StepNumber = command.StepNumber,
                Attempt = command.Attempt,
                IsRollback = command.IsRollback,
            }
        );
        for (var n = 1; n <= how.Output; n++)
            await Tell(command.SessionId, CreateOutput(command, n, "stdout", $"{n}\n"));
        if (!how.Hosts.IsEmpty)
            await Tell(command.SessionId, CreateOutput(command, how.Output + 1, "hosts", "") with { Hosts = how.Hosts });
        var end = cluster.Time.GetUtcNow() + TimeSpan.FromSeconds(how.Seconds);
        while (cluster.Time.GetUtcNow() < end && !_stopped.Contains(command.AssignmentId) && life == _life) await cluster.Pass(0.05);
        if (life != _life) return;
        ran.To = cluster.Time.GetUtcNow();
        if (_stopped.Remove(command.AssignmentId)) how = how with { Outcome = StepOutcome.Failed, Reason = StepReason.Cancelled };
        if (IsSilent) return;
        await Tell(command.SessionId, (_known[command.IdempotencyKey!] = Result(command, how))!);
    }

    private static StepOutputFrame CreateOutput(CommandFrame command, int sequence, string type, string data) => new()
    {
        SessionId = command.SessionId,
        AssignmentId = command.AssignmentId,
        StepNumber = command.StepNumber,
        Attempt = command.Attempt,
        IsRollback = command.IsRollback,
        StreamSeq = sequence,
        ChunkType = type,
        Data = data,
    };

    private void Stop(CancelFrame cancel)
    {
        if (Ran.Any(r => r.To is null && r.Session == cancel.SessionId)) _stopped.Add(cancel.AssignmentId);
        if (cancel.StepNumber is null) Drop(cancel.AssignmentId);
    }

    private void Drop(AssignmentId assignment)
    {
        if (_held.Remove(assignment, out var session) && Ran.Any(r => r.To is null && r.Session == session)) _stopped.Add(assignment);
    }
}
