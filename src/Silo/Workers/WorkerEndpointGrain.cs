using Cavra.Actors.Application.Credentials;
using Cavra.Actors.Application.Hosts.Certificates;
using Cavra.Actors.Application.Operations;
using Cavra.Actors.Application.Undo;
using Cavra.Actors.Application.Workers;
using Cavra.Actors.Credentials;
using Cavra.Actors.Credentials.Leases;
using Cavra.Actors.Domain.Workers;
using Cavra.Actors.Identity;
using Cavra.Actors.Kubernetes;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;
using Cavra.Actors.Workers;
using Microsoft.Extensions.Logging;

namespace Cavra.Actors.Silo.Workers;

/// <summary>
/// Serves a worker that is connected to this silo's gateway. It is a stateless worker grain, so it is always activated on that silo and needs no
/// directory entry. All state belongs to the <see cref="WorkerConnection"/> and ends with it.
/// </summary>
[GrainType("workerendpoint"), StatelessWorker(1), Reentrant]
internal sealed partial class WorkerEndpointGrain(
    WorkerConnectionRegistry connections, CredentialLeaseService leases, LoginCertificateIssuer certifier, SessionFileTransferService files,
    SavedObjectService savedObjects, WorkerTimingOptions timing, RetiredKeyChecker retiredKeys,
    ILogger<WorkerEndpointGrain> log) : Grain, IWorkerEndpoint, IIncomingGrainCallFilter
{
    private const int MaxNotesBytes = 256 * 1024;
    private static readonly AsyncLocal<WorkerConnection?> Caller = new();
    private static readonly Refusal NotRegisteredRefusal = Refusal.Create(ApiError.WorkerNotRegistered, "The worker must register first.");

    /// <summary>Identifies the caller by its connection.</summary>
    public async Task Invoke(IIncomingGrainCallContext context)
    {
        // Clear the request context. It is untrusted caller input and would otherwise flow into calls to other grains, which trust it.
        RequestContext.Clear();
        Caller.Value = context.SourceId is { } source ? connections.FindConnection(source) : null;
        await context.Invoke();
    }

    public Task<EndpointReply<WorkerIntervals>> RegisterAsync(AgentRegistration registration) =>
        HandleWorkerCallAsync<WorkerIntervals>(WorkerRequestValidator.FindInvalidField(registration), async worker =>
        {
            if (worker.Identity.FindRegistrationRefusal(registration) is { } refusal) return new(default, refusal);
            var reply = await worker.Client.WorkerGrain.RegisterWorkerAsync(worker.Identity.ApplyToRegistration(registration));
            return new(new(timing.HeartbeatInterval, timing.OfflineTimeout, timing.FailoverGrace), reply.Refusal);
        });

    public Task<EndpointReply<HeartbeatReply>> SendHeartbeatAsync(AgentHeartbeat heartbeat) =>
        HandleWorkerCallAsync<HeartbeatReply>(WorkerRequestValidator.FindInvalidField(heartbeat), async worker =>
            new(await worker.Client.WorkerGrain.RecordHeartbeatAsync(heartbeat with { WorkerId = worker.Identity.Worker.Value })));

    public Task<EndpointReply<string>> OpenChannelAsync() => HandleWorkerCallAsync(null, worker => worker.OpenChannelAsync(), opensChannel: true);

    public Task<EndpointReply<bool>> SendFramesAsync(string channelId, byte[] frames) =>
        HandleChannelCallAsync(channelId, channel => channel.AcceptFramesAsync(frames));

    public Task<EndpointReply<byte[]>> ReceiveFramesAsync(string channelId, TimeSpan wait) =>
        HandleChannelCallAsync(channelId, channel => channel.PollFramesAsync(wait));

    public Task<EndpointReply<bool>> CloseChannelAsync(string channelId) => HandleWorkerCallAsync<bool>(null, async worker =>
    {
        if (worker.FindChannel(channelId) is { } channel) await channel.CloseAsync("closed by the worker");
        return new(true);
    });

    public Task<EndpointReply<byte[]>> LeaseCredentialsAsync(CredentialRun run) =>
        HandleWorkerCallAsync<byte[]>(WorkerRequestValidator.FindInvalidField(run), async worker =>
        {
            var (granted, refusal) = await leases.LeaseCredentialsAsync(worker.Identity.Worker, run, null);
            if (granted is null) return new(null, refusal);
            using (granted)
            using (var response = LeaseResponseSerializer.Serialize(granted))
                return new(response.WrittenMemory.ToArray());
        });

    public Task<EndpointReply<bool>> RecordLeaseEventsAsync(CredentialRun run, byte[] notes)
    {
        var parsed = ParseLeaseNotes(notes);
        var problem = parsed.IsDefault
            ? $"'notes' must be a list of at most {WorkerRequestValidator.MaxItems} valid lease status updates"
            : WorkerRequestValidator.FindInvalidField(run);
        return HandleWorkerCallAsync<bool>(problem, async worker =>
        {
            await leases.RecordLeaseUpdatesAsync(worker.Identity.Worker, run, parsed);
            return new(true);
        });
    }

    public Task<EndpointReply<ImmutableArray<string>>> CertifyLoginAsync(LoginRequest request) =>
        HandleWorkerCallAsync<ImmutableArray<string>>(WorkerRequestValidator.FindInvalidField(request), async worker =>
        {
            var (lines, refusal) = await certifier.IssueCertificatesAsync(
                worker.Identity.Worker, new(request.Run, request.Host, request.Login, request.Nonce, request.PublicKey, request.Call));
            return new(lines, refusal);
        });

    public Task<EndpointReply<byte[]>> LoadFileAsync(SessionId session, string sha256) =>
        HandleWorkerCallAsync<byte[]>(
            sha256 is not null && InputFile.IsValidDigest(sha256) ? null : "sha256 must be a SHA-256 digest in lowercase hex", async worker =>
                await files.LoadInputFileAsync(worker.Client, session, sha256!, worker.Closed) is { } content
                    ? new(content)
                    : new(null, Refusal.Create(ApiError.NotFound, "The run is not assigned to this worker, or the file was not found.")));

    public Task<EndpointReply<(long Bytes, string Limit)>> GetArtifactSizeLimitAsync(SessionId session) =>
        HandleWorkerCallAsync<(long Bytes, string Limit)>(null, async worker =>
        {
            var (bytes, limit, refusal) = await files.GetAvailableArtifactSpaceAsync(worker.Client, session, worker.Closed);
            return new((bytes, limit), refusal);
        });

    public Task<EndpointReply<(long Stored, bool IsWhole)>> StoreArtifactChunkAsync(SessionId session, KeptFileChunk chunk) =>
        HandleWorkerCallAsync<(long Stored, bool IsWhole)>(WorkerRequestValidator.FindInvalidField(chunk), async worker =>
        {
            var (progress, refusal) = await files.StoreArtifactChunkAsync(worker.Client, session, chunk, worker.Closed);
            return new((progress?.StoredBytes ?? 0, progress?.IsComplete ?? false), refusal);
        });

    public Task<EndpointReply<SavedObject?>> AccessSavedObjectAsync(SavedObjectRequest request) =>
        HandleWorkerCallAsync<SavedObject?>(WorkerRequestValidator.FindInvalidField(request), async worker =>
        {
            var (found, refusal) = await savedObjects.HandleRequestAsync(worker.Identity.Worker, request, worker.Closed);
            return new(found, refusal);
        });

    public Task<EndpointReply<bool>> DrainAsync() =>
        HandleWorkerCallAsync<bool>(null, async worker => await worker.Client.WorkerGrain.GetWorkerViewAsync() is null
            ? new(false, NotRegisteredRefusal)
            : new(true, (await worker.Client.WorkerGrain.DrainAsync(worker.Identity.Actor, "requested by the worker")).Refusal));

    public Task<EndpointReply<bool>> UnregisterAsync() => HandleWorkerCallAsync<bool>(null, async worker =>
    {
        var refusal = await worker.Client.WorkerGrain.GetWorkerViewAsync() is null
            ? null
            : (await worker.Client.WorkerGrain.UnregisterAsync()).Refusal;
        if (refusal is null || refusal.Code == ApiError.WorkerNotRegistered) return new(true);
        return refusal.Code == ApiError.WorkerHasSessions ? new(false) : new(false, refusal);
    });

    private static ImmutableArray<LeaseNote> ParseLeaseNotes(byte[]? json)
    {
        if (json is not { Length: <= MaxNotesBytes }) return default;
        try
        {
            var notes = JsonSerializer.Deserialize<ImmutableArray<LeaseNote>>(json, WireJson.Options);
            return notes is { IsDefault: false, Length: <= WorkerRequestValidator.MaxItems } && notes.All(WorkerRequestValidator.IsValidLeaseUpdate)
                ? notes
                : default;
        }
        catch (JsonException)
        {
            return default;
        }
    }

    private Task<EndpointReply<T>> HandleChannelCallAsync<T>(string channelId, Func<GatewayChannel, Task<EndpointReply<T>>> handler) =>
        HandleWorkerCallAsync(null, async worker => worker.FindChannel(channelId) is { } channel
            ? await handler(channel)
            : new(default, GatewayChannel.UnknownChannelRefusal));

    private async Task<EndpointReply<T>> HandleWorkerCallAsync<T>(
        string? invalidField, Func<WorkerConnection, Task<EndpointReply<T>>> handler, bool opensChannel = false)
    {
        if (Caller.Value is not { } worker)
            return new(default, Refusal.Create(ApiError.Unreachable, "The call did not come from a worker that is connected to this silo."));
        if (this.GetPrimaryKeyString() != worker.Identity.Worker.Value)
            return new(default, Refusal.Create(ApiError.WorkerMismatch, $"The certificate belongs to worker '{worker.Identity.Worker}'."));
        if (invalidField is not null) return new(default, Refusal.Create(ApiError.ValidationFailed, invalidField));
        try
        {
            if (await retiredKeys.FindRefusalAsync(worker.Identity, opensChannel) is { } refusal) return new(default, refusal);
            // A channel outlives the call and creates an observer reference, which Orleans does not allow on a grain's scheduler.
            return await Task.Run(() => handler(worker), CancellationToken.None);
        }
        catch (Exception e) when (TransientErrorDetector.IsTransient(e) || e is OperationCanceledException)
        {
            LogUnavailable(worker.Identity.Worker.Value, e.Message);
            return new(default, Refusal.Create(ApiError.Unavailable, "The database or another silo is unavailable. Try again."));
        }
        catch (Exception e)
        {
            LogCallFailed(e, worker.Identity.Worker.Value);
            return new(default, Refusal.Create(ApiError.InternalError, "The call failed. See the silo's log for details."));
        }
    }

    [LoggerMessage(9300, LogLevel.Warning, "A call from worker {WorkerId} could not be processed: {Problem}")]
    private partial void LogUnavailable(string workerId, string problem);

    [LoggerMessage(9301, LogLevel.Error, "A call from worker {WorkerId} failed")]
    private partial void LogCallFailed(Exception error, string workerId);
}
