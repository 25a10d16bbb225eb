using Cavra.Actors.Testing;
using Cavra.Actors.Testing.Kubernetes;
using Cavra.Actors.WorkerAgent.Kubernetes.Api;
using Cavra.Actors.WorkerAgent.Kubernetes.Proxy;
using static Cavra.Actors.WorkerAgent.Kubernetes.Proxy.KubernetesAccessMode;

namespace Cavra.Actors.WorkerAgent.Tests.Kubernetes;

/// <summary>Sends HTTP requests through the proxy to a real API server, with a credential that is allowed to do anything.</summary>
[Trait("Tier", "Slow")]
public sealed class KubernetesProxyTests
{
    private const string Protobuf = "application/vnd.kubernetes.protobuf";
    private const string Refused = "Cavra refused this request";
    private static readonly Poller Poller = new(TimeSpan.FromSeconds(60), TimeSpan.FromMilliseconds(100));

    [RealKubernetesFact]
    public async Task EveryMutatingVerb_ChangesNothingUnlessTheStepMayWrite()
    {
        var space = await KubernetesTestNamespace.CreateAsync();
        foreach (var pod in "abcdef")
            await space.CreatePodAsync(pod.ToString());
        var before = await space.ReadVersionsAsync();
        await using var readOnly = await LoopbackKubernetesProxy.StartAsync(space.CreateAccess(), ReadOnly);
        await using var preview = await LoopbackKubernetesProxy.StartAsync(space.CreateAccess(), Preview);
        await using var readWrite = await LoopbackKubernetesProxy.StartAsync(space.CreateAccess(), ReadWrite);

        foreach (var (method, target, body, type) in ListWrites(space))
        {
            (await readOnly.SendAsync(method, target, body, type)).Body.ShouldContain("this step is read-only", customMessage: target);
            foreach (var (proxy, query) in new[] { (readOnly, "dryRun=All"), (readWrite, "dryRun=All"), (preview, "") })
            {
                var response = await proxy.SendAsync(method, $"{target}{(target.Contains('?', StringComparison.Ordinal) ? '&' : '?')}{query}", body, type);
                response.Status.ShouldBeInRange(200, 202, $"{method} {target} {query}: {response.Body}");
            }

            (await space.ReadVersionsAsync()).ShouldBe(before, $"{method} {target}");
        }

        readOnly.Records.Concat(preview.Records).Concat(readWrite.Records).ShouldBeEmpty();
        // The same requests do change something when they are allowed to, so the checks above can fail.
        foreach (var (method, target, body, type) in ListWrites(space))
        {
            (await readWrite.SendAsync(method, target, body, type)).Status.ShouldBeInRange(200, 202, target);
            var after = await space.ReadVersionsAsync();
            after.ShouldNotBe(before, $"{method} {target}");
            before = after;
        }

        readWrite.Records.Count.ShouldBe(2 * ListWrites(space).Length);
    }

    [RealKubernetesFact]
    public async Task DryRunOnlyInTheBody_ReadOnlyStep_IsAllowedAndChangesNothing()
    {
        var space = await KubernetesTestNamespace.CreateAsync();
        await space.CreatePodAsync("a");
        var before = await space.ReadVersionsAsync();
        await using var proxy = await LoopbackKubernetesProxy.StartAsync(space.CreateAccess(), ReadOnly);
        var pod = space.CorePath + "/pods/a";

        (await proxy.SendAsync("DELETE", pod, """{"dryRun":["All"]}""")).Status.ShouldBe(200);
        (await proxy.SendAsync("DELETE", pod, "k8s\0\u0012\u0005\u002a\u0003All", Protobuf)).Status.ShouldBe(200);
        (await proxy.SendAsync("POST", pod + "/eviction", CreateEviction("a", """{"dryRun":["All"]}"""))).Status.ShouldBe(201);
        (await proxy.SendAsync("DELETE", pod, """{"DryRun":["All"]}""")).Status.ShouldBe(403);

        (await space.ReadVersionsAsync()).ShouldBe(before);
    }

