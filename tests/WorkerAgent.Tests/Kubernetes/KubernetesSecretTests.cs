using System.Text.Json.Nodes;
using Cavra.Actors.Sessions;
using Cavra.Actors.Testing.Kubernetes;
using Cavra.Actors.WorkerAgent.Kubernetes.Proxy;
using Cavra.Actors.WorkerAgent.Tests.Sandbox;
using static Cavra.Actors.WorkerAgent.Kubernetes.Proxy.KubernetesAccessMode;
using static Cavra.Actors.WorkerAgent.Tests.Kubernetes.KubernetesTestNamespace;

namespace Cavra.Actors.WorkerAgent.Tests.Kubernetes;

/// <summary>Tests that the Secrets that a changing step handles stay out of its records, and that it never gets the cluster's credential.</summary>
[Trait("Tier", "Slow")]
public sealed class KubernetesSecretTests(SandboxFixture sandbox) : IClassFixture<SandboxFixture>
{
    private const string Everything = """[{"apiGroups":["*"],"resources":["*"],"verbs":["*"]}]""";

    [RealKubernetesFact]
    public async Task RejectedPatch_NamesTheCauseWithoutTheSecretsOtherValues()
    {
        var space = await CreateAsync();

        var run = await space.RunAsync(sandbox, ReadWrite, """kubectl patch secret db --type=merge -p '{"data":{"PORT":"5432!"}}'""");

        run.Result.Detail!.ShouldContain("illegal base64 data");
        (run.Result.Detail + run.Error).ShouldNotContain(EncodedSecretValue[..12]);
    }

    [RealKubernetesFact]
    public async Task CommandsThatPrintValues_AreMasked_ButTheStepCanUseThem()
    {
        var space = await CreateAsync();
        await space.Cluster.RunKubectlAsync(["apply", "-n", space.Name, "-f", "-"],
            """{"apiVersion":"v1","kind":"Secret","metadata":{"name":"app"},"stringData":{"SALT":"planted-old"}}""");
        await space.Cluster.PatchAsync(space.CorePath + "/secrets/app", """{"stringData":{"SALT":"planted-new"}}""");
        await space.Cluster.RunKubectlAsync(["set", "env", "-n", space.Name, "deployment/web", "--from=secret/db"]);
        (string Command, string Shown)[] cases =
        [
            ("kubectl set env deployment/web --list --resolve", "LOGIN=***"),
            ("kubectl apply view-last-applied secret/app", "SALT: ***"),
            ("kubectl label secret db a=b --dry-run=client -o yaml", "login: ***"),
            ("kubectl get secrets; kubectl get secrets -o json", "Opaque"),
            ("kubectl get secret db -o jsonpath='{.data.login}' | base64 -d | tee /tmp/value; wc -c </tmp/value", $"***{SecretValue.Length}"),
            ("kubectl create secret generic new --from-literal=a=planted-sent -o yaml; echo planted-sent", "a: ***"),
        ];

        foreach (var (command, shown) in cases)
        {
            var output = (await space.RunAsync(sandbox, ReadWrite, command)).ShouldSucceed().Output;
            output.ShouldContain(shown, customMessage: command);
            foreach (var value in new[] { SecretValue, EncodedSecretValue, "planted", "cGxhbnRlZC" })
                output.ShouldNotContain(value, customMessage: command);
        }
    }

    [RealKubernetesFact]
    public async Task ValuesInWatchesAndInRejectedRequests_ReachTheRedactor()
    {
        var space = await CreateAsync();
        await using var proxy = await LoopbackKubernetesProxy.StartAsync(space.CreateAccess(), ReadWrite);
        var secrets = space.CorePath + "/secrets";

        (await ReadFirstEventAsync(proxy, secrets)).ShouldContain(EncodedSecretValue);
        await proxy.SendAsync("POST", secrets, "kind: Secret\nmetadata: {name: db}\nstringData: {a: planted-1}", DryRunEnforcer.YamlType);
        await proxy.SendAsync("PATCH", secrets + "/none", """[{"op":"add","path":"/stringData/a","value":"planted-2"}]""", DryRunEnforcer.JsonPatchType);

        proxy.Redactor.MaskText($"{SecretValue} planted-1 planted-2 planted-3").ShouldBe("*** *** *** planted-3");
    }

