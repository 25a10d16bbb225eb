using System.Threading.Channels;
using Cavra.Actors.Credentials;
using Cavra.Actors.Credentials.Leases;
using Cavra.Actors.Hosts;
using Cavra.Actors.Identity;
using Cavra.Actors.Kubernetes;
using Cavra.Actors.Policy;
using Cavra.Actors.Queries;
using Cavra.Actors.Runbooks.Digests;
using Cavra.Actors.Sessions;
using Cavra.Actors.WorkerAgent.Channel;
using Cavra.Actors.Workers;
using Cavra.Actors.Workers.Channel;

namespace Cavra.Actors.WorkerAgent.Tests.Channel;

/// <summary>A scriptable orchestrator that implements the worker protocol. Acknowledges every frame unless the test turns that off.</summary>
internal sealed class OrchestratorStandIn
{
    internal static readonly TimeSpan WaitTimeout = TimeSpan.FromSeconds(30);
    private readonly Channel<AgentFrame> _received = System.Threading.Channels.Channel.CreateUnbounded<AgentFrame>();
    private readonly Lock _lock = new();
    private readonly List<AgentFrame> _receivedFrames = [];
    private TaskCompletionSource<IWorkerLink> _connected = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private Task _lastSend = Task.CompletedTask;
    private int _messageCount;

    internal bool AcknowledgesFrames { get; set; } = true;

    internal bool AcknowledgesOutput { get; set; } = true;

    internal ImmutableArray<AssignmentId> RevokedAssignments { get; set; } = [];

    /// <summary>The <c>may_start</c> value of heartbeat replies, which allows the worker to start steps.</summary>
    internal bool MayStart { get; set; } = true;

    internal AgentRegistration? Registration { get; private set; }

    internal int RegistrationCount { get; private set; }

    internal bool IsWorkerRegistered { get; set; } = true;

    /// <summary>The failover grace period returned at registration. Null simulates an older orchestrator, which omits the value.</summary>
    internal TimeSpan? FailoverGrace { get; set; }

    internal bool IsDrainRequested { get; set; }

    /// <summary>The input files that the worker can download, keyed by SHA-256 digest.</summary>
    internal Dictionary<string, byte[]> InputFiles { get; } = [];

    internal Dictionary<SessionId, ImmutableArray<PlannedStep>> AssignedSteps { get; } = [];

    /// <summary>The artifacts that steps uploaded, keyed by SHA-256 digest.</summary>
    internal System.Collections.Concurrent.ConcurrentDictionary<string, MemoryStream> Artifacts { get; } = [];

    internal long MaxArtifactBytes { get; set; } = 1L << 30;

    /// <summary>The number of upcoming artifact chunks that are stored but whose response is lost.</summary>
    internal int UploadResponsesToDrop { get; set; }

    /// <summary>Runs when the worker requests the artifact quota, which is after it lists the artifacts and before it copies them.</summary>
    internal Action? OnQuotaRequested { get; set; }

