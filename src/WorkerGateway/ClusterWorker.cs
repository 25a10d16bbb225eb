using Cavra.Actors.Application.Credentials;
using Cavra.Actors.Application.Hosts.Certificates;
using Cavra.Actors.Application.Workers;
using Cavra.Actors.Domain.Workers;
using Cavra.Actors.Installation.Files;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Redaction;
using Cavra.Actors.Runbooks.StepConnectors.Host;
using Cavra.Actors.WorkerAgent.Assignments;
using Cavra.Actors.WorkerAgent.Channel;
using Cavra.Actors.WorkerAgent.Hosting;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Cavra.Actors.WorkerGateway;

/// <summary>
/// The worker in a server with the <c>worker</c> role (docs/guides/cluster.md). Its process is an Orleans client of the cluster, so it does
/// not need the worker port. Dispatch treats it like any other worker.
/// </summary>
public sealed partial class ClusterWorker(
    AgentClients clients, CredentialLeases leases, LoginCertifier certifier,
    SessionFiles files, EngineHost host, WorkerTiming timing, RedactionRules redaction, IConfiguration configuration,
    PolicyDataSource policy, IHostApplicationLifetime lifetime, TimeProvider time, ILoggerFactory loggers) : IHostedService
{
    private readonly ILogger _logger = loggers.CreateLogger<ClusterWorker>();
    private Agent? _agent;

    /// <summary>Why the cluster rejected this worker, or null if it has not been rejected.</summary>
    public AgentServerException? Refusal { get; private set; }

    /// <inheritdoc/>
    public async Task StartAsync(CancellationToken cancellationToken)
    {
        var options = Options();
        PrivateFile.CreateFolder(options.DataFolder);
        var key = PrivateFile.ReadOrCreate(Path.Combine(options.DataFolder, "identity"), static () => "cluster-" + Guid.NewGuid().ToString("N"));
        var server = new InProcessServer(
            EngineKind.OfCluster(key), clients.OfEngine(options.Name), leases, certifier, files, timing, redaction, time, _logger);
        _agent = await Agent.Start(options, server, new EvaluatedPolicy(policy), time, loggers);
        Started(options.Name, string.Join(',', _agent.Profiles));
        _ = EndWhenRefused(_agent);
    }

    /// <summary>Stops accepting sessions, finishes the current ones and unregisters.</summary>
    /// <param name="cancellationToken">
    /// Stops waiting. Server shutdown then kills the remaining steps, and the next start reports their outcome as unknown.
    /// </param>
    public async Task Drain(CancellationToken cancellationToken)
    {
        if (_agent is not { } agent) return;
        Draining(host.Name);
        await agent.Drain(cancellationToken);
    }

    /// <inheritdoc/>
    public async Task StopAsync(CancellationToken cancellationToken)
    {
        if (Interlocked.Exchange(ref _agent, null) is { } agent) await agent.DisposeAsync();
    }

    /// <summary>Returns whether this worker has an open channel, so that sessions can reach it.</summary>
    public async Task<bool> HasChannelAsync() => (await clients.OfEngine(host.Name).Port.View())?.Transport is not null;

    private async Task EndWhenRefused(Agent agent)
    {
        try
        {
            await agent.Completion;
        }
        catch (AgentServerException refusal)
        {
            Refusal = refusal;
            lifetime.StopApplication();
        }
    }

    private AgentOptions Options()
    {
        var options = AgentSettings.Read(configuration, host.Name, Environment.CurrentDirectory);
        // Steps with host access could read the secrets that make this process a cluster member, such as its key and the database password.
        if (options.HostAccess != HostAccess.None)
            throw new AgentStartException(
                "CAVRA_WORKER__HOST_ACCESS must be none on a server with the worker role; run a standalone worker on that machine instead"
            );
        return options with { PrivatePaths = [.. options.PrivatePaths, .. host.SecretFiles] };
    }

    [LoggerMessage(5315, LogLevel.Information, "Worker {WorkerId} is running as a cluster client; sandbox profiles: {Profiles}")]
    private partial void Started(string workerId, string profiles);

    [LoggerMessage(5316, LogLevel.Information, "Worker {WorkerId} is draining")]
    private partial void Draining(string workerId);
}
