using System.Threading.Channels;
using Cavra.Actors.Credentials;
using Cavra.Actors.Credentials.Leases;
using Cavra.Actors.Hosts;
using Cavra.Actors.Identity;
using Cavra.Actors.Policy;
using Cavra.Actors.Queries;
using Cavra.Actors.Runbooks.Digests;
using Cavra.Actors.Sessions;
using Cavra.Actors.WorkerAgent.Channel;
using Cavra.Actors.Workers;
using Cavra.Actors.Workers.Channel;

namespace Cavra.Actors.WorkerAgent.Tests.Channel;

/// <summary>A scriptable orchestrator that implements the worker protocol. Acknowledges every frame unless the test turns that off.</summary>
internal sealed class StandIn
{
    internal static readonly TimeSpan Generous = TimeSpan.FromSeconds(30);
    private readonly Channel<AgentFrame> _received = System.Threading.Channels.Channel.CreateUnbounded<AgentFrame>();
    private readonly Lock _lock = new();
    private readonly List<AgentFrame> _all = [];
    private TaskCompletionSource<IWorkerLink> _connected = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private int _messages;

    internal bool Acknowledges { get; set; } = true;

    internal bool AcknowledgesOutput { get; set; } = true;

    internal ImmutableArray<AssignmentId> Revoked { get; set; } = [];

    /// <summary>The <c>may_start</c> value of heartbeat replies, which allows the worker to start steps.</summary>
    internal bool MayStart { get; set; } = true;

    internal AgentRegistration? Registration { get; private set; }

    internal int Registrations { get; private set; }

    internal bool Knows { get; set; } = true;

    /// <summary>The failover grace period returned at registration. Null simulates an older orchestrator, which omits the value.</summary>
    internal TimeSpan? FailoverGrace { get; set; }

    internal bool Drained { get; set; }

    /// <summary>The input files that the worker can download, keyed by SHA-256 digest.</summary>
    internal Dictionary<string, byte[]> Files { get; } = [];

    /// <summary>The artifacts that steps uploaded, keyed by SHA-256 digest.</summary>
    internal System.Collections.Concurrent.ConcurrentDictionary<string, MemoryStream> Kept { get; } = [];

    internal long KeptRoom { get; set; } = 1L << 30;

    /// <summary>The number of upcoming artifact chunks that are stored but whose response is lost.</summary>
    internal int LostAnswers { get; set; }

    /// <summary>Runs when the worker requests the artifact quota, which is after it lists the artifacts and before it copies them.</summary>
    internal Action? AfterListing { get; set; }

