using Cavra.Actors.Cli.Dev.Demo;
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
    private static readonly TimeSpan WorkerPatience = TimeSpan.FromSeconds(6);
    private static readonly TimeSpan HostPatience = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan PostgresPatience = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan PostgresLook = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan SignalLook = TimeSpan.FromMilliseconds(100);
    private readonly Lock _gate = new();
    private readonly List<(ProgramRole Role, Watch Watch)> _programs = [];
    private int _notedPostgres;

    private DataDirectory Data => installation.Data;

    internal async Task<int> RunAsync()
    {
        using var end = CancellationTokenSource.CreateLinkedTokenSource(context.Stop);
        try
        {
            await StartAsync(end.Token);
            await Task.WhenAll([.. _programs.Select(p => p.Watch.Loop), FollowPostgresAsync(end.Token)]);
        }
        catch (OperationCanceledException) when (context.Stop.IsCancellationRequested)
        {
            // Shutdown was requested, so this is a normal exit.
        }
        finally
        {
            await end.CancelAsync();
            await StopAsync();
        }
        return ExitCodes.Ok;
    }

    public void Dispose()
    {
        foreach (var (_, watch) in _programs) watch.Dispose();
    }

    /// <summary>Starts all processes and prints the startup banner.</summary>
    protected abstract Task StartAsync(CancellationToken cancellationToken);

    /// <summary>Starts a process. It is not restarted automatically until the caller starts supervising the returned object.</summary>
    protected Watch Add(ProgramRole role, Func<ChildProgram> program)
    {
        var watch = new Watch(context, program, WritePids);
        lock (_gate) _programs.Add((role, watch));
        watch.Start();
        return watch;
    }

    /// <summary>Writes the current process IDs to the PID file. Also called whenever a process restarts.</summary>
    protected void WritePids()
    {
        lock (_gate)
        {
            var postgres = installation.Postmaster();
            try
            {
                var apis = Ids(ProgramRole.Api);
                new PidsFile
                {
                    Up = Environment.ProcessId,
                    Api = apis.FirstOrDefault(),
                    // Keep this order regardless of start order: scripts find a silo to kill by its position in the list.
                    Hosts = [.. apis.Skip(1), .. Ids(ProgramRole.Silo), .. Ids(ProgramRole.Database), .. Ids(ProgramRole.Engine)],
                    Workers = [.. Ids(ProgramRole.Worker)],
                    Redis = Ids(ProgramRole.Redis).FirstOrDefault(),
                    Postgres = postgres,
                }.Write(Data.PidsFile);
                _notedPostgres = postgres;
            }
            catch (Exception e) when (e is IOException or UnauthorizedAccessException)
            {
                // A full disk must not stop the supervisor. The write is retried on the next poll.
                if (_notedPostgres != 0) Say($"cannot write {Data.PidsFile}: {e.Message}");
                _notedPostgres = 0;
            }
        }
    }

    protected void Say(string text) => context.Out.WriteLine("cavra: " + SafeText.Line(text));

    // Skips programs that are still starting and have no process yet.
    private int[] Ids(ProgramRole role) => [.. _programs.Where(p => p.Role == role).Select(p => p.Watch.Current?.Id ?? 0).Where(id => id != 0)];

    private async Task StopAsync()
    {
        if (_programs.Count == 0) return;
        Say("stopping");
        await DemoRemoval.StopAsync(context, Data);
        // A second Ctrl-C forces an immediate stop.
        using var now = new CancellationTokenSource();
        using var second = new Timer(
            _ =>
            {
                if (StopSignals.Received > 1)
                    now.Cancel();
            },
            null,
            SignalLook,
            SignalLook
        );
        var postmaster = installation.Postmaster();
        await StopAsync(WorkerPatience, now.Token, ProgramRole.Worker, ProgramRole.Engine);
        await StopAsync(HostPatience, now.Token, ProgramRole.Api);
        foreach (var (_, silo) in _programs.Where(p => p.Role == ProgramRole.Silo)) await silo.StopAsync(HostPatience, now.Token);
        await StopAsync(HostPatience, now.Token, ProgramRole.Database);
        await StopPostgresAsync(postmaster);
        await StopAsync(HostPatience, now.Token, ProgramRole.Redis);
        File.Delete(Data.DevFile);
        File.Delete(Data.PidsFile);
        Say("stopped");
    }

    private Task StopAsync(TimeSpan patience, CancellationToken now, params ProgramRole[] roles) =>
        Task.WhenAll(_programs.Where(p => roles.Contains(p.Role)).Select(p => p.Watch.StopAsync(patience, now)));

    // The server that started PostgreSQL normally stops it. If that server was killed, PostgreSQL is still running.
    private async Task StopPostgresAsync(int postmaster)
    {
        if (!Signals.Runs(postmaster, "postgres")) return;
        foreach (var signal in new[] { Signals.Interrupt, Signals.Quit })
        {
            Signals.Send(postmaster, signal);
            if (await Signals.EndedAsync(postmaster, "postgres", PostgresPatience, context)) return;
        }
        Say($"PostgreSQL (process {postmaster}) did not stop");
    }

    // PostgreSQL gets a new PID when its server restarts it. Keep the PID file current so that `cavra down` can find it.
    private async Task FollowPostgresAsync(CancellationToken cancellationToken)
    {
        while (true)
        {
            await context.Delay(PostgresLook, cancellationToken);
            if (installation.Postmaster() is > 0 and var postmaster && postmaster != _notedPostgres) WritePids();
        }
    }
}