    [RealKubernetesFact]
    public async Task DeeplyNestedSecret_IsRefusedWithoutBeingParsed()
    {
        var space = await CreateAsync();
        await using var proxy = await LoopbackKubernetesProxy.StartAsync(space.CreateAccess(), ReadWrite);
        var manifest = "kind: Secret\na: " + new string('[', 200_000) + new string(']', 200_000);

        var response = await proxy.SendAsync("POST", space.CorePath + "/secrets", manifest, DryRunEnforcer.YamlType);

        response.Body.ShouldContain("nested deeper than 256 levels");
    }

    [RealKubernetesFact]
    public async Task Exec_AccountCannotReadThePodsSecrets_HidesOnlyOutputThatPrintsThem()
    {
        var space = await CreateAsync();
        await using var kubelet = await ClusterPeerStandIn.StartAsync();
        kubelet.RunCommand = _ => Task.FromResult("MODE=fast\nLOGIN=planted\n");
        await space.Cluster.CreateAsync("/api/v1/nodes", $$"""
            {"metadata":{"name":"{{space.Name}}"},
             "status":{"addresses":[{"type":"InternalIP","address":"127.0.0.1"}],"daemonEndpoints":{"kubeletEndpoint":{"Port":{{kubelet.Address.Port}} } } } }
            """);
        await space.Cluster.CreateAsync(space.CorePath + "/pods", $$"""
            {"metadata":{"name":"api"},"spec":{"nodeName":"{{space.Name}}","volumes":[{"name":"db","projected":{"sources":[{"secret":{"name":"db"} }]} }],
             "containers":[{"name":"app","image":"web:1","volumeMounts":[{"name":"db","mountPath":"/etc/db"}],
              "env":[{"name":"LOGIN","valueFrom":{"secretKeyRef":{"name":"db","key":"login"} } }]}]} }
            """);
        var token = await space.Cluster.CreateServiceAccountTokenAsync(
            space.Name, "exec", """[{"apiGroups":[""],"resources":["pods","pods/exec"],"verbs":["get","create"]}]""");
        string[] hidden = ["printenv LOGIN", "sh -c 'echo $LOGIN'", "cat /etc/db/login", "printenv IMAGE_PASSWORD"];
        string[] shown = ["env", "printenv MODE", "ls /etc/db", "cat /etc/dbus.conf", "sh -c 'app --login $LOGIN'"];

        foreach (var command in hidden.Concat(shown))
        {
            var run = await space.RunAsync(sandbox, ReadWrite, $"kubectl exec api -- {command}", space.CreateAccess(credential: token));
            run.ShouldSucceed().Output.ShouldBe(hidden.Contains(command) ? "***" : "MODE=fast\nLOGIN=***\n", command);
        }
    }

    [RealKubernetesFact]
    public async Task OutputThatHoldsASecretValue_FailsTheStepInsteadOfPassingOnAMask()
    {
        var space = await CreateAsync();
        var step = space.CreateStep(sandbox, ReadWrite, "kubectl get secret db -o jsonpath='{.data.login}'");

        var run = await RunAsync(sandbox, step with { Planned = step.Planned! with { Outputs = [new StepOutputRule("login", null, null, null)] } });

        run.Result.Outcome.ShouldBe(StepOutcome.Failed);
        run.Result.Detail.ShouldMention("output login ... Secret");
    }