    internal TaskCompletionSource Unregistered { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>The assignments that were sent to the worker and have not been cancelled.</summary>
    private readonly HashSet<AssignmentId> _assigned = [];

    /// <summary>Whether the worker may unregister while it still has assignments, as when its sessions are waiting for approval.</summary>
    internal bool LetsGo { get; set; }

    internal Channel<AgentHeartbeat> Heartbeats { get; } = System.Threading.Channels.Channel.CreateUnbounded<AgentHeartbeat>();

    /// <summary>Every frame received so far, including duplicates.</summary>
    internal IReadOnlyList<AgentFrame> All
    {
        get
        {
            lock (_lock)
                return [.. _all];
        }
    }

    /// <summary>Returns the credential leases for a step execution. By default, rejects the request.</summary>
    internal Func<CredentialRun, GrantedLeaseCollection> Grants { get; set; } =
        run => throw new OrchestratorClientException("stale_assignment", $"no credentials for step {run.StepNumber}");

    /// <summary>The lease updates that the worker reported, in order of arrival.</summary>
    internal Channel<LeaseNote> Notes { get; } = System.Threading.Channels.Channel.CreateUnbounded<LeaseNote>();

    /// <summary>Runs before a lease update is recorded.</summary>
    internal Action<LeaseNote> OnNote { get; set; } = _ => { };

    internal WorkerTimingSettings Register(AgentRegistration registration)
    {
        Registration = registration;
        Registrations++;
        Knows = true;
        return new WorkerTimingSettings(TimeSpan.FromMilliseconds(300), TimeSpan.FromSeconds(45), FailoverGrace);
    }

    internal bool Unregister()
    {
        lock (_lock)
            if (_assigned.Count > 0 && !LetsGo)
                return false;
        Unregistered.TrySetResult();
        return true;
    }

    internal HeartbeatReply Heartbeat(AgentHeartbeat heartbeat)
    {
        Heartbeats.Writer.TryWrite(heartbeat);
        return new HeartbeatReply(Knows ? WorkerState.Idle : null, Revoked, MayStart);
    }

    internal Task<GrantedLeaseCollection> LeaseCredentials(CredentialRun run) => Task.FromResult(Grants(run));

    internal Task NoteLeases(CredentialRun run, ImmutableArray<LeaseNote> notes)
    {
        notes.ShouldAllBe(note => note.LeaseId.StartsWith(run.AssignmentId.Value));
        foreach (var note in notes)
        {
            OnNote(note);
            Notes.Writer.TryWrite(note);
        }

        return Task.CompletedTask;
    }

    /// <summary>Waits for the next lease update of the given kind, and discards earlier updates.</summary>
    internal async Task<LeaseNote> NextNote(LeaseChange news)
    {
        using var limit = new CancellationTokenSource(Generous);
        while (true)
            if (await Notes.Reader.ReadAsync(limit.Token) is var note && note.News == news)
                return note;
    }

    /// <summary>Handles the frames of one channel until the channel closes.</summary>
    internal async Task Serve(IWorkerLink link, CancellationToken cancellationToken)
    {
        _connected.TrySetResult(link);
        while (await link.ReceiveFramesAsync(cancellationToken) is { IsEmpty: false } frames)
            foreach (var frame in frames)
                await Take(link, frame, cancellationToken);
    }

    internal Task<IWorkerLink> Connected() => _connected.Task.WaitAsync(Generous);

    /// <summary>Closes the channel. The next call to <see cref="Connected"/> waits for a new channel.</summary>
    internal async Task Cut()
    {
        var link = await Connected();
        _connected = new TaskCompletionSource<IWorkerLink>(TaskCreationOptions.RunContinuationsAsynchronously);
        await link.DisposeAsync();
    }

    internal async Task Send(AgentFrame frame)
    {
        lock (_lock)
        {
            if (frame is AssignFrame assign)
                _assigned.Add(assign.AssignmentId);
            else if (frame is CancelFrame { StepNumber: null } cancel)
                _assigned.Remove(cancel.AssignmentId);
        }

        await (await Connected()).SendFramesAsync(
            [frame with { MessageId = frame.MessageId ?? $"down-{Interlocked.Increment(ref _messages)}" }],
            CancellationToken.None
        );
    }

    /// <summary>Waits for the next frame of the given type, and discards earlier frames.</summary>
    internal async Task<T> Next<T>()
        where T : AgentFrame
    {
        using var limit = new CancellationTokenSource(Generous);
        while (true)
            if (await _received.Reader.ReadAsync(limit.Token) is T wanted)
                return wanted;
    }

    internal async Task<PreflightFrame> Assign(AssignFrame frame)
    {
        await Send(frame);
        (await Next<AssignmentAckFrame>()).Accepted.ShouldBeTrue();
        return await Next<PreflightFrame>();
    }

    /// <summary>Returns the output of a command as the orchestrator would store it: in sequence order, without duplicates.</summary>
    internal string Output(CommandFrame command) => string.Concat(All.OfType<StepOutputFrame>()
        .Where(frame => frame.AssignmentId == command.AssignmentId && frame.StepNumber == command.StepNumber && frame.Attempt == command.Attempt)
        .DistinctBy(frame => frame.StreamSeq).OrderBy(frame => frame.StreamSeq).Select(frame => frame.Data));

    private async Task Take(IWorkerLink link, AgentFrame frame, CancellationToken cancellationToken)
    {
        lock (_lock)
        {
            _all.Add(frame);
            if (frame is AssignmentAckFrame { Accepted: false } refused)
                _assigned.Remove(refused.AssignmentId);
        }

        _received.Writer.TryWrite(frame);
        AgentFrame? answer = frame switch
        {
            StepOutputFrame output when AcknowledgesOutput && Acknowledges => new OutputAckFrame
            {
                SessionId = output.SessionId,
                StepNumber = output.StepNumber,
                StreamSeq = output.StreamSeq,
                Attempt = output.Attempt,
                IsRollback = output.IsRollback,
            },
            StepOutputFrame or AckFrame => null,
            _ when Acknowledges => new AckFrame { MessageId = frame.MessageId },
            _ => null,
        };
        if (answer is not null)
            await link.SendFramesAsync([answer], cancellationToken);
    }

    internal static AssignFrame Assignment(int session, params PlannedStep[] steps) => new()
    {
        SessionId = new SessionId(session),
        AssignmentId = AssignmentId.ForSession(new SessionId(session), 1),
        Attempt = 1,
        TenantId = new TenantId("demo"),
        TicketId = "INC-1",
        EnvironmentProfile = EnvironmentProfile.DevFlex,
        WorkerRequirements = new WorkerRequirements(),
        SandboxProfile = "dev-flex",
        RunbookSteps = [.. steps.Select(Sealed)],
        RunbookId = "rb-test",
        RunbookVersion = 1,
        RunbookDigest = "rd",
        PlanDigest = "plan-" + session,
    };

    internal static PlannedStep Step(int number, string script) => new()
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
    private static PlannedStep Sealed(PlannedStep step)
    {
        var origin = new StepOrigin("rb-test", 1, "rd", EnvironmentProfile.DevFlex);
        return step with { Digest = StepDigest.ComputeForStep(step, origin), RollbackDigest = StepDigest.ComputeForRollback(step, origin) };
    }

    internal static CommandFrame Command(AssignFrame assignment, int step, int attempt = 1) => new()
    {
        SessionId = assignment.SessionId,
        AssignmentId = assignment.AssignmentId,
        StepNumber = step,
        Attempt = attempt,
        Command = assignment.RunbookSteps[step - 1].Command,
        Args = new StepArgs(60, "/work", true),
        Digest = assignment.RunbookSteps[step - 1].Digest,
        TimeoutS = 60,
        IdempotencyKey = $"{assignment.AssignmentId}-{step}-{attempt}",
    };

    internal static CancelFrame Cancel(AssignFrame assignment, string reason = "cancelled_by_operator") =>
        new() { SessionId = assignment.SessionId, AssignmentId = assignment.AssignmentId, Reason = reason };
}

/// <summary>Connects a worker to the orchestrator stand-in in memory, without a network.</summary>
internal sealed class InMemoryServer(StandIn standIn) : IOrchestratorClient
{
    private readonly CancellationTokenSource _over = new();

