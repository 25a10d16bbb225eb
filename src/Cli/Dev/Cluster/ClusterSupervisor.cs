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
    private readonly CliContext _context = context;

    private DataDirectory Data => cluster.Data;

    /// <inheritdoc/>
    protected override async Task StartAsync(CancellationToken cancellationToken)
    {
        var startedAt = _context.Time.GetTimestamp();
        PrivateFile.CreateFolder(Data.LogsDirectory);
        PrintStatus(cluster.UsesRedis ? "starting PostgreSQL and Redis" : "starting PostgreSQL");
        cluster.ClearPreviousMembership();
        if (cluster.UsesRedis) StartProcess(ProgramRole.Redis, cluster.CreateRedisProgram).StartSupervising(cancellationToken);
        cluster.UseDatabase(
            await StartServerAsync(ProgramRole.Database, cluster.CreateDatabaseProgram, LocalCluster.DatabaseServerName, cancellationToken));
        for (var number = 1; number <= silos; number++)
        {
            var siloNumber = number;
            await StartServerAsync(
                ProgramRole.Silo, () => cluster.CreateSiloProgram(siloNumber), LocalCluster.GetSiloName(siloNumber), cancellationToken);
            PrintStatus($"silo {LocalInstallation.ToInvariantString(siloNumber)} is active");
        }
        var apiServers = new List<DevFile>();
        for (var number = 1; number <= apis; number++)
        {
            var apiNumber = number;
            apiServers.Add(await StartServerAsync(
                ProgramRole.Api, () => cluster.CreateApiServerProgram(apiNumber), LocalCluster.GetApiServerName(apiNumber), cancellationToken));
            cluster.RecordPorts(LocalCluster.GetApiServerName(apiNumber), apiServers[^1]);
        }
        var workerTimeout = InstanceReadinessWaiter.GetWorkerTimeout(_context.Time.GetElapsedTime(startedAt));
        if (StartWorkers(apiServers, cancellationToken) is { } firstWorker)
            (await LocalSandboxChecker.CheckAsync(_context, Data, firstWorker, workerTimeout, cancellationToken)).ForEach(PrintStatus);
        var started = Enumerable.Range(1, engines)
            .Select(number => (Number: number, Watch: StartProcess(ProgramRole.Engine, () => cluster.CreateEngineProgram(number))));
        foreach (var (number, engine) in started.ToList())
            await WaitForReadyAndSuperviseAsync(engine, LocalCluster.GetEngineName(number), cancellationToken);
        if (!await InstanceReadinessWaiter.WaitForWorkersAsync(
            _context, apiServers[0], cluster.Installation.Settings.WorkerCount, workerTimeout, cancellationToken))
            PrintStatus($"not all workers have joined yet; see {Data.LogsDirectory}");
        await StartupBannerPrinter.PrintAsync(_context, cluster.Installation, apiServers[0], cancellationToken);
        foreach (var server in apiServers.Skip(1)) PrintStatus($"additional API host: CAVRA_API={server.Api}");
    }

    /// <summary>Returns the first worker's process, or null if there are no workers.</summary>
    private LocalChildProcess? StartWorkers(List<DevFile> apiServers, CancellationToken cancellationToken)
    {
        LocalChildProcess? first = null;
        for (var number = 1; number <= cluster.Installation.Settings.WorkerCount; number++)
        {
            var workerNumber = number;
            var worker = StartProcess(
                ProgramRole.Worker, () => cluster.CreateWorkerProgram(workerNumber, [.. apiServers.Select(server => server.Agent)]));
            first ??= worker.Current;
            worker.StartSupervising(cancellationToken);
        }
        return first;
    }

    private Task<DevFile> StartServerAsync(
        ProgramRole role, Func<ChildProgramStartInfo> program, string serverName, CancellationToken cancellationToken) =>
        WaitForReadyAndSuperviseAsync(StartProcess(role, program), serverName, cancellationToken);

    private async Task<DevFile> WaitForReadyAndSuperviseAsync(SupervisedProcess process, string serverName, CancellationToken cancellationToken)
    {
        var devFile = await InstanceReadinessWaiter.WaitForServerAsync(_context, Data, serverName, process.Current, cancellationToken);
        process.StartSupervising(cancellationToken);
        return devFile;
    }
}