    [RealKubernetesFact]
    public async Task AmbiguousRequest_EvenInAStepThatMayWrite_IsRefused()
    {
        var space = await KubernetesTestNamespace.CreateAsync();
        var before = await space.ReadVersionsAsync();
        await using var proxy = await LoopbackKubernetesProxy.StartAsync(space.CreateAccess(), ReadWrite);
        var (core, map) = (space.CorePath, space.CorePath + "/configmaps/settings");
        (string Method, string Target, string? Body, string? Type)[] requests =
        [
            ("GET", core + "/%73ecrets", null, null), ("GET", core + "/pods/../secrets", null, null), ("GET", core + "//secrets", null, null),
            ("GET", core + "/pods/a%2Fexec", null, null), ("GET", $"/api/v1/watch/namespaces/{space.Name}/secrets", null, null),
            ("GET", "/api/v1/proxy/nodes/a", null, null), ("GET", core + "/pods/a/log/more", null, null), ("GET", "/debug/pprof/", null, null),
            ("OPTIONS", map, null, null), ("POST", "/version", "{}", null),
            ("DELETE", map + "?dryRun=All&dryRun=", null, null), ("DELETE", map + "?a=b;dryRun=All", null, null), ("DELETE", map + "?dryRun=all", null, null),
            ("DELETE", map, """{"dryRun":["All"],"dryRun":[]}""", null), ("DELETE", map, """{"dryRun":"All"}""", null), ("DELETE", map, "{} {}", null),
            ("DELETE", map, """{"a":"\ud800"}""", null), ("DELETE", map, "dryRun: [All]", "application/yaml"), ("DELETE", map, "\u00a0", "application/cbor"),
            ("DELETE", map, "k8s\0\u0012\u0002\u0078\u0001", Protobuf), ("DELETE", map, "k8s\0\u0012\u007f", Protobuf),
            ("POST", core + "/serviceaccounts/default/token?dryRun=All", "{}", null),
        ];

        foreach (var (method, target, body, type) in requests)
            (await proxy.SendAsync(method, target, body, type)).Body.ShouldContain(Refused, customMessage: $"{method} {target} {body}");
        (await proxy.SendAsync("GET", map, headers: [("Connection", "Upgrade"), ("Upgrade", "websocket")])).Body.ShouldContain(Refused);
        (await proxy.SendAsync("GET", map, headers: ("impersonate-extra-scopes", "a"))).Body.ShouldContain(Refused);
        (await proxy.SendAsync("PUT", map, new string(' ', KubernetesProxyServer.MaxRequestBodyBytes + 1), null, ("Expect", "100-continue"))).Status.ShouldBe(413);

        (await space.ReadVersionsAsync()).ShouldBe(before);
    }

