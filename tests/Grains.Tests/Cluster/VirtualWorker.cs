using Cavra.Actors.Identity;
using Cavra.Actors.Sessions;
using Cavra.Actors.Workers;
using Cavra.Actors.Workers.Channel;

namespace Cavra.Actors.Grains.Cluster;

/// <summary>The duration, outcome and output that a virtual worker simulates for a step.</summary>
internal sealed record ScriptedStep(double Seconds = 0.1, StepOutcome Outcome = StepOutcome.Succeeded, StepReason? Reason = null, int Output = 0)
{
    /// <summary>The results that the worker reports for individual hosts, after the output.</summary>
    public ImmutableArray<HostProgress> Hosts { get; init; } = [];

    public static ScriptedStep CreateFailure(double seconds = 0.1) => new(seconds, StepOutcome.Failed, StepReason.ExitCode);
}

/// <summary>One execution of a step on a virtual worker. The end time is null while the step is running.</summary>
internal sealed record RecordedStepExecution(SessionId Session, int Step, int Attempt, bool IsRollback, DateTimeOffset From)
{
    public DateTimeOffset? To { get; set; }
}

/// <summary>
/// A simulated worker that only exchanges frames: it responds, sends heartbeats and runs steps as the test scripts them. Killing it also
/// ends its running steps.
/// </summary>
internal sealed class VirtualWorker(VirtualCluster cluster, WorkerId id, int maxConcurrency, ImmutableArray<string> capabilities) : IAgentChannel
{
    // Calls need a timeout because a killed silo never responds.
    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(2);

    private readonly Dictionary<AssignmentId, SessionId> _assignments = [];
    private readonly HashSet<AssignmentId> _stopRequested = [];
    private readonly Dictionary<string, StepResultFrame?> _resultsByKey = [];
    private int _generation;
    private int _channelCount;
    private string _channelId = "";

    public WorkerId Id => id;

    /// <summary>Whether the worker leaves assignments unacknowledged.</summary>
    public bool IgnoresAssignments { get; set; }

    public bool AcceptsAssignments { get; set; } = true;

    public bool PassesPreflight { get; set; } = true;

    /// <summary>Whether the worker stops sending heartbeats, pongs and step results. Running steps continue.</summary>
    public bool IsSilent { get; set; }

    /// <summary>Chooses how each step behaves. By default, a step succeeds after 0.1 s.</summary>
    public Func<CommandFrame, ScriptedStep> Script { get; set; } = _ => new();

    public List<RecordedStepExecution> StepExecutions { get; } = [];

    public List<SessionFrame> ReceivedFrames { get; } = [];

    public bool IsAlive { get; private set; }

    /// <summary>Registers the worker and opens a channel, as a newly started process does.</summary>
    public async Task StartAndConnectAsync()
    {
        var generation = ++_generation;
        IsAlive = true;
        await ReconnectAsync();
        _ = RepeatPeriodicallyAsync(15, generation, SendHeartbeatAsync);
        _ = RepeatPeriodicallyAsync(5, generation, () => Grain.RecordChannelPongAsync(_channelId, 1));
    }

    /// <summary>Opens a new channel without restarting the worker process.</summary>
    public async Task ReconnectAsync()
    {
        if (!IsAlive) return;
        _channelId = $"{id}-{++_channelCount}";
        var registered = await Grain.RegisterWorkerAsync(new()
        {
            Capabilities = capabilities,
            NetworkSegment = "local",
            Environments = [TargetEnvironment.Dev, TargetEnvironment.Staging, TargetEnvironment.Prod],
            MaxConcurrency = maxConcurrency,
            Labels = ImmutableSortedDictionary<string, string>.Empty.Add(AgentRegistration.ResumesLabel, "true"),
            Sandbox = ["dev-flex"],
            CertificateKey = "key-" + id,
        });
        registered.Refusal.ShouldBeNull();
        (
            await Grain.OpenChannelAsync(_channelId, cluster.Host.CreateObjectReference<IAgentChannel>(this), TransportChannel.Websocket)
        ).Refusal.ShouldBeNull();
        await SendHeartbeatAsync();
    }

    /// <summary>Simulates <c>kill -9</c>: the process, its channel and all running steps end immediately.</summary>
    public async Task KillAsync()
    {
        IsAlive = false;
        _generation++;
        _assignments.Clear();
        _resultsByKey.Clear();
        foreach (var execution in StepExecutions.Where(r => r.To is null)) execution.To = cluster.Time.GetUtcNow();
        await Grain.CloseChannelAsync(_channelId, "killed");
    }

    /// <summary>Simulates SIGTERM: the worker exits if the server lets it unregister. Its assignments stay in its journal.</summary>
    public async Task<bool> TryStopGracefullyAsync()
    {
        await Grain.DrainAsync(Actor.ForWorker(id, new("demo")), "requested by the worker");
        if ((await Grain.UnregisterAsync()).Refusal is not null) return false;
        IsAlive = false;
        _generation++;
        return true;
    }

    public Task Send(SessionFrame frame)
    {
        ReceivedFrames.Add(frame);
        if (!IsAlive) return Task.CompletedTask;
        var generation = _generation;
        cluster.RunOutsideSilo(() =>
        {
            if (frame is AssignFrame assign) _ = HandleAssignmentAsync(assign);
            else if (frame is CommandFrame command) _ = ExecuteStepAsync(command, generation);
            else if (frame is CancelFrame cancel) HandleCancel(cancel);
        });
        return Task.CompletedTask;
    }

    public Task Close(string reason) => Task.CompletedTask;

