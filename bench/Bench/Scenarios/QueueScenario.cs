using System.Diagnostics;
using Cavra.Actors.Bench.Report;
using Cavra.Actors.Testing;
using Cavra.Actors.Testing.Ssh;

namespace Cavra.Actors.Bench.Scenarios;

/// <summary>The <c>queue</c> scenario: times how long <c>cavra shell</c> takes to queue its first line, and the last one that fits.</summary>
internal sealed class QueueScenario : IScenario
{
    private const int Rounds = 12;
    private const int Lines = 20;
    private const double MaxRatio = 2;
    private const string Host = BenchCommands.HostName;

    public string Name => "queue";

    public string? MissingPrerequisite => BenchPrerequisites.MissingForSshHosts;

    public async Task RunAsync(BenchContext context, CancellationToken cancellationToken)
    {
        await using var hosts = await SshHostFixture.StartAsync(new SshHostOptions(Host) { ExtraSshdConfig = "LogLevel ERROR" });
        await using var installation = await BenchInstallation.StartAsync(noop: false, samples: false);
        await BenchInstallation.WaitForWorkersAsync(installation, 1);
        await MatchPreviewScenario.AddHostAsync(installation, hosts, cancellationToken);
        var program = Path.Combine(RunningCluster.BinariesRoot, "Cli/release/Cavra.Actors.Cli");
        var startInfo = BenchCommands.CreateCliStartInfo(program, installation, "operator", "shell", Host);
        startInfo.RedirectStandardInput = true;
        startInfo.RedirectStandardError = true;
        using var shell = Process.Start(startInfo)!;
        try
        {
            await MeasureAsync(context, shell, cancellationToken);
        }
        finally
        {
            shell.Kill();
        }
    }

    private async Task MeasureAsync(BenchContext context, Process shell, CancellationToken cancellationToken)
    {
        var first = new LatencySamples();
        var last = new LatencySamples();
        // Two rounds warm up the CLI and the server.
        for (var round = -2; round < Rounds; round++)
        {
            var times = new List<double>();
            for (var line = 1; line <= Lines; line++)
                times.Add(await EnterAsync(shell, $"sed -i s/{round}/{line}/ /home/deploy/{line}.conf", $"queued {line}.", cancellationToken));
            await EnterAsync(shell, string.Concat(Enumerable.Repeat(":drop 1\n", Lines)) + ":queue", "nothing is queued", cancellationToken);
            first.Add(round < 0 ? [] : [times[0]]);
            last.Add(round < 0 ? [] : [times[^1]]);
        }

        var ratio = last.GetPercentile(50) / first.GetPercentile(50);
        context.AddMeasurement(Name, "the first line, median", first.GetPercentile(50), "ms");
        context.AddMeasurement(Name, $"line {Lines}, median", last.GetPercentile(50), "ms");
        context.AddMeasurement(Name, $"line {Lines} over the first", ratio, "x", $"<= {MaxRatio}", ratio <= MaxRatio);
    }

    /// <summary>Returns the milliseconds until the shell prints the expected status.</summary>
    private static async Task<double> EnterAsync(Process shell, string text, string status, CancellationToken cancellationToken)
    {
        var clock = Stopwatch.StartNew();
        await shell.StandardInput.WriteLineAsync(text.AsMemory(), cancellationToken);
        var seen = "";
        while (!seen.Contains(status, StringComparison.Ordinal))
        {
            seen = await shell.StandardError.ReadLineAsync(cancellationToken).AsTask().WaitAsync(TimeSpan.FromMinutes(1), cancellationToken)
                ?? throw new InvalidOperationException($"the shell ended after: {seen}");
        }

        return clock.Elapsed.TotalMilliseconds;
    }
}
