using System.Diagnostics;
using System.Net.Http.Json;
using System.Security.Cryptography;
using Cavra.Actors.Bench.Report;
using Cavra.Actors.Testing;
using Cavra.Actors.Testing.Ssh;

namespace Cavra.Actors.Bench.Scenarios;

/// <summary>Compares two builds on an upload of 200 MB of random data, from the start of the CLI.</summary>
internal static class UploadComparer
{
    private const int Iterations = 5;
    private const string RemotePath = "/home/deploy/upload.bin";
    private const string Destination = $"{BenchCommands.HostName}:{RemotePath}";

    /// <summary>Returns this build's median time over that of other programs, which it alternates with. Each uses its own CLI.</summary>
    internal static async Task<double> CompareAsync(string otherPrograms, CancellationToken cancellationToken)
    {
        await using var hosts = await SshHostFixture.StartAsync(new SshHostOptions(BenchCommands.HostName));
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
            await BenchCommands.AddHostAsync(side.Cli, side.Installation, hosts, cancellationToken);
        }

        for (var round = 0; round <= Iterations; round++)
        {
            foreach (var side in round % 2 == 0 ? sides : sides.Reverse())
            {
                var total = await MeasureCavraAsync(side.Cli, side.Installation, source, cancellationToken);
                await VerifyAndRemoveAsync(source, hosts[BenchCommands.HostName].Root + RemotePath, cancellationToken);
                if (round > 0)
                    side.Times.Add([total.TotalMilliseconds]);
            }
        }

        return sides[1].Times.GetPercentile(50) / sides[0].Times.GetPercentile(50);
    }

    private static async Task VerifyAndRemoveAsync(string source, string copy, CancellationToken cancellationToken)
    {
        await BenchCommands.RunProgramAsync(new("cmp", [source, copy]), cancellationToken);
        File.Delete(copy);
    }

    /// <summary>Approves as soon as the CLI reports the request. The total includes that one API call.</summary>
    private static async Task<TimeSpan> MeasureCavraAsync(
        string program, RunningInstallation installation, string source, CancellationToken cancellationToken)
    {
        using var approver = installation.CreateClient("approver");
        var startInfo = BenchCommands.CreateCliStartInfo(program, installation, "operator", "cp", source, Destination, "-o", "json");
        startInfo.RedirectStandardOutput = true;
        var clock = Stopwatch.StartNew();
        using var process = Process.Start(startInfo)!;
        while (await process.StandardOutput.ReadLineAsync(cancellationToken) is { } line)
        {
            var envelope = JsonElement.Parse(line);
            if (!envelope.GetProperty("event").ValueEquals("approval.requested"))
                continue;
            var vote = new { step_number = envelope.GetProperty("step_number").GetInt32(), approved = true };
            var path = new Uri($"/api/v1/executions/{envelope.GetProperty("session_id")}/approve", UriKind.Relative);
            using var response = await approver.PostAsJsonAsync(path, vote, cancellationToken);
            response.EnsureSuccessStatusCode();
        }

        await process.WaitForExitAsync(cancellationToken);
        return process.ExitCode == 0 ? clock.Elapsed : throw new InvalidOperationException($"cavra cp ended with {process.ExitCode}");
    }
}
