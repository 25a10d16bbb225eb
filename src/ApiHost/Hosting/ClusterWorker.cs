using Cavra.Actors.ApiHost.Workers;
using Cavra.Actors.Application.Credentials;
using Cavra.Actors.Application.Hosts.Certificates;
using Cavra.Actors.Installation.Files;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Runbooks.StepConnectors.Host;
using Cavra.Actors.Silo.Hosting.Health;
using Cavra.Actors.Silo.Settings;
using Cavra.Actors.WorkerAgent.Assignments;
using Cavra.Actors.WorkerAgent.Channel;
using Cavra.Actors.WorkerAgent.Hosting;

namespace Cavra.Actors.ApiHost.Hosting;

/// <summary>
/// The worker of a host with the role <c>worker</c> (docs/guides/cluster.md). Its process is a client of the cluster, so it needs no agent port;
/// dispatch treats it like any other worker.
/// </summary>
internal sealed partial class ClusterWorker(
    AgentClients clients, CredentialLeases leases, LoginCertifier certifier,
    SessionFiles files, ApiSettings settings, SiloSettings silo, IConfiguration configuration,
    PolicyDataSource policy, IHostApplicationLifetime lifetime, TimeProvider time, ILoggerFactory loggers) : IHostedService
{
    private readonly ILogger _logger = loggers.CreateLogger<ClusterWorker>();
    private Agent? _agent;

    /// <summary>Why the cluster does not take this worker; null while it does.</summary>
    public AgentServerException? Refusal { get; private set; }

    /// <inheritdoc/>
    public async Task StartAsync(CancellationToken cancellationToken)
    {
        var options = Options();
        PrivateFile.CreateFolder(options.DataFolder);
        var key = PrivateFile.ReadOrCreate(Path.Combine(options.DataFolder, "identity"), static () => "cluster-" + Guid.NewGuid().ToString("N"));
        var server = new InProcessServer(
            EngineKind.OfCluster(key), clients.OfEngine(options.Name), leases, certifier, files, settings, time, _logger);
        _agent = await Agent.Start(options, server, new EvaluatedPolicy(policy), time, loggers);
        Started(options.Name, string.Join(',', _agent.Profiles));
        _ = EndWhenRefused(_agent);
    }

    /// <summary>Takes nothing new, finishes what it has and leaves.</summary>
    /// <param name="cancellationToken">Stops waiting: the stop of the host kills what is left, and the next start reports it as unknown.</param>
    public async Task Drain(CancellationToken cancellationToken)
    {
        if (_agent is not { } agent) return;
        Draining(settings.Host);
        await agent.Drain(cancellationToken);
    }

    /// <inheritdoc/>
    public async Task StopAsync(CancellationToken cancellationToken)
    {
        if (Interlocked.Exchange(ref _agent, null) is { } agent) await agent.DisposeAsync();
    }

    /// <summary>Says in <c>/readyz</c> that no session can reach this worker.</summary>
    public async Task CheckChannel()
    {
        var view = await clients.OfEngine(settings.Host).Port.View();
        if (view?.Transport is null) throw new NotReadyException("the worker has no channel to the cluster");
    }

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
        var options = AgentSettings.Read(configuration, settings.Host, Environment.CurrentDirectory);
        // Steps that see the machine could look for what makes its process a member of the cluster: key, password of the database.
        if (options.HostAccess != HostAccess.None)
            throw new AgentStartException(
                "CAVRA_WORKER__HOST_ACCESS must be none for a host with the role worker; run a worker agent on that machine instead"
            );
        return silo.Cluster.Tls is { } tls
            ? options with
            {
                PrivatePaths = [.. options.PrivatePaths, tls.Certificate, tls.Key, tls.Authority],
            }
            : options;
    }

    [LoggerMessage(5315, LogLevel.Information, "Worker {WorkerId} runs as a client of the cluster; sandbox profiles: {Profiles}")]
    private partial void Started(string workerId, string profiles);

    [LoggerMessage(5316, LogLevel.Information, "Worker {WorkerId} drains")]
    private partial void Draining(string workerId);
}
