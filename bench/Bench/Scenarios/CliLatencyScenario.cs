using System.Diagnostics;
using Cavra.Actors.Bench.Report;
using Cavra.Actors.Testing;

namespace Cavra.Actors.Bench.Scenarios;

/// <summary>
/// The <c>client</c> scenario: measures the response time of the packaged CLI, alternating with the same CLI on the .NET runtime.
/// </summary>
internal sealed class CliLatencyScenario : IScenario
{
    private const int Iterations = 25;

    private static readonly (string[] Arguments, int Aim)[] Commands =
    [
        (["--version"], 15),
        (["run", "start", "rb-bench-noop"], 60),
        (["run", "list"], 40),
    ];

    public string Name => "client";

    public async Task RunAsync(BenchContext context, CancellationToken cancellationToken)
    {
        var packaged = await GetPackagedCliAsync(cancellationToken);
        await using var installation = await BenchInstallation.StartAsync(noop: true);
        await BenchInstallation.PutRunbookAsync(installation, "rb-bench-noop", BenchInstallation.NoopRunbook);
        Dictionary<string, string> settings = new()
        {
            ["CAVRA_API"] = installation.Dev.Api,
            ["CAVRA_TOKEN"] = installation.Dev.Tokens["operator"],
        };
        var managed = Path.Combine(RunningCluster.BinariesRoot, "Cli", RunningCluster.BuildConfiguration, "Cavra.Actors.Cli.dll");
        foreach (var (arguments, target) in Commands)
        {
            var (packagedTimes, managedTimes) = (new LatencySamples(), new LatencySamples());
            // The first five iterations warm up the disk cache and the API server.
            for (var n = -5; n < Iterations; n++)
            {
                var (packagedMs, managedMs) = (
                    await MeasureProcessMillisecondsAsync(packaged, arguments, settings, cancellationToken),
                    await MeasureProcessMillisecondsAsync("dotnet", [managed, .. arguments], settings, cancellationToken));
                if (n < 0) continue;
                packagedTimes.Add([packagedMs]);
                managedTimes.Add([managedMs]);
            }

            var (median, command) = (packagedTimes.GetPercentile(50), $"cavra {string.Join(' ', arguments)}");
            context.AddMeasurement(Name, $"{command}, median", median, "ms", $"<= {target}", median <= target);
            context.AddMeasurement(Name, $"{command}: under .NET over that", managedTimes.GetPercentile(50) / median, "x");
        }
    }

    /// <summary>Builds the packaged CLI and returns its path. If <c>CAVRA_BENCH_CLI</c> is set, returns that path instead.</summary>
    internal static async Task<string> GetPackagedCliAsync(CancellationToken cancellationToken)
    {
        if (Environment.GetEnvironmentVariable("CAVRA_BENCH_CLI") is { Length: > 0 } prebuilt) return prebuilt;
        var home = Environment.GetEnvironmentVariable("CAVRA_HOME")
            ?? throw new InvalidOperationException("CAVRA_HOME is not set: use ./cavra bench");
        var folder = Path.Combine(home, "artifacts", "client");
        await MeasureProcessMillisecondsAsync(Path.Combine(home, "deploy", "packages", "client"), [folder], [], cancellationToken);
        return Path.Combine(folder, "cavra");
    }

    private static async Task<double> MeasureProcessMillisecondsAsync(
        string program, string[] arguments, Dictionary<string, string> settings, CancellationToken cancellationToken)
    {
        var startInfo = new ProcessStartInfo(
            program, arguments)
        { UseShellExecute = false, RedirectStandardOutput = true, RedirectStandardError = true };
        foreach (var (name, value) in settings) startInfo.Environment[name] = value;
        var clock = Stopwatch.StartNew();
        using var process = Process.Start(startInfo)!;
        var (output, error) = (process.StandardOutput.ReadToEndAsync(cancellationToken), process.StandardError.ReadToEndAsync(cancellationToken));
        await process.WaitForExitAsync(cancellationToken);
        var elapsedMs = clock.Elapsed.TotalMilliseconds;
        return process.ExitCode == 0 ? elapsedMs : throw new InvalidOperationException($"{program} {arguments[0]}: {await error}{await output}");
    }
}