    internal TaskCompletionSource Unregistered { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>The assignments that were sent to the worker and have not been cancelled.</summary>
    private readonly HashSet<AssignmentId> _assigned = [];

    /// <summary>Whether the worker may unregister while it still has assignments, as when its sessions are waiting for approval.</summary>
    internal bool AllowsEarlyUnregister { get; set; }

    internal Channel<AgentHeartbeat> Heartbeats { get; } = System.Threading.Channels.Channel.CreateUnbounded<AgentHeartbeat>();

    /// <summary>Every frame received so far, including duplicates.</summary>
    internal IReadOnlyList<AgentFrame> ReceivedFrames
    {
        get
        {
            lock (_lock)
                return [.. _receivedFrames];
        }
    }

    /// <summary>Returns the credential leases for a step execution. By default, rejects the request.</summary>
    internal Func<CredentialRun, GrantedLeaseCollection> GrantLeases { get; set; } =
        run => throw new OrchestratorClientException("stale_assignment", $"no credentials for step {run.StepNumber}");

    /// <summary>The lease updates that the worker reported, in order of arrival.</summary>
    internal Channel<LeaseNote> LeaseUpdates { get; } = System.Threading.Channels.Channel.CreateUnbounded<LeaseNote>();

    /// <summary>Runs before a lease update is recorded.</summary>
    internal Action<LeaseNote> OnLeaseUpdate { get; set; } = _ => { };

    internal WorkerTimingSettings RegisterWorker(AgentRegistration registration)
    {
        Registration = registration;
        RegistrationCount++;
        IsWorkerRegistered = true;
        return new WorkerTimingSettings(TimeSpan.FromMilliseconds(300), TimeSpan.FromSeconds(45), FailoverGrace);
    }

    internal bool TryUnregisterWorker()
    {
        lock (_lock)
            if (_assigned.Count > 0 && !AllowsEarlyUnregister)
                return false;
        Unregistered.TrySetResult();
        return true;
    }

    internal HeartbeatReply HandleHeartbeat(AgentHeartbeat heartbeat)
    {
        Heartbeats.Writer.TryWrite(heartbeat);
        return new HeartbeatReply(IsWorkerRegistered ? WorkerState.Idle : null, RevokedAssignments, MayStart);
    }

    internal Task<GrantedLeaseCollection> LeaseCredentialsAsync(CredentialRun run) => Task.FromResult(GrantLeases(run));

    internal Task RecordLeaseUpdatesAsync(CredentialRun run, ImmutableArray<LeaseNote> updates)
    {
        updates.ShouldAllBe(update => update.LeaseId.StartsWith(run.AssignmentId.Value));
        foreach (var update in updates)
        {
            OnLeaseUpdate(update);
            LeaseUpdates.Writer.TryWrite(update);
        }

        return Task.CompletedTask;
    }

    /// <summary>Waits for the next lease update of the given kind, and discards earlier updates.</summary>
    internal async Task<LeaseNote> WaitForLeaseUpdateAsync(LeaseChange change)
    {
        using var timeout = new CancellationTokenSource(WaitTimeout);
        while (true)
            if (await LeaseUpdates.Reader.ReadAsync(timeout.Token) is var update && update.News == change)
                return update;
    }

    /// <summary>Handles the frames of one channel until the channel closes.</summary>
    internal async Task ServeChannelAsync(IWorkerLink link, CancellationToken cancellationToken)
    {
        _connected.TrySetResult(link);
        while (await link.ReceiveFramesAsync(cancellationToken) is { IsEmpty: false } frames)
            foreach (var frame in frames)
                await HandleFrameAsync(link, frame, cancellationToken);
    }

    internal Task<IWorkerLink> WaitForConnectionAsync() => _connected.Task.WaitAsync(WaitTimeout);

    /// <summary>Closes the channel. The next call to <see cref="WaitForConnectionAsync"/> waits for a new channel.</summary>
    internal async Task DropConnectionAsync()
    {
        var link = await WaitForConnectionAsync();
        _connected = new TaskCompletionSource<IWorkerLink>(TaskCreationOptions.RunContinuationsAsynchronously);
        await link.DisposeAsync();
    }

    internal async Task SendFrameAsync(AgentFrame frame)
    {
        lock (_lock)
        {
            if (frame is AssignFrame assign)
                _assigned.Add(assign.AssignmentId);
            else if (frame is CancelFrame { StepNumber: null } cancel)
                _assigned.Remove(cancel.AssignmentId);
        }

        await SendInTurnAsync(
            await WaitForConnectionAsync(),
            frame with { MessageId = frame.MessageId ?? $"down-{Interlocked.Increment(ref _messageCount)}" },
            CancellationToken.None
        );
    }

    /// <summary>Waits for the next frame of the given type, and discards earlier frames.</summary>
    internal async Task<T> WaitForFrameAsync<T>()
        where T : AgentFrame
    {
        using var timeout = new CancellationTokenSource(WaitTimeout);
        while (true)
            if (await _received.Reader.ReadAsync(timeout.Token) is T frame)
                return frame;
    }

    internal async Task<PreflightFrame> AssignSessionAsync(AssignFrame frame)
    {
        AssignedSteps[frame.SessionId] = frame.RunbookSteps;
        await SendFrameAsync(frame);
        (await WaitForFrameAsync<AssignmentAckFrame>()).Accepted.ShouldBeTrue();
        return await WaitForFrameAsync<PreflightFrame>();
    }

    /// <summary>Returns the output of a command as the orchestrator would store it: in sequence order, without duplicates.</summary>
    internal string GetOutput(CommandFrame command) => string.Concat(ReceivedFrames.OfType<StepOutputFrame>()
        .Where(frame => frame.AssignmentId == command.AssignmentId && frame.StepNumber == command.StepNumber && frame.Attempt == command.Attempt)
        .DistinctBy(frame => frame.StreamSeq).OrderBy(frame => frame.StreamSeq).Select(frame => frame.Data));

    private async Task HandleFrameAsync(IWorkerLink link, AgentFrame frame, CancellationToken cancellationToken)
    {
        lock (_lock)
        {
            _receivedFrames.Add(frame);
            if (frame is AssignmentAckFrame { Accepted: false } rejection)
                _assigned.Remove(rejection.AssignmentId);
        }

        _received.Writer.TryWrite(frame);
        AgentFrame? reply = frame switch
        {
            StepOutputFrame output when AcknowledgesOutput && AcknowledgesFrames => new OutputAckFrame
            {
                SessionId = output.SessionId,
                StepNumber = output.StepNumber,
                StreamSeq = output.StreamSeq,
                Attempt = output.Attempt,
                IsRollback = output.IsRollback,
            },
            StepOutputFrame or AckFrame => null,
            _ when AcknowledgesFrames => new AckFrame { MessageId = frame.MessageId },
            _ => null,
        };
        if (reply is not null)
            await SendInTurnAsync(link, reply, cancellationToken);
    }

    // A link supports one sender at a time, but a test can send its next frame while the previous one is being acknowledged.
    private async Task SendInTurnAsync(IWorkerLink link, AgentFrame frame, CancellationToken cancellationToken)
    {
        var sent = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await Interlocked.Exchange(ref _lastSend, sent.Task);
        try
        {
            await link.SendFramesAsync([frame], cancellationToken);
        }
        finally
        {
            sent.SetResult();
        }
    }

    internal static AssignFrame CreateAssignment(int sessionId, params PlannedStep[] steps) => new()
    {
        SessionId = new SessionId(sessionId),
        AssignmentId = AssignmentId.ForSession(new SessionId(sessionId), 1),
        Attempt = 1,
        TenantId = new TenantId("demo"),
        TicketId = "INC-1",
        EnvironmentProfile = EnvironmentProfile.DevFlex,
        WorkerRequirements = new WorkerRequirements(),
        SandboxProfile = "dev-flex",
        RunbookSteps = [.. steps.Select(WithDigests)],
        RunbookId = "rb-test",
        RunbookVersion = 1,
        RunbookDigest = "rd",
        PlanDigest = "plan-" + sessionId,
    };

    internal static PlannedStep CreateStep(int number, string script) => new()
    {
        Number = number,
        Name = $"step {number}",
        Phase = StepPhase.Main,
        Command = new StepCommand { Argv = [script], Shell = true },
        SandboxProfile = "dev-flex",
        Decision = new PolicyDecision { Verdict = Verdict.Allow, Reason = "fine", Revision = "r1" },
        Digest = "",
    };

    /// <summary>Returns the step with the digests that the plan compiler would compute for it in the test runbook.</summary>
    private static PlannedStep WithDigests(PlannedStep step)
    {
        var origin = new StepOrigin("rb-test", 1, "rd", EnvironmentProfile.DevFlex);
        return step with { Digest = StepDigest.ComputeForStep(step, origin), RollbackDigest = StepDigest.ComputeForRollback(step, origin) };
    }

    internal static CommandFrame CreateCommand(AssignFrame assignment, int stepNumber, int attempt = 1) => new()
    {
        SessionId = assignment.SessionId,
        AssignmentId = assignment.AssignmentId,
        StepNumber = stepNumber,
        Attempt = attempt,
        Command = assignment.RunbookSteps[stepNumber - 1].Command,
        Args = new StepArgs(60, "/work", true),
        Digest = assignment.RunbookSteps[stepNumber - 1].Digest,
        TimeoutS = 60,
        IdempotencyKey = $"{assignment.AssignmentId}-{stepNumber}-{attempt}",
    };

    internal static CancelFrame CreateCancelFrame(AssignFrame assignment, string reason = "cancelled_by_operator") =>
        new() { SessionId = assignment.SessionId, AssignmentId = assignment.AssignmentId, Reason = reason };
}

/// <summary>Connects a worker to the orchestrator stand-in in memory, without a network.</summary>
internal sealed class InMemoryOrchestratorClient(OrchestratorStandIn standIn) : IOrchestratorClient
{
    private readonly CancellationTokenSource _shutdown = new();

