using Cavra.Actors.Installation.Files;

namespace Cavra.Actors.Cli.Dev.Up;

/// <summary>Starts and supervises the processes of <c>cavra up</c>: one API server with its own PostgreSQL, and the local workers.</summary>
internal sealed class LocalInstanceSupervisor(CliContext context, LocalInstallation installation) : ProcessSupervisor(context, installation)
{
    private readonly CliContext _context = context;
    private readonly LocalInstallation _installation = installation;

    /// <summary>Whether workers are restarted when they exit. Disabled for scenarios that test worker loss.</summary>
    internal bool RestartsWorkers { get; init; } = true;

    /// <inheritdoc/>
    protected override async Task StartAsync(CancellationToken cancellationToken)
    {
        var started = _context.Time.GetTimestamp();
        File.Delete(_installation.Data.DevFilePath);
        PrivateFile.CreateFolder(_installation.Data.LogsDirectory);
        PrintStatus("starting PostgreSQL and the API");
        var api = StartProcess(ProgramRole.Api, _installation.CreateApiServerProgram);
        var devFile = await InstanceReadinessWaiter.WaitForServerAsync(
            _context, _installation.Data, DataDirectory.DefaultServerName, api.Current, cancellationToken);
        var workerTimeout = InstanceReadinessWaiter.GetWorkerTimeout(_context.Time.GetElapsedTime(started));
        _installation.RecordPorts(devFile);
        api.StartSupervising(cancellationToken);
        PrintStatus($"API ready after {_context.Time.GetElapsedTime(started).TotalSeconds:0.0} s");
        LocalChildProcess? firstWorker = null;
        for (var number = 1; number <= _installation.Settings.WorkerCount; number++)
        {
            var workerNumber = number;
            var worker = StartProcess(ProgramRole.Worker, () => _installation.CreateWebSocketWorkerProgram(workerNumber, devFile.Agent));
            firstWorker ??= worker.Current;
            if (RestartsWorkers) worker.StartSupervising(cancellationToken);
        }
        if (firstWorker is not null)
            (await LocalSandboxChecker.CheckAsync(_context, _installation.Data, firstWorker, workerTimeout, cancellationToken))
                .ForEach(PrintStatus);
        if (_context.GetVariable("CAVRA_SANDBOX__MAC") is null)
            PrintStatus("assuming that mandatory access control (AppArmor) is available for runs with the prod-critical profile (CAVRA_SANDBOX__MAC=available)");
        if (_context.GetVariable("CAVRA_SANDBOX__NETWORK_ALLOW") is null)
            PrintStatus("steps with network access can connect to loopback addresses (CAVRA_SANDBOX__NETWORK_ALLOW=127.0.0.0/8,::1)");
        if (!await InstanceReadinessWaiter.WaitForWorkersAsync(
            _context, devFile, _installation.Settings.WorkerCount, workerTimeout, cancellationToken))
            PrintStatus($"not all workers have joined yet; see {_installation.Data.LogsDirectory}. "
                + $"To bring back an unregistered worker, delete worker.key and worker.crt in {_installation.Data.GetWorkerDirectory("NAME")} and start again");
        await StartupBannerPrinter.PrintAsync(_context, _installation, devFile, cancellationToken);
    }
}
