using System.Security.Cryptography;
using System.Text.Json.Nodes;
using Cavra.Actors.Runbooks.Previews;
using Cavra.Actors.Sessions;
using Cavra.Actors.Testing.Kubernetes;
using Cavra.Actors.WorkerAgent.Kubernetes.Api;
using Cavra.Actors.WorkerAgent.Kubernetes.Preview;
using Cavra.Actors.WorkerAgent.Tests.Sandbox;
using static Cavra.Actors.WorkerAgent.Kubernetes.Proxy.KubernetesAccessMode;

namespace Cavra.Actors.WorkerAgent.Tests.Kubernetes;

/// <summary>Tests that a step makes the changes of its approved preview, and no others, on a real API server.</summary>
[Trait("Tier", "Slow")]
public sealed class ApprovedPreviewTests(SandboxFixture sandbox) : IClassFixture<SandboxFixture>
{
    private const string NotApproved = "is not in the step's approved preview";

    [RealKubernetesFact]
    public async Task DeleteThatDependsOnAnEarlierLabel_EvenIfItsErrorIsIgnored_IsRefusedAndFailsTheStep()
    {
        var space = await KubernetesTestNamespace.CreateAsync();

        var (preview, step) = await RunAsync(space, "kubectl label configmap settings retired=true; kubectl delete configmap -l retired=true || true");

        preview.Output.ShouldNotContain("delete");
        step.Result.Outcome.ShouldBe(StepOutcome.Failed);
        step.Result.Detail!.ShouldContain($"'delete configmaps/settings in namespace {space.Name}' {NotApproved}");
        (await space.Cluster.GetAsync(space.CorePath + "/configmaps/settings"))["metadata"]!["labels"]!["retired"].ShouldNotBeNull();
    }

    [RealKubernetesFact]
    public async Task ChangeAfterABackup_IsPreviewedOnACopyOfTheWorkFolder()
    {
        var space = await KubernetesTestNamespace.CreateAsync();
        var step = space.CreateStep(sandbox, ReadWrite, """
            echo run >>notes/log && kubectl get deployment web -o yaml >before.yaml && kubectl scale deployment web --replicas=$(cat link); echo done
            """);
        var prepare = space.CreateStep(sandbox, ReadWrite, "mkdir notes; touch notes/log; echo 1 >notes/count; ln -s notes/count link");
        (await KubernetesTestNamespace.RunAsync(sandbox, prepare with { WorkFolder = step.WorkFolder })).ShouldSucceed();

        var (preview, run) = await KubernetesTestNamespace.RunWithPreviewAsync(sandbox, step);

        preview.Output.ShouldContain("-   replicas: 2\n+   replicas: 1\n");
        run.ShouldSucceed();
        (await File.ReadAllTextAsync(Path.Combine(step.WorkFolder, "notes/log"))).ShouldBe("run\n");
        Directory.GetFileSystemEntries(step.FilesFolder!).ShouldBeEmpty();
    }

    [RealKubernetesFact]
    public async Task EverydayScript_WithGeneratedNamesAndExpectedErrors_Runs()
    {
        var space = await KubernetesTestNamespace.CreateAsync();

        var (preview, step) = await RunAsync(space, """
            for n in 1 2; do echo '{"apiVersion":"v1","kind":"ConfigMap","metadata":{"generateName":"once-"}}'; done | kubectl create -f -
            echo '{"apiVersion":"v1","kind":"ConfigMap","metadata":{"name":"applied"}}' | kubectl apply --server-side -f -
            kubectl create configmap settings || true
            kubectl delete configmap missing --ignore-not-found
            kubectl delete secret db; kubectl create secret generic db --from-literal=login=rotated-1234
            kubectl scale deployment web --replicas=3
            """);

        preview.Output.ShouldContain($"create configmaps/once-<random> in namespace {space.Name}\n  (2 objects)\n");
        preview.Output.ShouldContain($"delete secrets/db in namespace {space.Name}\n\ncreate secrets/db");
        preview.Output.ShouldContain("(not validated, because it replaces an object that the command deletes first)\n+ apiVersion: v1\n+ data:\n+   login: ***");
        step.ShouldSucceed();
    }

