using System.Diagnostics;
using Cavra.Actors.Bench.Load;
using Cavra.Actors.Bench.Report;
using Cavra.Actors.Testing;

namespace Cavra.Actors.Bench.Scenarios;

/// <summary>
/// Compares this build with another by alternating between them after both have warmed up. Machine speed varies from minute to minute, so
/// only the ratio of adjacent measurements is meaningful.
/// </summary>
internal sealed class BuildComparisonScenario(string checkout) : IScenario
{
    // Autovacuum runs every 30 seconds. Rounds are short and do not divide that, so that it disturbs both builds equally.
    private const double RoundLength = 0.23;
    private const int ThroughputRounds = 44;
    private const int LatencyRounds = 200;
    private const int RestartRounds = 4;

    // The current output directory, then the one used by older builds that had two runtimes.
    private static readonly string[] BuildDirectories = ["artifacts/bin", "artifacts/embedded/bin"];
    private const string LargeOutputCommand = """["/usr/bin/seq", "1", "15000000"]""";

    public string Name => "beside";

    public async Task RunAsync(BenchContext context, CancellationToken cancellationToken)
    {
        var programs = FindPrograms(checkout);
        if (BenchPrerequisites.MissingForSshHosts is null)
            context.AddMeasurement(Name, "upload: this over the other", await UploadComparer.CompareAsync(programs, cancellationToken), "x");
        await CompareSessionThroughputAsync(context, programs, cancellationToken);
        await CompareLiveEventsAsync(context, programs, cancellationToken);
    }

    internal static string FindPrograms(string checkout) =>
        BuildDirectories.Select(folder => Path.GetFullPath(folder, Path.GetFullPath(checkout))).FirstOrDefault(Directory.Exists)
        ?? throw new DirectoryNotFoundException($"no build in {checkout}: run ./cavra bench --help there first");

    private async Task CompareSessionThroughputAsync(BenchContext context, string programs, CancellationToken cancellationToken)
    {
        await using var other = await BenchInstallation.StartAsync(noop: true, programs: programs);
        await using var current = await BenchInstallation.StartAsync(noop: true);
        ComparedBuild[] sides = [new(other), new(current)];
        foreach (var side in sides)
        {
            await BenchInstallation.PutRunbookAsync(side.Installation, "rb-bench-noop", BenchInstallation.NoopRunbook);
            await BenchInstallation.WaitForWorkersAsync(side.Installation, 1);
        }

        // Alternate during the warm-up too. A server unloads its runs two minutes after they end, and both builds must be equally busy with that.
        for (var n = 0; n < context.WarmUpDuration / context.Duration; n++)
            foreach (var side in n % 2 == 0 ? sides : sides.Reverse())
                await NoopSessionLoadGenerator.MeasureThroughputAsync(side.Installation, 64, context.Duration, cancellationToken);
        for (var n = 0; n < ThroughputRounds; n++)
            foreach (var side in n % 2 == 0 ? sides : sides.Reverse())
                await side.MeasureThroughputAsync(context.Duration * RoundLength, cancellationToken);
        RecordComparison(context, "sessions/s at 64", sides, s => s.Sessions / s.Seconds, "1/s", ">= 0.93", ratio => ratio >= 0.93);
        RecordComparison(context, "CPU per session at 64", sides, s => s.Cpu.Total / s.Sessions, "us", "<= 1.2", ratio => ratio <= 1.2);
        RecordComparison(context, "of it API host", sides, s => s.Cpu.Api / s.Sessions, "us");
        RecordComparison(context, "of it worker", sides, s => s.Cpu.Workers / s.Sessions, "us");
        RecordComparison(context, "of it PostgreSQL", sides, s => s.Cpu.Postgres / s.Sessions, "us");
        for (var n = 0; n < LatencyRounds; n++)
            foreach (var side in n % 2 == 0 ? sides : sides.Reverse())
                await side.MeasureLatencyAsync(context.Duration / 40, cancellationToken);
        RecordComparison(context, "p50 at 1", sides, s => s.SingleClientLatencies.GetPercentile(50), "ms");

        for (var n = 0; n < RestartRounds; n++)
            foreach (var side in n % 2 == 0 ? sides : sides.Reverse())
                await side.MeasureRestartAsync(cancellationToken);
        RecordComparison(context, "API ready after a restart", sides, s => s.StartupTimes.GetPercentile(50), "s");
    }

