using System.Text.Json.Nodes;
using Cavra.Actors.Deploy.Packages;

namespace Cavra.Actors.Deploy;

/// <summary>Tests how the Helm chart's values change the Kubernetes manifests.</summary>
public sealed class ChartTests : IDisposable
{
    private const string Everything = """
        settings: {CAVRA_JWKS: "https://login.example/keys", CAVRA_WORKERS: 4}
        images: {host: {repository: registry.example/cavra-host, tag: 1.4.0}, pullSecrets: [{name: registry}]}
        secrets: {settings: own-settings}
        silo: {replicas: 5, storage: {size: 20Gi, className: fast}, pod: {nodeSelector: {disk: ssd}}}
        api: {replicas: {min: 3, max: 9}, settings: {CAVRA_METRICS_ADDRESS: "0.0.0.0:9999"}}
        worker:
          tenant: acme
          settings: {CAVRA_WORKER__ENVIRONMENTS: "staging,prod", CAVRA_VAULT__ROLE: cavra-worker}
          volumes: [{name: vault-token, projected: {sources: [{serviceAccountToken: {path: token, audience: vault}}]}}]
          volumeMounts: [{name: vault-token, mountPath: /var/run/cavra/vault, readOnly: true}]
        agents: {type: LoadBalancer, annotations: {a/b: "1"}, names: [agents.example], from: [{ipBlock: {cidr: 10.0.0.0/8}}]}
        ingress: {enabled: true, className: nginx, host: cavra.example, tlsSecret: cavra-tls, annotations: {a/b: "1"}}
        networkPolicy: {hosts: [{ports: [{port: 6432}]}], workers: [{to: [{ipBlock: {cidr: 10.1.0.0/16}}], ports: [{port: 22}]}]}
        monitoring: {serviceMonitor: true, rules: true, dashboards: true, labels: {release: prometheus}}
        """;

    private readonly string _folder = Directory.CreateTempSubdirectory("cavra-chart-").FullName;
    private readonly Helm _helm;

    public ChartTests() => _helm = new Helm(_folder);

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    /// <summary>values.yaml repeats the manifests' numbers to make them visible to users, so the two must match.</summary>
    [HelmFact]
    public async Task NothingSaid_ObjectsAreTheManifests()
    {
        var rendered = (await _helm.Render()).ToDictionary(Id);
        var manifests = DeployFiles.Read("kubernetes/base/kustomization.yaml").Single().Each("resources")
            .SelectMany(r => DeployFiles.Read("kubernetes/base/" + r)).ToList();

        rendered.Keys.ShouldBe(manifests.Select(Id).Append("ConfigMap cavra-hosts"), ignoreOrder: true);
        foreach (var manifest in manifests.Where(m => m.Get("spec") is not null))
        {
            var spec = rendered[Id(manifest)].Get("spec")!;
            // Ignore the intended differences: the chart's annotations restart pods when settings change, and the HorizontalPodAutoscaler
            // sets the number of API replicas.
            (spec.Get("template/metadata") as JsonObject)?.Remove("annotations");
            if (Id(manifest) == "Deployment cavra-api") ((JsonObject)manifest["spec"]!).Remove("replicas");
            foreach (var volume in spec.Each("volumeClaimTemplates")) ((JsonObject)volume["metadata"]!).Remove("labels");
            JsonNode.DeepEquals(spec, manifest["spec"]).ShouldBeTrue($"{Id(manifest)}:\n{spec}");
        }
    }

    [HelmFact]
    public async Task OrleansTransport_ConnectsWorkersToTheGatewayPortOnly()
    {
        const string values = "{worker: {transport: orleans}, secrets: {agents: own-agents}, settings: {CAVRA_CLUSTER__ID: blue}}";
        var objects = (await _helm.Render(values)).ToDictionary(Id);

        KubernetesFieldTests.Check(objects.Values).ShouldBeGreaterThan(10);
        var silo = objects["StatefulSet cavra-silo"].Get("spec/template/spec")!;
        var variables = silo.Each("containers/0/env").Select(e => e.Text("name")!).ToList();
        variables.ShouldContain("CAVRA_CLUSTER__ACCEPT_WORKERS");
        variables.ShouldBeSubsetOf(DeployFiles.KnownVariables);
        silo.Each("volumes").Select(v => v.Text("secret/secretName")).ShouldContain("own-agents");
        var worker = objects["StatefulSet cavra-worker"].Get("spec/template/spec/containers/0")!;
        string.Join(' ', worker.Each("args")).ShouldEndWith("--transport orleans --gateway cavra-silo:30000");
        worker.Each("env").Single(e => e.Text("name") == "CAVRA_CLUSTER__ID").Text("value").ShouldBe("blue");
        objects["Certificate cavra-agent-port"].Each("spec/dnsNames").Select(n => n.ToString()).ShouldContain("cavra-silo");
        objects["NetworkPolicy cavra-silo"].Each("spec/ingress").Last().Each("ports").Select(p => p.Text("port")).ShouldBe(["30000"]);
        objects["NetworkPolicy cavra-worker"].Each("spec/egress").Last().Each("ports").Select(p => p.Text("port")).ShouldBe(["30000"]);
    }

