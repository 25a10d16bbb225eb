using System.Diagnostics;
using Cavra.Actors.Bench.Report;
using Cavra.Actors.Testing;

namespace Cavra.Actors.Bench.Scenarios;

/// <summary>
/// The <c>sql</c> scenario: alternates <c>cavra sql</c> with a fresh <c>psql -c</c>, which both log in with a password over TCP, and times
/// the same <c>psql</c> under <c>cavra wrap</c>. Then it compares the peak memory after results of very different sizes.
/// </summary>
internal sealed class SqlQueryScenario : IScenario
{
    private const int Iterations = 30;
    private const double MaxRatio = 3;
    private const int WrappedCount = 200;
    private const double MaxWrappedRatio = 1;
    private const double MaxMemoryRatio = 1.25;
    private const string Query = "SELECT * FROM orders WHERE id = 42";

    public string Name => "sql";

    public async Task RunAsync(BenchContext context, CancellationToken cancellationToken)
    {
        var program = await CliLatencyScenario.GetPackagedCliAsync(cancellationToken);
        await using var installation = await BenchInstallation.StartAsync(noop: false, samples: false);
        await BenchInstallation.WaitForWorkersAsync(installation, 1);
        try
        {
            await RunDemoAsync(installation);
            var psql = await CreatePsqlCommandAsync(installation, Query, cancellationToken);
            await CompareTimesAsync(context, CreateCommand("sql", "shop", Query), psql, cancellationToken);
            await CompareWrappedAsync(context, CreateCommand("wrap", "--", "sh"), psql, cancellationToken);
            await RepeatedCommandScenario.RunProgramAsync(CreateCommand("db", "edit", "shop", "--max-result-rows", "1000000"), cancellationToken);
            await CompareMemoryAsync(context, installation, sql => CreateCommand("sql", "shop", sql, "--csv"), cancellationToken);
        }
        finally
        {
            await RunDemoAsync(installation, "--remove");
        }

        ProcessStartInfo CreateCommand(params string[] arguments) =>
            RepeatedCommandScenario.CreateCliStartInfo(program, installation, arguments[0] == "db" ? "admin" : "operator", arguments);
    }

    internal static async Task RunDemoAsync(RunningInstallation installation, params string[] options)
    {
        var cli = Path.Combine(RunningCluster.BinariesRoot, "Cli", RunningCluster.BuildConfiguration, "Cavra.Actors.Cli.dll");
        await RepeatedCommandScenario.RunProgramAsync(
            new("dotnet", [cli, "demo", "db", .. options]) { Environment = { ["CAVRA_DATA"] = installation.Data.Root } }, CancellationToken.None);
    }

    internal static async Task<ProcessStartInfo> CreatePsqlCommandAsync(
        RunningInstallation installation, string sql, CancellationToken cancellationToken)
    {
        var password = Guid.NewGuid().ToString("N");
        var port = await AdministerAsync(installation, $"CREATE ROLE peer LOGIN PASSWORD '{password}' IN ROLE cavra_read", cancellationToken);
        return new("psql", ["-X", $"postgresql://peer@127.0.0.1:{port}/shop", "-c", sql]) { Environment = { ["PGPASSWORD"] = password } };
    }

    /// <summary>Runs SQL in the demo database as its superuser, and returns its port.</summary>
    internal static async Task<string> AdministerAsync(RunningInstallation installation, string sql, CancellationToken cancellationToken)
    {
        var folder = new FileInfo(installation.Data.DemoDatabaseLink).LinkTarget!;
        var port = (await File.ReadAllLinesAsync(Path.Combine(folder, "postmaster.pid"), cancellationToken))[3];
        await RepeatedCommandScenario.RunProgramAsync(new("psql", ["-h", folder, "-p", port, "-U", "postgres", "-c", sql, "shop"]), cancellationToken);
        return port;
    }

    internal static double ReadPeakMebibytes(Process process)
    {
        process.Refresh();
        return process.PeakWorkingSet64 / 1048576d;
    }