    [RealKubernetesFact]
    public async Task ReadOnlyStepAndPreview_StreamsTokensAndSecrets_AreRefused()
    {
        var space = await KubernetesTestNamespace.CreateAsync();
        var access = space.CreateAccess(space.Planned with { AllowHelmSecrets = true });
        await space.Cluster.PatchAsync(space.CorePath + "/secrets/db", """{"metadata":{"labels":{"owner":"helm"}}}""");
        string[] subresources = ["pods/a/exec", "pods/a/attach", "pods/a/portforward", "pods/a/proxy/x", "services/a/proxy", "serviceaccounts/default/token"];
        foreach (var mode in new[] { ReadOnly, Preview })
        {
            await using var proxy = await LoopbackKubernetesProxy.StartAsync(access, mode);
            foreach (var target in subresources.Select(path => $"{space.CorePath}/{path}?dryRun=All").Append("/api/v1/nodes/a/proxy/pods"))
            {
                (await proxy.SendAsync("GET", target)).Body.ShouldContain(Refused, customMessage: target);
                (await proxy.SendAsync("POST", target, "{}")).Body.ShouldContain(Refused, customMessage: target);
            }

            (await proxy.SendAsync("GET", "/api/v1/secrets?watch=1&labelSelector=owner%3Dhelm")).Status.ShouldBe(403);
            (await proxy.SendAsync("GET", space.CorePath + "/secrets?labelSelector=owner%3Dhelm")).Body.ShouldContain("\"items\":[]");
            (string Method, string Path, string? Body, string? Type)[] requests =
            [
                ("GET", "", null, null), ("GET", "/db", null, null), ("PATCH", "/db?dryRun=All", "{}", null), ("DELETE", "?dryRun=All", null, null),
                ("PATCH", "/db?dryRun=All", """{"type":1}""", null),
                ("PATCH", "/db?dryRun=All", """[{"op":"copy","from":"/data","path":"/metadata/labels"}]""", DryRunEnforcer.JsonPatchType),
            ];
            foreach (var (method, path, body, type) in requests)
            {
                await using var fresh = await LoopbackKubernetesProxy.StartAsync(access, mode);
                var response = await fresh.SendAsync(method, $"{space.CorePath}/secrets{path}", body, type);
                response.Body.ShouldNotContain(KubernetesTestNamespace.EncodedSecretValue, customMessage: $"{mode} {method} {path} {body}");
                (response.Status == 403).ShouldBe(mode == ReadOnly || type is not null, response.Body);
            }
        }
    }

    [RealKubernetesFact]
    public async Task NamespaceLimits_Hold()
    {
        var (space, other) = (await KubernetesTestNamespace.CreateAsync(), await KubernetesTestNamespace.CreateAsync());
        await using var limited =
            await LoopbackKubernetesProxy.StartAsync(space.CreateAccess(space.Planned with { Namespaces = [space.Name] }), ReadWrite);
        await using var locked =
            await LoopbackKubernetesProxy.StartAsync(space.CreateAccess(space.Planned with { WriteNamespaces = [space.Name] }), ReadWrite);
        const string patch = """{"metadata":{"labels":{"a":"b"}}}""";
        (string Method, string Target, int Limited, int Locked)[] requests =
        [
            ("GET", space.DeploymentsPath, 200, 200), ("GET", other.DeploymentsPath, 403, 200), ("GET", "/apis/apps/v1/deployments", 403, 200),
            ("GET", "/api/v1/configmaps", 403, 200), ("GET", "/api/v1/nodes", 200, 200), ("GET", other.CorePath, 200, 200),
            ("PATCH", space.DeploymentsPath + "/web", 200, 200), ("PATCH", other.DeploymentsPath + "/web", 403, 403), ("PATCH", space.CorePath, 403, 403),
            ("PATCH", "/api/v1/nodes/a", 403, 403), ("GET", other.CorePath + "/pods/a/exec", 403, 403), ("DELETE", "/api/v1/configmaps", 403, 403),
        ];

        foreach (var (method, target, limitedStatus, lockedStatus) in requests)
        {
            (await limited.SendAsync(method, target, method == "PATCH" ? patch : null)).Status.ShouldBe(limitedStatus, $"{method} {target}");
            (await locked.SendAsync(method, target, method == "PATCH" ? patch : null)).Status.ShouldBe(lockedStatus, $"{method} {target}");
        }
    }