    [HelmFact]
    public async Task EverythingSaid_KubernetesKnowsEachField_AndHostsEachVariable()
    {
        var objects = (await _helm.Render(Everything)).ToDictionary(Id);

        KubernetesFieldTests.Check(objects.Values).ShouldBeGreaterThan(20);
        var settings = (JsonObject)objects["ConfigMap cavra-hosts"]["data"]!;
        settings.Select(s => s.Key).ShouldBeSubsetOf(DeployFiles.KnownVariables);
        (settings.Text("CAVRA_WORKERS"), settings.Text("CAVRA_PUBLIC_URL")).ShouldBe(("4", "https://cavra.example"));
        var silo = objects["StatefulSet cavra-silo"].Get("spec")!;
        silo.Text("replicas").ShouldBe("5");
        silo.Text("template/spec/containers/0/image").ShouldBe("registry.example/cavra-host:1.4.0");
        silo.Text("template/spec/nodeSelector/disk").ShouldBe("ssd");
        silo.Each("template/spec/volumes").Select(v => v.Text("secret/secretName")).ShouldContain("own-settings");
        objects["Service cavra-agents"].Text("spec/type").ShouldBe("LoadBalancer");
        objects["Certificate cavra-agent-port"].Each("spec/dnsNames").Select(n => n.ToString()).ShouldBe(["cavra-agents", "agents.example"]);
        objects["NetworkPolicy cavra-api"].Each("spec/ingress").Last().Text("from/0/ipBlock/cidr").ShouldBe("10.0.0.0/8");
        var worker = objects["StatefulSet cavra-worker"].Get("spec/template/spec")!;
        worker.Each("containers/0/env").Where(e => e.Text("name") == "CAVRA_WORKER__ENVIRONMENTS").Select(e => e.Text("value"))
            .ShouldBe(["staging,prod"]);
        worker.Each("volumes").Single(v => v.Text("name") == "certificate").Get("csi/volumeAttributes")!["csi.cert-manager.io/organizations"]!
            .ToString().ShouldBe("acme");
        objects["PrometheusRule cavra"].Each("spec/groups").SelectMany(g => g.Each("rules")).Count(r => r.Text("alert") == "CavraDown").ShouldBe(1);
        objects.Values.Count(o => o.Text("metadata/labels/grafana_dashboard") == "1")
            .ShouldBe(Directory.GetFiles(DeployFiles.At("observability/grafana"), "*.json").Length);
    }

    [HelmFact]
    public async Task SiloImage_IsUsedOnlyBySilos()
    {
        var objects = (await _helm.Render("images: {silo: {repository: registry.example/cavra-silo, tag: 1.4.0}}")).ToDictionary(Id);

        objects["StatefulSet cavra-silo"].Text("spec/template/spec/containers/0/image").ShouldBe("registry.example/cavra-silo:1.4.0");
        objects["Deployment cavra-api"].Text("spec/template/spec/containers/0/image").ShouldStartWith("cavra-host:");
    }

    [HelmFact]
    public async Task GuidesExamples_AreValuesOfTheChart()
    {
        var guide = await File.ReadAllTextAsync(Path.Combine(DeployFiles.Repository, "docs/guides/kubernetes.md"));
        var examples = guide.Split("```yaml\n").Skip(1).Select(e => e.Split("```")[0]).Where(e => !e.Contains("apiVersion:", StringComparison.Ordinal))
            .ToList();

        examples.Count.ShouldBe(3);
        foreach (var example in examples) KubernetesFieldTests.Check(await _helm.Render(example)).ShouldBeGreaterThan(15);
    }

    [HelmFact]
    public async Task SwitchedOff_NothingOfItIsLeft()
    {
        var objects = await _helm.Render("{worker: {enabled: false}, networkPolicy: {enabled: false}, certificates: {create: false}}");

        objects.ShouldAllBe(o => o.Text("metadata/name") != "cavra-worker");
        objects.Select(o => o.Text("kind")).Intersect(["NetworkPolicy", "Certificate", "Issuer"]).ShouldBeEmpty();
        objects.Count(o => o.Text("kind") is "StatefulSet" or "Deployment").ShouldBe(2);
    }

    [HelmFact]
    public async Task WrongValues_AreNamed()
    {
        foreach (var (value, named) in new[]
        {
            ("silo.replica=2", "'replica' not allowed"),
            ("silo.replicas=0", "/silo/replicas"),
            ("ingress.enabled=true", "/ingress/host"),
            ("settings.CAVRA_DATABASE=Host=db", "settings.json of the Secret cavra-settings"),
            ("images.host.digest=latest", "/images/host/digest"),
            ("images.silo.tag=1.4.0", "/images/silo"),
        })
        {
            var (code, output) = await _helm.Run($"template cavra '{DeployFiles.At("helm/cavra")}' --set '{value}'");
            code.ShouldNotBe(0, value);
            output.ShouldContain(named);
        }
    }

    [HelmFact]
    public async Task Package_HasTheChart_WhoseImagesAreOfItsVersion()
    {
        var build = $"CAVRA_HOME='{DeployFiles.Repository}' '{DeployFiles.At("packages/build")}' --output . --only chart --version 1.4.0.7";
        var (code, output) = await new Shell(_folder).Run(build);
        code.ShouldBe(0, output);

        var chart = Path.Combine(_folder, "cavra-1.4.0+7.tgz");
        (await _helm.Run($"lint --strict '{chart}'")).Code.ShouldBe(0);
        (await _helm.Render(chart: chart)).Where(o => o.Text("kind") is "StatefulSet" or "Deployment")
            .Select(o => o.Text("spec/template/spec/containers/0/image")).Distinct()
            .ShouldBe(["cavra-host:1.4.0.7", "cavra-worker:1.4.0.7"], ignoreOrder: true);
        (await File.ReadAllTextAsync(Path.Combine(_folder, "cavra-1.4.0.7.sha256"))).ShouldContain("cavra-1.4.0+7.tgz");
    }

    private static string Id(JsonNode one) => $"{one.Text("kind")} {one.Text("metadata/name")}";
}
