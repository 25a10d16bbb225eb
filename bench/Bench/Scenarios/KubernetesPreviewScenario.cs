using System.Diagnostics;
using Cavra.Actors.Bench.Load;
using Cavra.Actors.Bench.Report;
using Cavra.Actors.Testing.Kubernetes;

namespace Cavra.Actors.Bench.Scenarios;

/// <summary>
/// The <c>kube-preview</c> scenario: times a typed <c>kubectl apply</c> that changes 500 objects, from its request until it asks for approval.
/// The baseline is <c>kubectl diff</c>.
/// </summary>
internal sealed class KubernetesPreviewScenario : IScenario
{
    private const int ObjectCount = 500;
    private const int Iterations = 1;
    private const double MaxRatio = 1.2;

    public string Name => "kube-preview";

    public async Task RunAsync(BenchContext context, CancellationToken cancellationToken)
    {
        var cluster = await RealKubernetesFixture.GetSharedAsync();
        await using var installation = await KubernetesProxyScenario.StartInstallationAsync(cluster, "prod", cancellationToken);
        var name = await cluster.CreateNamespaceAsync();
        await cluster.RunKubectlAsync(["apply", "-n", name, "-f", "-"], CreateManifest("old"));
        var manifest = CreateManifest("new");
        // The manifest itself is too long for a command.
        var command = $"seq {ObjectCount} | sed 's/.*/{FormatObject("&", "new").Replace("\n", "\\n", StringComparison.Ordinal)}/' "
            + $"| kubectl apply -n {name} -f -";
        var request = new { command, cluster = "bench", ticket_id = "APPLY-1" };
        using var client = installation.CreateClient();
        var preview = new LatencySamples();
        var direct = new LatencySamples();
        for (var round = 0; round < Iterations; round++)
        {
            preview.Add([await PreviewTimer.MeasureAsync(client, request, count: null, cancellationToken, $"{ObjectCount} to update")]);
            var clock = Stopwatch.StartNew();
            var diff = await KubernetesPrograms.RunAsync("kubectl", cluster.AdminKubeconfigFile, ["diff", "-n", name, "-f", "-"], manifest);
            direct.Add([diff.ExitCode == 1 ? clock.Elapsed.TotalMilliseconds : throw new InvalidOperationException("no diff: " + diff.Error)]);
        }

        var ratio = preview.GetPercentile(50) / direct.GetPercentile(50);
        context.AddMeasurement(Name, $"kubectl diff of {ObjectCount} objects, median", direct.GetPercentile(50), "ms");
        context.AddMeasurement(Name, "previewing them, against that", ratio, "x", $"<= {MaxRatio}", ratio <= MaxRatio);
    }

    private static string CreateManifest(string value) =>
        string.Concat(Enumerable.Range(1, ObjectCount).Select(number => FormatObject(number.ToString(CultureInfo.InvariantCulture), value)));

    private static string FormatObject(string number, string value) =>
        $"---\napiVersion: v1\nkind: ConfigMap\nmetadata: {{name: map-{number}}}\ndata: {{mode: {value}}}\n";
}