    [RealKubernetesFact]
    public async Task OtherVerbObjectOrSubresource_IsRefusedWithoutAnyChange()
    {
        var space = await KubernetesTestNamespace.CreateAsync();
        await space.CreatePodAsync("a");
        await space.CreatePodAsync("b");
        var (maps, pods, web) = (space.CorePath + "/configmaps", space.CorePath + "/pods", space.DeploymentsPath + "/web");
        const string generated = """{"metadata":{"generateName":"once-"}}""";
        (string Method, string Target, string? Body)[] previewed =
        [
            ("PATCH", web + "/scale", """{"spec":{"replicas":7}}"""), ("PATCH", web + "/scale", """{"spec":{"replicas":8}}"""), ("POST", maps, generated),
            ("POST", maps, """{"metadata":{"name":"new"}}"""), ("DELETE", pods + "?fieldSelector=metadata.name%3Da", null),
        ];
        await using var preview = await LoopbackKubernetesProxy.StartAsync(space.CreateAccess(), Preview);
        foreach (var (method, target, body) in previewed.Skip(1))
            (await preview.SendAsync(method, target, body)).Status.ShouldBeInRange(200, 201);
        var approved = preview.Proxy.Preview!.Report.Changes;
        await using var proxy = await LoopbackKubernetesProxy.StartAsync(space.CreateAccess(), ReadWrite, approvedChanges: approved);
        var before = await space.ReadVersionsAsync();
        (string Method, string Target, string? Body, string? Type)[] others =
        [
            ("PATCH", web, """{"spec":{"replicas":7}}""", null), ("DELETE", web, null, null), ("PATCH", pods + "/a", "{}", null),
            ("POST", maps, """{"metadata":{"name":"other"}}""", null), ("POST", maps, "metadata: {name: other}", "application/yaml"),
            ("POST", maps, """{"metadata":{"generateName":"other-"}}""", null), ("POST", maps, """{"metadata":{"generateName":"new"}}""", null),
            ("POST", space.CorePath + "/secrets", """{"metadata":{"name":"new"}}""", null), ("DELETE", pods, null, null),
            ("POST", pods + "/a/eviction", """{"apiVersion":"policy/v1","kind":"Eviction","metadata":{"name":"a"}}""", null),
            ("GET", pods + "/a/exec?command=id", null, null), ("POST", pods + "/a/attach", null, null),
            ("POST", space.CorePath + "/serviceaccounts/default/token", "{}", null),
        ];

        foreach (var (method, target, body, type) in others)
            (await proxy.SendAsync(method, target, body, type)).Body.ShouldContain("approved preview", customMessage: $"{method} {target} {body}");
        (await space.ReadVersionsAsync()).ShouldBe(before);

        foreach (var (method, target, body) in previewed)
            (await proxy.SendAsync(method, target, body)).Status.ShouldBeInRange(200, 201, target);
        (await proxy.SendAsync("POST", maps, generated)).Status.ShouldBe(403);
        (await space.Cluster.GetAsync(pods))["items"]!.AsArray().Select(pod => (string?)pod!["metadata"]!["name"]).ShouldBe(["b"]);
    }

