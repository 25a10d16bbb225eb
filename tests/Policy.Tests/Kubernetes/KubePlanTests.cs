using Cavra.Actors.Policy.Kubernetes;
using Cavra.Actors.Policy.Plans;
using Cavra.Actors.Runbooks.Loading;
using Cavra.Actors.Sessions;
using Cavra.Actors.Targets;
using Cavra.Actors.Workers;
using static Cavra.Actors.Kubernetes.KubePlanFixture;

namespace Cavra.Actors.Kubernetes;

/// <summary>Tests how a step's cluster becomes part of the plan: its settings, credential, locks and requirements.</summary>
public sealed class KubePlanTests
{
    private const string Scale = "kubectl scale deploy/web --replicas=2";

    [Fact]
    public void Compile_RunbookCluster_AppliesOnlyToCommandsOnTheWorker()
    {
        var compiled = PlanCompiler.Compile(CreateRequest("""
            cluster: eu
            namespace: shop
            steps:
              - {name: Read, command: [kubectl, get, pods]}
              - {name: Call, connector: http, command: [GET, 'https://shop.example/health']}
              - {name: Look, ask: Is the shop up?}
            """));

        compiled.Problems.ShouldBeEmpty();
        var steps = compiled.Plan!.Steps;
        steps.Select(s => s.Cluster?.Name).ShouldBe(["eu", null, null]);
        (steps[0].Cluster!.Server, steps[0].Cluster!.DefaultNamespace).ShouldBe((Staging.Server, "shop"));
        steps[0].Credentials.ShouldHaveSingleItem().Id.ShouldBe("cred-eu");
        steps[0].Network.ShouldBeEmpty();
        compiled.Plan.Requirements.Capabilities.ShouldContain(StandardWorker.Capability);
    }

    [Theory]
    [InlineData(EnvironmentProfile.StagingStandard, "eu")]
    [InlineData(EnvironmentProfile.ProdStandard, "prod-eu")]
    public void Compile_ClusterFromValues_DependsOnEnvironment(EnvironmentProfile profile, string expected) =>
        PlanCompiler.Compile(CreateRequest(
            "environments: [staging, prod]\nvalues: {cluster: {staging: eu, prod: prod-eu}}\n"
            + CreateStep("kubectl get pods", "cluster: '{{values.cluster}}'"), profile)).Plan!.Steps[0].Cluster!.Name.ShouldBe(expected);

    [Fact]
    public void Load_MarkdownRunbook_ReadsClusterFromFrontMatterAndBlocks()
    {
        var runbook = RunbookLoader.Load("""
            ---
            runbook: {id: rb-page, cluster: eu}
            ---
            # Page

            ```sh
            kubectl get pods
            ```

            ```sh
            # cluster: limited
            # namespace: pay
            kubectl get pods
            ```
            """, RunbookFormat.Markdown).Runbook.ShouldNotBeNull();

        runbook.EnumerateAllSteps().Where(s => s.Step.Ask is null).Select(s => (s.Step.Cluster, s.Step.Namespace))
            .ShouldBe([("eu", null), ("limited", "pay")]);
    }

    [Theory]
    [InlineData("namespace: shop", "also needs a cluster")]
    [InlineData("cluster: EU_1", "not a valid cluster name")]
    [InlineData("cluster: eu, namespace: Shop", "not a valid namespace name")]
    [InlineData("cluster: eu, hosts: [web-1]", "cannot have hosts")]
    [InlineData("cluster: eu, credentials: [{id: own, path_env: KUBECONFIG}]", "Cavra sets KUBECONFIG")]
    public void Load_InvalidFields_AreReported(string fields, string expected) =>
        RunbookLoader.Load($"runbook_id: rb-test\ntitle: Test\n{CreateStep(Scale, fields)}", RunbookFormat.Yaml).Problems
            .ShouldContain(p => p.Message.Contains(expected, StringComparison.Ordinal));

    [Theory]
    [InlineData(Scale, "cluster: us", "'us' ... not in the inventory ... eu, limited, local.")]
    [InlineData(Scale, "cluster: prod-eu", "belongs to prod ... staging")]
    [InlineData(Scale, "cluster: limited, namespace: other", "Allowed namespaces: pay, shop.")]
    [InlineData(Scale + " -n other", "cluster: limited", "Allowed namespaces: pay, shop.")]
    [InlineData(Scale + " -n pay", "cluster: eu, namespace: shop", "the step is limited to shop")]
    [InlineData("cat /run/cavra/credentials/cred-eu", "credentials: [cred-eu]", "is never passed to steps")]
    public void Compile_UnusableCluster_IsRefused(string command, string fields, string expected)
    {
        var problem = PlanCompiler.Compile(CreateRequest(CreateStep(command, fields))).Problems[0];

        problem.Code.ShouldBe("kube_cluster_invalid");
        problem.Detail.ShouldMention(expected);
    }

    [Fact]
    public void Compile_WorkerAccount_RequiresThatClustersWorker()
    {
        var plan = PlanCompiler.Compile(CreateRequest(CreateStep(Scale, "cluster: local"))).Plan!;

        plan.Requirements.Capabilities.ShouldContain("kube-account-local");
        plan.Steps[0].Credentials.ShouldBeEmpty();
    }

