using Cavra.Actors.Policy;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Policy.Workers;
using Cavra.Actors.Sessions;
using static Cavra.Actors.Kubernetes.KubePlanFixture;

namespace Cavra.Actors.Kubernetes;

/// <summary>Tests how the shipped policy treats everyday Kubernetes commands in staging, with and without a cluster.</summary>
public sealed class KubeCommandPolicyTests
{
    [Theory]
    [InlineData("kubectl rollout status deploy/web --timeout=60s", "reads", "reads")]
    [InlineData("kubectl wait --for=condition=Ready pod -l app=web --timeout=60s", "reads", "reads")]
    [InlineData("kubectl logs -f deploy/external-secrets", "reads", "reads")]
    [InlineData("kubectl get externalsecrets -n secrets", "reads", "reads")]
    [InlineData("kubectl get pods --show-kind --watch", "reads", "reads")]
    [InlineData("kubectl auth can-i delete secrets", "reads", "reads")]
    [InlineData("helm list -A", "reads", "reads")]
    [InlineData("helm history web -n shop", "reads", "reads")]
    [InlineData("helm status web", "reads", "reads")]
    [InlineData("helm status web -o json", "denied", "denied")]
    [InlineData("helm status web --output=yaml", "denied", "denied")]
    [InlineData("kubectl get -f app.yaml", "reads", "denied")]
    [InlineData("kubectl diff -f app.yaml", "reads", "one approval")]
    [InlineData("cat app.yaml | kubectl apply --dry-run=server -f -", "reads", "one approval")]
    [InlineData("kubectl -n shop delete pod web-1 --dry-run=server", "reads", "two approvals")]
    [InlineData("kubectl scale deploy/web --replicas=0 --dry-run=server", "reads", "two approvals")]
    [InlineData("kubectl get secrets", "denied", "denied")]
    [InlineData("kubectl get pods,Secret.v1 -o yaml", "denied", "denied")]
    [InlineData("kubectl describe pod/a secret/db", "denied", "denied")]
    [InlineData("kubectl patch secret db -p {} --dry-run=server -o yaml", "one approval", "one approval")]
    [InlineData("kubectl delete pod web-1 --dry-run=server --dry-run=none", "two approvals", "two approvals")]
    [InlineData("kubectl delete pod web-1 -l --dry-run=server", "two approvals", "two approvals")]
    [InlineData("kubectl delete pod web-1 -- --dry-run=server", "two approvals", "two approvals")]
    [InlineData("kubectl delete pod a --dry-run=server; kubectl delete pod b", "two approvals", "two approvals")]
    [InlineData("KUBECTL_EXTERNAL_DIFF=rm kubectl diff -f app.yaml", "denied", "denied")]
    [InlineData("kubectl scale deploy/web --replicas=10", "one approval", "one approval")]
    [InlineData("kubectl scale deploy/web --replicas=0", "two approvals", "two approvals")]
    [InlineData("kubectl scale deploy/web --replicas 0", "two approvals", "two approvals")]
    [InlineData("kubectl apply --prune -l app=web -f app.yaml", "two approvals", "two approvals")]
    [InlineData("kubectl apply --force -f app.yaml", "two approvals", "two approvals")]
    [InlineData("kubectl apply --server-side --force-conflicts -f app.yaml", "one approval", "one approval")]
    [InlineData("kubectl -n shop create job now --from=cronjob/backup", "one approval", "one approval")]
    [InlineData("kubectl create job now --image=busybox", "denied", "denied")]
    [InlineData("kubectl create token admin", "denied", "denied")]
    [InlineData("helm rollback web 3 -n shop", "one approval", "one approval")]
    public void Compile_EverydayCommand_GetsExpectedTreatment(string command, string withCluster, string withoutCluster) =>
        (Describe(PlanStep(command)), Describe(PlanStep(command, "lock: true"))).ShouldBe((withCluster, withoutCluster));

    [Fact]
    public void Compile_DryRunWithOwnCredentialAndNetwork_IsAChange() =>
        Describe(PlanStep("kubectl diff -f app.yaml", "cluster: eu, credentials: [own], network: ['us.example:6443']")).ShouldBe("one approval");

    [Fact]
    public void FindDenialReason_DryRunThatIsNotRestricted_IsRefusedByWorker()
    {
        var step = PlanStep("kubectl delete pod web-1 --dry-run=server");

        FindDenialReason(step).ShouldBeNull();
        FindDenialReason(step with { EnforceReadOnly = false }).ShouldNotBeNull();
        FindDenialReason(step with { Cluster = null }).ShouldNotBeNull();
    }

    private static string? FindDenialReason(PlannedStep step) =>
        WorkerPolicyChecker.FindDenialReason(step, PolicyData.Default, EnvironmentProfile.StagingStandard, null, isRollback: false);

    private static string Describe(PlannedStep step) => step.Decision switch
    {
        { Verdict: Verdict.Deny } => "denied",
        { TwoKey: true } => "two approvals",
        { Verdict: Verdict.RequireApproval } => "one approval",
        _ => ReadOnlyStepAnalyzer.IsProvenReadOnly(step, EnvironmentProfile.StagingStandard, PolicyData.Default) ? "reads" : "no approval",
    };
}