    private async Task CompareTimesAsync(BenchContext context, ProcessStartInfo cavra, ProcessStartInfo psql, CancellationToken cancellationToken)
    {
        for (var clock = Stopwatch.StartNew(); clock.Elapsed < context.WarmUpDuration;)
            await MeasureAsync(cavra);
        var cavraTimes = new LatencySamples();
        var psqlTimes = new LatencySamples();
        for (var n = 0; n < Iterations; n++)
        {
            cavraTimes.Add([await MeasureAsync(cavra)]);
            psqlTimes.Add([await MeasureAsync(psql)]);
        }

        var ratio = cavraTimes.GetPercentile(50) / psqlTimes.GetPercentile(50);
        context.AddMeasurement(Name, "repeated cavra sql, median", cavraTimes.GetPercentile(50), "ms");
        context.AddMeasurement(Name, "fresh psql -c, median", psqlTimes.GetPercentile(50), "ms");
        context.AddMeasurement(Name, "repeated cavra sql, time over fresh psql", ratio, "x", $"<= {MaxRatio}", ratio <= MaxRatio);

        async Task<double> MeasureAsync(ProcessStartInfo command)
        {
            var (output, _, exit) = await RepeatedCommandScenario.RunProgramAsync(command, cancellationToken);
            return output.Contains("stuck", StringComparison.Ordinal) ? exit.TotalMilliseconds
                : throw new InvalidOperationException($"{command.FileName} printed '{output}' instead of the order");
        }
    }

    /// <summary>Runs one script of queries with and without the wrapper. The wrapper's own start and end are part of its time.</summary>
    private async Task CompareWrappedAsync(BenchContext context, ProcessStartInfo wrap, ProcessStartInfo psql, CancellationToken cancellationToken)
    {
        var script = $"for n in $(seq {WrappedCount}); do {Wire.ShellQuoting.FormatCommand([psql.FileName, .. psql.ArgumentList])}; done";
        wrap.ArgumentList.Add("-ec");
        wrap.ArgumentList.Add(script);
        var plain = new ProcessStartInfo("sh", ["-ec", script]) { Environment = { ["PGPASSWORD"] = psql.Environment["PGPASSWORD"] } };
        var (expected, _, plainTime) = await RepeatedCommandScenario.RunProgramAsync(plain, cancellationToken);
        var (output, _, wrappedTime) = await RepeatedCommandScenario.RunProgramAsync(wrap, cancellationToken);
        if (output != expected)
            throw new InvalidOperationException("psql printed other output under cavra wrap");

        var ratio = wrappedTime / plainTime;
        context.AddMeasurement(Name, "psql -c in a script, mean", plainTime.TotalMilliseconds / WrappedCount, "ms");
        context.AddMeasurement(Name, "psql -c under cavra wrap, mean", wrappedTime.TotalMilliseconds / WrappedCount, "ms");
        context.AddMeasurement(Name, "wrapped psql, time over fresh psql", ratio, "x", $"<= {MaxWrappedRatio}", ratio <= MaxWrappedRatio);
    }

    private async Task CompareMemoryAsync(
        BenchContext context, RunningInstallation installation, Func<string, ProcessStartInfo> createQuery, CancellationToken cancellationToken)
    {
        const string Gigabyte = "SELECT repeat('x', 1000) FROM orders, customers";
        // The small results add up to the size limit, so that both phases produce the same amount of garbage.
        for (var n = 0; n < 16; n++)
            await RepeatedCommandScenario.RunProgramAsync(createQuery(Gigabyte + " LIMIT 1000"), cancellationToken);
        Process[] processes = [installation.ApiProcess, installation.WorkerProcesses.Values.Single()];
        var before = Array.ConvertAll(processes, ReadPeakMebibytes);
        foreach (var sql in new[] { Gigabyte, "SELECT repeat('x', 200000000)" })
        {
            try
            {
                await RepeatedCommandScenario.RunProgramAsync(createQuery(sql), cancellationToken);
            }
            catch (InvalidOperationException error) when (error.Message.Contains("incomplete", StringComparison.Ordinal))
            {
                // An export fails once it has reached the size limit.
            }
        }

        foreach (var (process, peak, label) in processes.Zip(before, ["server", "worker"]))
        {
            var ratio = ReadPeakMebibytes(process) / peak;
            context.AddMeasurement(Name, $"{label}: peak memory after 1 MB results", peak, "MiB");
            context.AddMeasurement(Name, $"{label}: after a 1 GB query and a 200 MB value", ratio, "x", $"<= {MaxMemoryRatio}", ratio <= MaxMemoryRatio);
        }
    }
}
