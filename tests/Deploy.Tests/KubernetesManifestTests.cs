using System.Text.Json.Nodes;

namespace Cavra.Actors.Deploy;

/// <summary>
/// Checks the manifests for errors that Kubernetes would report only after they are applied, and for violations of Cavra's pod rules.
/// </summary>
public class KubernetesManifestTests
{
    private static readonly Dictionary<string, string> ApiVersionsByKind = new()
    {
        ["ServiceAccount"] = "v1",
        ["Service"] = "v1",
        ["StatefulSet"] = "apps/v1",
        ["Deployment"] = "apps/v1",
        ["PodDisruptionBudget"] = "policy/v1",
        ["HorizontalPodAutoscaler"] = "autoscaling/v2",
        ["NetworkPolicy"] = "networking.k8s.io/v1",
        ["Issuer"] = "cert-manager.io/v1",
        ["Certificate"] = "cert-manager.io/v1",
    };

    private static readonly JsonNode BaseKustomization = DeployFiles.ReadYaml("kubernetes/base/kustomization.yaml").Single();
    private static readonly List<JsonNode> Manifests = [.. BaseKustomization.GetItems("resources").SelectMany(r => DeployFiles.ReadYaml("kubernetes/base/" + r))];

    private static IEnumerable<JsonNode> Workloads => Manifests.Where(o => o.GetText("kind") is "StatefulSet" or "Deployment");

    public static TheoryData<string> Overlays =>
        [.. Directory.GetDirectories(DeployFiles.GetPath("kubernetes/overlays")).Select(d => Path.GetFileName(d))];

    [Fact]
    public void Manifests_EveryObject_HasCorrectApiVersionAndUniqueName()
    {
        foreach (var manifest in Manifests)
            manifest.GetText("apiVersion").ShouldBe(ApiVersionsByKind.GetValueOrDefault(manifest.GetText("kind")), $"{manifest.GetText("kind")} {manifest.GetText("metadata/name")}");
        Manifests.Select(o => (o.GetText("kind"), o.GetText("metadata/name"))).ShouldBeUnique();
        Manifests.ShouldAllBe(o => o.GetText("metadata/name").Length > 0);
    }

    [Fact]
    public void Manifests_EveryPod_IsNonRootReadOnlyAndUnprivileged()
    {
        foreach (var workload in Workloads)
        {
            var (name, pod) = (workload.GetText("metadata/name"), workload.GetNode("spec/template/spec"));
            pod.GetText("securityContext/runAsNonRoot").ShouldBe("true", name);
            pod.GetText("securityContext/runAsUser").ShouldBe("10001", name);
            pod.GetText("securityContext/seccompProfile/type").ShouldBeOneOf("RuntimeDefault", "Localhost");
            pod.GetText("automountServiceAccountToken").ShouldBe("false", name);
            Manifests.ShouldContain(o => o.GetText("kind") == "ServiceAccount" && o.GetText("metadata/name") == pod.GetText("serviceAccountName"));
            foreach (var container in pod.GetItems("containers"))
            {
                container.GetText("securityContext/allowPrivilegeEscalation").ShouldBe("false", name);
                container.GetText("securityContext/readOnlyRootFilesystem").ShouldBe("true", name);
                container.GetText("securityContext/capabilities/drop/0").ShouldBe("ALL", name);
                container.GetText("resources/requests/cpu").ShouldNotBeEmpty(name);
                container.GetText("resources/limits/memory").ShouldNotBeEmpty(name);
                container.GetText("image").ShouldMatch(@"^[a-z-]+:\d+\.\d+\.\d+$", name);
            }
        }
    }

