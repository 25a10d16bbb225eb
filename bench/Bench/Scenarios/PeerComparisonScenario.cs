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
internal sealed class PeerComparisonScenario : IScenario
{
    private const int Rounds = 3;

    public string Name => "peers";

    public async Task RunAsync(BenchContext context, CancellationToken cancellationToken)
    {
        var folder = Path.Combine(Path.GetTempPath(), "cavra-bench-peers");
        await InstallPeersAsync(folder, cancellationToken);
        await using var installation = await BenchInstallation.StartAsync(noop: true);
        await BenchInstallation.PutRunbookAsync(installation, "rb-bench-noop", BenchInstallation.NoopRunbook);
        await BenchInstallation.WaitForWorkersAsync(installation, 1);
        var cavra = new ComparedSystem(
            "Cavra", (clients, duration) => NoopSessionLoadGenerator.MeasureThroughputAsync(installation, clients, duration, cancellationToken));
        await RunWithRestateAsync(folder,
            restate => RunWithDbosAsync(folder, dbos => CompareSystemsAsync(context, cavra, restate, dbos), cancellationToken), cancellationToken);
    }

    // Alternate between the systems, because the speed of a shared machine varies from minute to minute.
    private async Task CompareSystemsAsync(BenchContext context, ComparedSystem cavra, ComparedSystem restate, ComparedSystem dbos)
    {
        ComparedSystem[] sides = [cavra, restate, dbos];
        foreach (var side in sides) await side.Load(64, context.WarmUpDuration);
        for (var round = 0; round < Rounds; round++)
            foreach (var side in sides)
            {
                side.PerSecond += (await side.Load(64, context.Duration)).PerSecond / Rounds;
                side.SingleClientMedianMs += (await side.Load(1, context.Duration)).Latencies.GetPercentile(50) / Rounds;
            }

        foreach (var side in sides)
        {
            context.AddMeasurement(Name, $"{side.Name}: runs/s at 64", side.PerSecond, "1/s");
            context.AddMeasurement(Name, $"{side.Name}: p50 at 1", side.SingleClientMedianMs, "ms");
        }

        foreach (var peer in new[] { restate, dbos })
        {
            context.AddMeasurement(Name, $"times {peer.Name} at 64", cavra.PerSecond / peer.PerSecond, "x");
            context.AddMeasurement(Name, $"p50 at 1 over that of {peer.Name}", cavra.SingleClientMedianMs / peer.SingleClientMedianMs, "x");
        }
    }

    private static async Task InstallPeersAsync(string folder, CancellationToken cancellationToken)
    {
        Directory.CreateDirectory(folder);
        var sources = new DirectoryInfo(AppContext.BaseDirectory);
        while (!File.Exists(Path.Combine(sources.FullName, "Cavra.Actors.sln"))) sources = sources.Parent!;
        foreach (var file in Directory.EnumerateFiles(Path.Combine(sources.FullName, "bench", "peers")))
            File.Copy(file, Path.Combine(folder, Path.GetFileName(file)), overwrite: true);
        if (Directory.Exists(Path.Combine(folder, "node_modules"))) return;
        using var npm = StartLoggedProcess(folder, "npm", ["install", "--no-audit", "--no-fund", "--ignore-scripts"], []);
        await npm.WaitForExitAsync(cancellationToken);
        if (npm.ExitCode != 0) throw new InvalidOperationException($"npm install of the peers failed; see {folder}/npm.log");
    }

    private static async Task RunWithRestateAsync(string folder, Func<ComparedSystem, Task> action, CancellationToken cancellationToken)
    {
        var data = Directory.CreateTempSubdirectory("cavra-restate-").FullName;
        var (ingress, admin, fabric, worker) = (FindFreePort(), FindFreePort(), FindFreePort(), FindFreePort());
        using var server = StartLoggedProcess(folder, "node_modules/.bin/restate-server", [], new()
        {
            ["RESTATE_BASE_DIR"] = data,
            ["RESTATE_DISABLE_TELEMETRY"] = "true",
            ["RESTATE_LISTEN_MODE"] = "tcp",
            ["RESTATE_BIND_IP"] = "127.0.0.1",
            ["RESTATE_BIND_PORT"] = $"{fabric}",
            ["RESTATE_INGRESS__BIND_PORT"] = $"{ingress}",
            ["RESTATE_ADMIN__BIND_PORT"] = $"{admin}",
        });
        using var workerProcess = StartLoggedProcess(folder, "node", ["restate-worker.mjs", $"{worker}"], []);
        try
        {
            await WaitForPortAsync(admin, cancellationToken);
            await WaitForPortAsync(ingress, cancellationToken);
            await WaitForPortAsync(worker, cancellationToken);
            using var http = new HttpClient();
            using var registered = await http.PostAsJsonAsync(
                $"http://127.0.0.1:{admin}/deployments",
                new { uri = $"http://127.0.0.1:{worker}" },
                cancellationToken
            );
            registered.EnsureSuccessStatusCode();
            await action(CreatePeer("Restate", new Uri($"http://127.0.0.1:{ingress}"), "/runs/run", cancellationToken));
        }
        finally
        {
            server.Kill(entireProcessTree: true);
            workerProcess.Kill(entireProcessTree: true);
            await server.WaitForExitAsync(CancellationToken.None);
            Directory.Delete(data, recursive: true);
        }
    }

