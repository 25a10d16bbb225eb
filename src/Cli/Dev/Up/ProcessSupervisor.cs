using Cavra.Actors.Cli.Dev.Demo;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Installation.Files;

namespace Cavra.Actors.Cli.Dev.Up;

/// <summary>What a program of a local installation is. They stop in this order: each has those that it needs for as long as it runs.</summary>
internal enum ProgramRole
{
    /// <summary>A worker, which reports what it has before it ends.</summary>
    Worker,

    /// <summary>A host that runs steps.</summary>
    Engine,

    /// <summary>An API host.</summary>
    Api,

    /// <summary>A silo, which hands its grains over to those that are left.</summary>
    Silo,

    /// <summary>The holder of a cluster's PostgreSQL.</summary>
    Database,

    /// <summary>A cluster's Redis.</summary>
    Redis,
}

/// <summary>
/// Starts the programs of a local installation, starts again what dies, notes their processes for <c>down</c>, and stops them in order.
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
            // Asked to stop; so it does.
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

    /// <summary>Starts everything, and says what there is.</summary>
    protected abstract Task StartAsync(CancellationToken cancellationToken);

    /// <summary>Starts a program. It is supervised once its watch is told so.</summary>
    protected Watch Add(ProgramRole role, Func<ChildProgram> program)
    {
        var watch = new Watch(context, program, WritePids);
        lock (_gate) _programs.Add((role, watch));
        watch.Start();
        return watch;
    }

    /// <summary>Notes the processes; also when one was started again.</summary>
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
                    // In this order whatever started first: scripts kill a silo by its place.
                    Hosts = [.. apis.Skip(1), .. Ids(ProgramRole.Silo), .. Ids(ProgramRole.Database), .. Ids(ProgramRole.Engine)],
                    Workers = [.. Ids(ProgramRole.Worker)],
                    Redis = Ids(ProgramRole.Redis).FirstOrDefault(),
                    Postgres = postgres,
                }.Write(Data.PidsFile);
                _notedPostgres = postgres;
            }
            catch (Exception e) when (e is IOException or UnauthorizedAccessException)
            {
                // A full disk must not end the supervision; written again with the next look.
                if (_notedPostgres != 0) Say($"cannot write {Data.PidsFile}: {e.Message}");
                _notedPostgres = 0;
            }
        }
    }

    protected void Say(string text) => context.Out.WriteLine("cavra: " + SafeText.Line(text));

    // One that is just being started has no process yet.
    private int[] Ids(ProgramRole role) => [.. _programs.Where(p => p.Role == role).Select(p => p.Watch.Current?.Id ?? 0).Where(id => id != 0)];

    private async Task StopAsync()
    {
        if (_programs.Count == 0) return;
        Say("stopping");
        await DemoRemoval.StopAsync(context, Data);
        // A second Ctrl-C means now.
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

    // The host that started PostgreSQL stops it; one whose host was killed is still there.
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

    // Its host starts PostgreSQL again when that dies; `down` has to find the one that runs.
    private async Task FollowPostgresAsync(CancellationToken cancellationToken)
    {
        while (true)
        {
            await context.Delay(PostgresLook, cancellationToken);
            if (installation.Postmaster() is > 0 and var postmaster && postmaster != _notedPostgres) WritePids();
        }
    }
}
