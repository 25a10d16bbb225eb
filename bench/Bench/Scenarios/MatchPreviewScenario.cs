using System.Net.Http.Json;
using Cavra.Actors.Bench.Load;
using Cavra.Actors.Bench.Report;
using Cavra.Actors.Testing;
using Cavra.Actors.Testing.Ssh;

namespace Cavra.Actors.Bench.Scenarios;

/// <summary>
/// The <c>matches</c> scenario: times a deletion until it asks for approval, with and without its list, for 10,000 files and for ten times
/// as many. Each preview includes a new login. <c>CAVRA_BENCH_MATCHES</c> sets another number.
/// </summary>
internal sealed class MatchPreviewScenario : IScenario
{
    private const int Iterations = 5;
    private const int Growth = 10;
    private const double MaxSshCalls = 5;
    private const string Host = BenchCommands.HostName;

    public string Name => "matches";

    public string? MissingPrerequisite => BenchPrerequisites.MissingForSshHosts;

    public async Task RunAsync(BenchContext context, CancellationToken cancellationToken)
    {
        var count = int.Parse(Environment.GetEnvironmentVariable("CAVRA_BENCH_MATCHES") ?? "10000", CultureInfo.InvariantCulture);
        await using var hosts = await SshHostFixture.StartAsync(new SshHostOptions(Host) { ExtraSshdConfig = "LogLevel ERROR" });
        await using var installation = await BenchInstallation.StartAsync(noop: false, samples: false);
        await BenchInstallation.WaitForWorkersAsync(installation, 1);
        await AddHostAsync(installation, hosts, cancellationToken);
        // The first size compiles the code, and gives the memory that does not depend on the list.
        var baseline = await MeasureSizeAsync(installation, hosts, 100, cancellationToken);
        var small = await MeasureSizeAsync(installation, hosts, count, cancellationToken);
        var large = await MeasureSizeAsync(installation, hosts, count * Growth, cancellationToken);
        context.AddMeasurement(Name, "fresh ssh call, median", small.SshMs, "ms");
        foreach (var (entries, result) in new[] { (count, small), (count * Growth, large) })
        {
            context.AddMeasurement(Name, $"time added by previewing {entries} entries, median", result.AddedMs, "ms");
            context.AddMeasurement(Name, $"peak memory of server and worker added by {entries} entries", result.PeakMiB - baseline.PeakMiB, "MiB");
        }

        var calls = small.AddedMs / small.SshMs;
        var time = large.AddedMs / small.AddedMs;
        var memory = (large.PeakMiB - baseline.PeakMiB) / Math.Max(1, small.PeakMiB - baseline.PeakMiB);
        context.AddMeasurement(Name, $"previewing {count} entries, in fresh ssh calls", calls, "x", $"<= {MaxSshCalls}", calls <= MaxSshCalls);
        context.AddMeasurement(Name, $"time for {Growth} times the entries", time, "x", $"<= {Growth}", time <= Growth);
        context.AddMeasurement(Name, $"memory for {Growth} times the entries", memory, "x", $"<= {Growth}", memory <= Growth);
    }

    internal static async Task AddHostAsync(RunningInstallation installation, SshHostFixture hosts, CancellationToken cancellationToken)
    {
        using var admin = installation.CreateClient("admin");
        using var key = new ByteArrayContent(await File.ReadAllBytesAsync(hosts.KeyFile, cancellationToken));
        key.Headers.ContentType = new("application/octet-stream");
        using var stored = await admin.PutAsync(new Uri("/api/v1/credentials/cred-key?scope=dev", UriKind.Relative), key, cancellationToken);
        stored.EnsureSuccessStatusCode();
        string[] hostKeys = [hosts[Host].HostKey];
        var host = new { address = hosts[Host].Address, user = "deploy", environment = "dev", key_credential = "cred-key", host_keys = hostKeys };
        using var added = await admin.PutAsJsonAsync($"/api/v1/hosts/{Host}", host, cancellationToken);
        added.EnsureSuccessStatusCode();
    }

    private static async Task<(double AddedMs, double SshMs, double PeakMiB)> MeasureSizeAsync(
        RunningInstallation installation, SshHostFixture hosts, int count, CancellationToken cancellationToken)
    {
        await hosts.RunCommandAsync(Host, $"mkdir -p ~/logs && cd ~/logs && seq -f access.log.%.0f.gz {count} | xargs touch");
        using var client = installation.CreateClient();
        var added = new LatencySamples();
        var ssh = new LatencySamples();
        for (var round = 0; round < Iterations; round++)
        {
            var plain = await MeasureRequestAsync(client, null, cancellationToken);
            added.Add([await MeasureRequestAsync(client, count, cancellationToken) - plain]);
            var call = await BenchCommands.RunProgramAsync(new("ssh", ["-F", hosts.SshConfigPath, Host, "true"]), cancellationToken);
            ssh.Add([call.Exit.TotalMilliseconds]);
        }

        var processes = installation.WorkerProcesses.Values.Append(installation.ApiProcess).ToList();
        processes.ForEach(process => process.Refresh());
        return (added.GetPercentile(50), ssh.GetPercentile(50), processes.Sum(process => process.PeakWorkingSet64) / 1048576d);
    }

    /// <param name="count">The number of entries that the preview must list, or null for no preview.</param>
    private static Task<double> MeasureRequestAsync(HttpClient client, int? count, CancellationToken cancellationToken)
    {
        string[] hosts = [Host];
        var request = new { command = "find ~/logs -name '*.gz' -delete", hosts, diff = count is not null, ticket_id = $"B-{Guid.NewGuid():N}" };
        return PreviewTimer.MeasureAsync(client, request, count, cancellationToken);
    }
}