    /// <summary>Reports frames to a session, retrying while the silo is down for as long as the worker process is alive.</summary>
    public async Task<ImmutableArray<FrameReceipt>> ReportFramesAsync(SessionId session, params SessionFrame[] frames)
    {
        var generation = _generation;
        while (true)
        {
            try
            {
                var receipts = await cluster.GetSession(session.Value).ReportFramesAsync(id, [.. frames]).WaitAsync(CallTimeout, cluster.Time);
                if (generation != _generation || !receipts.Any(r => r.Code == "unavailable")) return receipts;
            }
            catch (Exception)
            {
                // The silo is down. Retry.
            }

            await cluster.AdvanceTimeAsync(0.1);
        }
    }

    public static StepResultFrame CreateResultFrame(CommandFrame command, ScriptedStep scriptedStep) => new()
    {
        SessionId = command.SessionId,
        AssignmentId = command.AssignmentId,
        StepNumber = command.StepNumber,
        Attempt = command.Attempt,
        IsRollback = command.IsRollback,
        Status = scriptedStep.Outcome,
        ExitCode = scriptedStep.Outcome == StepOutcome.Succeeded ? 0 : scriptedStep.Reason == StepReason.ExitCode ? 1 : null,
        Reason = scriptedStep.Reason,
        ExecutionMs = (long)(scriptedStep.Seconds * 1000),
        LastStreamSeq = scriptedStep.Output + (scriptedStep.Hosts.IsEmpty ? 0 : 1),
    };

    private IAgentWorker Grain => cluster.Host.GetGrain<IAgentWorker>(id.Value);

    private async Task SendHeartbeatAsync()
    {
        var reply = await Grain.RecordHeartbeatAsync(
            new() { CurrentLoad = _assignments.Count, Sessions = [.. _assignments.Select(h => new HeldSession(h.Value, h.Key))] });
        foreach (var revoked in reply.Revoked) DropAssignment(revoked);
    }

    private async Task RepeatPeriodicallyAsync(double seconds, int generation, Func<Task> action)
    {
        while (true)
        {
            await cluster.AdvanceTimeAsync(seconds);
            if (generation != _generation) return;
            if (IsSilent) continue;
            try
            {
                await action().WaitAsync(CallTimeout, cluster.Time);
            }
            catch (Exception)
            {
                // The silo is down. Try again at the next interval.
            }
        }
    }

    private async Task HandleAssignmentAsync(AssignFrame assign)
    {
        if (IgnoresAssignments)
            return;
        if (AcceptsAssignments)
            _assignments[assign.AssignmentId] = assign.SessionId;
        await ReportFramesAsync(
            assign.SessionId,
            new AssignmentAckFrame
            {
                SessionId = assign.SessionId,
                AssignmentId = assign.AssignmentId,
                Accepted = AcceptsAssignments,
                Reason = AcceptsAssignments ? null : "busy",
            }
        );
        if (!AcceptsAssignments)
            return;
        await ReportFramesAsync(
            assign.SessionId,
            new PreflightFrame
            {
                SessionId = assign.SessionId,
                AssignmentId = assign.AssignmentId,
                Ok = PassesPreflight,
                Checks = [new("sandbox.mac", PassesPreflight, PassesPreflight ? null : "missing")],
            }
        );
    }

    private async Task ExecuteStepAsync(CommandFrame command, int generation)
    {
        if (_resultsByKey.TryGetValue(command.IdempotencyKey!, out var previousResult))
        {
            // Never run a command twice. Resend its result instead.
            if (previousResult is not null) await ReportFramesAsync(command.SessionId, previousResult);
            return;
        }

        _resultsByKey[command.IdempotencyKey!] = null;
        var execution = new RecordedStepExecution(
            command.SessionId, command.StepNumber, command.Attempt, command.IsRollback, cluster.Time.GetUtcNow());
        StepExecutions.Add(execution);
        var scriptedStep = Script(command);
        await ReportFramesAsync(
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
        for (var n = 1; n <= scriptedStep.Output; n++)
            await ReportFramesAsync(command.SessionId, CreateOutput(command, n, "stdout", $"{n}\n"));
        if (!scriptedStep.Hosts.IsEmpty)
            await ReportFramesAsync(command.SessionId, CreateOutput(command, scriptedStep.Output + 1, "hosts", "") with { Hosts = scriptedStep.Hosts });
        var end = cluster.Time.GetUtcNow() + TimeSpan.FromSeconds(scriptedStep.Seconds);
        while (cluster.Time.GetUtcNow() < end && !_stopRequested.Contains(command.AssignmentId) && generation == _generation)
            await cluster.AdvanceTimeAsync(0.05);
        if (generation != _generation) return;
        execution.To = cluster.Time.GetUtcNow();
        if (_stopRequested.Remove(command.AssignmentId))
            scriptedStep = scriptedStep with { Outcome = StepOutcome.Failed, Reason = StepReason.Cancelled };
        if (IsSilent) return;
        await ReportFramesAsync(command.SessionId, (_resultsByKey[command.IdempotencyKey!] = CreateResultFrame(command, scriptedStep))!);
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

    private void HandleCancel(CancelFrame cancel)
    {
        if (StepExecutions.Any(r => r.To is null && r.Session == cancel.SessionId)) _stopRequested.Add(cancel.AssignmentId);
        if (cancel.StepNumber is null) DropAssignment(cancel.AssignmentId);
    }

    private void DropAssignment(AssignmentId assignment)
    {
        if (_assignments.Remove(assignment, out var session) && StepExecutions.Any(r => r.To is null && r.Session == session))
            _stopRequested.Add(assignment);
    }
}
