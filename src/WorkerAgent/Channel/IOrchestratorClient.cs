using Cavra.Actors.Credentials;
using Cavra.Actors.Credentials.Leases;
using Cavra.Actors.Hosts;
using Cavra.Actors.Identity;
using Cavra.Actors.Kubernetes;
using Cavra.Actors.Queries;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;
using Cavra.Actors.Workers;
using Cavra.Actors.Workers.Channel;

namespace Cavra.Actors.WorkerAgent.Channel;

/// <summary>
/// The worker's client for the orchestrator, reached either over the mTLS worker port or in the same process. Failed calls throw
/// <see cref="OrchestratorClientException"/>, and the worker retries them.
/// </summary>
public interface IOrchestratorClient : IAsyncDisposable
{
    /// <summary>A description of the transport, for logs and error messages.</summary>
    string Description { get; }

    /// <summary>Registers the worker or updates its registration.</summary>
    Task<WorkerTimingSettings> RegisterWorkerAsync(AgentRegistration registration, CancellationToken cancellationToken);

    /// <summary>Sends a heartbeat. A null state in the reply means that the worker is not registered.</summary>
    Task<HeartbeatReply> SendHeartbeatAsync(AgentHeartbeat heartbeat, CancellationToken cancellationToken);

    /// <summary>Opens the channel that carries frames between the worker and the orchestrator.</summary>
    Task<IWorkerLink> OpenChannelAsync(CancellationToken cancellationToken);

    /// <summary>
    /// Leases the credentials for a step execution that this worker is about to start. They are issued only once, and the caller must
    /// dispose them.
    /// </summary>
    Task<GrantedLeaseCollection> LeaseCredentialsAsync(CredentialRun run, CancellationToken cancellationToken);

    /// <summary>Reports the outcome of a step execution's credential leases. Idempotent.</summary>
    Task ReportLeaseOutcomesAsync(CredentialRun run, ImmutableArray<LeaseNote> notes, CancellationToken cancellationToken);

    /// <summary>
    /// Requests SSH certificates for a login by a step execution dispatched to this worker. The certificate from the newest SSH CA comes
    /// first.
    /// </summary>
    Task<ImmutableArray<string>> RequestSshCertificatesAsync(CertificateRequest request, CancellationToken cancellationToken);

    /// <summary>Returns the maximum size of the next artifact that a step of this session may upload.</summary>
    Task<KeptFileRoom> GetArtifactQuotaAsync(SessionId session, CancellationToken cancellationToken);

    /// <summary>Uploads one chunk of an artifact. The response indicates where to continue. Idempotent.</summary>
    Task<ArtifactUploadStatus> UploadArtifactChunkAsync(SessionId session, ArtifactUploadChunk piece, CancellationToken cancellationToken);

    /// <summary>Saves, loads or removes an object for a step's automatic rollback. Only a load returns an object. Idempotent.</summary>
    Task<SavedObject?> AccessSavedObjectAsync(SavedObjectRequest request, CancellationToken cancellationToken);

    /// <summary>Tells the orchestrator to stop assigning new work to this worker.</summary>
    Task DrainWorkerAsync(CancellationToken cancellationToken);

    /// <summary>Unregisters the worker. Returns false while the orchestrator still has sessions assigned to it.</summary>
    Task<bool> UnregisterWorkerAsync(CancellationToken cancellationToken);
}

/// <summary>The storage quota available for the next artifact.</summary>
/// <param name="Bytes">The maximum file size in bytes.</param>
/// <param name="Limit">The name of the orchestrator setting that imposes the limit.</param>
public sealed record KeptFileRoom(long Bytes, string Limit);

/// <summary>One chunk of an artifact upload.</summary>
/// <param name="Sha256">The digest of the whole file.</param>
/// <param name="Size">The size of the whole file in bytes.</param>
/// <param name="Offset">The position of this chunk in the file.</param>
/// <param name="Content">
/// At most <see cref="KeptFile.ChunkBytes"/> bytes. An empty chunk starts the upload or, after all data is sent, completes it.
/// </param>
public sealed record ArtifactUploadChunk(string Sha256, long Size, long Offset, ReadOnlyMemory<byte> Content);

/// <summary>
/// An open channel between a worker and the orchestrator. Frames are ordered in both directions, and any failure closes the whole channel.
/// </summary>
public interface IWorkerLink : IAsyncDisposable
{
    /// <summary>Sends frames in order. If sending fails, the method throws and the link can no longer be used.</summary>
    ValueTask SendFramesAsync(IReadOnlyList<AgentFrame> frames, CancellationToken cancellationToken);

    /// <summary>Waits for the next frames. Returns an empty array when the channel has closed.</summary>
    ValueTask<ImmutableArray<AgentFrame>> ReceiveFramesAsync(CancellationToken cancellationToken);
}

/// <summary>The timing settings that the orchestrator returns when a worker registers.</summary>
/// <param name="HeartbeatInterval">The interval between heartbeats (default 15 s).</param>
/// <param name="OfflineAfter">The time without a heartbeat after which the worker is considered offline (default 45 s).</param>
/// <param name="FailoverGrace">
/// The minimum time after a lost channel before the worker's sessions may be reassigned (5 s), or null if the orchestrator does not specify
/// it.
/// </param>
public sealed record WorkerTimingSettings(TimeSpan HeartbeatInterval, TimeSpan OfflineAfter, TimeSpan? FailoverGrace = null)
{
    /// <summary>
    /// How long a heartbeat reply permits the worker to start work. It never exceeds the earliest failover: a worker that was frozen while
    /// its sessions were reassigned must not start commands buffered in its socket, because a rollback may have run since.
    /// </summary>
    public TimeSpan LeaseDuration => FailoverGrace is { } grace && grace < OfflineAfter ? grace : OfflineAfter;

    /// <summary>The default settings: a heartbeat every 15 s, and offline after 45 s.</summary>
    public static WorkerTimingSettings Default { get; } = new(TimeSpan.FromSeconds(15), TimeSpan.FromSeconds(45));
}

/// <summary>Thrown when the orchestrator is unreachable or rejects a request.</summary>
public sealed class OrchestratorClientException : Exception
{
    /// <summary>Creates the exception.</summary>
    /// <param name="code">The error code from the response, or <c>unreachable</c>.</param>
    /// <param name="message">The message to show to the operator.</param>
    public OrchestratorClientException(string code, string message, Exception? innerException = null)
        : base(message, innerException) => Code = code;

    /// <summary>The error code from the response, or <c>unreachable</c>.</summary>
    public string Code { get; }

    /// <summary>
    /// Whether retrying is pointless until an operator intervenes, for example after a rejected certificate or a mismatched worker name.
    /// </summary>
    public bool IsPermanent => ApiError.IsAnyOf(
        Code, ApiError.WorkerMismatch, ApiError.Unauthorized, ApiError.Forbidden, ApiError.ValidationFailed, ApiError.MalformedBody);
}