    [Fact]
    public void Manifests_EveryContainer_UsesKnownVolumesPortsAndVariables()
    {
        foreach (var workload in Workloads)
        {
            var (name, pod) = (workload.GetText("metadata/name"), workload.GetNode("spec/template/spec"));
            var volumes = pod.GetItems("volumes")
                .Select(v => v.GetText("name"))
                .Concat(workload.GetItems("spec/volumeClaimTemplates").Select(v => v.GetText("metadata/name")))
                .ToList();
            foreach (var container in pod.GetItems("containers"))
            {
                container.GetItems("volumeMounts").Select(m => m.GetText("name")).ShouldBeSubsetOf(volumes, name);
                volumes.ShouldBeSubsetOf(container.GetItems("volumeMounts").Select(m => m.GetText("name")), name);
                var ports = container.GetItems("ports").Select(p => p.GetText("name")).ToList();
                foreach (var probe in new[] { "startupProbe", "readinessProbe", "livenessProbe" }.Where(_ => ports.Count > 0))
                    ports.ShouldContain(container.GetText($"{probe}/httpGet/port"), $"{name} {probe}");
                container.GetItems("env").Select(e => e.GetText("name")).Where(e => e != "POD_NAME").ShouldBeSubsetOf(DeployFiles.KnownVariables, name);
            }
        }

        GetSettingNames(BaseKustomization).ShouldBeSubsetOf(DeployFiles.KnownVariables);
    }

    /// <summary>With service links, the Service <c>cavra-api</c> would set <c>CAVRA_API_PORT</c> to a URL, and no server would start.</summary>
    [Fact]
    public void Manifests_EveryPod_DisablesServiceLinks() =>
        Workloads.Where(w => w.GetText("spec/template/spec/enableServiceLinks") != "false").Select(w => w.GetText("metadata/name")).ShouldBeEmpty();

    /// <summary>The installation key decrypts the credentials, the evidence key and the worker CA, which are stored in the database.</summary>
    [Fact]
    public void Manifests_AllServers_ShareInstallationKey()
    {
        GetSettingNames(BaseKustomization).ShouldContain("CAVRA_SECRETS__KEY_FILE");
        foreach (var server in Workloads.Where(w => w.GetText("metadata/name") is "cavra-api" or "cavra-silo"))
        {
            var settings = server.GetNode("spec/template/spec").GetItems("volumes").Single(v => v.GetText("name") == "settings");
            settings.GetText("secret/secretName").ShouldBe("cavra-settings");
        }
    }

    [Fact]
    public void Manifests_EverySelector_MatchesPods()
    {
        foreach (var workload in Workloads)
            MatchesSelector(workload.GetNode("spec/selector/matchLabels"), workload).ShouldBeTrue(workload.GetText("metadata/name"));
        foreach (var budget in Manifests.Where(o => o.GetText("kind") == "PodDisruptionBudget"))
            Workloads.ShouldContain(w => MatchesSelector(budget.GetNode("spec/selector/matchLabels"), w));
        foreach (var policy in Manifests.Where(o => o.GetText("kind") == "NetworkPolicy"))
            Workloads.ShouldContain(w => MatchesSelector(policy.GetNode("spec/podSelector/matchLabels"), w), policy.GetText("metadata/name"));
        foreach (var scaler in Manifests.Where(o => o.GetText("kind") == "HorizontalPodAutoscaler"))
            Workloads.ShouldContain(w =>
                w.GetText("kind") == scaler.GetText("spec/scaleTargetRef/kind") && w.GetText("metadata/name") == scaler.GetText("spec/scaleTargetRef/name")
            );
        foreach (var service in Manifests.Where(o => o.GetText("kind") == "Service"))
        {
            var backend = Workloads.Single(w => MatchesSelector(service.GetNode("spec/selector"), w));
            var ports = backend.GetItems("spec/template/spec/containers/0/ports").Select(p => p.GetText("name")).ToList();
            service.GetItems("spec/ports").Select(p => p.GetText("targetPort")).ShouldBeSubsetOf(ports, service.GetText("metadata/name"));
        }

        foreach (var set in Workloads.Where(w => w.GetText("kind") == "StatefulSet"))
            Manifests.ShouldContain(o => o.GetText("kind") == "Service" && o.GetText("metadata/name") == set.GetText("spec/serviceName"));
    }

