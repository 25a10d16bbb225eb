using Cavra.Actors.Installation.Files;

namespace Cavra.Actors.Cli.Dev.Up;

/// <summary>Starts and supervises the processes of <c>cavra up</c>: one API server with its own PostgreSQL, and the local workers.</summary>
internal sealed class Supervisor(CliContext context, LocalInstallation installation) : ProcessSupervisor(context, installation)
{
    private static readonly TimeSpan StartLimit = TimeSpan.FromSeconds(120);
    private static readonly TimeSpan WorkerLimit = TimeSpan.FromSeconds(20);
    private readonly CliContext _context = context;
    private readonly LocalInstallation _installation = installation;

    /// <summary>Whether workers are restarted when they exit. Disabled for scenarios that test worker loss.</summary>
    internal bool RestartsWorkers { get; init; } = true;

    /// <inheritdoc/>
    protected override async Task StartAsync(CancellationToken cancellationToken)
    {
        var started = _context.Time.GetTimestamp();
        File.Delete(_installation.Data.DevFile);
        PrivateFile.CreateFolder(_installation.Data.Logs);
        Say("starting PostgreSQL and the API");
        var api = Add(ProgramRole.Api, _installation.Api);
        var dev = await Readiness.WaitForApiAsync(_context, _installation, api.Current, StartLimit, cancellationToken);
        _installation.KeepPorts(dev);
        api.Supervise(cancellationToken);
        Say($"API ready after {_context.Time.GetElapsedTime(started).TotalSeconds:0.0} s");
        for (var number = 1; number <= _installation.Settings.Workers; number++)
        {
            var which = number;
            var worker = Add(ProgramRole.Worker, () => _installation.Worker(which, dev.Agent));
            if (RestartsWorkers) worker.Supervise(cancellationToken);
        }
        if (_context.Variable("CAVRA_SANDBOX__MAC") is null)
            Say("assuming that mandatory access control (AppArmor) is available for prod-critical: CAVRA_SANDBOX__MAC=available");
        if (_context.Variable("CAVRA_SANDBOX__NETWORK_ALLOW") is null)
            Say("steps may declare loopback addresses as targets: CAVRA_SANDBOX__NETWORK_ALLOW=127.0.0.0/8,::1");
        if (!await Readiness.WaitForWorkersAsync(_context, dev, _installation.Settings.Workers, WorkerLimit, cancellationToken))
            Say($"not all workers have joined yet; see {_installation.Data.Logs}");
        await Greeting.PrintAsync(_context, _installation, dev, cancellationToken);
    }
}
