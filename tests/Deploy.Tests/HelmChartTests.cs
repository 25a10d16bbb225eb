using System.Text.Json.Nodes;
using Cavra.Actors.Deploy.Packages;

namespace Cavra.Actors.Deploy;

/// <summary>Tests how the Helm chart's values change the Kubernetes manifests.</summary>
public sealed class HelmChartTests : IDisposable
{
    private const string AllValues = """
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
    private readonly HelmRunner _helm;

    public HelmChartTests() => _helm = new HelmRunner(_folder);

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    /// <summary>values.yaml repeats the manifests' numbers to make them visible to users, so the two must match.</summary>
    [HelmFact]
    public async Task Render_DefaultValues_MatchesBaseManifests()
    {
        var rendered = (await _helm.RenderChartAsync()).ToDictionary(GetObjectId);
        var manifests = DeployFiles.ReadYaml("kubernetes/base/kustomization.yaml").Single().GetItems("resources")
            .SelectMany(r => DeployFiles.ReadYaml("kubernetes/base/" + r)).ToList();

        rendered.Keys.ShouldBe(manifests.Select(GetObjectId).Append("ConfigMap cavra-hosts"), ignoreOrder: true);
        foreach (var manifest in manifests.Where(m => m.GetNode("spec") is not null))
        {
            var spec = rendered[GetObjectId(manifest)].GetNode("spec")!;
            // Ignore the intended differences: the chart's annotations restart pods when settings change, and the HorizontalPodAutoscaler
            // sets the number of API replicas.
            (spec.GetNode("template/metadata") as JsonObject)?.Remove("annotations");
            if (GetObjectId(manifest) == "Deployment cavra-api") ((JsonObject)manifest["spec"]!).Remove("replicas");
            foreach (var volume in spec.GetItems("volumeClaimTemplates")) ((JsonObject)volume["metadata"]!).Remove("labels");
            JsonNode.DeepEquals(spec, manifest["spec"]).ShouldBeTrue($"{GetObjectId(manifest)}:\n{spec}");
        }
    }

    [HelmFact]
    public async Task Render_NumericSettings_KeepsEveryDigit()
    {
        const string values = """
            settings: {CAVRA_API__BURST: 1000000, CAVRA_A: 0.25, CAVRA_B: 0, CAVRA_C: false}
            silo: {settings: {CAVRA_D: 10995116277760, CAVRA_CLUSTER__SILO_PORT: 1000000}}
            """;
        var objects = (await _helm.RenderChartAsync(values)).ToDictionary(GetObjectId);

        ((string[])["API__BURST", "A", "B", "C"]).Select(name => objects["ConfigMap cavra-hosts"].GetText("data/CAVRA_" + name))
            .ShouldBe(["1000000", "0.25", "0", "false"]);
        var variables = objects["StatefulSet cavra-silo"].GetItems("spec/template/spec/containers/0/env")
            .ToDictionary(e => e.GetText("name"), e => e.GetText("value"));
        variables["CAVRA_D"].ShouldBe("10995116277760");
        variables["CAVRA_CLUSTER__SILO_PORT"].ShouldBe("1000000");
    }

    [HelmFact]
    public async Task Render_OrleansTransport_ConnectsWorkersToGatewayPortOnly()
    {
        const string values = "{worker: {transport: orleans}, secrets: {agents: own-agents}, settings: {CAVRA_CLUSTER__ID: blue}}";
        var objects = (await _helm.RenderChartAsync(values)).ToDictionary(GetObjectId);

        KubernetesFieldTests.ValidateManifests(objects.Values).ShouldBeGreaterThan(10);
        var silo = objects["StatefulSet cavra-silo"].GetNode("spec/template/spec")!;
        var variables = silo.GetItems("containers/0/env").Select(e => e.GetText("name")!).ToList();
        variables.ShouldContain("CAVRA_CLUSTER__ACCEPT_WORKERS");
        variables.ShouldBeSubsetOf(DeployFiles.KnownVariables);
        silo.GetItems("volumes").Select(v => v.GetText("secret/secretName")).ShouldContain("own-agents");
        var worker = objects["StatefulSet cavra-worker"].GetNode("spec/template/spec/containers/0")!;
        string.Join(' ', worker.GetItems("args")).ShouldEndWith("--transport orleans --gateway cavra-silo:30000");
        worker.GetItems("env").Single(e => e.GetText("name") == "CAVRA_CLUSTER__ID").GetText("value").ShouldBe("blue");
        objects["Certificate cavra-agent-port"].GetItems("spec/dnsNames").Select(n => n.ToString()).ShouldContain("cavra-silo");
        objects["NetworkPolicy cavra-silo"].GetItems("spec/ingress").Last().GetItems("ports").Select(p => p.GetText("port")).ShouldBe(["30000"]);
        objects["NetworkPolicy cavra-worker"].GetItems("spec/egress").Last().GetItems("ports").Select(p => p.GetText("port")).ShouldBe(["30000"]);
    }

    [HelmFact]
    public async Task Render_AllValuesSet_AppliesThemWithValidFieldsAndVariables()
    {
        var objects = (await _helm.RenderChartAsync(AllValues)).ToDictionary(GetObjectId);

        KubernetesFieldTests.ValidateManifests(objects.Values).ShouldBeGreaterThan(20);
        var settings = (JsonObject)objects["ConfigMap cavra-hosts"]["data"]!;
        settings.Select(s => s.Key).ShouldBeSubsetOf(DeployFiles.KnownVariables);
        (settings.GetText("CAVRA_WORKERS"), settings.GetText("CAVRA_PUBLIC_URL")).ShouldBe(("4", "https://cavra.example"));
        var silo = objects["StatefulSet cavra-silo"].GetNode("spec")!;
        silo.GetText("replicas").ShouldBe("5");
        silo.GetText("template/spec/containers/0/image").ShouldBe("registry.example/cavra-host:1.4.0");
        silo.GetText("template/spec/nodeSelector/disk").ShouldBe("ssd");
        silo.GetItems("template/spec/volumes").Select(v => v.GetText("secret/secretName")).ShouldContain("own-settings");
        objects["Service cavra-agents"].GetText("spec/type").ShouldBe("LoadBalancer");
        objects["Certificate cavra-agent-port"].GetItems("spec/dnsNames").Select(n => n.ToString()).ShouldBe(["cavra-agents", "agents.example"]);
        objects["NetworkPolicy cavra-api"].GetItems("spec/ingress").Last().GetText("from/0/ipBlock/cidr").ShouldBe("10.0.0.0/8");
        var worker = objects["StatefulSet cavra-worker"].GetNode("spec/template/spec")!;
        worker.GetItems("containers/0/env").Where(e => e.GetText("name") == "CAVRA_WORKER__ENVIRONMENTS").Select(e => e.GetText("value"))
            .ShouldBe(["staging,prod"]);
        worker.GetItems("volumes").Single(v => v.GetText("name") == "certificate").GetNode("csi/volumeAttributes")!["csi.cert-manager.io/organizations"]!
            .ToString().ShouldBe("acme");
        objects["PrometheusRule cavra"].GetItems("spec/groups").SelectMany(g => g.GetItems("rules")).Count(r => r.GetText("alert") == "CavraDown").ShouldBe(1);
        objects.Values.Count(o => o.GetText("metadata/labels/grafana_dashboard") == "1")
            .ShouldBe(Directory.GetFiles(DeployFiles.GetPath("observability/grafana"), "*.json").Length);
    }

    [HelmFact]
    public async Task Render_SiloImageSet_AppliesOnlyToSilos()
    {
        var objects = (await _helm.RenderChartAsync("images: {silo: {repository: registry.example/cavra-silo, tag: 1.4.0}}")).ToDictionary(GetObjectId);

        objects["StatefulSet cavra-silo"].GetText("spec/template/spec/containers/0/image").ShouldBe("registry.example/cavra-silo:1.4.0");
        objects["Deployment cavra-api"].GetText("spec/template/spec/containers/0/image").ShouldStartWith("cavra-host:");
    }

    [HelmFact]
    public async Task Render_GuideExamples_ProduceValidObjects()
    {
        var guide = await File.ReadAllTextAsync(Path.Combine(DeployFiles.RepositoryRoot, "docs/guides/install.md"))
            + await File.ReadAllTextAsync(Path.Combine(DeployFiles.RepositoryRoot, "docs/reference/server-rules.md"));
        var examples = guide.Split("```yaml\n").Skip(1).Select(e => e.Split("```")[0]).Where(e => !e.Contains("apiVersion:", StringComparison.Ordinal))
            .ToList();

        examples.Count.ShouldBe(3);
        foreach (var example in examples) KubernetesFieldTests.ValidateManifests(await _helm.RenderChartAsync(example)).ShouldBeGreaterThan(15);
    }

    [HelmFact]
    public async Task Render_FeaturesDisabled_OmitsTheirObjects()
    {
        var objects = await _helm.RenderChartAsync("{worker: {enabled: false}, networkPolicy: {enabled: false}, certificates: {create: false}}");

        objects.ShouldAllBe(o => o.GetText("metadata/name") != "cavra-worker");
        objects.Select(o => o.GetText("kind")).Intersect(["NetworkPolicy", "Certificate", "Issuer"]).ShouldBeEmpty();
        objects.Count(o => o.GetText("kind") is "StatefulSet" or "Deployment").ShouldBe(2);
    }

    [HelmFact]
    public async Task Render_UpgradeHook_FollowsValuesAndCanBeDisabled()
    {
        const string values = "{upgrade: {image: registry.example/kubectl}, images: {pullSecrets: [{name: own}]}, api: {pod: {nodeSelector: {a: b}}}}";

        var hooks = await RenderHooksAsync(values);

        KubernetesFieldTests.ValidateManifests(hooks).ShouldBe(5);
        var pod = hooks.Single(o => o.GetText("kind") == "Job").GetNode("spec/template/spec")!;
        pod.GetItems("containers").ShouldAllBe(container => container.GetText("image") == "registry.example/kubectl");
        (pod.GetText("imagePullSecrets/0/name"), pod.GetText("nodeSelector/a")).ShouldBe(("own", "b"));
        (await RenderHooksAsync("upgrade: {stopOlderServers: false}")).ShouldBeEmpty();

        // With --reuse-values, the values of an earlier chart lack the whole section.
        var withoutDefaults = (await RenderHooksAsync("upgrade: null")).Single(o => o.GetText("kind") == "Job");
        JsonNode.DeepEquals(withoutDefaults, (await RenderHooksAsync("")).Single(o => o.GetText("kind") == "Job")).ShouldBeTrue();

        async Task<List<JsonNode>> RenderHooksAsync(string text) =>
            (await _helm.RenderChartAsync(text, hasHooks: true)).FindAll(o => o.GetText("metadata/name") == "cavra-upgrade");
    }

    [HelmFact]
    public async Task Render_InvalidValue_ErrorNamesValue()
    {
        foreach (var (value, expectedError) in new[]
        {
            ("silo.replica=2", "'replica' not allowed"),
            ("silo.replicas=0", "/silo/replicas"),
            ("ingress.enabled=true", "/ingress/host"),
            ("settings.CAVRA_DATABASE=Host=db", "settings.json of the Secret cavra-settings"),
            ("images.host.digest=latest", "/images/host/digest"),
            ("images.silo.tag=1.4.0", "/images/silo"),
        })
        {
            var (code, output) = await _helm.RunHelmAsync($"template cavra '{DeployFiles.GetPath("helm/cavra")}' --set '{value}'");
            code.ShouldNotBe(0, value);
            output.ShouldContain(expectedError);
        }
    }

    [HelmFact]
    public async Task Package_Chart_UsesImagesOfSameVersion()
    {
        var build = $"CAVRA_HOME='{DeployFiles.RepositoryRoot}' '{DeployFiles.GetPath("packages/build")}' --output . --only chart --version 1.4.0.7";
        var (code, output) = await new IsolatedShell(_folder).RunCommandAsync(build);
        code.ShouldBe(0, output);

        var chart = Path.Combine(_folder, "cavra-1.4.0+7.tgz");
        (await _helm.RunHelmAsync($"lint --strict '{chart}'")).Code.ShouldBe(0);
        (await _helm.RenderChartAsync(chart: chart)).Where(o => o.GetText("kind") is "StatefulSet" or "Deployment")
            .Select(o => o.GetText("spec/template/spec/containers/0/image")).Distinct()
            .ShouldBe(["cavra-host:1.4.0.7", "cavra-worker:1.4.0.7"], ignoreOrder: true);
        (await File.ReadAllTextAsync(Path.Combine(_folder, "cavra-1.4.0.7.sha256"))).ShouldContain("cavra-1.4.0+7.tgz");
    }

    private static string GetObjectId(JsonNode manifest) => $"{manifest.GetText("kind")} {manifest.GetText("metadata/name")}";
}