    [Fact]
    public void Digest_EveryClusterSetting_IsCovered()
    {
        KubernetesCluster[] variants =
        [
            Staging, Staging with { Server = "https://other.example" }, Staging with { CertificateAuthority = "ca" },
            Staging with { TlsServerName = "api" }, Staging with { Credential = "other" }, Staging with { DefaultNamespace = "shop" },
            Staging with { Namespaces = ["default"] }, Staging with { Labels = Staging.Labels.Clear() }, Staging with { AllowHelmSecrets = true },
            Staging with { Impersonate = true },
        ];
        var request = CreateRequest(CreateStep("kubectl get pods"));

        variants.Select(cluster => TargetInventory.From(new Dictionary<string, KubernetesCluster> { ["eu"] = cluster }))
            .Select(inventory => PlanCompiler.Compile(request with { Inventory = inventory }))
            .Select(compiled => compiled.Plan!.Steps[0].Digest).ShouldBeUnique();
    }

    [Theory]
    [InlineData("kubectl get pods -A", "")]
    [InlineData("sleep 5", "")]
    [InlineData(Scale, "kube:eu/default")]
    [InlineData("kubectl -n shop rollout restart deployment web", "kube:eu/shop")]
    [InlineData("kubectl set image deploy/web web=registry.example/web:2 --namespace=shop", "kube:eu/shop")]
    [InlineData("kubectl label pods -l app=web tier=front -n shop", "kube:eu/shop")]
    [InlineData("kubectl exec -n shop db-0 -- touch -n /tmp/x", "kube:eu/shop")]
    [InlineData("kubectl -n shop delete pod a; kubectl get nodes | head; kubectl -n pay delete pod b", "kube:eu/pay kube:eu/shop")]
    [InlineData("kubectl -n shop apply -f app.yaml", "kube:eu")]
    [InlineData("kubectl -n shop delete pod/a node/b", "kube:eu")]
    [InlineData("kubectl -n shop delete namespace shop", "kube:eu")]
    [InlineData("kubectl delete pods -A -l app=web", "kube:eu")]
    [InlineData("kubectl cordon node-1", "kube:eu")]
    [InlineData("kubectl -n \"$(cat ns)\" delete pod a", "kube:eu")]
    [InlineData("kubectl -n shop delete pod a; helm rollback web", "kube:eu")]
    public void Compile_Command_LocksWhatTheStepCanChange(string command, string expected)
    {
        var step = PlanStep(command);

        string.Join(' ', step.Targets).ShouldBe(expected);
        step.EnforceReadOnly.ShouldBe(expected == "");
        step.Cluster!.WriteNamespaces.ShouldBe(step.Targets.Where(t => t != "kube:eu").Select(t => t["kube:eu/".Length..]));
    }

    [Theory]
    [InlineData("kubectl apply -f app.yaml", "namespace: shop", "kube:eu/shop")]
    [InlineData(Scale, "rollback: {command: [kubectl, uncordon, node-1]}", "kube:eu")]
    [InlineData(Scale, "lock: false", "")]
    public void Compile_StepFields_ChangeTheLock(string command, string fields, string expected) =>
        string.Join(' ', PlanStep(command, "cluster: eu, " + fields).Targets).ShouldBe(expected);

    [Theory]
    [InlineData("cluster.name == 'eu'", Scale, "cluster: eu", true)]
    [InlineData("cluster.name == 'eu'", Scale, "cluster: limited", false)]
    [InlineData("cluster.tier == 'gold'", Scale, "cluster: eu", true)]
    [InlineData("cluster.tier == 'gold'", Scale, "cluster: limited", false)]
    [InlineData("cluster.tier == 'gold' || step.namespace == 'pay'", "touch x", "lock: true", false)]
    [InlineData("step.namespace == 'pay'", Scale + " -n pay", "cluster: eu", true)]
    [InlineData("step.namespace == 'pay'", Scale + " -n shop", "cluster: eu", false)]
    [InlineData("step.namespace == 'pay'", Scale + " -n shop; " + Scale + " -n pay", "cluster: eu", true)]
    [InlineData("step.namespace == 'pay'", "kubectl apply -f app.yaml", "cluster: eu, namespace: shop", false)]
    [InlineData("step.namespace == 'pay'", "kubectl apply -f app.yaml", "cluster: eu", true)]
    [InlineData("step.namespace == 'pay'", "kubectl apply -f app.yaml", "cluster: limited", true)]
    [InlineData("step.namespace == 'kube-system'", "kubectl apply -f app.yaml", "cluster: limited", false)]
    public void Compile_Requirement_SeesClusterAndEveryReachableNamespace(string when, string command, string fields, bool isDenied) =>
        CompileWithDenyRequirement(when, command, fields).Problems.Any(p => p.Code == "policy_denied").ShouldBe(isDenied);

    [Theory]
    [InlineData("kubectl get pods | head", "lock: true", true)]
    [InlineData("kubectl get pods", "cluster: eu", false)]
    [InlineData("kubectl get pods", "network: ['eu.example:6443']", false)]
    [InlineData("helm template chart", "lock: true", false)]
    public void GetWarnings_ClientWithoutCluster_SuggestsTheField(string command, string fields, bool isExpected) =>
        MissingClusterDetector.GetWarnings(PlanCompiler.Compile(CreateRequest(CreateStep(command, fields))).Plan!)
            .Any(warning => warning.Contains("`cluster: NAME`", StringComparison.Ordinal)).ShouldBe(isExpected);
}
