using System.Diagnostics;
using System.Net.Http.Json;
using System.Net.Sockets;
using Cavra.Actors.Bench.Load;
using Cavra.Actors.Bench.Report;
using Npgsql;

namespace Cavra.Actors.Bench.Scenarios;

/// <summary>
/// Runs the same workload on Restate and DBOS, which are installed from npm into a work folder. One HTTP request starts three durable no-op
/// steps and returns when they finish. Restate runs its steps in a separate worker process. DBOS is a library, so HTTP and the workflow
/// share one process, which gives it an advantage.
/// </summary>
internal sealed class Peers : IScenario
{
    private const int Rounds = 3;

    public string Name => "peers";

    public async Task Run(BenchContext context, CancellationToken cancellationToken)
    {
        var folder = Path.Combine(Path.GetTempPath(), "cavra-bench-peers");
        await Install(folder, cancellationToken);
        await using var installation = await BenchInstallation.Start(noop: true);
        await BenchInstallation.Put(installation, "rb-bench-noop", BenchInstallation.NoopRunbook);
        await BenchInstallation.AwaitWorkers(installation, 1);
        var own = new Side("Cavra", (clients, duration) => NoopRuns.Run(installation, clients, duration, cancellationToken));
        await Restate(folder, restate => Dbos(folder, dbos => Compare(context, own, restate, dbos), cancellationToken), cancellationToken);
    }

    // Alternate between the systems, because the speed of a shared machine varies from minute to minute.
    private async Task Compare(BenchContext context, Side own, Side restate, Side dbos)
    {
        Side[] sides = [own, restate, dbos];
        foreach (var side in sides) await side.Load(64, context.WarmUp);
        for (var round = 0; round < Rounds; round++)
            foreach (var side in sides)
            {
                side.PerSecond += (await side.Load(64, context.Duration)).PerSecond / Rounds;
                side.Alone += (await side.Load(1, context.Duration)).Latencies.Percentile(50) / Rounds;
            }

        foreach (var side in sides)
        {
            context.Add(Name, $"{side.Name}: runs/s at 64", side.PerSecond, "1/s");
            context.Add(Name, $"{side.Name}: p50 at 1", side.Alone, "ms");
        }

        foreach (var (peer, aim) in new[] { (restate, 2), (dbos, 5) })
        {
            context.Add(Name, $"times {peer.Name} at 64", own.PerSecond / peer.PerSecond, "x", $">= {aim}", own.PerSecond >= aim * peer.PerSecond);
            context.Add(Name, $"p50 at 1 over that of {peer.Name}", own.Alone / peer.Alone, "x", "< 1", own.Alone < peer.Alone);
        }
    }

    private static async Task Install(string folder, CancellationToken cancellationToken)
    {
        Directory.CreateDirectory(folder);
        var sources = new DirectoryInfo(AppContext.BaseDirectory);
        while (!File.Exists(Path.Combine(sources.FullName, "Cavra.Actors.sln"))) sources = sources.Parent!;
        foreach (var file in Directory.EnumerateFiles(Path.Combine(sources.FullName, "bench", "peers")))
            File.Copy(file, Path.Combine(folder, Path.GetFileName(file)), overwrite: true);
        if (Directory.Exists(Path.Combine(folder, "node_modules"))) return;
        using var npm = Start(folder, "npm", ["install", "--no-audit", "--no-fund", "--ignore-scripts"], []);
        await npm.WaitForExitAsync(cancellationToken);
        if (npm.ExitCode != 0) throw new InvalidOperationException($"npm install of the peers failed; see {folder}/npm.log");
    }

