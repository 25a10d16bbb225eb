using System.Diagnostics;
using Cavra.Actors.Bench.Load;
using Cavra.Actors.Bench.Report;
using Cavra.Actors.Testing;
using Cavra.Actors.Testing.Ssh;
using Npgsql;

namespace Cavra.Actors.Bench.Scenarios;

/// <summary>Compares <c>cavra do</c> in two release archives: the first command after a start, and then different reads in alternation.</summary>
internal sealed class CommandComparisonScenario(string otherPackage) : IScenario
{
    private const int StartCount = 3;
    private const int RepeatCount = 20;
    private const double MaxRatio = 0.5;
    private const double MaxTransactions = 6;

    // A worker verifies its sandboxes after it has connected, which would compete with the first command.
    private static readonly TimeSpan SettleDelay = TimeSpan.FromSeconds(3);

    public string Name => "beside";

    public string? MissingPrerequisite => BenchPrerequisites.MissingForSshHosts;

    public async Task RunAsync(BenchContext context, CancellationToken cancellationToken)
    {
        var otherPrograms = await PackagedPrograms.UnpackAsync(otherPackage, cancellationToken, "bench-other-package");
        var programs = await PackagedPrograms.UnpackAsync(context.Package, cancellationToken);
        await using var hosts = await SshHostFixture.StartAsync(new SshHostOptions(BenchCommands.HostName));
        await using var other = await BenchInstallation.StartAsync(noop: false, programs: otherPrograms, samples: false);
        await using var current = await BenchInstallation.StartAsync(noop: false, programs: programs, samples: false);
        ComparedRelease[] sides = [new(other, PackagedPrograms.GetCliPath(otherPrograms)), new(current, PackagedPrograms.GetCliPath(programs))];
        foreach (var side in sides) await BenchCommands.AddHostAsync(side.Cli, side.Installation, hosts, cancellationToken);
        for (var n = 0; n < StartCount; n++)
            foreach (var side in sides) await side.MeasureFirstAsync(cancellationToken);

        foreach (var side in sides) await side.BeginCountingAsync(cancellationToken);
        for (var n = 0; n < RepeatCount; n++)
            foreach (var side in sides) side.Repeated.Add([await side.RunReadAsync(cancellationToken)]);
        foreach (var side in sides) await side.EndCountingAsync(cancellationToken);

        RecordTimes(context, "restart of server and worker", sides, side => side.Restarts.GetPercentile(50), null);
        RecordTimes(context, "first cavra do", sides, side => side.First.GetPercentile(50), MaxRatio);
        RecordTimes(context, "repeated cavra do", sides, side => side.Repeated.GetPercentile(50), MaxRatio);
        RecordTimes(context, "its server CPU", sides, side => side.Cpu.Api / 1000 / RepeatCount, null);
        RecordTimes(context, "its worker CPU", sides, side => side.Cpu.Workers / 1000 / RepeatCount, null);
        RecordTimes(context, "its PostgreSQL CPU", sides, side => side.Cpu.Postgres / 1000 / RepeatCount, null);
        var transactions = sides[1].Transactions / RepeatCount;
        context.AddMeasurement(Name, "its write transactions: the other build", sides[0].Transactions / RepeatCount, "");
        context.AddMeasurement(
            Name, "its write transactions: this build", transactions, "", $"<= {MaxTransactions}", transactions <= MaxTransactions);
    }

    private void RecordTimes(BenchContext context, string metric, ComparedRelease[] sides, Func<ComparedRelease, double> getTime, double? maxRatio)
    {
        context.AddMeasurement(Name, $"{metric}: the other build", getTime(sides[0]), "ms");
        context.AddMeasurement(Name, $"{metric}: this build", getTime(sides[1]), "ms");
        var ratio = getTime(sides[1]) / getTime(sides[0]);
        if (maxRatio is not null) context.AddMeasurement(Name, $"{metric}: this over the other", ratio, "x", $"<= {maxRatio}", ratio <= maxRatio);
    }

    private sealed class ComparedRelease(RunningInstallation installation, string cli)
    {
        private int _commandCount;
        private long _firstTransaction;
        private CpuTime _cpuAtStart;

        internal RunningInstallation Installation => installation;
        internal string Cli => cli;
        internal LatencySamples Restarts { get; } = new();
        internal LatencySamples First { get; } = new();
        internal LatencySamples Repeated { get; } = new();
        internal double Transactions { get; private set; }
        internal CpuTime Cpu { get; private set; }

        internal async Task MeasureFirstAsync(CancellationToken cancellationToken)
        {
            var clock = Stopwatch.StartNew();
            await QuietServerScenario.RestartAsync(installation, cancellationToken);
            Restarts.Add([clock.Elapsed.TotalMilliseconds]);
            await Task.Delay(SettleDelay, cancellationToken);
            First.Add([await RunReadAsync(cancellationToken)]);
        }

        /// <summary>Runs a read that no cache has seen, and returns its time in milliseconds.</summary>
        internal async Task<double> RunReadAsync(CancellationToken cancellationToken)
        {
            var word = $"read-{++_commandCount}";
            var command = BenchCommands.CreateCliStartInfo(
                cli, installation, "operator", "do", "--hosts", BenchCommands.HostName, "--", "basename", word);
            var (output, _, exit) = await BenchCommands.RunProgramAsync(command, cancellationToken);
            return output == word + "\n" ? exit.TotalMilliseconds : throw new InvalidOperationException($"{cli} printed '{output}' instead of '{word}'");
        }

        internal async Task BeginCountingAsync(CancellationToken cancellationToken)
        {
            _firstTransaction = await ReadNextTransactionIdAsync(cancellationToken);
            _cpuAtStart = CpuTime.FromInstallation(installation);
        }

        internal async Task EndCountingAsync(CancellationToken cancellationToken)
        {
            Cpu = CpuTime.FromInstallation(installation) - _cpuAtStart;
            Transactions = await ReadNextTransactionIdAsync(cancellationToken) - _firstTransaction;
        }

        // Only a transaction that writes gets an ID. Background writes are included.
        private async Task<long> ReadNextTransactionIdAsync(CancellationToken cancellationToken)
        {
            await using var source = NpgsqlDataSource.Create(BenchDatabase.BuildOwnerConnectionString(installation.Dev.Database));
            await using var command = source.CreateCommand("SELECT pg_snapshot_xmax(pg_current_snapshot())::text::bigint");
            return (long)(await command.ExecuteScalarAsync(cancellationToken))!;
        }
    }
}
