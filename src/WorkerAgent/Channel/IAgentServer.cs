using Cavra.Actors.Credentials;
using Cavra.Actors.Credentials.Leases;
using Cavra.Actors.Hosts;
using Cavra.Actors.Identity;
using Cavra.Actors.Queries;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;
using Cavra.Actors.Workers;
using Cavra.Actors.Workers.Channel;

namespace Cavra.Actors.WorkerAgent.Channel;

/// <summary>
/// The orchestrator as the agent sees it: the agent port over mTLS, or the host that the agent runs in. Calls fail with
/// <see cref="AgentServerException"/>; the agent tries again.
/// </summary>
public interface IAgentServer : IAsyncDisposable
{
    /// <summary>How frames travel, for messages to people.</summary>
    string Description { get; }

    /// <summary>Registers, or updates what is registered.</summary>
    Task<AgentTiming> Register(AgentRegistration registration, CancellationToken cancellationToken);

    /// <summary>A sign of life. A null state in the answer means that the worker is not registered.</summary>
    Task<HeartbeatReply> Heartbeat(AgentHeartbeat heartbeat, CancellationToken cancellationToken);

    /// <summary>Opens the channel.</summary>
    Task<IAgentLink> Connect(CancellationToken cancellationToken);

    /// <summary>The credentials of a run that this worker is about to start; handed out once. The caller disposes of them.</summary>
    Task<GrantedLeases> LeaseCredentials(CredentialRun run, CancellationToken cancellationToken);

    /// <summary>Tells what became of the run's leases. A repeat does no harm.</summary>
    Task NoteLeases(CredentialRun run, ImmutableArray<LeaseNote> notes, CancellationToken cancellationToken);

    /// <summary>Certificates for a login of a run that is out at this worker, the newest SSH CA's first.</summary>
    Task<ImmutableArray<string>> CertifyLogin(CertificateRequest request, CancellationToken cancellationToken);

    /// <summary>An input file of a session that this worker has, by its SHA-256.</summary>
    Task<byte[]> LoadFile(SessionId session, string sha256, CancellationToken cancellationToken);

    /// <summary>How many bytes the next file may have that a step of this session keeps.</summary>
    Task<KeptFileRoom> RoomForFiles(SessionId session, CancellationToken cancellationToken);

    /// <summary>Brings a piece of such a file; the answer says what comes next. A repeat does no harm.</summary>
    Task<KeptFileStand> KeepFile(SessionId session, KeptFilePiece piece, CancellationToken cancellationToken);

    /// <summary>No new work from now on.</summary>
    Task Drain(CancellationToken cancellationToken);

    /// <summary>Leaves. False while the orchestrator still counts sessions on this worker.</summary>
    Task<bool> Unregister(CancellationToken cancellationToken);
}

/// <summary>Room for a file.</summary>
/// <param name="Bytes">Most bytes.</param>
/// <param name="Limit">The setting of the orchestrator that says so.</param>
public sealed record KeptFileRoom(long Bytes, string Limit);

/// <summary>A piece of a file that a step keeps.</summary>
/// <param name="Sha256">Digest of the whole file.</param>
/// <param name="Size">Its bytes.</param>
/// <param name="Offset">Where the piece begins.</param>
/// <param name="Content">At most <see cref="KeptFile.PieceBytes"/>. Empty: announces the file or, when all is there, ends it.</param>
public sealed record KeptFilePiece(string Sha256, long Size, long Offset, ReadOnlyMemory<byte> Content);

/// <summary>An open channel: ordered both ways, lost as a whole.</summary>
public interface IAgentLink : IAsyncDisposable
{
    /// <summary>Sends frames in order. A link that cannot take them throws and is lost.</summary>
    ValueTask Send(IReadOnlyList<AgentFrame> frames, CancellationToken cancellationToken);

    /// <summary>The next frames; empty when the channel has ended.</summary>
    ValueTask<ImmutableArray<AgentFrame>> Receive(CancellationToken cancellationToken);
}

/// <summary>What the orchestrator says at registration about time.</summary>
/// <param name="Heartbeat">Between two heartbeats (default 15 s).</param>
/// <param name="OfflineAfter">Without a heartbeat for this long the worker counts as gone (default 45 s).</param>
/// <param name="FailoverGrace">How soon after a lost channel its sessions may be given to others (5 s); null when the orchestrator does not
/// say.</param>
public sealed record AgentTiming(TimeSpan Heartbeat, TimeSpan OfflineAfter, TimeSpan? FailoverGrace = null)
{
    /// <summary>
    /// How long an answer of the orchestrator lets the worker start things. No longer than the soonest failover: a worker that was frozen while its
    /// sessions went to others must not start what lay in its socket, as a rollback may have passed meanwhile.
    /// </summary>
    public TimeSpan Lease => FailoverGrace is { } grace && grace < OfflineAfter ? grace : OfflineAfter;

    /// <summary>A heartbeat each 15 s, offline after 45 s.</summary>
    public static AgentTiming Default { get; } = new(TimeSpan.FromSeconds(15), TimeSpan.FromSeconds(45));
}

/// <summary>The orchestrator could not be reached or said no.</summary>
public sealed class AgentServerException : Exception
{
    /// <summary>Makes one.</summary>
    /// <param name="code">The answer's code, or <c>unreachable</c>.</param>
    /// <param name="message">What to tell the operator.</param>
    /// <param name="cause">What failed below.</param>
    public AgentServerException(string code, string message, Exception? cause = null)
        : base(message, cause) => Code = code;

    /// <summary>The answer's code, or <c>unreachable</c>.</summary>
    public string Code { get; }

    /// <summary>Whether trying again is of no use without a person: a certificate that is refused, a name that is not its own.</summary>
    public bool IsFinal => ApiError.IsAnyOf(
        Code, ApiError.WorkerMismatch, ApiError.Unauthorized, ApiError.Forbidden, ApiError.ValidationFailed, ApiError.MalformedBody);
}