    private static async Task Restate(string folder, Func<Side, Task> use, CancellationToken cancellationToken)
    {
        var data = Directory.CreateTempSubdirectory("cavra-restate-").FullName;
        var (ingress, admin, fabric, worker) = (FreePort(), FreePort(), FreePort(), FreePort());
        using var server = Start(folder, "node_modules/.bin/restate-server", [], new()
        {
            ["RESTATE_BASE_DIR"] = data,
            ["RESTATE_DISABLE_TELEMETRY"] = "true",
            ["RESTATE_LISTEN_MODE"] = "tcp",
            ["RESTATE_BIND_IP"] = "127.0.0.1",
            ["RESTATE_BIND_PORT"] = $"{fabric}",
            ["RESTATE_INGRESS__BIND_PORT"] = $"{ingress}",
            ["RESTATE_ADMIN__BIND_PORT"] = $"{admin}",
        });
        using var steps = Start(folder, "node", ["restate-worker.mjs", $"{worker}"], []);
        try
        {
            await AwaitPort(admin, cancellationToken);
            await AwaitPort(ingress, cancellationToken);
            await AwaitPort(worker, cancellationToken);
            using var http = new HttpClient();
            using var registered = await http.PostAsJsonAsync(
                $"http://127.0.0.1:{admin}/deployments",
                new { uri = $"http://127.0.0.1:{worker}" },
                cancellationToken
            );
            registered.EnsureSuccessStatusCode();
            await use(Peer("Restate", new Uri($"http://127.0.0.1:{ingress}"), "/runs/run", cancellationToken));
        }
        finally
        {
            server.Kill(entireProcessTree: true);
            steps.Kill(entireProcessTree: true);
            await server.WaitForExitAsync(CancellationToken.None);
            Directory.Delete(data, recursive: true);
        }
    }

    private static async Task Dbos(string folder, Func<Side, Task> use, CancellationToken cancellationToken)
    {
        // Give DBOS its own database on the same PostgreSQL setup that Cavra uses.
        await using var installation = await BenchInstallation.Start(noop: true, workers: 0);
        var address = new NpgsqlConnectionStringBuilder(BenchDatabase.Owner(installation.Dev.Database));
        await using (var source = NpgsqlDataSource.Create(address.ConnectionString))
        await using (var create = source.CreateCommand("create database dbos_bench"))
            await create.ExecuteNonQueryAsync(cancellationToken);
        var port = FreePort();
        var password = string.IsNullOrEmpty(address.Password) ? "" : ":" + Uri.EscapeDataString(address.Password);
        using var process = Start(
            folder,
            "node",
            ["dbos-worker.mjs", $"{port}"],
            new()
            {
                ["DBOS_DATABASE"] =
                    $"postgresql://{address.Username}{password}@localhost/dbos_bench?host={Uri.EscapeDataString(address.Host!)}&port={address.Port}",
            }
        );
        try
        {
            await AwaitPort(port, cancellationToken);
            await use(Peer("DBOS", new Uri($"http://127.0.0.1:{port}"), "/", cancellationToken));
        }
        finally
        {
            process.Kill(entireProcessTree: true);
            await process.WaitForExitAsync(CancellationToken.None);
        }
    }

    private static Side Peer(string name, Uri address, string path, CancellationToken cancellationToken) => new(name, (clients, duration) =>
        ClosedLoop.Run(address, clients, duration, (client, n) => HttpConnection.Post(address, path, $"\"BENCH-{client}-{n}\""), Check, cancellationToken));

    private static void Check(int status, ReadOnlyMemory<byte> body)
    {
        if (status != 200 || body.Span.IndexOf("completed"u8) < 0)
            throw new InvalidOperationException($"the peer answered {status}: {System.Text.Encoding.UTF8.GetString(body.Span)}");
    }

    private static Process Start(string folder, string program, string[] arguments, Dictionary<string, string> environment)
    {
        var log = Path.Combine(folder, Path.GetFileName(program) + ".log");
        var start = new ProcessStartInfo(
            "/bin/sh",
            ["-c", "log=\"$1\"; shift; exec \"$@\" >\"$log\" 2>&1 </dev/null", "sh", log, program, .. arguments]
        )
        {
            WorkingDirectory = folder,
        };
        foreach (var (key, value) in environment)
            start.Environment[key] = value;
        return Process.Start(start)!;
    }

    private static int FreePort()
    {
        using var listener = new TcpListener(System.Net.IPAddress.Loopback, 0);
        listener.Start();
        return ((System.Net.IPEndPoint)listener.LocalEndpoint).Port;
    }

    private static async Task AwaitPort(int port, CancellationToken cancellationToken)
    {
        using var bound = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        bound.CancelAfter(TimeSpan.FromSeconds(60));
        using var tick = new PeriodicTimer(TimeSpan.FromMilliseconds(100));
        while (await tick.WaitForNextTickAsync(bound.Token))
        {
            try
            {
                using var probe = new TcpClient();
                await probe.ConnectAsync("127.0.0.1", port, bound.Token);
                return;
            }
            catch (SocketException)
            {
                // Not listening yet.
            }
        }
    }

    private sealed record Side(string Name, Func<int, TimeSpan, Task<(double PerSecond, Latencies Latencies)>> Load)
    {
        internal double PerSecond { get; set; }

        internal double Alone { get; set; }
    }
}