    [RealKubernetesFact]
    public async Task PreviewThatAnEarlierReleaseFormatted_StillMatches()
    {
        var space = await KubernetesTestNamespace.CreateAsync();
        var names = Enumerable.Range(10, 11).Select(number => $"a{number}").ToList();
        foreach (var name in names)
            await space.Cluster.CreateAsync(space.CorePath + "/configmaps", $$"""{"metadata":{"name":"{{name}}"} }""");
        var approved = string.Join('\n', names.Select(name => "configmaps/" + name).Append("deployments.apps/web")
            .Select(target => $"delete {target} in namespace {space.Name}\n"));
        var step = space.CreateStep(sandbox, ReadWrite, "kubectl delete deployment web; kubectl delete configmap " + string.Join(' ', names));

        (await RunApprovedAsync(approved.Replace("a10", "a09", StringComparison.Ordinal))).Result.Reason.ShouldBe(StepReason.DigestMismatch);
        (await RunApprovedAsync(approved)).ShouldSucceed();

        Task<KubernetesStepRun> RunApprovedAsync(string text) => KubernetesTestNamespace.RunAsync(
            sandbox, KubernetesTestNamespace.ApprovePreview(step, Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(text)))));
    }

    [RealKubernetesTheory]
    [InlineData("kubectl delete configmap settings")]
    [InlineData("""
        kubectl get secrets -o name | sed 's/.*/{"apiVersion":"v1","kind":"ConfigMap","metadata":{"generateName":"a-"}}/' | kubectl create -f -
        """)]
    public async Task ObjectAppearsAfterApproval_AndWidensTheChange_StepDoesNotStart(string script)
    {
        var space = await KubernetesTestNamespace.CreateAsync();
        var step = space.CreateStep(sandbox, ReadWrite, script);
        var previewStep = step with { Planned = PreviewStepFactory.CreateFromStep(KubernetesTestNamespace.ApprovePreview(step, "").Planned!) };
        var approved = (await KubernetesTestNamespace.RunAsync(sandbox, previewStep)).ShouldSucceed().Result.Outputs.Single().Value;
        var uid = (await space.Cluster.GetAsync(space.CorePath + "/configmaps/settings"))["metadata"]!["uid"];
        await space.Cluster.CreateAsync(space.CorePath + "/secrets", $$"""
            {"metadata":{"name":"late","ownerReferences":[{"apiVersion":"v1","kind":"ConfigMap","name":"settings","uid":"{{uid}}"}]} }
            """);

        var run = await KubernetesTestNamespace.RunAsync(sandbox, KubernetesTestNamespace.ApprovePreview(step, approved));

        run.Result.Reason.ShouldBe(StepReason.DigestMismatch);
    }

    [RealKubernetesFact]
    public async Task RoleAndItsBinding_ForANamespaceAdministrator_PreviewAndRun()
    {
        var space = await KubernetesTestNamespace.CreateAsync();
        var token = await space.Cluster.CreateServiceAccountTokenAsync(space.Name, "deployer", """
            [{"apiGroups":["","rbac.authorization.k8s.io"],"resources":["pods","roles","rolebindings"],"verbs":["get","create"]}]
            """);
        var step = space.CreateStep(sandbox, ReadWrite, """
            kubectl create role reader --verb=get --resource=pods
            kubectl create rolebinding typed --role=reader --user=alice
            kubectl create rolebinding applied --role=reader --user=bob --dry-run=client -o yaml | kubectl apply -f -
            """, space.CreateAccess(credential: token));

        var (preview, run) = await KubernetesTestNamespace.RunWithPreviewAsync(sandbox, step);

        preview.Output.Split("(not validated, because it refers to an object that does not exist yet)").Length.ShouldBe(3, preview.Output);
        preview.Output.ShouldContain("name: alice");
        run.ShouldSucceed();
        (await space.RunAsync(sandbox, Preview, "kubectl create rolebinding other --role=missing --user=alice", step.Kube)).Error.ShouldContain("not found");
    }

    [RealKubernetesFact]
    public async Task DefinitionAndItsObject_PreviewAndRun()
    {
        var space = await KubernetesTestNamespace.CreateAsync();
        var group = space.Name + ".example.com";

        var (preview, step) = await RunAsync(space, $$"""
            kubectl apply -f - <<EOF
            {"apiVersion":"apiextensions.k8s.io/v1","kind":"CustomResourceDefinition","metadata":{"name":"gadgets.{{group}}"},
             "spec":{"group":"{{group}}","scope":"Namespaced","names":{"plural":"gadgets","kind":"Gadget"},
             "versions":[{"name":"v1","served":true,"storage":true,"schema":{"openAPIV3Schema":{"type":"object"} } }]} }
            EOF
            kubectl wait --for=condition=established --timeout=60s crd/gadgets.{{group}}
            until kubectl get gadgets.{{group}} >/dev/null; do :; done
            echo '{"apiVersion":"{{group}}/v1","kind":"Gadget","metadata":{"name":"first"} }' | kubectl apply -f -
            """);

        preview.Output.ShouldContain($"create gadgets.{group}/first in namespace {space.Name}\n  (not validated, because its type does not exist yet)");
        step.ShouldSucceed();
    }

    [Theory]
    [InlineData("app=web", true)]
    [InlineData("app==web,tier", false)]
    [InlineData("app in (db, web),!tier", true)]
    [InlineData("app notin (web)", false)]
    [InlineData("app!=db,tier!=gold,app", true)]
    public void LabelSelector_ForAPreviewedObject_FollowsTheKubernetesSyntax(string selector, bool isSelected) => ObjectSelector.IsSelected(
        KubernetesRequestParser.Parse("GET", "/api/v1/pods?labelSelector=" + Uri.EscapeDataString(selector)),
        JsonNode.Parse("""{"metadata":{"labels":{"app":"web"}}}""")!.AsObject()).ShouldBe(isSelected);

    private Task<(KubernetesStepRun Preview, KubernetesStepRun Step)> RunAsync(KubernetesTestNamespace space, string script) =>
        KubernetesTestNamespace.RunWithPreviewAsync(sandbox, space.CreateStep(sandbox, ReadWrite, script));
}
