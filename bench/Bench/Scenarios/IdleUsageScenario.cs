using System.Diagnostics;
using System.Runtime.InteropServices;
using Cavra.Actors.Bench.Load;
using Cavra.Actors.Bench.Report;
using Cavra.Actors.Testing;

namespace Cavra.Actors.Bench.Scenarios;

/// <summary>
/// The <c>rest</c> scenario: measures the startup time of the packaged server, and the CPU and memory that the server and a worker use
/// while idle.
/// </summary>
internal sealed class IdleUsageScenario : IScenario
{
    private const int RestartCount = 5;
    private const int SettleDurationFactor = 24;
    private const int MeasureDurationFactor = 12;

    public string Name => "rest";

    public async Task RunAsync(BenchContext context, CancellationToken cancellationToken)
    {
        var programs = await BuildAndUnpackReleaseAsync(cancellationToken);
        await using var installation = await BenchInstallation.StartAsync(noop: false, programs: programs, samples: false);
        var startupTimes = new LatencySamples();
        for (var n = 0; n < RestartCount; n++)
        {
            RunningInstallation.SendSignal(installation.ApiProcess, "TERM");
            await installation.ApiProcess.WaitForExitAsync(cancellationToken);
            var clock = Stopwatch.StartNew();
            await installation.StartApiAsync();
            startupTimes.Add([clock.Elapsed.TotalSeconds]);
        }

        context.AddMeasurement(Name, "ready after the start, median", startupTimes.GetPercentile(50), "s", "<= 2", startupTimes.GetPercentile(50) <= 2);
        await BenchInstallation.PutRunbookAsync(installation, "rb-bench-noop", BenchInstallation.NoopRunbook);
        await BenchSessionClient.WaitForSessionEndAsync(
            installation, await BenchSessionClient.StartSessionAsync(installation, "rb-bench-noop", cancellationToken: cancellationToken), cancellationToken);
        // Wait until the once-a-minute jobs have run and memory has been released.
        await Task.Delay(context.Duration * SettleDurationFactor, cancellationToken);
        var before = CpuTime.FromInstallation(installation);
        await Task.Delay(context.Duration * MeasureDurationFactor, cancellationToken);
        var (used, onePercentMicros) = (CpuTime.FromInstallation(installation) - before,
            (context.Duration * MeasureDurationFactor).TotalMicroseconds / 100);
        context.AddMeasurement(Name, "host: of a core", used.Api / onePercentMicros, "%", "<= 0.3", used.Api / onePercentMicros <= 0.3);
        context.AddMeasurement(Name, "worker: of a core", used.Workers / onePercentMicros, "%");
        RecordMemoryUsage(context, "host", installation.ApiProcess, 150);
        RecordMemoryUsage(context, "worker", installation.WorkerProcesses.Values.Single(), 60);
    }

    private void RecordMemoryUsage(BenchContext context, string name, Process process, int targetMebibytes)
    {
        var status = File.ReadAllLines($"/proc/{process.Id}/status");
        double ParseMebibytes(string field) =>
            double.Parse(status.Single(l => l.StartsWith(field, StringComparison.Ordinal))[field.Length..^2], CultureInfo.InvariantCulture) / 1024;
        context.AddMeasurement(Name, $"{name}: resident", ParseMebibytes("VmRSS:"), "MiB", $"<= {targetMebibytes}", ParseMebibytes("VmRSS:") <= targetMebibytes);
        context.AddMeasurement(Name, $"{name}: of it data", ParseMebibytes("RssAnon:"), "MiB");
        context.AddMeasurement(Name, $"{name}: of it loaded types and compiled code", ParseMebibytes("RssShmem:"), "MiB");
        context.AddMeasurement(Name, $"{name}: of it program files, which the kernel may drop", ParseMebibytes("RssFile:"), "MiB");
    }

    /// <summary>Builds the release archive and unpacks its programs in the layout that a test installation expects.</summary>
    private static async Task<string> BuildAndUnpackReleaseAsync(CancellationToken cancellationToken)
    {
        const string Script = """
            set -e; rm -rf artifacts/rest; ./cavra package --output artifacts/rest --only tarball --architecture "$1" >&2; cd artifacts/rest
            tar -xzf ./*.tar.gz --strip-components 1
            for project in ApiHost Silo WorkerAgent; do mkdir "$project"; ln -s ../lib "$project/$2"; done
            """;
        var processor = RuntimeInformation.OSArchitecture == Architecture.Arm64 ? "arm64" : "x64";
        using var package = Process.Start(
            new ProcessStartInfo("/bin/sh", ["-c", Script, "sh", processor, RunningCluster.BuildConfiguration]) { WorkingDirectory = WorkingCopy.Root })!;
        await package.WaitForExitAsync(cancellationToken);
        return package.ExitCode == 0 ? Path.Combine(WorkingCopy.Root, "artifacts", "rest") : throw new InvalidOperationException("no archive was made");
    }
}
