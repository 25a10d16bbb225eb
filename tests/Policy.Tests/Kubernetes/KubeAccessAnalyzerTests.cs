using Cavra.Actors.Policy.Kubernetes;
using Cavra.Actors.Policy.Plans;
using Cavra.Actors.Runbooks.Digests;
using Cavra.Actors.Runbooks.Previews;
using static Cavra.Actors.Kubernetes.KubePlanFixture;

namespace Cavra.Actors.Kubernetes;

/// <summary>Tests which commands get a read-only proxy although their step is not read-only.</summary>
public sealed class KubeAccessAnalyzerTests
{
    private const string Scale = "[kubectl, scale, deploy/web, --replicas=1]";

    [Theory]
    [InlineData("kubectl get -f secret.yaml -o yaml > out.yaml", true)]
    [InlineData("cd /tmp; kubectl get pods | tee pods.txt", true)]
    [InlineData("kubectl get -f secret.yaml -o yaml; ./report", true)]
    [InlineData("kubectl get pods; ./deploy", false)]
    [InlineData("kubectl get pods -o name | xargs kubectl delete", false)]
    [InlineData("kubectl get pods -o name | sed 's/^/kubectl delete /' | sh", false)]
    [InlineData("for verb in get delete; do kubectl $verb pod web > out; done", false)]
    [InlineData("kubectl create configmap app --dry-run=client -o yaml | kubectl apply -f -", false)]
    [InlineData("./deploy", false)]
    public void IsLimitedToReads_StepThatIsNotReadOnly_DependsOnItsKubernetesCalls(string command, bool expected)
    {
        var step = PlanStep(command);

        step.EnforceReadOnly.ShouldBeFalse();
        KubeAccessAnalyzer.IsLimitedToReads(step, isRollback: false).ShouldBe(expected);
    }

    [Fact]
    public void IsLimitedToReads_ReadWithARollbackThatWrites_LimitsOnlyTheRead()
    {
        var step = PlanStep("kubectl get -f secret.yaml", $"cluster: eu, rollback: {{command: {Scale}}}");

        KubeAccessAnalyzer.IsLimitedToReads(step, isRollback: false).ShouldBeTrue();
        KubeAccessAnalyzer.IsLimitedToReads(step, isRollback: true).ShouldBeFalse();
    }

    [Fact]
    public void IsLimitedToReads_RepeatedPreviewCommand_IsLimitedLikeItsFirstRun()
    {
        var body = CreateStep("kubectl apply -f app.yaml", "cluster: eu, preview: {command: [kubectl, apply, -f, app.yaml, --dry-run=server]}");
        var steps = PlanCompiler.Compile(CreateRequest(body)).Plan!.Steps;

        new[] { steps[0], PreviewStepFactory.CreateFromStep(steps[1]), steps[1] }
            .Select(step => KubeAccessAnalyzer.IsLimitedToReads(step, isRollback: false)).ShouldBe([true, true, false]);
    }

    [Fact]
    public void ComputeForStep_ReadOnlyRestrictionRemoved_ChangesTheDigest()
    {
        var plan = PlanCompiler.Compile(CreateRequest(CreateStep("kubectl get pods"))).Plan!;
        var (step, origin) = (plan.Steps[0], StepOrigin.FromPlan(plan));

        StepDigest.ComputeForStep(step, origin).ShouldBe(step.Digest);
        StepDigest.ComputeForStep(step with { EnforceReadOnly = false }, origin).ShouldNotBe(step.Digest);
    }
}