    private static async Task RunWithDbosAsync(string folder, Func<ComparedSystem, Task> action, CancellationToken cancellationToken)
    {
        // Give DBOS its own database on the same PostgreSQL setup that Cavra uses.
        await using var installation = await BenchInstallation.StartAsync(noop: true, workers: 0);
        var address = new NpgsqlConnectionStringBuilder(BenchDatabase.BuildOwnerConnectionString(installation.Dev.Database));
        await using (var source = NpgsqlDataSource.Create(address.ConnectionString))
        await using (var create = source.CreateCommand("create database dbos_bench"))
            await create.ExecuteNonQueryAsync(cancellationToken);
        var port = FindFreePort();
        var password = string.IsNullOrEmpty(address.Password) ? "" : ":" + Uri.EscapeDataString(address.Password);
        using var process = StartLoggedProcess(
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
            await WaitForPortAsync(port, cancellationToken);
            await action(CreatePeer("DBOS", new Uri($"http://127.0.0.1:{port}"), "/", cancellationToken));
        }
        finally
        {
            process.Kill(entireProcessTree: true);
            await process.WaitForExitAsync(CancellationToken.None);
        }
    }

    private static ComparedSystem CreatePeer(string name, Uri address, string path, CancellationToken cancellationToken) =>
        new(name, (clients, duration) =>
        ClosedLoopLoadGenerator.MeasureThroughputAsync(address, clients, duration,
            (client, n) => RawHttpConnection.BuildPostRequest(address, path, $"\"BENCH-{client}-{n}\""), EnsureCompleted, cancellationToken));

    private static void EnsureCompleted(int status, ReadOnlyMemory<byte> body)
    {
        if (status != 200 || body.Span.IndexOf("completed"u8) < 0)
            throw new InvalidOperationException($"the peer answered {status}: {System.Text.Encoding.UTF8.GetString(body.Span)}");
    }

    private static Process StartLoggedProcess(string folder, string program, string[] arguments, Dictionary<string, string> environment)
    {
        var log = Path.Combine(folder, Path.GetFileName(program) + ".log");
        var startInfo = new ProcessStartInfo(
            "/bin/sh",
            ["-c", "log=\"$1\"; shift; exec \"$@\" >\"$log\" 2>&1 </dev/null", "sh", log, program, .. arguments]
        )
        {
            WorkingDirectory = folder,
        };
        foreach (var (key, value) in environment)
            startInfo.Environment[key] = value;
        return Process.Start(startInfo)!;
    }

    private static int FindFreePort()
    {
        using var listener = new TcpListener(System.Net.IPAddress.Loopback, 0);
        listener.Start();
        return ((System.Net.IPEndPoint)listener.LocalEndpoint).Port;
    }

    private static async Task WaitForPortAsync(int port, CancellationToken cancellationToken)
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        timeout.CancelAfter(TimeSpan.FromSeconds(60));
        using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(100));
        while (await timer.WaitForNextTickAsync(timeout.Token))
        {
            try
            {
                using var probe = new TcpClient();
                await probe.ConnectAsync("127.0.0.1", port, timeout.Token);
                return;
            }
            catch (SocketException)
            {
                // Not listening yet.
            }
        }
    }

    private sealed record ComparedSystem(string Name, Func<int, TimeSpan, Task<(double PerSecond, LatencySamples Latencies)>> Load)
    {
        internal double PerSecond { get; set; }

        internal double SingleClientMedianMs { get; set; }
    }
}
