using Cavra.Actors.Cli.Dev.Up;
using Cavra.Actors.Installation.Files;

namespace Cavra.Actors.Cli.Dev.Cluster;

/// <summary>
/// Starts and supervises the processes of <c>cavra cluster up</c>: PostgreSQL, silos, API servers, workers and engines (servers with the
/// worker role).
/// </summary>
internal sealed class ClusterSupervisor(CliContext context, LocalCluster cluster, int silos, int apis, int engines)
    : ProcessSupervisor(context, cluster.Installation)
{
    private static readonly TimeSpan StartLimit = TimeSpan.FromSeconds(180);
    private static readonly TimeSpan WorkerLimit = TimeSpan.FromSeconds(30);
    private readonly CliContext _context = context;

    private DataDirectory Data => cluster.Data;

    /// <inheritdoc/>
    protected override async Task StartAsync(CancellationToken cancellationToken)
    {
        PrivateFile.CreateFolder(Data.Logs);
        Say(cluster.HasRedis ? "starting PostgreSQL and Redis" : "starting PostgreSQL");
        cluster.ForgetHosts();
        if (cluster.HasRedis) Add(ProgramRole.Redis, cluster.Redis).Supervise(cancellationToken);
        cluster.UseDatabase(await HostAsync(ProgramRole.Database, cluster.Database, LocalCluster.DatabaseHost, cancellationToken));
        for (var number = 1; number <= silos; number++)
        {
            var which = number;
            await HostAsync(ProgramRole.Silo, () => cluster.Silo(which), LocalCluster.SiloName(which), cancellationToken);
            Say($"silo {LocalInstallation.Text(which)} is active");
        }
        var hosts = new List<DevFile>();
        for (var number = 1; number <= apis; number++)
        {
            var which = number;
            hosts.Add(await HostAsync(ProgramRole.Api, () => cluster.Api(which), LocalCluster.ApiName(which), cancellationToken));
            cluster.KeepPorts(LocalCluster.ApiName(which), hosts[^1]);
        }
        StartWorkers(hosts, cancellationToken);
        var started = Enumerable.Range(1, engines).Select(number => (Number: number, Watch: Add(ProgramRole.Engine, () => cluster.Engine(number))));
        foreach (var (number, engine) in started.ToList()) await ReadyAsync(engine, LocalCluster.EngineName(number), cancellationToken);
        if (!await Readiness.WaitForWorkersAsync(_context, hosts[0], cluster.Installation.Settings.Workers, WorkerLimit, cancellationToken))
            Say($"not all workers have joined yet; see {Data.Logs}");
        await Greeting.PrintAsync(_context, cluster.Installation, hosts[0], cancellationToken);
        foreach (var host in hosts.Skip(1)) Say($"additional API host: CAVRA_API={host.Api}");
    }

    private void StartWorkers(List<DevFile> hosts, CancellationToken cancellationToken)
    {
        for (var number = 1; number <= cluster.Installation.Settings.Workers; number++)
        {
            var which = number;
            Add(ProgramRole.Worker, () => cluster.Worker(which, [.. hosts.Select(host => host.Agent)])).Supervise(cancellationToken);
        }
    }

    private Task<DevFile> HostAsync(ProgramRole role, Func<ChildProgram> program, string host, CancellationToken cancellationToken) =>
        ReadyAsync(Add(role, program), host, cancellationToken);

    private async Task<DevFile> ReadyAsync(Watch watch, string host, CancellationToken cancellationToken)
    {
        var dev = await Readiness.WaitForHostAsync(_context, Data, host, watch.Current, StartLimit, cancellationToken);
        watch.Supervise(cancellationToken);
        return dev;
    }
}
