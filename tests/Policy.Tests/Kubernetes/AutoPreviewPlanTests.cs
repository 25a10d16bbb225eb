using Cavra.Actors.Policy;
using Cavra.Actors.Policy.Plans;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Policy.Workers;
using Cavra.Actors.Runbooks.Digests;
using Cavra.Actors.Runbooks.Loading;
using Cavra.Actors.Sessions;
using static Cavra.Actors.Kubernetes.KubePlanFixture;

namespace Cavra.Actors.Kubernetes;

/// <summary>Tests how <c>preview: auto</c> is read and planned.</summary>
public sealed class AutoPreviewPlanTests
{
    private const string Scale = "kubectl scale deploy/web --replicas=2";

    [Fact]
    public void Compile_AutoPreview_AddsADryRunThatHasOnlyTheCluster()
    {
        var plan = Compile(Scale, "cluster: eu, preview: auto, network: ['db.example:5432'], writable: [/srv], targets: [shop], credentials: [{id: cred-db}]");

        var (preview, step) = (plan.Steps[0], plan.Steps[1]);
        (preview.IsDryRun, step.IsDryRun, step.Preview!.IsAuto).ShouldBe((true, false, true));
        preview.Command.ShouldBe(step.Command);
        preview.Credentials.ShouldHaveSingleItem().Id.ShouldBe("cred-eu");
        preview.Network.Concat(preview.Writable).Concat(preview.Targets).ShouldBeEmpty();
        step.EnforceReadOnly.ShouldBeFalse();
        WorkerPolicyChecker.FindPlanDenialReason(plan, PolicyData.Default).ShouldBeNull();
        StepDigest.ComputeForStep(preview with { IsDryRun = false }, StepOrigin.FromPlan(plan)).ShouldNotBe(preview.Digest);
    }

    [Fact]
    public void Compile_DestructiveCommandInStaging_OnlyTheStepNeedsApproval()
    {
        var plan = Compile("kubectl delete pod web", "cluster: eu, preview: auto");

        plan.Steps.Select(step => step.Decision.TwoKey).ShouldBe([false, true]);
        plan.Gates.Where(gate => !gate.Automatic).SelectMany(gate => gate.StepNumbers).ShouldBe([2]);
    }

    [Fact]
    public void Compile_InProd_ThePreviewAsksLikeAReadAndNeedsNoRollback()
    {
        const string fields = "cluster: prod-eu, preview: auto, rollback: {command: [kubectl, scale, deploy/web, --replicas=1]}";

        var plan = Compile(Scale, fields, EnvironmentProfile.ProdStandard);

        plan.Gates.Select(gate => (gate.StepNumbers.Single(), gate.Automatic)).ShouldBe([(1, false), (2, false)]);
        plan.Steps.ShouldAllBe(step => !step.Decision.TwoKey);
    }

    [Fact]
    public void Compile_DeniedCommand_ItsPreviewIsDeniedToo() =>
        PlanCompiler.Compile(CreateRequest(CreateStep("kubectl get secrets", "cluster: eu, preview: auto"))).Plan!.Steps
            .ShouldAllBe(step => step.Decision.Verdict == Verdict.Deny);

    [Theory]
    [InlineData("preview: auto", "Kubernetes cluster")]
    [InlineData("cluster: eu, preview: yes please", "auto, none, or a mapping")]
    [InlineData("cluster: eu, preview: auto, terminal: main", "shares shell variables")]
    public void Load_InvalidUse_IsExplained(string fields, string expected) =>
        RunbookLoader.Load("runbook_id: rb-test\ntitle: Test\n" + CreateStep(Scale + " && true", fields)).Problems
            .ShouldContain(problem => problem.Message.Contains(expected, StringComparison.Ordinal));

    private static SessionPlan Compile(string command, string fields, EnvironmentProfile profile = EnvironmentProfile.StagingStandard)
    {
        var compiled = PlanCompiler.Compile(CreateRequest(CreateStep(command, fields), profile));
        compiled.Problems.ShouldBeEmpty();
        return compiled.Plan!;
    }
}
