using System.Diagnostics;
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
        var programs = await PackagedPrograms.UnpackAsync(context.Package, cancellationToken);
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

        context.AddMeasurement(Name, "ready after the start, median", startupTimes.GetPercentile(50), "s");
        await BenchInstallation.PutRunbookAsync(installation, "rb-bench-noop", BenchInstallation.NoopRunbook);
        await BenchSessionClient.WaitForSessionEndAsync(
            installation, await BenchSessionClient.StartSessionAsync(installation, "rb-bench-noop", cancellationToken: cancellationToken), cancellationToken);
        // Wait until the once-a-minute jobs have run and memory has been released.
        await Task.Delay(context.Duration * SettleDurationFactor, cancellationToken);
        var before = CpuTime.FromInstallation(installation);
        await Task.Delay(context.Duration * MeasureDurationFactor, cancellationToken);
        var (used, onePercentMicros) = (CpuTime.FromInstallation(installation) - before,
            (context.Duration * MeasureDurationFactor).TotalMicroseconds / 100);
        context.AddMeasurement(Name, "host: of a core", used.Api / onePercentMicros, "%");
        context.AddMeasurement(Name, "worker: of a core", used.Workers / onePercentMicros, "%");
        RecordMemoryUsage(context, "host", installation.ApiProcess);
        RecordMemoryUsage(context, "worker", installation.WorkerProcesses.Values.Single());
    }

    private void RecordMemoryUsage(BenchContext context, string name, Process process)
    {
        var status = File.ReadAllLines($"/proc/{process.Id}/status");
        double ParseMebibytes(string field) =>
            double.Parse(status.Single(l => l.StartsWith(field, StringComparison.Ordinal))[field.Length..^2], CultureInfo.InvariantCulture) / 1024;
        context.AddMeasurement(Name, $"{name}: resident", ParseMebibytes("VmRSS:"), "MiB");
        context.AddMeasurement(Name, $"{name}: of it data", ParseMebibytes("RssAnon:"), "MiB");
        context.AddMeasurement(Name, $"{name}: of it loaded types and compiled code", ParseMebibytes("RssShmem:"), "MiB");
        context.AddMeasurement(Name, $"{name}: of it program files, which the kernel may drop", ParseMebibytes("RssFile:"), "MiB");
    }
}
