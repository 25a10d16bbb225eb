using System.Runtime.CompilerServices;
using System.Security.Cryptography;
using Cavra.Actors.Credentials;
using Cavra.Actors.Credentials.Leases;
using Cavra.Actors.Hosts;
using Cavra.Actors.Identity;
using Cavra.Actors.Installation.Keys;
using Cavra.Actors.Queries;
using Cavra.Actors.Wire;
using Cavra.Actors.WorkerAgent.GrainClient;
using Cavra.Actors.WorkerAgent.Hosting;
using Cavra.Actors.Workers;

namespace Cavra.Actors.WorkerAgent.Channel;

/// <summary>The worker's client for <c>--transport orleans</c>. It reaches the server with grain calls through a silo's gateway.</summary>
internal sealed class GrainAgentServer(GatewayClient client, TimeSpan pingInterval, Action<string> badFrame) : IAgentServer
{
    /// <inheritdoc/>
    public string Description => "the Orleans gateway " + client.Description;

    /// <summary>Creates the client. Not inlined, so that a worker on the WebSocket never loads the Orleans assemblies.</summary>
    [MethodImpl(MethodImplOptions.NoInlining)]
    internal static IAgentServer Create(WorkerSettings settings, CertificateFiles certificates, Action<string> badFrame) =>
        new GrainAgentServer(
            new GatewayClient(new(settings.Agent.Name, settings.Gateways, settings.ClusterId, certificates)), settings.Ping, badFrame);

    /// <inheritdoc/>
    public async Task<AgentTiming> Register(AgentRegistration registration, CancellationToken cancellationToken)
    {
        var (heartbeat, offlineAfter, failoverGrace) = await TranslateErrorAsync(client.RegisterAsync(registration, cancellationToken));
        return new AgentTiming(heartbeat, offlineAfter, failoverGrace);
    }

    /// <inheritdoc/>
    public Task<HeartbeatReply> Heartbeat(AgentHeartbeat heartbeat, CancellationToken cancellationToken) =>
        TranslateErrorAsync(client.SendHeartbeatAsync(heartbeat, cancellationToken));

    /// <inheritdoc/>
    public async Task<IAgentLink> Connect(CancellationToken cancellationToken) =>
        new GrainAgentLink(client, await TranslateErrorAsync(client.OpenChannelAsync(cancellationToken)), pingInterval, badFrame);

    /// <inheritdoc/>
    public async Task<GrantedLeases> LeaseCredentials(CredentialRun run, CancellationToken cancellationToken)
    {
        var answer = await TranslateErrorAsync(client.LeaseCredentialsAsync(run, cancellationToken));
        try
        {
            return LeaseAnswer.Read(answer);
        }
        catch (JsonException)
        {
            throw new AgentServerException(ApiError.Unreachable, "the credentials response is malformed");
        }
        finally
        {
            CryptographicOperations.ZeroMemory(answer);
        }
    }

    /// <inheritdoc/>
    public Task NoteLeases(CredentialRun run, ImmutableArray<LeaseNote> notes, CancellationToken cancellationToken) =>
        TranslateErrorAsync(client.NoteLeasesAsync(run, notes, cancellationToken));

    /// <inheritdoc/>
    public Task<ImmutableArray<string>> CertifyLogin(CertificateRequest request, CancellationToken cancellationToken) =>
        TranslateErrorAsync(client.CertifyLoginAsync(request, cancellationToken));

    /// <inheritdoc/>
    public Task<byte[]> LoadFile(SessionId session, string sha256, CancellationToken cancellationToken) =>
        TranslateErrorAsync(client.LoadFileAsync(session, sha256, cancellationToken));

    /// <inheritdoc/>
    public async Task<KeptFileRoom> RoomForFiles(SessionId session, CancellationToken cancellationToken)
    {
        var (bytes, limit) = await TranslateErrorAsync(client.GetKeptFileRoomAsync(session, cancellationToken));
        return new KeptFileRoom(bytes, limit);
    }

    /// <inheritdoc/>
    public async Task<KeptFileStand> KeepFile(SessionId session, KeptFilePiece piece, CancellationToken cancellationToken)
    {
        var (stored, isWhole) = await TranslateErrorAsync(
            client.KeepFileAsync(session, piece.Sha256, piece.Size, piece.Offset, piece.Content, cancellationToken));
        return new KeptFileStand(stored, isWhole);
    }

    /// <inheritdoc/>
    public Task Drain(CancellationToken cancellationToken) => TranslateErrorAsync(client.DrainAsync(cancellationToken));

    /// <inheritdoc/>
    public Task<bool> Unregister(CancellationToken cancellationToken) => TranslateErrorAsync(client.UnregisterAsync(cancellationToken));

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
            throw new AgentServerException(error.Code, error.Message, error);
        }
    }
}