    public string Description => "a stand-in";

    public bool IsReachable { get; set; } = true;

    public Task<WorkerTimingSettings> RegisterWorkerAsync(AgentRegistration registration, CancellationToken cancellationToken)
    {
        ThrowIfUnreachable();
        return Task.FromResult(standIn.RegisterWorker(registration));
    }

    public Task<HeartbeatReply> SendHeartbeatAsync(AgentHeartbeat heartbeat, CancellationToken cancellationToken)
    {
        ThrowIfUnreachable();
        return Task.FromResult(standIn.HandleHeartbeat(heartbeat));
    }

    public Task<IWorkerLink> OpenChannelAsync(CancellationToken cancellationToken)
    {
        ThrowIfUnreachable();
        var (workerEnd, serverEnd) = InMemoryWorkerLink.CreatePair();
        _ = standIn.ServeChannelAsync(serverEnd, _shutdown.Token);
        return Task.FromResult<IWorkerLink>(workerEnd);
    }

    public Task<GrantedLeaseCollection> LeaseCredentialsAsync(CredentialRun run, CancellationToken cancellationToken)
    {
        ThrowIfUnreachable();
        return standIn.LeaseCredentialsAsync(run);
    }

    public Task ReportLeaseOutcomesAsync(CredentialRun run, ImmutableArray<LeaseNote> notes, CancellationToken cancellationToken)
    {
        ThrowIfUnreachable();
        return standIn.RecordLeaseUpdatesAsync(run, notes);
    }

