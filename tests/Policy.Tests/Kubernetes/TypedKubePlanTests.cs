using Cavra.Actors.Identity;
using Cavra.Actors.Policy;
using Cavra.Actors.Policy.Plans;
using Cavra.Actors.Policy.Plans.Admission;
using Cavra.Actors.Policy.Plans.Privacy;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Presets;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Runbooks.AdHoc;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Kubernetes;

public sealed class TypedKubePlanTests
{
    private const string Written = "settings: {read_grants: offer, pod_reads: grant, replica_deletions: one_approval}\n";

    [Theory]
    [InlineData("kubectl scale deployment web --replicas=3", Reversal.Exact)]
    [InlineData("kubectl set image deploy/web web=web:2 && kubectl rollout status deploy/web", Reversal.Exact)]
    [InlineData("kubectl cordon node-1", Reversal.Exact)]
    [InlineData("kubectl rollout restart deploy/web", Reversal.State)]
    [InlineData("kubectl drain node-1 --ignore-daemonsets", Reversal.Partial)]
    [InlineData("helm rollback web 3", Reversal.Exact)]
    public void TypedChange_IsInspectedAndOffersUndo_WithoutARollback(string command, Reversal reversal)
    {
        var compiled = PlanCompiler.Compile(CreateRequest(command, Written) with { InspectsChanges = true });

        var step = compiled.Plan!.Steps.ShouldHaveSingleItem();
        step.OfferedUndo.ShouldNotBeNull().Reversal.ShouldBe(reversal);
        step.Rollback.ShouldBeNull();
        var preview = step.Inspection ?? compiled.Estimates.ShouldHaveSingleItem().Inspection;
        preview.Command.Argv.ShouldNotContain(word => word.Contains("status", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("kubectl get pods")]
    [InlineData("kubectl get secret db -o yaml")]
    [InlineData("kubectl delete pvc data")]
    [InlineData("kubectl exec web-1 -- rm /tmp/lock")]
    public void CommandWithNothingToSave_OffersNoUndo(string command) => Plan(command).Steps[0].OfferedUndo.ShouldBeNull();

    [Theory]
    [InlineData("kubectl -n shop exec deploy/web -- df -h")]
    [InlineData("kubectl -n shop exec web-1 -c app -- cat /etc/resolv.conf")]
    [InlineData("kubectl -n shop exec web-1 -- ps aux | grep java")]
    public void ReadInPod_CanBeGrantedForItsNamespace_OnlyWithTheSetting(string command)
    {
        var plan = Plan(command);

        plan.GrantScope.ShouldNotBeNull().Targets.ShouldHaveSingleItem().Account.ShouldBe("the pods of shop");
        plan.Steps[0].EnforceReadOnly.ShouldBeFalse("the proxy would refuse the stream");
        Plan(command, "settings: {read_grants: offer}\n").GrantScope.ShouldBeNull();
    }

    [Theory]
    [InlineData("env")]
    [InlineData("cat /proc/1/environ")]
    [InlineData("cat /proc/1/root/etc/db/password")]
    [InlineData("cat password")]
    [InlineData("cat /tmp/../etc/db/password")]
    [InlineData("ps axe")]
    [InlineData("date -uf /etc/db/password")]
    [InlineData("wc --files0-from=/etc/db/password")]
    [InlineData("sh -c 'echo $PASSWORD'")]
    [InlineData("rm /tmp/lock")]
    [InlineData("df; kubectl delete pod web-1")]
    public void OtherCommandInPod_IsNeverGranted(string command) => Plan($"kubectl exec web-1 -- {command}").GrantScope.ShouldBeNull();

    [Theory]
    [InlineData("kubectl -n shop delete pod web-1", Written, false)]
    [InlineData("kubectl -n shop delete pod web-1", "", true)]
    [InlineData("kubectl -n shop delete pod web-1 --force", Written, true)]
    [InlineData("kubectl -n shop delete pod web-1 --grace-period=0", Written, true)]
    [InlineData("kubectl -n shop delete pod web-1 web-2", Written, true)]
    [InlineData("kubectl -n shop delete pod -l app=web", Written, true)]
    public void DeletePod_OnlyOneNamedPodCanNeedOneApprover(string command, string policy, bool needsTwo) =>
        Plan(command, policy).Steps[0].Decision.TwoKey.ShouldBe(needsTwo);

    [Theory]
    [InlineData("kubectl delete pods --field-selector status.phase=Failed -A", false)]
    [InlineData("kubectl get pods -o name | grep job | xargs -r kubectl delete", false)]
    [InlineData("for pod in $(kubectl get pods -o name); do kubectl delete $pod; done", false)]
    [InlineData("kubectl delete pods,pvc --all", true)]
    [InlineData("kubectl delete pod a; kubectl delete pvc a", true)]
    [InlineData("kubectl get pvc -o name | xargs kubectl delete", true)]
    public void DeletePods_CanNeedOneApprover_OnlyWithTheSetting(string command, bool needsTwo)
    {
        var step = Plan(command, "settings: {ended_pod_deletions: one_approval}\n").Steps[0];

        step.Decision.Verdict.ShouldBe(Verdict.RequireApproval);
        step.Decision.TwoKey.ShouldBe(needsTwo, string.Join(", ", step.Decision.Rules));
        step.Cluster!.DeletesPods.ShouldBe(!needsTwo);
        Plan(command).Steps[0].Decision.TwoKey.ShouldBeTrue();
    }

    [Theory]
    [InlineData("helm get values web", true)]
    [InlineData("kubectl get secret -l owner=helm", true)]
    [InlineData("kubectl get secret/db -o jsonpath='{.data.password}' | base64 -d", true)]
    [InlineData("kubectl get secret db -o yaml | kubectl apply -n other -f -", false)]
    [InlineData("helm get values $(kubectl delete pod web-1)", false)]
    public void SecretRead_NeedsApproval_ButIsNoChange(string command, bool isRead)
    {
        var step = Plan(command).Steps[0];

        step.Decision.Verdict.ShouldBe(Verdict.RequireApproval);
        step.Cluster!.ReadsSecrets.ShouldBe(isRead);
        (StepEffectAnalyzer.Describe(step, PreviewCoverage.None).Action == EffectAction.Read).ShouldBe(isRead);
        step.Locks.IsEmpty.ShouldBe(isRead);
    }

    [Theory]
    [InlineData("kubectl get secret db -o yaml", true)]
    [InlineData("kubectl exec web-1 -- env", false)]
    [InlineData("kubectl get secret db -o yaml; kubectl delete secret db", false)]
    public void UnmaskedOutput_IsOnlyForReadsOfSecrets(string text, bool isAllowed)
    {
        var command = new AdHocCommand(text) { Cluster = "prod-eu", Copy = new(FileCopy.OutputPath) { IsOutput = true } };

        var compiled = PlanCompiler.Compile(CreateRequest(text, Written) with { Runbook = AdHocRunbookBuilder.BuildRunbook(command, out _)! });

        compiled.Problems.Any(problem => problem.Code == ApiError.KubeClusterInvalid).ShouldBe(!isAllowed);
    }

    private static SessionPlan Plan(string text, string policy = Written)
    {
        var request = CreateRequest(text, policy);
        var requester = new Actor { Subject = "ada", Tenant = new("demo") };
        return new ReadGrantPlanner(request).Apply(PrivacyPlanner.HideTypedReads(request, PlanCompiler.Compile(request).Plan!, requester), requester);
    }

    private static CompileRequest CreateRequest(string text, string policy) =>
        KubePlanFixture.CreateRequest("steps: [{name: S, command: [df]}]", EnvironmentProfile.ProdStandard) with
        {
            Runbook = AdHocRunbookBuilder.BuildRunbook(new AdHocCommand(text) { Cluster = "prod-eu" }, out _)!,
            Policy = TeamPlanFixture.LoadPolicy(policy),
        };
}