    [RealKubernetesFact]
    public async Task OwnToken_AndAnyOtherTokenOfItsAccount_NeverReachesTheStep()
    {
        var space = await CreateAsync();
        var token = await space.Cluster.CreateServiceAccountTokenAsync(space.Name, "cavra", Everything);
        var (secrets, accounts) = (space.CorePath + "/secrets", space.CorePath + "/serviceaccounts");
        var sibling = (string)(await space.Cluster.CreateAsync(accounts + "/cavra/token", """{"spec":{"expirationSeconds":7200}}"""))["status"]!["token"]!;
        await CreateSecretAsync(space, "access", $"users:\n- user: {{token: {token}}}\n");
        await CreateSecretAsync(space, "sibling", sibling);
        await using var proxy = await LoopbackKubernetesProxy.StartAsync(space.CreateAccess(credential: token), ReadWrite);
        const string copy = """[{"op":"copy","from":"/data","path":"/stringData"}]""";

        foreach (var path in new[] { secrets + "/access", secrets + "/sibling" })
        {
            (await proxy.SendAsync("GET", path)).Body.ShouldContain("contains the credential with which Cavra connects");
            (await proxy.SendAsync("PATCH", path + "?dryRun=All", copy, DryRunEnforcer.JsonPatchType)).Status.ShouldBe(403);
            var patched = (await proxy.SendAsync("PATCH", path, """{"metadata":{"labels":{"a":"b"}}}""")).Body;
            DecodeValue(JsonNode.Parse(patched)).ShouldBe("***withheld by Cavra***");
            (await proxy.SendAsync("PUT", path, patched)).Status.ShouldBe(403);
        }

        var list = await proxy.SendAsync("GET", secrets, headers: [("Accept", DryRunEnforcer.ProtobufType), ("Accept-Encoding", "gzip")]);
        var table = await proxy.SendAsync("GET", secrets + "?includeObject=Object", headers: ("Accept", "application/json;as=Table;v=v1;g=meta.k8s.io"));
        string[] expected = ["***withheld by Cavra***", SecretValue, "***withheld by Cavra***"];
        JsonNode.Parse(list.Body)!["items"]!.AsArray().Select(DecodeValue).ShouldBe(expected);
        JsonNode.Parse(table.Body)!["rows"]!.AsArray().Select(row => DecodeValue(row!["object"])).ShouldBe(expected);
        DecodeValue(JsonNode.Parse(await ReadFirstEventAsync(proxy, secrets, "access"))!["object"]).ShouldBe(expected[0]);
        (await proxy.SendAsync("POST", accounts + "/cavra/token", "{}")).Body.ShouldContain("a step cannot request a token for");
        (await proxy.SendAsync("POST", accounts + "/default/token", "{}")).Status.ShouldBe(201);
    }

    [RealKubernetesFact]
    public async Task OwnPrivateKey_NeverReachesTheStep()
    {
        var space = await CreateAsync();
        var (certificate, key) = space.Cluster.AdminCertificate;
        await CreateSecretAsync(space, "key", key);
        await CreateSecretAsync(space, "certificate", certificate);
        await using var proxy = await LoopbackKubernetesProxy.StartAsync(space.CreateAccess(credential: $"{certificate}\n{key}"), ReadWrite);

        (await proxy.SendAsync("GET", space.CorePath + "/secrets/key")).Status.ShouldBe(403);
        (await proxy.SendAsync("GET", space.CorePath + "/secrets/certificate")).Status.ShouldBe(200);
    }

    private static Task<JsonNode> CreateSecretAsync(KubernetesTestNamespace space, string name, string value) => space.Cluster.CreateAsync(
        space.CorePath + "/secrets", $$"""{"metadata":{"name":"{{name}}"},"data":{"login":"{{Convert.ToBase64String(Encoding.UTF8.GetBytes(value))}}"} }""");

    private static string DecodeValue(JsonNode? secret) => Encoding.UTF8.GetString(Convert.FromBase64String((string)secret!["data"]!["login"]!));

    private static async Task<string> ReadFirstEventAsync(LoopbackKubernetesProxy proxy, string secrets, string name = "db")
    {
        using var watch = await proxy.OpenAsync("GET", $"{secrets}?watch=true&resourceVersion=0&pretty=true&fieldSelector=metadata.name%3D{name}");
        using var events = new StreamReader(await watch.Content.ReadAsStreamAsync());
        return (await events.ReadLineAsync().WaitAsync(TimeSpan.FromMinutes(1)))!;
    }
}
