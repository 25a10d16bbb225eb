using System.Text.Json.Nodes;
using Cavra.Actors.Testing;
using Cavra.Actors.Testing.Kubernetes;

namespace Cavra.Actors.SystemTests.Kubernetes;

/// <summary>Installs the Helm chart on a real API server. <c>tests/Packages</c> starts its pods.</summary>
public sealed class ChartInstallTests
{
    [RealKubernetesFact]
    public async Task HelmInstall_RestrictedNamespace_AdmitsServerPodsButNotWorkers()
    {
        var cluster = await RealKubernetesFixture.GetSharedAsync();
        var name = await cluster.CreateNamespaceAsync();
        await cluster.PatchAsync($"/api/v1/namespaces/{name}", """{"metadata":{"labels":{"pod-security.kubernetes.io/enforce":"restricted"}}}""");
        // cert-manager and the Prometheus operator are not installed.
        const string values = """
            certificates: {create: false}
            settings: {CAVRA_API__BURST: 1000000}
            silo: {resources: {limits: {memory: 4294967296}}}
            ingress: {enabled: true, host: cavra.example, tlsSecret: cavra-tls}
            """;

        var result = await KubernetesPrograms.RunAsync("helm", cluster.AdminKubeconfigFile,
            ["install", "cavra", Path.Combine(WorkingCopy.Root, "deploy/helm/cavra"), "--namespace", name, "--values", "-"], values);

        result.ExitCode.ShouldBe(0, result.Error);
        ((string?)(await cluster.GetAsync($"/api/v1/namespaces/{name}/configmaps/cavra-hosts"))["data"]!["CAVRA_API__BURST"]).ShouldBe("1000000");
        foreach (var (workload, status) in new[] { ("statefulsets/cavra-silo", 201), ("deployments/cavra-api", 201), ("statefulsets/cavra-worker", 403) })
        {
            var pod = (await cluster.GetAsync($"/apis/apps/v1/namespaces/{name}/{workload}"))["spec"]!["template"]!;
            ((bool?)pod["spec"]!["enableServiceLinks"]).ShouldBe(false, workload);
            // Do what the StatefulSet controller does: name the pod and add its volume claim.
            pod["metadata"]!["name"] = "pod";
            if (workload.StartsWith("statefulsets", StringComparison.Ordinal))
                pod["spec"]!["volumes"]!.AsArray().Add(JsonNode.Parse("""{"name":"data","persistentVolumeClaim":{"claimName":"data"}}"""));
            var response = await cluster.SendAsync(HttpMethod.Post, $"/api/v1/namespaces/{name}/pods?dryRun=All", pod.ToJsonString());
            response.Status.ShouldBe(status, response.Body?.ToJsonString());
            if (status == 403) response.Body!["message"]!.ToString().ShouldContain("violates PodSecurity");
        }
    }
}