    private async Task CompareLiveEventsAsync(BenchContext context, string programs, CancellationToken cancellationToken)
    {
        await using var other = await BenchInstallation.StartAsync(noop: false, programs: programs);
        await using var current = await BenchInstallation.StartAsync(noop: false);
        ComparedBuild[] sides = [new(other), new(current)];
        foreach (var side in sides)
        {
            await BenchInstallation.PutRunbookAsync(side.Installation, "rb-bench-lines", LiveEventsScenario.BuildSingleStepRunbook("rb-bench-lines", LiveEventsScenario.PrintLinesCommand));
            await BenchInstallation.PutRunbookAsync(side.Installation, "rb-bench-output", LiveEventsScenario.BuildSingleStepRunbook("rb-bench-output", LargeOutputCommand));
            await BenchInstallation.WaitForWorkersAsync(side.Installation, 1);
            await side.StartAndFollowSessionsAsync("rb-bench-lines", 10, null, cancellationToken);
        }

        for (var n = 0; n < 2; n++)
            foreach (var side in n % 2 == 0 ? sides : sides.Reverse())
                await side.StartAndFollowSessionsAsync("rb-bench-lines", 10, side.LiveEventLatencies, cancellationToken);
        RecordComparison(context, "live event p50, 100 events/s", sides, s => s.LiveEventLatencies.GetPercentile(50), "ms");
        var addedLatency = sides[1].LiveEventLatencies.GetPercentile(50) - sides[0].LiveEventLatencies.GetPercentile(50);
        context.AddMeasurement(Name, "live event p50, 100 events/s: this minus the other", addedLatency, "ms", "<= 2", addedLatency <= 2);
        RecordComparison(context, "live event p99, 100 events/s", sides, s => s.LiveEventLatencies.GetPercentile(99), "ms");
        foreach (var side in sides)
        {
            // The first session grows the heap to the size that this output needs. Any growth from the second session is retained
            // needlessly.
            await side.StartAndFollowSessionsAsync("rb-bench-output", 1, null, cancellationToken);
            var before = side.ResidentMebibytes;
            await side.StartAndFollowSessionsAsync("rb-bench-output", 1, null, cancellationToken);
            // Garbage is freed only by later collections, so run more work to trigger them.
            await side.StartAndFollowSessionsAsync("rb-bench-lines", 10, null, cancellationToken);
            side.RetainedMebibytes = side.ResidentMebibytes - before;
        }

        RecordComparison(context, "API host's memory after another 120 MB of output", sides, s => s.RetainedMebibytes, "MiB more");
    }

    private void RecordComparison(
        BenchContext context,
        string metric,
        ComparedBuild[] sides,
        Func<ComparedBuild, double> getValue,
        string unit,
        string? target = null,
        Func<double, bool>? meetsTarget = null
    )
    {
        var (other, current) = (getValue(sides[0]), getValue(sides[1]));
        context.AddMeasurement(Name, $"{metric}: the other build", other, unit);
        context.AddMeasurement(Name, $"{metric}: this build", current, unit);
        context.AddMeasurement(Name, $"{metric}: this over the other", current / other, "x", target, meetsTarget?.Invoke(current / other));
    }

    /// <summary>One of the two compared builds and its measurements so far.</summary>
    private sealed class ComparedBuild(RunningInstallation installation)
    {
        internal RunningInstallation Installation { get; } = installation;
        internal double Sessions { get; private set; }
        internal double Seconds { get; private set; }
        internal CpuTime Cpu { get; private set; }
        internal LatencySamples SingleClientLatencies { get; } = new();
        internal LatencySamples StartupTimes { get; } = new();
        internal LatencySamples LiveEventLatencies { get; } = new();
        internal double RetainedMebibytes { get; set; }

        /// <summary>Resident memory of the API server, in MiB.</summary>
        internal double ResidentMebibytes =>
            double.Parse(
                File.ReadLines($"/proc/{Installation.ApiProcess.Id}/status")
                    .First(l => l.StartsWith("VmRSS:", StringComparison.Ordinal))
                    .Split(' ', StringSplitOptions.RemoveEmptyEntries)[1],
                CultureInfo.InvariantCulture
            ) / 1024;

        internal async Task MeasureThroughputAsync(TimeSpan duration, CancellationToken cancellationToken)
        {
            var before = CpuTime.FromInstallation(Installation);
            var clock = Stopwatch.StartNew();
            var (_, latencies) = await NoopSessionLoadGenerator.MeasureThroughputAsync(Installation, 64, duration, cancellationToken);
            Seconds += clock.Elapsed.TotalSeconds;
            Sessions += latencies.Count;
            var used = CpuTime.FromInstallation(Installation) - before;
            Cpu = new CpuTime(Cpu.Api + used.Api, Cpu.Workers + used.Workers, Cpu.Postgres + used.Postgres);
        }

        internal async Task MeasureLatencyAsync(TimeSpan duration, CancellationToken cancellationToken) => SingleClientLatencies.Add(
            (await NoopSessionLoadGenerator.MeasureThroughputAsync(Installation, 1, duration, cancellationToken)).Latencies);

        internal async Task MeasureRestartAsync(CancellationToken cancellationToken)
        {
            RunningInstallation.SendSignal(Installation.ApiProcess, "TERM");
            await Installation.ApiProcess.WaitForExitAsync(cancellationToken);
            var clock = Stopwatch.StartNew();
            await Installation.StartApiAsync();
            StartupTimes.Add([clock.Elapsed.TotalSeconds]);
        }

        internal async Task StartAndFollowSessionsAsync(string runbook, int sessions, LatencySamples? latencies, CancellationToken cancellationToken)
        {
            var (api, token) = (new Uri(Installation.Dev.Api), Installation.Dev.Tokens["viewer"]);
            await Task.WhenAll(Enumerable.Range(0, sessions).Select(async _ =>
            {
                var session = await BenchSessionClient.StartSessionAsync(Installation, runbook, cancellationToken: cancellationToken);
                var eventLatencies = new List<double>();
                await BenchEventSocketClient.FollowSessionAsync(api, token, session, (e, ms) =>
                {
                    if (e.GetProperty("event").GetString() == "execution.step.output") eventLatencies.Add(ms);
                }, cancellationToken);
                latencies?.Add(eventLatencies);
            }));
        }
    }
}
