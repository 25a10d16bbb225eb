using System.Diagnostics;
using System.Net.Http.Json;
using System.Security.Cryptography;
using System.Text.Json.Nodes;
using Cavra.Actors.Bench.Report;
using Cavra.Actors.Testing;
using Cavra.Actors.Testing.Kubernetes;

namespace Cavra.Actors.Bench.Scenarios;

/// <summary>
/// The <c>kube</c> scenario: compares <c>kubectl get</c> in a step with the same call made directly, and measures the worker's memory
/// while a large response passes through its proxy.
/// </summary>
internal sealed class KubernetesProxyScenario : IScenario
{
    private const int ObjectCount = 1000;
    private const int Rounds = 5;
    private const int LargeObjectCount = 200;
    private const double MaxTimeRatio = 1.2;
    private const double MaxGrowthMebibytes = 16;
    private const double Mebibyte = 1024 * 1024;

    private static string SearchPath => $"{KubernetesPrograms.Folder}:/usr/bin:/bin";

    public string Name => "kube";

    public async Task RunAsync(BenchContext context, CancellationToken cancellationToken)
    {
        var cluster = await RealKubernetesFixture.GetSharedAsync();
        await using var installation = await StartInstallationAsync(cluster, "dev", cancellationToken);
        var small = await CreateConfigMapsAsync(cluster, ObjectCount, 1024);
        foreach (var command in (string[])["kubectl get configmaps", "kubectl get configmaps -o json"])
        {
            // Each line of output is the duration of one call, in microseconds.
            var script = $"for i in 1 2 3 4 5 6; do s=$(date +%s%N); {command} -n {small} >/dev/null || exit; echo $((($(date +%s%N) - s) / 1000)); done";
            var (direct, proxied) = (new LatencySamples(), new LatencySamples());
            for (var round = 0; round < Rounds; round++)
            {
                direct.Add(ParseMilliseconds(await RunDirectlyAsync(cluster, script, cancellationToken)));
                proxied.Add(ParseMilliseconds(await RunStepAsync(installation, script, cancellationToken)));
            }

            var ratio = proxied.GetPercentile(50) / direct.GetPercentile(50);
            context.AddMeasurement(Name, $"{command}, {ObjectCount} objects, direct", direct.GetPercentile(50), "ms");
            context.AddMeasurement(Name, $"{command}, through the proxy relative to direct", ratio, "x", $"<= {MaxTimeRatio}", ratio <= MaxTimeRatio);
        }

        await MeasureMemoryAsync(context, installation, cluster, cancellationToken);
    }

    /// <summary>Starts an installation that has the cluster as <c>bench</c>. In prod, it uses the <c>team</c> preset.</summary>
    internal static async Task<RunningInstallation> StartInstallationAsync(
        RealKubernetesFixture cluster, string environment, CancellationToken cancellationToken)
    {
        var settings = new Dictionary<string, string> { ["CAVRA_SANDBOX__NETWORK_ALLOW"] = "127.0.0.1", ["PATH"] = SearchPath };
        var installation = await RunningInstallation.StartAsync(1, settings, environment == "prod" ? ["--policy", "team"] : []);
        await AddClusterAsync(installation, cluster, environment, cancellationToken);
        if (environment == "prod")
        {
            using var admin = installation.CreateClient("admin");
            using var chosen = await admin.PostAsJsonAsync("/api/v1/policy/preset", new { preset = "team" }, cancellationToken);
            chosen.EnsureSuccessStatusCode();
        }

        await BenchInstallation.WaitForWorkersAsync(installation, 1);
        return installation;
    }

    private static IEnumerable<double> ParseMilliseconds(string output) =>
        output.Split('\n', StringSplitOptions.RemoveEmptyEntries).Select(line => double.Parse(line, CultureInfo.InvariantCulture) / 1000);

    private static async Task AddClusterAsync(
        RunningInstallation installation, RealKubernetesFixture cluster, string environment, CancellationToken cancellationToken)
    {
        using var admin = installation.CreateClient("admin");
        using var token = new ByteArrayContent(Encoding.ASCII.GetBytes(cluster.AdminToken)) { Headers = { ContentType = new("application/octet-stream") } };
        var path = new Uri("/api/v1/credentials/cred-bench?scope=" + environment, UriKind.Relative);
        using var stored = await admin.PutAsync(path, token, cancellationToken);
        stored.EnsureSuccessStatusCode();
        using var added = await admin.PutAsJsonAsync("/api/v1/kube-clusters/bench", new JsonObject
        {
            ["environment"] = environment,
            ["server"] = cluster.Address.ToString(),
            ["certificate_authority"] = cluster.CaPem,
            ["credential"] = "cred-bench",
        }, cancellationToken);
        added.EnsureSuccessStatusCode();
    }

