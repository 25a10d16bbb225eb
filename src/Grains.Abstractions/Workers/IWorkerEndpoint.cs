using Cavra.Actors.Credentials;
using Cavra.Actors.Hosts;
using Cavra.Actors.Identity;
using Cavra.Actors.Kubernetes;
using Cavra.Actors.Wire;
using Orleans.CodeGeneration;

namespace Cavra.Actors.Workers;

/// <summary>
/// The only grain that a worker agent calls as a grain client (ADR 13). The key is the worker's name. The silo takes the name, the tenant and
/// the key digest from the certificate of the connection, never from an argument.
/// </summary>
/// <remarks>Frames travel as JSON lines, as on the WebSocket, so both transports share one parser and one set of limits.</remarks>
[Alias("cavra.IWorkerEndpoint"), Version(1)]
public interface IWorkerEndpoint : IGrainWithStringKey
{
    /// <summary>Registers the worker or updates its registration.</summary>
    [Alias("Register")]
    Task<EndpointReply<WorkerIntervals>> RegisterAsync(AgentRegistration registration);

    /// <summary>Sends a heartbeat. A null state in the reply means that the worker is not registered.</summary>
    [Alias("SendHeartbeat")]
    Task<EndpointReply<HeartbeatReply>> SendHeartbeatAsync(AgentHeartbeat heartbeat);

    /// <summary>Opens a channel, which replaces any other channel of the worker, and returns its id.</summary>
    [Alias("OpenChannel")]
    Task<EndpointReply<string>> OpenChannelAsync();

    /// <summary>Reports frames. Waits while too many earlier frames are not stored yet.</summary>
    [Alias("SendFrames"), ResponseTimeout("00:02:00")]
    Task<EndpointReply<bool>> SendFramesAsync(string channelId, byte[] frames);

    /// <summary>Returns the next frames, or none after <paramref name="wait"/>. The call also serves as the channel's ping.</summary>
    [Alias("ReceiveFrames"), ResponseTimeout("00:10:00")]
    Task<EndpointReply<byte[]>> ReceiveFramesAsync(string channelId, TimeSpan wait);

    /// <summary>Closes a channel. Idempotent.</summary>
    [Alias("CloseChannel")]
    Task<EndpointReply<bool>> CloseChannelAsync(string channelId);

    /// <summary>Returns the credentials of a step, once, as the JSON that the worker port sends.</summary>
    [Alias("LeaseCredentials")]
    Task<EndpointReply<byte[]>> LeaseCredentialsAsync(CredentialRun run);

    /// <summary>Records what happened to leases. <paramref name="notes"/> is a JSON array of <see cref="LeaseNote"/>. Idempotent.</summary>
    [Alias("NoteLeases")]
    Task<EndpointReply<bool>> RecordLeaseEventsAsync(CredentialRun run, byte[] notes);

    /// <summary>Signs SSH certificates for one login of a step.</summary>
    [Alias("CertifyLogin")]
    Task<EndpointReply<ImmutableArray<string>>> CertifyLoginAsync(LoginRequest request);

    /// <summary>Returns an input file of a run that is assigned to this worker.</summary>
    [Alias("LoadFile"), ResponseTimeout("00:02:00")]
    Task<EndpointReply<byte[]>> LoadFileAsync(SessionId session, string sha256);

    /// <summary>Returns the maximum size of the run's next artifact and the name of the setting that limits it.</summary>
    [Alias("GetKeptFileRoom")]
    Task<EndpointReply<(long Bytes, string Limit)>> GetArtifactSizeLimitAsync(SessionId session);

    /// <summary>Stores a chunk of an artifact. The last call reads the whole file again to verify its digest. Idempotent.</summary>
    [Alias("KeepFile"), ResponseTimeout("02:00:00")]
    Task<EndpointReply<(long Stored, bool IsWhole)>> StoreArtifactChunkAsync(SessionId session, KeptFileChunk chunk);

    /// <summary>Saves, loads or removes an object for a step's automatic rollback. Idempotent.</summary>
    [Alias("SavedObject"), ResponseTimeout("00:02:00")]
    Task<EndpointReply<SavedObject?>> AccessSavedObjectAsync(SavedObjectRequest request);

    /// <summary>Stops the assignment of new runs to this worker.</summary>
    [Alias("Drain")]
    Task<EndpointReply<bool>> DrainAsync();

    /// <summary>Unregisters the worker. Returns false while it still holds runs.</summary>
    [Alias("Unregister")]
    Task<EndpointReply<bool>> UnregisterAsync();
}

/// <summary>The result of a call to <see cref="IWorkerEndpoint"/>.</summary>
/// <param name="Value">The result, if the call was not refused.</param>
/// <param name="Refusal">Why the call was refused, with the code that the worker port uses.</param>
[GenerateSerializer, Alias("cavra.endpoint-reply`1"), Immutable]
public sealed record EndpointReply<T>(T? Value, Refusal? Refusal = null)
{
    /// <summary>Omits the value, which may hold credentials.</summary>
    public override string ToString() => Refusal?.Code ?? "ok";
}

/// <summary>The timing that a worker must follow.</summary>
/// <param name="Heartbeat">The interval between heartbeats.</param>
/// <param name="OfflineAfter">The silence after which the worker is offline.</param>
/// <param name="FailoverGrace">The time after a lost channel until its runs may move to another worker.</param>
[GenerateSerializer, Alias("cavra.worker-intervals"), Immutable]
public sealed record WorkerIntervals(TimeSpan Heartbeat, TimeSpan OfflineAfter, TimeSpan FailoverGrace);

/// <summary>A <see cref="CertificateRequest"/> in the form that Orleans serializes. The members have the same meaning.</summary>
[GenerateSerializer, Alias("cavra.login-request"), Immutable]
public sealed record LoginRequest(CredentialRun Run, string Host, string Login, string Nonce, string PublicKey, CertifiedCall Call);