    [Theory]
    [InlineData("cavra-silo", "22", "443")]
    [InlineData("cavra-worker", "22", "443", "6443")]
    public void Manifests_NetworkPolicy_AllowsGitHostsAndClusters(string name, params string[] ports) =>
        ports.ShouldBeSubsetOf(Manifests.Single(o => o.GetText("kind") == "NetworkPolicy" && o.GetText("metadata/name") == name)
            .GetItems("spec/egress").Where(rule => rule.GetNode("to") is null).SelectMany(rule => rule.GetItems("ports")).Select(p => p.GetText("port")));

    /// <summary>PostgreSQL and Vault may run in the same namespace, and the policies must not isolate them.</summary>
    [Fact]
    public void Manifests_EveryNetworkPolicy_SelectsOnlyCavraPods() =>
        Manifests.Where(o => o.GetText("kind") == "NetworkPolicy")
            .ShouldAllBe(p => p.GetNode("spec/podSelector/matchLabels") is JsonObject && ((JsonObject)p.GetNode("spec/podSelector/matchLabels")!).Count > 0);

    [Fact]
    public void Manifests_EverySecret_ComesFromCertificateOrGuide()
    {
        var secretNames = Manifests.Where(o => o.GetText("kind") == "Certificate").Select(c => c.GetText("spec/secretName")).Append("cavra-settings").ToList();

        Workloads
            .SelectMany(w => w.GetItems("spec/template/spec/volumes"))
            .Select(v => v.GetText("secret/secretName"))
            .Where(s => s.Length > 0)
            .ShouldBeSubsetOf(secretNames);
        var issuers = Manifests.Where(o => o.GetText("kind") == "Issuer").Select(i => i.GetText("metadata/name")).ToList();
        Manifests.Where(o => o.GetText("kind") == "Certificate").Select(c => c.GetText("spec/issuerRef/name")).ShouldBeSubsetOf(issuers);
    }

    [Theory]
    [MemberData(nameof(Overlays))]
    public void Overlay_Patches_TargetExistingObjectsAndPaths(string overlay)
    {
        var file = DeployFiles.ReadYaml($"kubernetes/overlays/{overlay}/kustomization.yaml").Single();

        file.GetItems("resources")
            .ShouldAllBe(r => File.Exists(Path.Combine(DeployFiles.GetPath($"kubernetes/overlays/{overlay}"), r.ToString(), "kustomization.yaml")));
        GetSettingNames(file).ShouldBeSubsetOf(DeployFiles.KnownVariables);
        foreach (var patch in file.GetItems("patches"))
        {
            var target = Workloads.Single(w => w.GetText("kind") == patch.GetText("target/kind") && w.GetText("metadata/name") == patch.GetText("target/name"));
            foreach (var operation in ParsePatchOperations(patch.GetText("patch")))
            {
                var path = operation.GetText("path");
                var found = target.GetNode(operation.GetText("op") == "add" ? path[..path.LastIndexOf('/')] : path);
                found.ShouldNotBeNull($"{overlay}: {path}");
            }
        }

        var images = Workloads.SelectMany(w => w.GetItems("spec/template/spec/containers")).Select(c => c.GetText("image").Split(':')[0]).ToList();
        images.AddRange(file.GetItems("patches").SelectMany(patch => ParsePatchOperations(patch.GetText("patch")))
            .Where(operation => operation.GetText("path").EndsWith("/image", StringComparison.Ordinal)).Select(operation => operation.GetText("value")));
        file.GetItems("images").Select(i => i.GetText("name")).ShouldBe(images.Distinct(), ignoreOrder: true);
        images.ShouldContain("cavra-silo");
    }

    private static IEnumerable<JsonNode> ParsePatchOperations(string patch) => DeployFiles.ParseYaml(patch).Single().GetItems("");

    private static IEnumerable<string> GetSettingNames(JsonNode kustomization) =>
        kustomization.GetItems("configMapGenerator").SelectMany(m => m.GetItems("literals")).Select(l => l.ToString().Split('=')[0]);

    // An empty selector matches every pod.
    private static bool MatchesSelector(JsonNode? labels, JsonNode workload) =>
        (labels as JsonObject ?? []).All(l =>
            workload.GetNode("spec/template/metadata/labels") is JsonObject pod && pod[l.Key]?.ToString() == l.Value?.ToString()
        );
}