    /// <summary>Fills a new namespace and returns its name. The data is random, so that compression does not shrink the responses.</summary>
    private static async Task<string> CreateConfigMapsAsync(RealKubernetesFixture cluster, int count, int bytes)
    {
        var name = await cluster.CreateNamespaceAsync();
        for (var i = 0; i < count; i++)
        {
            await cluster.CreateAsync($"/api/v1/namespaces/{name}/configmaps",
                $$$"""{"metadata":{"name":"map-{{{i}}}"},"binaryData":{"data":"{{{Convert.ToBase64String(RandomNumberGenerator.GetBytes(bytes))}}}"}}""");
        }

        return name;
    }

    private static async Task<string> RunDirectlyAsync(RealKubernetesFixture cluster, string script, CancellationToken cancellationToken)
    {
        using var shell = Process.Start(new ProcessStartInfo("/bin/sh", ["-c", script])
        {
            RedirectStandardOutput = true,
            UseShellExecute = false,
            Environment = { ["PATH"] = SearchPath, ["KUBECONFIG"] = cluster.AdminKubeconfigFile, ["HOME"] = cluster.Folder },
        })!;
        var output = await shell.StandardOutput.ReadToEndAsync(cancellationToken);
        await shell.WaitForExitAsync(cancellationToken);
        return shell.ExitCode == 0 ? output : throw new InvalidOperationException($"kubectl exited with code {shell.ExitCode}");
    }

    /// <summary>Runs the script as a step and returns its output.</summary>
    private static async Task<string> RunStepAsync(RunningInstallation installation, string script, CancellationToken cancellationToken)
    {
        await BenchInstallation.PutRunbookAsync(installation, "rb-bench-kube", $$"""
            runbook_id: rb-bench-kube
            title: Read through the Kubernetes proxy
            cluster: bench
            steps: [{name: Read, shell: true, command: {{JsonSerializer.Serialize(script)}}, confidence_score: 1.0, on_failure: fail}]
            """);
        var session = await BenchSessionClient.StartSessionAsync(installation, "rb-bench-kube", cancellationToken: cancellationToken);
        var finalEvent = await BenchSessionClient.WaitForSessionEndAsync(installation, session, cancellationToken);
        using var http = installation.CreateClient();
        var page = await http.GetFromJsonAsync<JsonNode>($"/api/v1/executions/{session}/events?limit=1000", cancellationToken);
        var output = string.Concat(page!["events"]!.AsArray().Select(item => (string?)item!["payload"]?["data"]));
        return finalEvent == "session.completed" ? output : throw new InvalidOperationException($"run {session} ended with {finalEvent}: {output}");
    }

    private static double ReadMebibytes(Process process, string field) => double.Parse(
        File.ReadLines($"/proc/{process.Id}/status").First(line => line.StartsWith(field, StringComparison.Ordinal))[field.Length..^" kB".Length],
        CultureInfo.InvariantCulture) / 1024;

    private async Task MeasureMemoryAsync(
        BenchContext context, RunningInstallation installation, RealKubernetesFixture cluster, CancellationToken cancellationToken)
    {
        var large = await CreateConfigMapsAsync(cluster, LargeObjectCount, 512 * 1024);
        var worker = installation.WorkerProcesses.Values.Single();
        var before = ReadMebibytes(worker, "VmRSS:");
        var output = await RunStepAsync(installation, $"kubectl get --raw /api/v1/namespaces/{large}/configmaps | wc -c", cancellationToken);
        // This compares with the peak since the worker started, so it can only overstate the growth.
        var growth = ReadMebibytes(worker, "VmHWM:") - before;
        context.AddMeasurement(Name, "size of one large response", double.Parse(output, CultureInfo.InvariantCulture) / Mebibyte, "MiB");
        context.AddMeasurement(Name, "growth of the worker's memory during that response", growth, "MiB", $"<= {MaxGrowthMebibytes}",
            growth <= MaxGrowthMebibytes);
    }
}
