using Cavra.Actors.Cli.Dev.Demo;
using Cavra.Actors.Cli.Dev.Demo.Database;
using Cavra.Actors.Cli.Dev.Demo.Kube;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Installation.Files;

namespace Cavra.Actors.Cli.Dev.Up;

/// <summary>The role of a process in a local instance. Processes stop in this order, so that each one stops before its dependencies.</summary>
internal enum ProgramRole
{
    /// <summary>A worker. It reports pending results before it exits.</summary>
    Worker,

    /// <summary>A server that runs steps.</summary>
    Engine,

    Api,

    /// <summary>A silo. On shutdown, it hands its grains over to the remaining silos.</summary>
    Silo,

    /// <summary>The server that manages a cluster's PostgreSQL.</summary>
    Database,

    /// <summary>The Redis server that stores cluster membership.</summary>
    Redis,
}

/// <summary>
/// Starts the processes of a local instance, restarts any that exit, records their PIDs for <c>cavra down</c>, and stops them in order.
/// </summary>
internal abstract class ProcessSupervisor(CliContext context, LocalInstallation installation) : IDisposable
{
    private static readonly TimeSpan WorkerStopTimeout = TimeSpan.FromSeconds(6);
    private static readonly TimeSpan ServerStopTimeout = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan PostgresStopTimeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan PostgresPollInterval = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan SignalPollInterval = TimeSpan.FromMilliseconds(100);
    private readonly Lock _lock = new();
    private readonly List<(ProgramRole Role, SupervisedProcess Watch)> _programs = [];
    private int _recordedPostgresPid;

    private DataDirectory Data => installation.Data;

    internal async Task<int> RunAsync()
    {
        using var shutdown = CancellationTokenSource.CreateLinkedTokenSource(context.CancellationToken);
        try
        {
            await StartAsync(shutdown.Token);
            await Task.WhenAll([.. _programs.Select(p => p.Watch.SupervisionTask), TrackPostgresPidAsync(shutdown.Token)]);
        }
        catch (OperationCanceledException) when (context.CancellationToken.IsCancellationRequested)
        {
            // Shutdown was requested, so this is a normal exit.
        }
        finally
        {
            await shutdown.CancelAsync();
            await StopAllAsync();
        }
        return ExitCodes.Ok;
    }

    public void Dispose()
    {
        foreach (var (_, process) in _programs) process.Dispose();
    }

    /// <summary>Starts all processes and prints the startup banner.</summary>
    protected abstract Task StartAsync(CancellationToken cancellationToken);

    /// <summary>Starts a process. It is not restarted automatically until the caller starts supervising the returned object.</summary>
    protected SupervisedProcess StartProcess(ProgramRole role, Func<ChildProgramStartInfo> program)
    {
        var runsSteps = role is ProgramRole.Worker or ProgramRole.Engine;
        var process = new SupervisedProcess(context, runsSteps ? () => AddScope(program()) : program, WritePidFile);
        lock (_lock) _programs.Add((role, process));
        process.Start();
        return process;
    }

    /// <summary>Writes the current process IDs to the PID file. Also called whenever a process restarts.</summary>
    protected void WritePidFile()
    {
        lock (_lock)
        {
            var postgres = installation.FindPostmasterPid();
            try
            {
                var apis = GetProcessIds(ProgramRole.Api);
                new PidsFile
                {
                    Up = Environment.ProcessId,
                    Api = apis.FirstOrDefault(),
                    // Keep this order regardless of start order: scripts find a silo to kill by its position in the list.
                    Hosts = [.. apis.Skip(1), .. GetProcessIds(ProgramRole.Silo), .. GetProcessIds(ProgramRole.Database),
                        .. GetProcessIds(ProgramRole.Engine)],
                    Workers = [.. GetProcessIds(ProgramRole.Worker)],
                    Redis = GetProcessIds(ProgramRole.Redis).FirstOrDefault(),
                    Postgres = postgres,
                }.Write(Data.PidsFilePath);
                _recordedPostgresPid = postgres;
            }
            catch (Exception e) when (e is IOException or UnauthorizedAccessException)
            {
                // A full disk must not stop the supervisor. The write is retried on the next poll.
                if (_recordedPostgresPid != 0) PrintStatus($"cannot write {Data.PidsFilePath}: {e.Message}");
                _recordedPostgresPid = 0;
            }
        }
    }

