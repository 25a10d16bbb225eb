using System.Diagnostics;
using Cavra.Actors.Bench.Load;
using Cavra.Actors.Bench.Report;
using Cavra.Actors.Testing;
using Cavra.Actors.Testing.Docker;

namespace Cavra.Actors.Bench.Scenarios;

/// <summary>
/// The <c>compose</c> scenario: times a deployment of ten services with ten images, one of them new, from its request until it asks for approval.
/// The baseline resolves the same images over a new <c>ssh</c> login. The registry is on the host.
/// </summary>
internal sealed class ComposePreviewScenario : IScenario
{
    private const int Iterations = 9;
    private const double MaxRatio = 2;
    private const string Setup = """
        echo services: >compose.yaml
        for n in $(seq 10); do /opt/release s$n:1 1; echo "  s$n: {image: '127.0.0.1:5000/s$n:1', network_mode: host}" >>compose.yaml; done
        docker compose up -d
        /opt/release s1:1 2
        """;

    public string Name => "compose";

    public string? MissingPrerequisite => BenchPrerequisites.MissingForSshHosts ?? (DockerHost.IsInstalled ? null : "the slow tier's Docker");

    public async Task RunAsync(BenchContext context, CancellationToken cancellationToken)
    {
        var settings = new Dictionary<string, string> { ["CAVRA_RUNBOOKS"] = RunningInstallation.NoSamplesPath };
        await using var installation = await RunningInstallation.StartAsync(workerCount: 1, settings, "--policy", "team");
        await using var host = await DockerHost.StartAsync();
        await host.AddToAsync(installation);
        await host.RunAsync(Setup);
        using var client = installation.CreateClient();
        await MeasureRequestAsync(client, cancellationToken);
        var preview = new LatencySamples();
        var ssh = new LatencySamples();
        for (var round = 0; round < Iterations; round++)
        {
            preview.Add([await MeasureRequestAsync(client, cancellationToken)]);
            var clock = Stopwatch.StartNew();
            await host.RunAsync("docker compose config --resolve-image-digests");
            ssh.Add([clock.Elapsed.TotalMilliseconds]);
        }

        var ratio = preview.GetPercentile(50) / ssh.GetPercentile(50);
        context.AddMeasurement(Name, "config --resolve-image-digests over ssh, median", ssh.GetPercentile(50), "ms");
        context.AddMeasurement(Name, "previewing ten services, against that", ratio, "x", $"<= {MaxRatio}", ratio <= MaxRatio);
    }

    private static Task<double> MeasureRequestAsync(HttpClient client, CancellationToken cancellationToken)
    {
        string[] hosts = [DockerHost.Name];
        var request = new { command = "docker compose pull && docker compose up -d", hosts, ticket_id = "DEPLOY-1" };
        return PreviewTimer.MeasureAsync(client, request, count: 10, cancellationToken);
    }
}
