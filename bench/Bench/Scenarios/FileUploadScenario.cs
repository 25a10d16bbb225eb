using System.Diagnostics;
using System.Net.Http.Json;
using System.Security.Cryptography;
using Cavra.Actors.Bench.Report;
using Cavra.Actors.Testing;
using Cavra.Actors.Testing.Ssh;

namespace Cavra.Actors.Bench.Scenarios;

/// <summary>
/// The <c>cp</c> scenario: uploads 200 MB of random data to a new file with the packaged CLI and a separate worker, alternating with
/// <c>scp</c>. Both are timed from the start of the client process. <c>CAVRA_BENCH_CP_MB</c> sets another size.
/// </summary>
internal sealed class FileUploadScenario : IScenario
{
    private const int Iterations = 5;
    private const double MaxRatio = 3;
    private const string RemotePath = "/home/deploy/upload.bin";
    private const string Destination = $"{RepeatedCommandScenario.HostName}:{RemotePath}";

    public string Name => "cp";

    public string? MissingPrerequisite => BenchPrerequisites.MissingForSshHosts;

    public async Task RunAsync(BenchContext context, CancellationToken cancellationToken)
    {
        var megabytes = int.Parse(Environment.GetEnvironmentVariable("CAVRA_BENCH_CP_MB") ?? "200", CultureInfo.InvariantCulture);
        var program = await CliLatencyScenario.GetPackagedCliAsync(cancellationToken);
        await using var hosts = await SshHostFixture.StartAsync(new SshHostOptions(RepeatedCommandScenario.HostName));
        await using var installation = await BenchInstallation.StartAsync(noop: false, samples: false);
        await BenchInstallation.WaitForWorkersAsync(installation, 1);
        await RepeatedCommandScenario.AddHostAsync(program, installation, hosts, cancellationToken);
        var source = Path.Combine(installation.Data.Root, "upload.bin");
        var copy = hosts[RepeatedCommandScenario.HostName].Root + RemotePath;
        await File.WriteAllBytesAsync(source, RandomNumberGenerator.GetBytes(megabytes * 1_000_000), cancellationToken);
        var staging = new LatencySamples();
        var cavra = new LatencySamples();
        var scp = new LatencySamples();
        for (var round = 0; round <= Iterations; round++)
        {
            var (untilRequest, total) = await MeasureCavraAsync(program, installation, source, cancellationToken);
            await VerifyAndRemoveAsync(source, copy, cancellationToken);
            var baseline = await RepeatedCommandScenario.RunProgramAsync(
                new("scp", ["-F", hosts.SshConfigPath, source, Destination]), cancellationToken);
            await VerifyAndRemoveAsync(source, copy, cancellationToken);
            // Just-in-time compilation dominates a new server's first run.
            if (round == 0)
                continue;
            staging.Add([untilRequest.TotalMilliseconds]);
            cavra.Add([total.TotalMilliseconds]);
            scp.Add([baseline.Exit.TotalMilliseconds]);
        }

        var ratio = cavra.GetPercentile(50) / scp.GetPercentile(50);
        context.AddMeasurement(Name, $"scp of {megabytes} MB, median", scp.GetPercentile(50), "ms");
        context.AddMeasurement(Name, $"cavra cp of {megabytes} MB, median", cavra.GetPercentile(50), "ms");
        context.AddMeasurement(Name, "cavra cp, median until the approval request", staging.GetPercentile(50), "ms");
        context.AddMeasurement(Name, "cavra cp, time over scp", ratio, "x", $"<= {MaxRatio}", ratio <= MaxRatio);
    }

    /// <summary>Returns this build's median time over that of other programs, which it alternates with. Each uses its own CLI.</summary>
    internal static async Task<double> CompareAsync(string otherPrograms, CancellationToken cancellationToken)
    {
        await using var hosts = await SshHostFixture.StartAsync(new SshHostOptions(RepeatedCommandScenario.HostName));
        await using var other = await BenchInstallation.StartAsync(noop: false, samples: false, programs: otherPrograms);
        await using var current = await BenchInstallation.StartAsync(noop: false, samples: false);
        var cli = $"Cli/{RunningCluster.BuildConfiguration}/Cavra.Actors.Cli";
        (RunningInstallation Installation, string Cli, LatencySamples Times)[] sides =
            [(other, Path.Combine(otherPrograms, cli), new()), (current, Path.Combine(RunningCluster.BinariesRoot, cli), new())];
        var source = Path.Combine(current.Data.Root, "upload.bin");
        await File.WriteAllBytesAsync(source, RandomNumberGenerator.GetBytes(200_000_000), cancellationToken);
        foreach (var side in sides)
        {
            await BenchInstallation.WaitForWorkersAsync(side.Installation, 1);
            await RepeatedCommandScenario.AddHostAsync(side.Cli, side.Installation, hosts, cancellationToken);
        }

        for (var round = 0; round <= Iterations; round++)
        {
            foreach (var side in round % 2 == 0 ? sides : sides.Reverse())
            {
                var (_, total) = await MeasureCavraAsync(side.Cli, side.Installation, source, cancellationToken);
                await VerifyAndRemoveAsync(source, hosts[RepeatedCommandScenario.HostName].Root + RemotePath, cancellationToken);
                if (round > 0)
                    side.Times.Add([total.TotalMilliseconds]);
            }
        }

        return sides[1].Times.GetPercentile(50) / sides[0].Times.GetPercentile(50);
    }

    private static async Task VerifyAndRemoveAsync(string source, string copy, CancellationToken cancellationToken)
    {
        await RepeatedCommandScenario.RunProgramAsync(new("cmp", [source, copy]), cancellationToken);
        File.Delete(copy);
    }

    /// <summary>Approves as soon as the CLI reports the request. The total includes that one API call.</summary>
    private static async Task<(TimeSpan UntilRequest, TimeSpan Total)> MeasureCavraAsync(
        string program, RunningInstallation installation, string source, CancellationToken cancellationToken)
    {
        using var approver = installation.CreateClient("approver");
        var startInfo = RepeatedCommandScenario.CreateCliStartInfo(program, installation, "operator", "cp", source, Destination, "-o", "json");
        startInfo.RedirectStandardOutput = true;
        var untilRequest = TimeSpan.Zero;
        var clock = Stopwatch.StartNew();
        using var process = Process.Start(startInfo)!;
        while (await process.StandardOutput.ReadLineAsync(cancellationToken) is { } line)
        {
            var envelope = JsonElement.Parse(line);
            if (!envelope.GetProperty("event").ValueEquals("approval.requested"))
                continue;
            untilRequest = clock.Elapsed;
            var vote = new { step_number = envelope.GetProperty("step_number").GetInt32(), approved = true };
            var path = new Uri($"/api/v1/executions/{envelope.GetProperty("session_id")}/approve", UriKind.Relative);
            using var response = await approver.PostAsJsonAsync(path, vote, cancellationToken);
            response.EnsureSuccessStatusCode();
        }

        await process.WaitForExitAsync(cancellationToken);
        return process.ExitCode == 0 ? (untilRequest, clock.Elapsed) : throw new InvalidOperationException($"cavra cp ended with {process.ExitCode}");
    }
}
