using System.Runtime.CompilerServices;
using System.Security.Cryptography;
using Cavra.Actors.Credentials;
using Cavra.Actors.Credentials.Leases;
using Cavra.Actors.Hosts;
using Cavra.Actors.Identity;
using Cavra.Actors.Installation.Keys;
using Cavra.Actors.Kubernetes;
using Cavra.Actors.Queries;
using Cavra.Actors.Wire;
using Cavra.Actors.WorkerAgent.GrainClient;
using Cavra.Actors.WorkerAgent.Hosting;
using Cavra.Actors.Workers;

namespace Cavra.Actors.WorkerAgent.Channel;

/// <summary>The worker's client for <c>--transport orleans</c>. It reaches the server with grain calls through a silo's gateway.</summary>
internal sealed class GrainOrchestratorClient(GatewayClient client, TimeSpan pingInterval, Action<string> onInvalidFrame) : IOrchestratorClient
{
    /// <inheritdoc/>
    public string Description => "the Orleans gateway " + client.Description;

    /// <summary>Creates the client. Not inlined, so that a worker on the WebSocket never loads the Orleans assemblies.</summary>
    [MethodImpl(MethodImplOptions.NoInlining)]
    internal static IOrchestratorClient Create(WorkerProcessSettings settings, CertificateFileMonitor certificates, Action<string> onInvalidFrame) =>
        new GrainOrchestratorClient(
            new GatewayClient(new(settings.Options.Name, settings.Gateways, settings.ClusterId, certificates)), settings.PingInterval,
            onInvalidFrame);

    /// <inheritdoc/>
    public async Task<WorkerTimingSettings> RegisterWorkerAsync(AgentRegistration registration, CancellationToken cancellationToken)
    {
        var (heartbeat, offlineAfter, failoverGrace) = await TranslateErrorAsync(client.RegisterWorkerAsync(registration, cancellationToken));
        return new WorkerTimingSettings(heartbeat, offlineAfter, failoverGrace);
    }

    /// <inheritdoc/>
    public Task<HeartbeatReply> SendHeartbeatAsync(AgentHeartbeat heartbeat, CancellationToken cancellationToken) =>
        TranslateErrorAsync(client.SendHeartbeatAsync(heartbeat, cancellationToken));

    /// <inheritdoc/>
    public async Task<IWorkerLink> OpenChannelAsync(CancellationToken cancellationToken) =>
        new GrainWorkerLink(client, await TranslateErrorAsync(client.OpenChannelAsync(cancellationToken)), pingInterval, onInvalidFrame);

    /// <inheritdoc/>
    public async Task<GrantedLeaseCollection> LeaseCredentialsAsync(CredentialRun run, CancellationToken cancellationToken)
    {
        var response = await TranslateErrorAsync(client.LeaseCredentialsAsync(run, cancellationToken));
        try
        {
            return LeaseResponseSerializer.Deserialize(response);
        }
        catch (JsonException)
        {
            throw new OrchestratorClientException(ApiError.Unreachable, "the credentials response is malformed");
        }
        finally
        {
            CryptographicOperations.ZeroMemory(response);
        }
    }

    /// <inheritdoc/>
    public Task ReportLeaseOutcomesAsync(CredentialRun run, ImmutableArray<LeaseNote> notes, CancellationToken cancellationToken) =>
        TranslateErrorAsync(client.ReportLeaseOutcomesAsync(run, notes, cancellationToken));

    /// <inheritdoc/>
    public Task<ImmutableArray<string>> RequestSshCertificatesAsync(CertificateRequest request, CancellationToken cancellationToken) =>
        TranslateErrorAsync(client.RequestSshCertificatesAsync(request, cancellationToken));

    /// <inheritdoc/>
    public async Task<KeptFileRoom> GetArtifactQuotaAsync(SessionId session, CancellationToken cancellationToken)
    {
        var (bytes, limit) = await TranslateErrorAsync(client.GetArtifactQuotaAsync(session, cancellationToken));
        return new KeptFileRoom(bytes, limit);
    }

    /// <inheritdoc/>
    public async Task<ArtifactUploadStatus> UploadArtifactChunkAsync(
        SessionId session, ArtifactUploadChunk piece, CancellationToken cancellationToken)
    {
        var (stored, isWhole) = await TranslateErrorAsync(
            client.UploadArtifactChunkAsync(session, piece.Sha256, piece.Size, piece.Offset, piece.Content, cancellationToken));
        return new ArtifactUploadStatus(stored, isWhole);
    }

    /// <inheritdoc/>
    public Task<SavedObject?> AccessSavedObjectAsync(SavedObjectRequest request, CancellationToken cancellationToken) =>
        TranslateErrorAsync(client.AccessSavedObjectAsync(request, cancellationToken));

    /// <inheritdoc/>
    public Task DrainWorkerAsync(CancellationToken cancellationToken) => TranslateErrorAsync(client.DrainWorkerAsync(cancellationToken));

    /// <inheritdoc/>
    public Task<bool> UnregisterWorkerAsync(CancellationToken cancellationToken) =>
        TranslateErrorAsync(client.UnregisterWorkerAsync(cancellationToken));

    /// <inheritdoc/>
    public ValueTask DisposeAsync() => client.DisposeAsync();

    internal static async Task<T> TranslateErrorAsync<T>(Task<T> call)
    {
        await TranslateErrorAsync((Task)call);
        return await call;
    }

    internal static async Task TranslateErrorAsync(Task call)
    {
        try
        {
            await call;
        }
        catch (GatewayException error)
        {
            throw new OrchestratorClientException(error.Code, error.Message, error);
        }
    }
}
