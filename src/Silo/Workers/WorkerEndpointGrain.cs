using Cavra.Actors.Application.Credentials;
using Cavra.Actors.Application.Hosts.Certificates;
using Cavra.Actors.Application.Operations;
using Cavra.Actors.Application.Workers;
using Cavra.Actors.Credentials;
using Cavra.Actors.Credentials.Leases;
using Cavra.Actors.Domain.Workers;
using Cavra.Actors.Identity;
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
    WorkerConnections connections, CredentialLeases leases, LoginCertifier certifier, SessionFiles files, WorkerTiming timing,
    ILogger<WorkerEndpointGrain> log) : Grain, IWorkerEndpoint, IIncomingGrainCallFilter
{
    private const int MaxNotesBytes = 256 * 1024;
    private static readonly AsyncLocal<WorkerConnection?> Caller = new();
    private static readonly Refusal NotRegistered = Refusal.Of(ApiError.WorkerNotRegistered, "The worker must register first.");

    /// <summary>Identifies the caller by its connection.</summary>
    public async Task Invoke(IIncomingGrainCallContext context)
    {
        // Clear the request context. It is untrusted caller input and would otherwise flow into calls to other grains, which trust it.
        RequestContext.Clear();
        Caller.Value = context.SourceId is { } source ? connections.Find(source) : null;
        await context.Invoke();
    }

    public Task<EndpointReply<WorkerIntervals>> RegisterAsync(AgentRegistration registration) =>
        ServeAsync<WorkerIntervals>(WorkerRequests.FindInvalidField(registration), async worker =>
        {
            var reply = await worker.Client.Port.Register(worker.Identity.ApplyTo(registration));
            return new(new(timing.Heartbeat, timing.OfflineAfter, timing.FailoverGrace), reply.Refusal);
        });

    public Task<EndpointReply<HeartbeatReply>> SendHeartbeatAsync(AgentHeartbeat heartbeat) =>
        ServeAsync<HeartbeatReply>(WorkerRequests.FindInvalidField(heartbeat), async worker =>
            new(await worker.Client.Port.Heartbeat(heartbeat with { WorkerId = worker.Identity.Worker.Value })));

    public Task<EndpointReply<string>> OpenChannelAsync() => ServeAsync(null, worker => worker.OpenChannelAsync());

    public Task<EndpointReply<bool>> SendFramesAsync(string channelId, byte[] frames) =>
        UseChannelAsync(channelId, channel => channel.AcceptFramesAsync(frames));

    public Task<EndpointReply<byte[]>> ReceiveFramesAsync(string channelId, TimeSpan wait) =>
        UseChannelAsync(channelId, channel => channel.TakeFramesAsync(wait));

    public Task<EndpointReply<bool>> CloseChannelAsync(string channelId) => ServeAsync<bool>(null, async worker =>
    {
        if (worker.FindChannel(channelId) is { } channel) await channel.CloseAsync("closed by the worker");
        return new(true);
    });

    public Task<EndpointReply<byte[]>> LeaseCredentialsAsync(CredentialRun run) =>
        ServeAsync<byte[]>(WorkerRequests.FindInvalidField(run), async worker =>
        {
            var (granted, refusal) = await leases.Lease(worker.Identity.Worker, run, null);
            if (granted is null) return new(null, refusal);
            using (granted)
            using (var answer = LeaseAnswer.Write(granted))
                return new(answer.Written.ToArray());
        });

    public Task<EndpointReply<bool>> NoteLeasesAsync(CredentialRun run, byte[] notes)
    {
        var parsed = ParseNotes(notes);
        var problem = parsed.IsDefault
            ? $"'notes' must be a list of at most {WorkerRequests.MaxItems} valid lease status updates" : WorkerRequests.FindInvalidField(run);
        return ServeAsync<bool>(problem, async worker =>
        {
            await leases.Note(worker.Identity.Worker, run, parsed);
            return new(true);
        });
    }

    public Task<EndpointReply<ImmutableArray<string>>> CertifyLoginAsync(LoginRequest request) =>
        ServeAsync<ImmutableArray<string>>(WorkerRequests.FindInvalidField(request), async worker =>
        {
            var (lines, refusal) = await certifier.Certify(
                worker.Identity.Worker, new(request.Run, request.Host, request.Login, request.Nonce, request.PublicKey, request.Call));
            return new(lines, refusal);
        });

    public Task<EndpointReply<byte[]>> LoadFileAsync(SessionId session, string sha256) =>
        ServeAsync<byte[]>(
            sha256 is not null && InputFile.IsDigest(sha256) ? null : "sha256 must be a SHA-256 digest in lowercase hex", async worker =>
            await files.Load(worker.Client, session, sha256!, worker.Closed) is { } content
                ? new(content)
                : new(null, Refusal.Of(ApiError.NotFound, "The run is not assigned to this worker, or has no such file.")));

    public Task<EndpointReply<(long Bytes, string Limit)>> GetKeptFileRoomAsync(SessionId session) =>
        ServeAsync<(long Bytes, string Limit)>(null, async worker =>
        {
            var (bytes, limit, refusal) = await files.Room(worker.Client, session, worker.Closed);
            return new((bytes, limit), refusal);
        });

    public Task<EndpointReply<(long Stored, bool IsWhole)>> KeepFileAsync(SessionId session, KeptFileChunk chunk) =>
        ServeAsync<(long Stored, bool IsWhole)>(WorkerRequests.FindInvalidField(chunk), async worker =>
        {
            var (progress, refusal) = await files.Keep(worker.Client, session, chunk, worker.Closed);
            return new((progress?.Stored ?? 0, progress?.IsWhole ?? false), refusal);
        });

    public Task<EndpointReply<bool>> DrainAsync() => ServeAsync<bool>(null, async worker => await worker.Client.Port.View() is null
        ? new(false, NotRegistered)
        : new(true, (await worker.Client.Port.Drain(worker.Identity.Actor, "requested by the worker")).Refusal));

    public Task<EndpointReply<bool>> UnregisterAsync() => ServeAsync<bool>(null, async worker =>
    {
        var refusal = await worker.Client.Port.View() is null ? null : (await worker.Client.Port.Unregister()).Refusal;
        if (refusal is null || refusal.Code == ApiError.WorkerNotRegistered) return new(true);
        return refusal.Code == ApiError.WorkerHasSessions ? new(false) : new(false, refusal);
    });

    private static ImmutableArray<LeaseNote> ParseNotes(byte[]? json)
    {
        if (json is not { Length: <= MaxNotesBytes }) return default;
        try
        {
            var notes = JsonSerializer.Deserialize<ImmutableArray<LeaseNote>>(json, WireJson.Options);
            return notes is { IsDefault: false, Length: <= WorkerRequests.MaxItems } && notes.All(WorkerRequests.IsValidNote) ? notes : default;
        }
        catch (JsonException)
        {
            return default;
        }
    }

    private Task<EndpointReply<T>> UseChannelAsync<T>(string channelId, Func<GatewayChannel, Task<EndpointReply<T>>> use) =>
        ServeAsync(null, async worker => worker.FindChannel(channelId) is { } channel ? await use(channel) : new(default, GatewayChannel.Unknown));

    private async Task<EndpointReply<T>> ServeAsync<T>(string? invalidField, Func<WorkerConnection, Task<EndpointReply<T>>> serve)
    {
        if (Caller.Value is not { } worker)
            return new(default, Refusal.Of(ApiError.Unreachable, "The call did not come from a worker that is connected to this silo."));
        if (this.GetPrimaryKeyString() != worker.Identity.Worker.Value)
            return new(default, Refusal.Of(ApiError.WorkerMismatch, $"The certificate belongs to worker '{worker.Identity.Worker}'."));
        if (invalidField is not null) return new(default, Refusal.Of(ApiError.ValidationFailed, invalidField));
        try
        {
            // A channel outlives the call and creates an observer reference, which Orleans does not allow on a grain's scheduler.
            return await Task.Run(() => serve(worker), CancellationToken.None);
        }
        catch (Exception e) when (Outage.Is(e) || e is OperationCanceledException)
        {
            LogUnavailable(worker.Identity.Worker.Value, e.Message);
            return new(default, Refusal.Of(ApiError.Unavailable, "The database or another silo is unavailable. Try again."));
        }
        catch (Exception e)
        {
            LogCallFailed(e, worker.Identity.Worker.Value);
            return new(default, Refusal.Of(ApiError.InternalError, "The call failed. See the silo's log for details."));
        }
    }

    [LoggerMessage(9300, LogLevel.Warning, "A call from worker {WorkerId} could not be processed: {Problem}")]
    private partial void LogUnavailable(string workerId, string problem);

    [LoggerMessage(9301, LogLevel.Error, "A call from worker {WorkerId} failed")]
    private partial void LogCallFailed(Exception error, string workerId);
}