    public string Description => "a stand-in";

    public bool Reachable { get; set; } = true;

    public Task<WorkerTimingSettings> RegisterWorkerAsync(AgentRegistration registration, CancellationToken cancellationToken)
    {
        ThrowIfAway();
        return Task.FromResult(standIn.Register(registration));
    }

    public Task<HeartbeatReply> SendHeartbeatAsync(AgentHeartbeat heartbeat, CancellationToken cancellationToken)
    {
        ThrowIfAway();
        return Task.FromResult(standIn.Heartbeat(heartbeat));
    }

    public Task<IWorkerLink> OpenChannelAsync(CancellationToken cancellationToken)
    {
        ThrowIfAway();
        var (agent, host) = InMemoryWorkerLink.CreatePair();
        _ = standIn.Serve(host, _over.Token);
        return Task.FromResult<IWorkerLink>(agent);
    }

    public Task<GrantedLeaseCollection> LeaseCredentialsAsync(CredentialRun run, CancellationToken cancellationToken)
    {
        ThrowIfAway();
        return standIn.LeaseCredentials(run);
    }

    public Task ReportLeaseOutcomesAsync(CredentialRun run, ImmutableArray<LeaseNote> notes, CancellationToken cancellationToken)
    {
        ThrowIfAway();
        return standIn.NoteLeases(run, notes);
    }

    public Task<ImmutableArray<string>> RequestSshCertificatesAsync(CertificateRequest request, CancellationToken cancellationToken) =>
        throw new OrchestratorClientException("not_found", "no host takes certificates here");

    public Task<byte[]> DownloadInputFileAsync(SessionId session, string sha256, CancellationToken cancellationToken)
    {
        ThrowIfAway();
        return standIn.Files.TryGetValue(sha256, out var content)
            ? Task.FromResult(content)
            : throw new OrchestratorClientException("not_found", "no such file");
    }

    public Task<KeptFileRoom> GetArtifactQuotaAsync(SessionId session, CancellationToken cancellationToken)
    {
        ThrowIfAway();
        standIn.AfterListing?.Invoke();
        return Task.FromResult(new KeptFileRoom(standIn.KeptRoom, "CAVRA_KEPT_FILES__FILE"));
    }

    public Task<ArtifactUploadStatus> UploadArtifactChunkAsync(SessionId session, ArtifactUploadChunk piece, CancellationToken cancellationToken)
    {
        ThrowIfAway();
        var file = standIn.Kept.GetOrAdd(piece.Sha256, _ => new MemoryStream());
        lock (file)
        {
            if (piece.Offset == file.Length) file.Write(piece.Content.Span);
            if (!piece.Content.IsEmpty && standIn.LostAnswers-- > 0) throw new OrchestratorClientException("unreachable", "the answer was lost");
            var isWhole = piece.Content.IsEmpty && file.Length == piece.Size;
            return isWhole && Convert.ToHexStringLower(System.Security.Cryptography.SHA256.HashData(file.ToArray())) != piece.Sha256
                ? throw new OrchestratorClientException("digest_mismatch", "another content")
                : Task.FromResult(new ArtifactUploadStatus(file.Length, isWhole));
        }
    }

    public Task DrainWorkerAsync(CancellationToken cancellationToken)
    {
        standIn.Drained = true;
        return Task.CompletedTask;
    }

    public Task<bool> UnregisterWorkerAsync(CancellationToken cancellationToken) => Task.FromResult(standIn.Unregister());

    public async ValueTask DisposeAsync()
    {
        await _over.CancelAsync();
        _over.Dispose();
    }

    private void ThrowIfAway()
    {
        if (!Reachable)
            throw new OrchestratorClientException("unreachable", "the test took the orchestrator away");
    }
}