    [RealKubernetesFact]
    public async Task RequestInfo_EqualsWhatTheApiServerLogs()
    {
        var space = await KubernetesTestNamespace.CreateAsync();
        await using var proxy = await LoopbackKubernetesProxy.StartAsync(space.CreateAccess(), ReadWrite);
        var core = space.CorePath;
        string[] requests =
        [
            "GET /api/v1", "GET /apis/apps/v1", "GET /apis/apps", "GET /version/", "GET /api/v1/namespaces", $"GET {core}", $"GET {core}/status",
            $"PUT {core}/finalize", $"GET {core}/pods/", $"HEAD {core}/pods/a", $"GET {core}/pods/a/log", $"GET {core}/pods/a?watch=true",
            $"GET {core}/pods?watch=False", $"GET {core}/pods?watch=0", $"GET {core}/pods?watch=", $"GET {core}/pods?w%61tch=no",
            $"GET {core}/pods?fieldSelector=metadata.name%3Da", $"GET {core}/pods?fieldSelector=spec.nodeName=b,metadata.name==a&watch=1",
            $"GET {core}/pods?fieldSelector=metadata.name!=a", $"DELETE {core}/pods", $"DELETE {core}/pods/a", $"GET {core}/services/https:a:1/proxy/x/y",
            $"PATCH {space.DeploymentsPath}/a/scale", $"GET {core}/namespaces/b/secrets", "GET /apis/example.com/v1/namespaces/a/secrets/status",
            "GET /apis/rbac.authorization.k8s.io/v1/clusterroles/system:node", "GET /api/v1/nodes/a/status",
        ];
        var expected = new Dictionary<string, string>();
        foreach (var parts in requests.Select(request => request.Split(' ')))
        {
            using var response = await proxy.OpenAsync(parts[0], parts[1]);
            var info = KubernetesRequestParser.Parse(parts[0], parts[1]);
            expected.Add(response.Headers.GetValues("Audit-Id").Single(), $"{info.Verb}|{info.Group}|{info.Namespace}|{info.Resource}|{info.Name}|{info.Subresource}");
        }

        var logged = await Poller.ReadUntilAsync(
            () => Task.FromResult(space.Cluster.ReadAuditEvents().Where(e => expected.ContainsKey((string)e["auditID"]!)).DistinctBy(e => (string)e["auditID"]!).ToList()),
            events => events.Count == requests.Length);
        foreach (var entry in logged)
        {
            var target = entry["objectRef"];
            expected[(string)entry["auditID"]!].ShouldBe(
                $"{entry["verb"]}|{target?["apiGroup"]}|{target?["namespace"]}|{target?["resource"]}|{target?["name"]}|{target?["subresource"]}", $"{entry["requestURI"]}");
        }
    }

    [RealKubernetesFact]
    public async Task Watch_DeliversEachEventAtOnceAndEndsWithTheStep()
    {
        var space = await KubernetesTestNamespace.CreateAsync();
        var proxy = await LoopbackKubernetesProxy.StartAsync(space.CreateAccess(), ReadOnly);
        // Without a version, the watch fails if the API server's pod cache lags behind etcd.
        using var watch = await proxy.OpenAsync("GET", space.CorePath + "/pods?watch=true&resourceVersion=0");
        using var events = new StreamReader(await watch.Content.ReadAsStreamAsync());

        await space.CreatePodAsync("late");

        (await events.ReadLineAsync())!.ShouldContain("\"name\":\"late\"");
        await proxy.DisposeAsync();
        await Should.ThrowAsync<IOException>(() => events.ReadLineAsync());
    }

    [RealKubernetesFact]
    public async Task RecordNotStored_Change_IsNotSent()
    {
        var space = await KubernetesTestNamespace.CreateAsync();
        var before = await space.ReadVersionsAsync();
        await using var proxy = await LoopbackKubernetesProxy.StartAsync(space.CreateAccess(), ReadWrite, canStoreRecords: false);

        (await proxy.SendAsync("DELETE", space.DeploymentsPath + "/web")).Body.ShouldMention("not confirm ... recorded");

        (await space.ReadVersionsAsync()).ShouldBe(before);
    }

