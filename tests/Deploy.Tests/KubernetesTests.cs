using System.Text.Json.Nodes;

namespace Cavra.Actors.Deploy;

/// <summary>
/// Checks the manifests for errors that Kubernetes would report only after they are applied, and for violations of Cavra's pod rules.
/// </summary>
public class KubernetesTests
{
    private static readonly Dictionary<string, string> Versions = new()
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

    private static readonly JsonNode Base = DeployFiles.Read("kubernetes/base/kustomization.yaml").Single();
    private static readonly List<JsonNode> All = [.. Base.Each("resources").SelectMany(r => DeployFiles.Read("kubernetes/base/" + r))];

    private static IEnumerable<JsonNode> Workloads => All.Where(o => o.Text("kind") is "StatefulSet" or "Deployment");

    public static TheoryData<string> Overlays =>
        [.. Directory.GetDirectories(DeployFiles.At("kubernetes/overlays")).Select(d => Path.GetFileName(d))];

    [Fact]
    public void EveryObject_HasItsKindsVersionAndANameOfItsOwn()
    {
        foreach (var one in All)
            one.Text("apiVersion").ShouldBe(Versions.GetValueOrDefault(one.Text("kind")), $"{one.Text("kind")} {one.Text("metadata/name")}");
        All.Select(o => (o.Text("kind"), o.Text("metadata/name"))).ShouldBeUnique();
        All.ShouldAllBe(o => o.Text("metadata/name").Length > 0);
    }

    [Fact]
    public void EveryPod_IsNobodyWritesNothingAndMayNotRise()
    {
        foreach (var workload in Workloads)
        {
            var (name, pod) = (workload.Text("metadata/name"), workload.Get("spec/template/spec"));
            pod.Text("securityContext/runAsNonRoot").ShouldBe("true", name);
            pod.Text("securityContext/runAsUser").ShouldBe("10001", name);
            pod.Text("securityContext/seccompProfile/type").ShouldBeOneOf("RuntimeDefault", "Localhost");
            pod.Text("automountServiceAccountToken").ShouldBe("false", name);
            All.ShouldContain(o => o.Text("kind") == "ServiceAccount" && o.Text("metadata/name") == pod.Text("serviceAccountName"));
            foreach (var container in pod.Each("containers"))
            {
                container.Text("securityContext/allowPrivilegeEscalation").ShouldBe("false", name);
                container.Text("securityContext/readOnlyRootFilesystem").ShouldBe("true", name);
                container.Text("securityContext/capabilities/drop/0").ShouldBe("ALL", name);
                container.Text("resources/requests/cpu").ShouldNotBeEmpty(name);
                container.Text("resources/limits/memory").ShouldNotBeEmpty(name);
                container.Text("image").ShouldMatch(@"^[a-z-]+:\d+\.\d+\.\d+$", name);
            }
        }
    }

    [Fact]
    public void EveryContainer_MountsWhatIsThere_ProbesPortsThatItHas_AndIsToldOnlyWhatItUnderstands()
    {
        foreach (var workload in Workloads)
        {
            var (name, pod) = (workload.Text("metadata/name"), workload.Get("spec/template/spec"));
            var volumes = pod.Each("volumes")
                .Select(v => v.Text("name"))
                .Concat(workload.Each("spec/volumeClaimTemplates").Select(v => v.Text("metadata/name")))
                .ToList();
            foreach (var container in pod.Each("containers"))
            {
                container.Each("volumeMounts").Select(m => m.Text("name")).ShouldBeSubsetOf(volumes, name);
                volumes.ShouldBeSubsetOf(container.Each("volumeMounts").Select(m => m.Text("name")), name);
                var ports = container.Each("ports").Select(p => p.Text("name")).ToList();
                foreach (var probe in new[] { "startupProbe", "readinessProbe", "livenessProbe" }.Where(_ => ports.Count > 0))
                    ports.ShouldContain(container.Text($"{probe}/httpGet/port"), $"{name} {probe}");
                container.Each("env").Select(e => e.Text("name")).Where(e => e != "POD_NAME").ShouldBeSubsetOf(DeployFiles.KnownVariables, name);
            }
        }

        Settings(Base).ShouldBeSubsetOf(DeployFiles.KnownVariables);
    }

    /// <summary>With service links, the Service <c>cavra-api</c> would set <c>CAVRA_API_PORT</c> to a URL, and no server would start.</summary>
    [Fact]
    public void EveryPod_DisablesServiceLinks() =>
        Workloads.Where(w => w.Text("spec/template/spec/enableServiceLinks") != "false").Select(w => w.Text("metadata/name")).ShouldBeEmpty();

    /// <summary>The installation key decrypts the credentials, the evidence key and the worker CA, which are stored in the database.</summary>
    [Fact]
    public void AllHosts_ShareTheInstallationsKey()
    {
        Settings(Base).ShouldContain("CAVRA_SECRETS__KEY_FILE");
        foreach (var host in Workloads.Where(w => w.Text("metadata/name") is "cavra-api" or "cavra-silo"))
        {
            var settings = host.Get("spec/template/spec").Each("volumes").Single(v => v.Text("name") == "settings");
            settings.Text("secret/secretName").ShouldBe("cavra-settings");
        }
    }

