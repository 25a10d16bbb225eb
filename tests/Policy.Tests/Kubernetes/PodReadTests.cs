using Cavra.Actors.Policy;
using Cavra.Actors.Policy.Kubernetes;
using Cavra.Actors.Policy.Plans;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Sessions;
using static Cavra.Actors.Presets.TeamPlanFixture;

namespace Cavra.Actors.Kubernetes;

/// <summary>Tests commands that kubectl and oc run in a pod.</summary>
public sealed class PodReadTests
{
    private const string OnCluster = "cluster: prod-eu";
    private const string Health = "kubectl exec deploy/web -- curl -fsS http://127.0.0.1:9091/healthz";

    [Theory]
    [InlineData("kubectl exec web -- cat /run/secrets/token")]
    [InlineData("kubectl -n shop exec -it deploy/web --container=app -- env | grep URL")]
    [InlineData("oc exec web -n shop -c app -i -- df -h")]
    [InlineData("kubectl exec db-0 -- psql -c 'SELECT 1'")]
    [InlineData("pod=$(kubectl get pods -o name | head -1); kubectl exec \"$pod\" -- ls /data")]
    [InlineData("kubectl exec web -- sh -c 'ps aux | grep java'")]
    [InlineData("kubectl exec web -- /bin/bash -c 'cd /data && du -sh . 2>/dev/null'")]
    [InlineData("oc -n shop rsh -c app web ls -l /data")]
    [InlineData(Health)]
    public void Compile_ReadInPod_NeedsOneApprovalAndNoRollback(string script)
    {
        foreach (var policy in new[] { PolicyData.Default, Team })
        {
            var plan = Compile(CreateScriptRequest(script, policy));

            DescribeApprovals(plan).ShouldBe("1 by 1 of approver");
            KubeAccessAnalyzer.IsLimitedToReads(plan.Steps[0], isRollback: false).ShouldBeFalse();
        }
    }

    [Fact]
    public void Compile_ReadInPodUnderTeam_ExplainsTheApproval() =>
        Compile(CreateScriptRequest("kubectl exec web -- env", Team)).Gates.SelectMany(gate => gate.Rules)
            .ShouldContain(rule => rule.Reason.Contains("runs in a pod", StringComparison.Ordinal));

    [Theory]
    [InlineData("kubectl exec web -- touch /data/x")]
    [InlineData("kubectl exec web -- /data/cat x")]
    [InlineData("kubectl exec web -- timeout 5 touch x")]
    [InlineData("kubectl exec web -- sh -c 'cat a > b'")]
    [InlineData("kubectl exec web -- sh -c 'ls; touch x'")]
    [InlineData("kubectl exec web -- sh -c 'ls $(touch x)'")]
    [InlineData("kubectl exec web -- sh -c \"$(cat script)\"")]
    [InlineData("kubectl exec web -- sh -lc ls")]
    [InlineData("kubectl exec web -- sh fix.sh")]
    [InlineData("echo 'touch x' | kubectl exec -i web -- sh")]
    [InlineData("echo FLUSHALL | kubectl exec -i web -- redis-cli")]
    [InlineData("kubectl exec db-0 -- psql -c 'DELETE FROM t WHERE a = 1'")]
    [InlineData("kubectl exec web -- curl -X POST http://127.0.0.1/reset")]
    [InlineData("kubectl exec web touch -- ls")]
    [InlineData("kubectl exec $(cat pod) -- ls")]
    [InlineData("kubectl exec web -- ls > /srv/list")]
    [InlineData("kubectl exec web -- ls; kubectl scale deploy/web --replicas=2")]
    [InlineData("kubectl exec web -- ls; kubectl apply --dry-run=server -f app.yaml")]
    [InlineData("kubectl label pod exec -- ls")]
    [InlineData("oc rsh web")]
    [InlineData("oc rsh -c ls web touch x")]
    [InlineData("kubectl rsh web ls")]
    public void Compile_OtherCommandWithoutRollback_CannotStart(string script)
    {
        foreach (var policy in new[] { PolicyData.Default, Team })
            PlanCompiler.Compile(CreateScriptRequest(script, policy)).Problems.ShouldNotBeEmpty();
    }

    [Theory]
    [InlineData("kubectl exec web -- ls", "{programs: [kubectl, ls], reads: true}")]
    [InlineData("kubectl exec web -- ls", "{programs: ['*'], reads: true}")]
    [InlineData("oc rsh web ls", "{programs: ['*'], reads: true}")]
    [InlineData("oc rsh web ls", "{programs: [oc, ls], reads: true}, {programs: [oc], subcommands: [exec]}")]
    [InlineData("kubectl exec web -- sh -c ls", "{programs: [sh, ls], reads: true}, {programs: [kubectl], subcommands: [exec]}")]
    public void Evaluate_CustomPolicy_GainsNothing(string command, string entries)
    {
        var policy = PolicyData.Load($"version: 1\ntrusted_folders: [/bin]\nshell_builtins: [echo]\nrules: []\nallow: [{entries}]", out var problems);
        problems.ShouldBeEmpty();
        var question = new PolicyQuestion { Profile = EnvironmentProfile.ProdStandard, Command = KubePlanFixture.PlanStep(command).Command };

        PolicyEvaluator.Evaluate(question, policy!).Rules.ShouldContain(rule => rule.Id == PolicyEvaluator.AllowListRule);
    }

    [Theory]
    [InlineData("kubectl exec web -- curl http://blocked.example/", DeniedHostChecker.RuleId)]
    [InlineData("oc rsh web sh -c 'curl http://blocked.example/ | head'", DeniedHostChecker.RuleId)]
    [InlineData("kubectl exec web -- ls; curl http://shop.example/", PolicyEvaluator.AllowListRule)]
    [InlineData("kubectl exec web -- echo \"$(curl http://shop.example/)\"", PolicyEvaluator.AllowListRule)]
    public void Compile_ForbiddenDestination_IsDenied(string script, string ruleId)
    {
        var decision = PlanCompiler.Compile(CreateScriptRequest(script, LoadPolicy("denied_hosts: [blocked.example]"))).Plan!.Steps[0].Decision;

        (decision.Verdict, decision.Rules[0].Id).ShouldBe((Verdict.Deny, ruleId));
    }

    private static CompileRequest CreateScriptRequest(string script, PolicyData policy) =>
        CreateRequest([FormatScriptStep(script, OnCluster)]) with { Policy = policy };
}