    [RealKubernetesFact]
    public async Task DryRun_OnAnExtension_IsAllowedForCustomResourcesButNotAggregatedApis()
    {
        var space = await KubernetesTestNamespace.CreateAsync();
        const string services = "/apis/apiregistration.k8s.io/v1/apiservices";
        var group = space.Name + ".example.com";
        await space.Cluster.CreateAsync("/apis/apiextensions.k8s.io/v1/customresourcedefinitions", $$"""
            {"metadata":{"name":"widgets.{{group}}"},"spec":{"group":"{{group}}","scope":"Namespaced","names":{"plural":"widgets","kind":"Widget"},
             "versions":[{"name":"v1","served":true,"storage":true,"schema":{"openAPIV3Schema":{"type":"object"} } }]} }
            """);
        var widgets = $"/apis/{group}/v1/namespaces/{space.Name}/widgets";
        await Poller.UntilAsync(async () => (await space.Cluster.SendAsync(HttpMethod.Get, $"{services}/v1.{group}")).Status == 200
            && (await space.Cluster.SendAsync(HttpMethod.Get, widgets)).Status == 200);
        await using var proxy = await LoopbackKubernetesProxy.StartAsync(space.CreateAccess(), Preview);

        (await proxy.SendAsync("DELETE", widgets)).Status.ShouldBe(200);
        (await proxy.SendAsync("DELETE", $"/apis/unknown.{group}/v1/things/a")).Body.ShouldContain("cannot verify that things");

        // An unavailable aggregated API would break discovery for the other tests, so a stand-in describes it.
        await using var aggregator = await ClusterPeerStandIn.StartAsync();
        var planned = space.Planned with { Server = aggregator.Address.ToString(), CertificateAuthority = aggregator.CertificatePem };
        await using var aggregated = await LoopbackKubernetesProxy.StartAsync(space.CreateAccess(planned), Preview);
        (await aggregated.SendAsync("DELETE", widgets)).Body.ShouldContain("is served by an aggregated API server");
        aggregator.DroppedRequests.ShouldBe(0);
    }

    private static string CreateEviction(string pod, string options) =>
        $$"""{"apiVersion":"policy/v1","kind":"Eviction","metadata":{"name":"{{pod}}"},"deleteOptions":{{options}} }""";

    private static (string Method, string Target, string? Body, string? Type)[] ListWrites(KubernetesTestNamespace space)
    {
        var (maps, pods, web) = (space.CorePath + "/configmaps", space.CorePath + "/pods", space.DeploymentsPath + "/web");
        return
        [
            ("POST", maps, """{"metadata":{"name":"json"}}""", null),
            ("POST", maps, "metadata: {name: yaml}", "application/yaml"),
            ("POST", maps, "k8s\0\u0012\u0006\u000a\u0004\u000a\u0002pb", Protobuf),
            ("PUT", maps + "/settings", """{"metadata":{"name":"settings"},"data":{"mode":"put"}}""", null),
            ("PATCH", maps + "/settings", """{"data":{"mode":"merge"}}""", null),
            ("PATCH", maps + "/settings", """{"data":{"mode":"strategic"}}""", "application/strategic-merge-patch+json"),
            ("PATCH", maps + "/settings", """[{"op":"add","path":"/data/a","value":"b"}]""", DryRunEnforcer.JsonPatchType),
            ("PATCH", maps + "/applied?fieldManager=test", "{apiVersion: v1, kind: ConfigMap, metadata: {name: applied}}", "application/apply-patch+yaml"),
            ("PATCH", web + "/scale", """{"spec":{"replicas":7}}""", null),
            ("PATCH", web + "/status", """{"status":{"replicas":1}}""", null),
            ("PATCH", pods + "/a/ephemeralcontainers", """{"spec":{"ephemeralContainers":[{"name":"debug","image":"tools"}]}}""", null),
            ("POST", pods + "/a/eviction", CreateEviction("a", """{"dryRun":[]}"""), null),
            ("DELETE", pods + "/b", null, null),
            // The API server ignores the query of a DELETE that has a body.
            ("DELETE", pods + "/c", "{}", null),
            ("DELETE", pods + "/d", """{"dryRun":[],"gracePeriodSeconds":0}""", "Application/JSON; charset=utf-8"),
            ("DELETE", pods + "/e", "k8s\0\u0012\u000e\u0008\u0000\u0022\u000aBackground", Protobuf),
            ("DELETE", pods, "{}", null),
            ("DELETE", space.CorePath, "{}", null),
        ];
    }
}