    [Fact]
    public void EverySelector_FindsPods()
    {
        foreach (var workload in Workloads)
            Selects(workload.Get("spec/selector/matchLabels"), workload).ShouldBeTrue(workload.Text("metadata/name"));
        foreach (var budget in All.Where(o => o.Text("kind") == "PodDisruptionBudget"))
            Workloads.ShouldContain(w => Selects(budget.Get("spec/selector/matchLabels"), w));
        foreach (var policy in All.Where(o => o.Text("kind") == "NetworkPolicy"))
            Workloads.ShouldContain(w => Selects(policy.Get("spec/podSelector/matchLabels"), w), policy.Text("metadata/name"));
        foreach (var scaler in All.Where(o => o.Text("kind") == "HorizontalPodAutoscaler"))
            Workloads.ShouldContain(w =>
                w.Text("kind") == scaler.Text("spec/scaleTargetRef/kind") && w.Text("metadata/name") == scaler.Text("spec/scaleTargetRef/name")
            );
        foreach (var service in All.Where(o => o.Text("kind") == "Service"))
        {
            var behind = Workloads.Single(w => Selects(service.Get("spec/selector"), w));
            var ports = behind.Each("spec/template/spec/containers/0/ports").Select(p => p.Text("name")).ToList();
            service.Each("spec/ports").Select(p => p.Text("targetPort")).ShouldBeSubsetOf(ports, service.Text("metadata/name"));
        }

        foreach (var set in Workloads.Where(w => w.Text("kind") == "StatefulSet"))
            All.ShouldContain(o => o.Text("kind") == "Service" && o.Text("metadata/name") == set.Text("spec/serviceName"));
    }

    /// <summary>PostgreSQL and Vault may run in the same namespace, and the policies must not isolate them.</summary>
    [Fact]
    public void EveryNetworkPolicy_ClosesOurOwnPodsOnly() =>
        All.Where(o => o.Text("kind") == "NetworkPolicy")
            .ShouldAllBe(p => p.Get("spec/podSelector/matchLabels") is JsonObject && ((JsonObject)p.Get("spec/podSelector/matchLabels")!).Count > 0);

    [Fact]
    public void EverySecret_IsACertificatesOrTheOneThatTheGuideMakes()
    {
        var made = All.Where(o => o.Text("kind") == "Certificate").Select(c => c.Text("spec/secretName")).Append("cavra-settings").ToList();

        Workloads
            .SelectMany(w => w.Each("spec/template/spec/volumes"))
            .Select(v => v.Text("secret/secretName"))
            .Where(s => s.Length > 0)
            .ShouldBeSubsetOf(made);
        var issuers = All.Where(o => o.Text("kind") == "Issuer").Select(i => i.Text("metadata/name")).ToList();
        All.Where(o => o.Text("kind") == "Certificate").Select(c => c.Text("spec/issuerRef/name")).ShouldBeSubsetOf(issuers);
    }

    [Theory]
    [MemberData(nameof(Overlays))]
    public void Overlay_ChangesWhatIsThere(string overlay)
    {
        var file = DeployFiles.Read($"kubernetes/overlays/{overlay}/kustomization.yaml").Single();

        file.Each("resources")
            .ShouldAllBe(r => File.Exists(Path.Combine(DeployFiles.At($"kubernetes/overlays/{overlay}"), r.ToString(), "kustomization.yaml")));
        Settings(file).ShouldBeSubsetOf(DeployFiles.KnownVariables);
        foreach (var patch in file.Each("patches"))
        {
            var target = Workloads.Single(w => w.Text("kind") == patch.Text("target/kind") && w.Text("metadata/name") == patch.Text("target/name"));
            foreach (var operation in Operations(patch.Text("patch")))
            {
                var path = operation.Text("path");
                var found = target.Get(operation.Text("op") == "add" ? path[..path.LastIndexOf('/')] : path);
                found.ShouldNotBeNull($"{overlay}: {path}");
            }
        }

        var images = Workloads.SelectMany(w => w.Each("spec/template/spec/containers")).Select(c => c.Text("image").Split(':')[0]).ToList();
        images.AddRange(file.Each("patches").SelectMany(patch => Operations(patch.Text("patch")))
            .Where(operation => operation.Text("path").EndsWith("/image", StringComparison.Ordinal)).Select(operation => operation.Text("value")));
        file.Each("images").Select(i => i.Text("name")).ShouldBe(images.Distinct(), ignoreOrder: true);
        images.ShouldContain("cavra-silo");
    }

    private static IEnumerable<JsonNode> Operations(string patch) => DeployFiles.Parse(patch).Single().Each("");

    private static IEnumerable<string> Settings(JsonNode kustomization) =>
        kustomization.Each("configMapGenerator").SelectMany(m => m.Each("literals")).Select(l => l.ToString().Split('=')[0]);

    // An empty selector matches every pod.
    private static bool Selects(JsonNode? labels, JsonNode workload) =>
        (labels as JsonObject ?? []).All(l =>
            workload.Get("spec/template/metadata/labels") is JsonObject pod && pod[l.Key]?.ToString() == l.Value?.ToString()
        );
}
