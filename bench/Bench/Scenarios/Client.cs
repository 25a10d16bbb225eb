using System.Diagnostics;
using Cavra.Actors.Bench.Report;
using Cavra.Actors.Testing;

namespace Cavra.Actors.Bench.Scenarios;

/// <summary>
/// The <c>client</c> scenario: measures the response time of the packaged CLI, alternating with the same CLI on the .NET runtime.
/// </summary>
internal sealed class Client : IScenario
{
    private const int Times = 25;

    private static readonly (string[] Arguments, int Aim)[] Commands =
    [
        (["--version"], 15),
        (["run", "start", "rb-bench-noop"], 60),
        (["run", "list"], 40),
    ];

    public string Name => "client";

    public async Task Run(BenchContext context, CancellationToken cancellationToken)
    {
        var home = Environment.GetEnvironmentVariable("CAVRA_HOME")
            ?? throw new InvalidOperationException("CAVRA_HOME is not set: use ./cavra bench");
        var folder = Path.Combine(home, "artifacts", "client");
        await Time(Path.Combine(home, "deploy", "packages", "client"), [folder], [], cancellationToken);
        await using var installation = await BenchInstallation.Start(noop: true);
        await BenchInstallation.Put(installation, "rb-bench-noop", BenchInstallation.NoopRunbook);
        Dictionary<string, string> settings = new()
        {
            ["CAVRA_API"] = installation.Dev.Api,
            ["CAVRA_TOKEN"] = installation.Dev.Tokens["operator"],
        };
        var managed = Path.Combine(RunningCluster.Programs, "Cli", RunningCluster.Configuration, "Cavra.Actors.Cli.dll");
        foreach (var (arguments, aim) in Commands)
        {
            var (own, under) = (new Latencies(), new Latencies());
            // The first five iterations warm up the disk cache and the API server.
            for (var n = -5; n < Times; n++)
            {
                var (quick, slow) = (
                    await Time(Path.Combine(folder, "cavra"), arguments, settings, cancellationToken),
                    await Time("dotnet", [managed, .. arguments], settings, cancellationToken));
                if (n < 0) continue;
                own.Add([quick]);
                under.Add([slow]);
            }

            var (median, command) = (own.Percentile(50), $"cavra {string.Join(' ', arguments)}");
            context.Add(Name, $"{command}, median", median, "ms", $"<= {aim}", median <= aim);
            context.Add(Name, $"{command}: under .NET over that", under.Percentile(50) / median, "x");
        }
    }

    private static async Task<double> Time(
        string program, string[] arguments, Dictionary<string, string> settings, CancellationToken cancellationToken)
    {
        var start = new ProcessStartInfo(program, arguments) { UseShellExecute = false, RedirectStandardOutput = true, RedirectStandardError = true };
        foreach (var (name, value) in settings) start.Environment[name] = value;
        var clock = Stopwatch.StartNew();
        using var process = Process.Start(start)!;
        var (output, error) = (process.StandardOutput.ReadToEndAsync(cancellationToken), process.StandardError.ReadToEndAsync(cancellationToken));
        await process.WaitForExitAsync(cancellationToken);
        var took = clock.Elapsed.TotalMilliseconds;
        return process.ExitCode == 0 ? took : throw new InvalidOperationException($"{program} {arguments[0]}: {await error}{await output}");
    }
}