    protected void PrintStatus(string text) => context.Out.WriteLine("cavra: " + TerminalTextEscaper.EscapeLine(text));

    private static ChildProgramStartInfo AddScope(ChildProgramStartInfo program) => program with { Argv = DelegatedScope.WrapCommand(program.Argv) };

    // Skips programs that are still starting and have no process yet.
    private int[] GetProcessIds(ProgramRole role) =>
        [.. _programs.Where(p => p.Role == role).Select(p => p.Watch.Current?.Id ?? 0).Where(id => id != 0)];

    private async Task StopAllAsync()
    {
        if (_programs.Count == 0) return;
        PrintStatus("stopping");
        await DemoHostCleanup.TryStopAsync(context, Data);
        await DemoKubeLauncher.TryStopAsync(context, Data);
        await DemoDatabaseServer.TryStopAsync(context, Data);
        // A second Ctrl-C forces an immediate stop.
        using var forceStop = new CancellationTokenSource();
        using var signalTimer = new Timer(
            _ =>
            {
                if (ShutdownSignalHandler.ReceivedCount > 1)
                    forceStop.Cancel();
            },
            null,
            SignalPollInterval,
            SignalPollInterval
        );
        var postmaster = installation.FindPostmasterPid();
        await StopByRoleAsync(WorkerStopTimeout, forceStop.Token, ProgramRole.Worker, ProgramRole.Engine);
        await StopByRoleAsync(ServerStopTimeout, forceStop.Token, ProgramRole.Api);
        foreach (var (_, silo) in _programs.Where(p => p.Role == ProgramRole.Silo)) await silo.StopAsync(ServerStopTimeout, forceStop.Token);
        await StopByRoleAsync(ServerStopTimeout, forceStop.Token, ProgramRole.Database);
        await StopPostgresAsync(postmaster);
        await StopByRoleAsync(ServerStopTimeout, forceStop.Token, ProgramRole.Redis);
        File.Delete(Data.DevFilePath);
        File.Delete(Data.PidsFilePath);
        PrintStatus("stopped");
    }

    private Task StopByRoleAsync(TimeSpan timeout, CancellationToken forceStop, params ProgramRole[] roles) =>
        Task.WhenAll(_programs.Where(p => roles.Contains(p.Role)).Select(p => p.Watch.StopAsync(timeout, forceStop)));

    // The server that started PostgreSQL normally stops it. If that server was killed, PostgreSQL is still running.
    private async Task StopPostgresAsync(int postmaster)
    {
        if (!PosixProcessHelper.IsRunning(postmaster, "postgres")) return;
        foreach (var signal in new[] { PosixProcessHelper.SigInt, PosixProcessHelper.SigQuit })
        {
            PosixProcessHelper.SendSignal(postmaster, signal);
            if (await PosixProcessHelper.WaitForExitAsync(postmaster, "postgres", PostgresStopTimeout, context)) return;
        }
        PrintStatus($"PostgreSQL (process {postmaster}) did not stop");
    }

    // PostgreSQL gets a new PID when its server restarts it. Keep the PID file current so that `cavra down` can find it.
    private async Task TrackPostgresPidAsync(CancellationToken cancellationToken)
    {
        while (true)
        {
            await context.Delay(PostgresPollInterval, cancellationToken);
            if (installation.FindPostmasterPid() is > 0 and var postmaster && postmaster != _recordedPostgresPid) WritePidFile();
        }
    }
}
