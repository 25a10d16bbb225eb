using Cavra.Actors.Kubernetes;
using Cavra.Actors.Policy;
using Cavra.Actors.Policy.Plans;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Policy.Workers;
using Cavra.Actors.Runbooks.Digests;
using Cavra.Actors.Runbooks.Loading;
using Cavra.Actors.Sessions;
using Cavra.Actors.Targets;

namespace Cavra.Actors.Plans;

/// <summary>Tests how <c>rollback: auto</c> is read and planned.</summary>
public sealed class AutomaticRollbackPlanTests
{
    private static readonly KubernetesCluster Cluster = new() { Name = "shop", Environment = TargetEnvironment.Prod, Server = "https://k8s.example" };

    [Fact]
    public void Compile_Prod_MeetsRollbackRequirementWithOneApproval()
    {
        var plan = PlanFixture.CompilePlan(CreateRequest("[kubectl, scale, deployment/web, --replicas=5]"));

        var step = plan.Steps.ShouldHaveSingleItem();
        (step.Rollback!.Automatic, step.OnFailure, step.RollbackDecision!.Verdict, step.Decision.TwoKey)
            .ShouldBe((true, OnFailure.Rollback, Verdict.Allow, false));
        WorkerPolicyChecker.FindPlanDenialReason(plan, PolicyData.Default).ShouldBeNull();
        var asCommand = step with { Rollback = step.Rollback with { Automatic = false } };
        StepDigest.ComputeForStep(asCommand, StepOrigin.FromPlan(plan)).ShouldNotBe(step.Digest, "an approval covers the kind of rollback");
    }

    [Fact]
    public void Compile_OmittedStepWithoutCluster_KeepsThePreviewTextsOfItsDigest()
    {
        var runbook = RunbookLoader.Load("""
            runbook_id: rb-a
            title: T
            cluster: shop
            inputs: [{name: scale, type: boolean, default: false}]
            steps:
              - {name: Look, command: [kubectl, get, pods]}
              - {name: Scale, command: [kubectl, scale, deployment/web, --replicas=5], when: inputs.scale, preview: auto, rollback: auto}
            """);
        runbook.Problems.ShouldBeEmpty();

        var plan = PlanFixture.CompilePlan(CreateRequest("[kubectl, version]") with { Runbook = runbook.Runbook! });

        var omitted = plan.Steps.Where(step => step is { Omitted: not null, Cluster: null });
        omitted.Select(step => PlannedStepFields.GetDisplayValues(step).Single(field => field.Name == "preview").Value)
            .ShouldBe(["this step is a server-side dry run and cannot change anything", "auto (server-side dry run)"]);
    }

    [Theory]
    [InlineData("[kubectl, exec, web-1, --, ls]", "kubectl exec")]
    [InlineData("[kubectl, drain, node-1]", "kubectl drain")]
    [InlineData("[kubectl, -n, a, delete, pvc/data]", "kubectl delete pvc")]
    [InlineData("[oc, delete, 'cm,Pods', -l, app=web]", "oc delete pods")]
    [InlineData("[kubectl, delete, configmap, pod]", null)]
    [InlineData("[kubectl, delete, jobs.example.com, a]", null)]
    public void Compile_IrreversibleCommand_IsDenied(string command, string? action)
    {
        var problems = PlanCompiler.Compile(CreateRequest(command)).Problems;

        if (action is null) problems.ShouldBeEmpty();
        else problems[0].Detail.ShouldContain($"'rollback: auto' cannot undo '{action}'");
    }

    [Theory]
    [InlineData("rollback: auto", "only on hosts, Kubernetes clusters and databases")]
    [InlineData("rollback: auto, cluster: shop, network: ['a.example:443']", "because it sets 'network'")]
    [InlineData("rollback: auto, cluster: shop, writable: [/srv]", "because it sets 'writable'")]
    [InlineData("rollback: auto, cluster: shop, irreversible: true", "cannot have a rollback")]
    [InlineData("rollback: kubectl rollout undo, cluster: shop", "'auto', or a mapping")]
    public void Load_InvalidUse_ExplainsProblem(string fields, string message) =>
        RunbookLoader.Load($"{{runbook_id: rb-a, title: T, steps: [{{name: One, command: [kubectl, version], {fields}}}]}}")
            .Problems.ShouldHaveSingleItem().Message.ShouldContain(message);

    private static CompileRequest CreateRequest(string command) => PlanFixture.CreateRequest(EnvironmentProfile.ProdStandard) with
    {
        Runbook = RunbookLoader.Load($"{{runbook_id: rb-a, title: T, cluster: shop, steps: [{{name: One, command: {command}, rollback: auto}}]}}").Runbook!,
        Inventory = TargetInventory.From(new Dictionary<string, KubernetesCluster> { ["shop"] = Cluster }),
    };
}
