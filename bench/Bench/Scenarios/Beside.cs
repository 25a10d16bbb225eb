using System.Diagnostics;
using Cavra.Actors.Bench.Load;
using Cavra.Actors.Bench.Report;
using Cavra.Actors.Testing;

namespace Cavra.Actors.Bench.Scenarios;

/// <summary>
/// Compares this build with another by alternating between them after both have warmed up. Machine speed varies from minute to minute, so
/// only the ratio of adjacent measurements is meaningful.
/// </summary>
internal sealed class Beside(string checkout) : IScenario
{
    private const int Rounds = 4;

    // The current output directory, then the one used by older builds that had two runtimes.
    private static readonly string[] Places = ["artifacts/bin", "artifacts/embedded/bin"];
    private const string Output = """["/usr/bin/seq", "1", "15000000"]""";

    public string Name => "beside";

    public async Task Run(BenchContext context, CancellationToken cancellationToken)
    {
        var programs = Places
            .Select(folder => Path.GetFullPath(folder, Path.GetFullPath(checkout)))
            .FirstOrDefault(Directory.Exists)
            ?? throw new DirectoryNotFoundException($"no build in {checkout}: run ./cavra bench --help there first");
        await Runs(context, programs, cancellationToken);
        await Events(context, programs, cancellationToken);
    }

    private async Task Runs(BenchContext context, string programs, CancellationToken cancellationToken)
    {
        await using var other = await BenchInstallation.Start(noop: true, programs: programs);
        await using var own = await BenchInstallation.Start(noop: true);
        Side[] sides = [new(other), new(own)];
        foreach (var side in sides)
        {
            await BenchInstallation.Put(side.Installation, "rb-bench-noop", BenchInstallation.NoopRunbook);
            await BenchInstallation.AwaitWorkers(side.Installation, 1);
        }

        foreach (var side in sides) await NoopRuns.Run(side.Installation, 64, context.WarmUp, cancellationToken);
        for (var n = 0; n < Rounds; n++)
            foreach (var side in n % 2 == 0 ? sides : sides.Reverse())
                await side.Measure(context.Duration, cancellationToken);
        Compare(context, "sessions/s at 64", sides, s => s.Sessions / s.Seconds, "1/s", ">= 0.93", ratio => ratio >= 0.93);
        Compare(context, "CPU per session at 64", sides, s => s.Cpu.Sum / s.Sessions, "us", "<= 1.2", ratio => ratio <= 1.2);
        Compare(context, "of it API host", sides, s => s.Cpu.Api / s.Sessions, "us");
        Compare(context, "of it worker", sides, s => s.Cpu.Workers / s.Sessions, "us");
        Compare(context, "of it PostgreSQL", sides, s => s.Cpu.Postgres / s.Sessions, "us");
        Compare(context, "p50 at 1", sides, s => s.Alone.Percentile(50), "ms");

        for (var n = 0; n < Rounds; n++)
            foreach (var side in n % 2 == 0 ? sides : sides.Reverse())
                await side.Restart(cancellationToken);
        Compare(context, "API ready after a restart", sides, s => s.Starts.Percentile(50), "s");
    }

    private async Task Events(BenchContext context, string programs, CancellationToken cancellationToken)
    {
        await using var other = await BenchInstallation.Start(noop: false, programs: programs);
        await using var own = await BenchInstallation.Start(noop: false);
        Side[] sides = [new(other), new(own)];
        foreach (var side in sides)
        {
            await BenchInstallation.Put(side.Installation, "rb-bench-lines", LiveEvents.Step("rb-bench-lines", LiveEvents.Lines));
            await BenchInstallation.Put(side.Installation, "rb-bench-output", LiveEvents.Step("rb-bench-output", Output));
            await BenchInstallation.AwaitWorkers(side.Installation, 1);
            await side.Follow("rb-bench-lines", 10, null, cancellationToken);
        }

        for (var n = 0; n < 2; n++)
            foreach (var side in n % 2 == 0 ? sides : sides.Reverse())
                await side.Follow("rb-bench-lines", 10, side.Live, cancellationToken);
        Compare(context, "live event p50, 100 events/s", sides, s => s.Live.Percentile(50), "ms");
        var added = sides[1].Live.Percentile(50) - sides[0].Live.Percentile(50);
        context.Add(Name, "live event p50, 100 events/s: this minus the other", added, "ms", "<= 2", added <= 2);
        Compare(context, "live event p99, 100 events/s", sides, s => s.Live.Percentile(99), "ms");
        foreach (var side in sides)
        {
            // The first session grows the heap to the size that this output needs. Any growth from the second session is retained
            // needlessly.
            await side.Follow("rb-bench-output", 1, null, cancellationToken);
            var before = side.Memory;
            await side.Follow("rb-bench-output", 1, null, cancellationToken);
            // Garbage is freed only by later collections, so run more work to trigger them.
            await side.Follow("rb-bench-lines", 10, null, cancellationToken);
            side.Kept = side.Memory - before;
        }

        Compare(context, "API host's memory after another 120 MB of output", sides, s => s.Kept, "MiB more");
    }

