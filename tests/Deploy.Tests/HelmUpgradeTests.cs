using System.Text.Json.Nodes;
using Cavra.Actors.Operations;
using Cavra.Actors.Testing;
using Cavra.Actors.Testing.Kubernetes;

namespace Cavra.Actors.Deploy;

/// <summary>Upgrades the chart on a real control plane. It has no nodes, so the test runs the hook's containers, with the hook's account.</summary>
public sealed class HelmUpgradeTests
{
    private const string Servers = "app.kubernetes.io/name in (cavra-silo,cavra-api)";
    private static readonly Poller Poller = new(TimeSpan.FromMinutes(3), TimeSpan.FromMilliseconds(200));

    private RealKubernetesFixture _cluster = null!;
    private string _namespace = "";

    [Fact]
    public void Manifests_Servers_AreLabeledWithThisReleasesFormat()
    {
        foreach (var file in new[] { "silos", "api" })
            DeployFiles.ReadYaml($"kubernetes/base/{file}.yaml").First().GetNode("metadata/labels")!["cavra.io/data-format"]!.ToString()
                .ShouldBe($"{FormatLevel.Newest}");
    }

    /// <param name="label">The running servers' label. Charts up to 1.3.0 set none.</param>
    [RealKubernetesTheory]
    [InlineData("cavra.io/data-format-", true)]
    [InlineData("cavra.io/data-format=9", true)]
    [InlineData(null, false)]
    public async Task F04_Upgrade_StopsServersOnlyIfTheirFormatIsOlder(string? label, bool areStopped)
    {
        _cluster = await RealKubernetesFixture.GetSharedAsync();
        await _cluster.StartControllerManagerAsync();
        _namespace = await _cluster.CreateNamespaceAsync();
        await RunHelmAsync("install");
        if (label is not null) await RunKubectlAsync("label", "statefulset/cavra-silo", "deployment/cavra-api", label, "--overwrite");
        await Poller.UntilAsync(async () => (await ListIdsAsync("pods", Servers)).Length >= 4);
        var workers = await ListIdsAsync("statefulsets", "app.kubernetes.io/name=cavra-worker");
        var volumes = await ListIdsAsync("persistentvolumeclaims", "app.kubernetes.io/name=cavra-silo");

        var upgrade = RunHelmAsync("upgrade");
        var hookPod = await RunHookAsync(upgrade);

        ((await ListIdsAsync("pods", Servers)).Length == 0).ShouldBe(areStopped);
        await _cluster.PatchAsync($"/api/v1/namespaces/{_namespace}/pods/{hookPod}/status", """{"status":{"phase":"Succeeded"}}""");
        await upgrade;
        (await ListIdsAsync("statefulsets,deployments", $"cavra.io/data-format={FormatLevel.Newest}")).Length.ShouldBe(2);
        (await ListIdsAsync("statefulsets", "app.kubernetes.io/name=cavra-worker")).ShouldBe(workers);
        volumes.Length.ShouldBe(3);
        (await ListIdsAsync("persistentvolumeclaims", "app.kubernetes.io/name=cavra-silo")).ShouldBe(volumes);
        (await ListIdsAsync("roles,rolebindings", "app.kubernetes.io/name=cavra-upgrade")).ShouldBeEmpty();
    }

    /// <summary>Returns the name of the hook's pod.</summary>
    private async Task<string> RunHookAsync(Task upgrade)
    {
        JsonNode? pod = null;
        await Poller.UntilAsync(async () =>
        {
            if (upgrade.IsCompleted) await upgrade;
            pod = (await _cluster.GetAsync($"/api/v1/namespaces/{_namespace}/pods?labelSelector=job-name")).GetItems("items").FirstOrDefault();
            return pod is not null;
        });
        var kubeconfig = Path.Combine(_cluster.Folder, _namespace + ".conf");
        var token = await RunKubectlAsync("create", "token", pod!.GetText("spec/serviceAccountName"));
        await File.WriteAllTextAsync(kubeconfig, _cluster.CreateKubeconfig(token.Trim()));
        foreach (var container in pod!.GetItems("spec/containers"))
        {
            var result = await KubernetesPrograms.RunAsync("kubectl", kubeconfig, container.GetItems("args").Select(item => item.ToString()));
            result.ExitCode.ShouldBe(0, result.Error);
        }

        string[] deleteWorkers = ["delete", "statefulset/cavra-worker", "--namespace", _namespace];
        (await KubernetesPrograms.RunAsync("kubectl", kubeconfig, deleteWorkers)).Error.ShouldContain("Forbidden");
        return pod!.GetText("metadata/name");
    }

    private async Task RunHelmAsync(string command)
    {
        var result = await KubernetesPrograms.RunAsync("helm", _cluster.AdminKubeconfigFile,
            [command, "cavra", DeployFiles.GetPath("helm/cavra"), "--namespace", _namespace, "--set", "certificates.create=false"]);
        result.ExitCode.ShouldBe(0, result.Error);
    }

    private Task<string> RunKubectlAsync(params string[] arguments) => _cluster.RunKubectlAsync(["--namespace", _namespace, .. arguments]);

    private async Task<string[]> ListIdsAsync(string kinds, string selector) =>
        (await RunKubectlAsync("get", kinds, "--selector", selector, "--output", "jsonpath={.items[*].metadata.uid}"))
            .Split(' ', StringSplitOptions.RemoveEmptyEntries);
}