    public Task<ImmutableArray<string>> RequestSshCertificatesAsync(CertificateRequest request, CancellationToken cancellationToken) =>
        throw new OrchestratorClientException("not_found", "no host takes certificates here");

    public Task<SavedObject?> AccessSavedObjectAsync(SavedObjectRequest request, CancellationToken cancellationToken)
    {
        ThrowIfUnreachable();
        var (index, number) = StepFileChunk.FromStepNumber((int)(request.Position % SavedObject.PositionsPerAttempt));
        var file = standIn.AssignedSteps[request.Session].Single(step => step.Number == request.StepNumber).Files[index];
        if (!standIn.InputFiles.TryGetValue(file.Sha256, out var content))
            throw new OrchestratorClientException("no_such_file", "no such file");
        var start = (number - 1) * FileCopy.ChunkBytes;
        return Task.FromResult<SavedObject?>(new(request.Position, content[start..Math.Min(content.Length, start + FileCopy.ChunkBytes)]));
    }

    public Task<KeptFileRoom> GetArtifactQuotaAsync(SessionId session, CancellationToken cancellationToken)
    {
        ThrowIfUnreachable();
        standIn.OnQuotaRequested?.Invoke();
        return Task.FromResult(new KeptFileRoom(standIn.MaxArtifactBytes, "CAVRA_KEPT_FILES__FILE"));
    }

    public Task<ArtifactUploadStatus> UploadArtifactChunkAsync(SessionId session, ArtifactUploadChunk piece, CancellationToken cancellationToken)
    {
        ThrowIfUnreachable();
        var file = standIn.Artifacts.GetOrAdd(piece.Sha256, _ => new MemoryStream());
        lock (file)
        {
            if (piece.Offset == file.Length) file.Write(piece.Content.Span);
            if (!piece.Content.IsEmpty && standIn.UploadResponsesToDrop-- > 0) throw new OrchestratorClientException("unreachable", "the answer was lost");
            var isComplete = piece.Content.IsEmpty && file.Length == piece.Size;
            return isComplete && Convert.ToHexStringLower(System.Security.Cryptography.SHA256.HashData(file.ToArray())) != piece.Sha256
                ? throw new OrchestratorClientException("digest_mismatch", "another content")
                : Task.FromResult(new ArtifactUploadStatus(file.Length, isComplete));
        }
    }

    public Task DrainWorkerAsync(CancellationToken cancellationToken)
    {
        standIn.IsDrainRequested = true;
        return Task.CompletedTask;
    }

    public Task<bool> UnregisterWorkerAsync(CancellationToken cancellationToken) => Task.FromResult(standIn.TryUnregisterWorker());

    public async ValueTask DisposeAsync()
    {
        await _shutdown.CancelAsync();
        _shutdown.Dispose();
    }

    private void ThrowIfUnreachable()
    {
        if (!IsReachable)
            throw new OrchestratorClientException("unreachable", "the test took the orchestrator away");
    }
}