    private void Compare(
        BenchContext context,
        string what,
        Side[] sides,
        Func<Side, double> value,
        string unit,
        string? aim = null,
        Func<double, bool>? met = null
    )
    {
        var (other, own) = (value(sides[0]), value(sides[1]));
        context.Add(Name, $"{what}: the other build", other, unit);
        context.Add(Name, $"{what}: this build", own, unit);
        context.Add(Name, $"{what}: this over the other", own / other, "x", aim, met?.Invoke(own / other));
    }

    /// <summary>One of the two compared builds and its measurements so far.</summary>
    private sealed class Side(RunningInstallation installation)
    {
        internal RunningInstallation Installation { get; } = installation;
        internal double Sessions { get; private set; }
        internal double Seconds { get; private set; }
        internal CpuTime Cpu { get; private set; }
        internal Latencies Alone { get; } = new();
        internal Latencies Starts { get; } = new();
        internal Latencies Live { get; } = new();
        internal double Kept { get; set; }

        /// <summary>Resident memory of the API server, in MiB.</summary>
        internal double Memory =>
            double.Parse(
                File.ReadLines($"/proc/{Installation.Api.Id}/status")
                    .First(l => l.StartsWith("VmRSS:", StringComparison.Ordinal))
                    .Split(' ', StringSplitOptions.RemoveEmptyEntries)[1],
                CultureInfo.InvariantCulture
            ) / 1024;

        internal async Task Measure(TimeSpan duration, CancellationToken cancellationToken)
        {
            var before = CpuTime.Of(Installation);
            var clock = Stopwatch.StartNew();
            var (_, latencies) = await NoopRuns.Run(Installation, 64, duration, cancellationToken);
            Seconds += clock.Elapsed.TotalSeconds;
            Sessions += latencies.Count;
            var used = CpuTime.Of(Installation) - before;
            Cpu = new CpuTime(Cpu.Api + used.Api, Cpu.Workers + used.Workers, Cpu.Postgres + used.Postgres);
            Alone.Add((await NoopRuns.Run(Installation, 1, duration / 2, cancellationToken)).Latencies);
        }

        internal async Task Restart(CancellationToken cancellationToken)
        {
            RunningInstallation.Signal(Installation.Api, "TERM");
            await Installation.Api.WaitForExitAsync(cancellationToken);
            var clock = Stopwatch.StartNew();
            await Installation.StartApi();
            Starts.Add([clock.Elapsed.TotalSeconds]);
        }

        internal async Task Follow(string runbook, int sessions, Latencies? latencies, CancellationToken cancellationToken)
        {
            var (api, token) = (new Uri(Installation.Dev.Api), Installation.Dev.Tokens["viewer"]);
            await Task.WhenAll(Enumerable.Range(0, sessions).Select(async _ =>
            {
                var session = await SessionStarter.Start(Installation, runbook, cancellationToken: cancellationToken);
                var own = new List<double>();
                await EventSocket.Follow(api, token, session, (e, ms) =>
                {
                    if (e.GetProperty("event").GetString() == "execution.step.output") own.Add(ms);
                }, cancellationToken);
                latencies?.Add(own);
            }));
        }
    }
}
