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
internal sealed class AtRest : IScenario
{
    private const int Starts = 5;
    private const int ToSettle = 24;
    private const int ToMeasure = 12;

    public string Name => "rest";

    public async Task Run(BenchContext context, CancellationToken cancellationToken)
    {
        var programs = await Packaged(cancellationToken);
        await using var installation = await BenchInstallation.Start(noop: false, programs: programs, samples: false);
        var starts = new Latencies();
        for (var n = 0; n < Starts; n++)
        {
            RunningInstallation.Signal(installation.Api, "TERM");
            await installation.Api.WaitForExitAsync(cancellationToken);
            var clock = Stopwatch.StartNew();
            await installation.StartApi();
            starts.Add([clock.Elapsed.TotalSeconds]);
        }

        context.Add(Name, "ready after the start, median", starts.Percentile(50), "s", "<= 2", starts.Percentile(50) <= 2);
        await BenchInstallation.Put(installation, "rb-bench-noop", BenchInstallation.NoopRunbook);
        await SessionStarter.AwaitEnd(
            installation, await SessionStarter.Start(installation, "rb-bench-noop", cancellationToken: cancellationToken), cancellationToken);
        // Wait until the once-a-minute jobs have run and memory has been released.
        await Task.Delay(context.Duration * ToSettle, cancellationToken);
        var before = CpuTime.Of(installation);
        await Task.Delay(context.Duration * ToMeasure, cancellationToken);
        var (used, percent) = (CpuTime.Of(installation) - before, (context.Duration * ToMeasure).TotalMicroseconds / 100);
        context.Add(Name, "host: of a core", used.Api / percent, "%", "<= 0.3", used.Api / percent <= 0.3);
        context.Add(Name, "worker: of a core", used.Workers / percent, "%");
        AddMemory(context, "host", installation.Api, 150);
        AddMemory(context, "worker", installation.Workers.Values.Single(), 60);
    }

    private void AddMemory(BenchContext context, string name, Process process, int aim)
    {
        var status = File.ReadAllLines($"/proc/{process.Id}/status");
        double Megabytes(string field) =>
            double.Parse(status.Single(l => l.StartsWith(field, StringComparison.Ordinal))[field.Length..^2], CultureInfo.InvariantCulture) / 1024;
        context.Add(Name, $"{name}: resident", Megabytes("VmRSS:"), "MiB", $"<= {aim}", Megabytes("VmRSS:") <= aim);
        context.Add(Name, $"{name}: of it data", Megabytes("RssAnon:"), "MiB");
        context.Add(Name, $"{name}: of it loaded types and compiled code", Megabytes("RssShmem:"), "MiB");
        context.Add(Name, $"{name}: of it program files, which the kernel may drop", Megabytes("RssFile:"), "MiB");
    }

    /// <summary>Builds the release archive and unpacks its programs in the layout that a test installation expects.</summary>
    private static async Task<string> Packaged(CancellationToken cancellationToken)
    {
        const string Script = """
            set -e; rm -rf artifacts/rest; ./cavra package --output artifacts/rest --only tarball --architecture "$1" >&2; cd artifacts/rest
            tar -xzf ./*.tar.gz --strip-components 1
            for project in ApiHost Silo WorkerAgent; do mkdir "$project"; ln -s ../lib "$project/$2"; done
            """;
        var processor = RuntimeInformation.OSArchitecture == Architecture.Arm64 ? "arm64" : "x64";
        using var package = Process.Start(
            new ProcessStartInfo("/bin/sh", ["-c", Script, "sh", processor, RunningCluster.Configuration]) { WorkingDirectory = WorkingCopy.Root })!;
        await package.WaitForExitAsync(cancellationToken);
        return package.ExitCode == 0 ? Path.Combine(WorkingCopy.Root, "artifacts", "rest") : throw new InvalidOperationException("no archive was made");
    }
}
