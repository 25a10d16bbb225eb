using Cavra.Actors.Kubernetes;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Policy.Standing;
using Cavra.Actors.Sessions;
using static Cavra.Actors.Policy.FleetPlanFixture;

namespace Cavra.Actors.Policy.Tests.Plans;

public sealed class StepEffectTests
{
    private const string Freeze = "when: environment == 'dev', deny: Frozen";
    private const string Read = "command: sudo tail /var/log/a";

    [Theory]
    [InlineData("rm -f *.conf", true, true)]
    [InlineData("rm -rf *.conf", true, false)]
    [InlineData("rm -f -- *.conf", false, false)]
    public void Wildcard_CouldExpandToAnOption_IsNamedAsTheCause(string command, bool needsTwo, bool namesWildcard)
    {
        var request = CreateRequest("preset: strict", $"  - {{name: S, hosts: web-1, command: {command}}}");

        var decision = CompileWithRequirements(request).Plan!.Steps[0].Decision;

        (decision.TwoKey, decision.Reason.Contains("wildcard", StringComparison.Ordinal)).ShouldBe((needsTwo, namesWildcard));
    }

    [Theory]
    [InlineData("command: tail /var/log/a", "deploy")]
    [InlineData("command: tail /var/log/a, become: root", "root")]
    [InlineData("command: sudo tail -f /var/log/a", "root")]
    [InlineData("command: doas -u www ss -ltnp", "www")]
    [InlineData("command: sudo journalctl -u web | grep -c error", "root,deploy")]
    [InlineData("command: sudo LC_ALL=C ls /root", "root")]
    [InlineData("command: sudo nginx -t", "root")]
    public void ProvenRead_AsAnyUser_TakesNoLockAndPassesAFreeze(string fields, string user)
    {
        var step = Plan(fields, Freeze);

        (Describe(step).Action, Describe(step).Reversal).ShouldBe((EffectAction.Read, Reversal.NotNeeded));
        Describe(step).Users.ShouldBe(user.Split(','));
        step.Locks.ShouldBeEmpty();
        step.Decision.Verdict.ShouldBe(user == "deploy" ? Verdict.Allow : Verdict.RequireApproval);
    }

    [Theory]
    [InlineData("command: sudo touch /a")]
    [InlineData("command: sudo cat /a >/b")]
    [InlineData("command: sudo cat /a | sudo tee /b")]
    [InlineData("command: sudo LD_PRELOAD=/a cat /b")]
    [InlineData("command: sudo LESSOPEN=/a cat /b")]
    [InlineData("command: sudo -u postgres psql -c 'select 1'")]
    [InlineData("command: sudo -i cat /a")]
    [InlineData("command: sudo /tmp/cat /a")]
    [InlineData("command: sudo journalctl --vacuum-time=1d")]
    [InlineData("command: sudo find /a -delete")]
    [InlineData("command: sudo sort $(cat /a)")]
    [InlineData("command: sudo nginx -t -c /a")]
    [InlineData(Read + ", rollback: {command: sudo touch /a}")]
    [InlineData(Read + ", irreversible: true")]
    public void PossibleChange_UnderSudo_LocksAndIsFrozen(string fields)
    {
        var step = Plan(fields, Freeze);

        Describe(step).Action.ShouldNotBe(EffectAction.Read);
        step.Locks.ShouldBe(["host:web-1"]);
        step.Decision.Verdict.ShouldBe(Verdict.Deny);
    }

    [Theory]
    [InlineData("when: now.year > 2000 && profile == 'dev-flex', deny: Frozen", false)]
    [InlineData(Freeze + ", reads: true", true)]
    [InlineData("when: environment == 'dev', approval: 1 of dba", true)]
    [InlineData("when: environment == 'dev' && requester.name == 'ann', deny: Not you", true)]
    [InlineData("when: step.as == 'root', deny: No root", true)]
    [InlineData("when: step.changes, deny: Frozen", true)]
    [InlineData("when: size(hosts) > 0, deny: No hosts", true)]
    public void ReadAsRoot_Requirement_AppliesUnlessItIsAFreeze(string requirement, bool applies) =>
        Plan(Read, requirement).Decision.Rules.Any(rule => rule.Id == "requirement.r").ShouldBe(applies);

    [Theory]
    [InlineData("sudo -i cat /a")]
    [InlineData("sudo -u $(cat /who) cat /a")]
    public void Users_SudoCannotBeFollowed_AreNotTheLoginUser(string command) =>
        Describe(Plan("command: " + command, Freeze)).Users.ShouldBe(["an unknown user"]);

    [Theory]
    [InlineData("command: sudo tar c /etc | gzip >/srv/etc.tgz", "root,deploy")]
    [InlineData("command: sudo cat /a >/b", "root,deploy")]
    [InlineData("command: cd /etc && echo a | sudo tee b >/dev/null", "root")]
    [InlineData("command: sudo sh -c 'cat /a >/b'", "root")]
    [InlineData("command: cat /a | sudo -u www tee /b, become: root", "root,www")]
    public void Users_OnlyPartRunsUnderSudo_IncludeTheLogin_ButNotInAGrant(string fields, string users)
    {
        var step = Plan(fields);

        Describe(step).Users.ShouldBe(users.Split(','));
        GrantBinding.ListTargets(step).ShouldHaveSingleItem().Account.ShouldNotContain("deploy");
    }

    [Fact]
    public void ReadAsRoot_WithDeclaredTarget_LocksOnlyThatButPolicySeesTheHost()
    {
        var step = Plan(Read + ", targets: [audit]");

        step.Locks.ShouldBe(["audit"]);
        PolicyQuestion.ForStep(step, EnvironmentProfile.DevFlex).Targets.ShouldBe(["audit", "host:web-1"]);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void QueryUnderSudo_Planned_IsRestrictedAndUnlockedOnlyAdHoc(bool isRead)
    {
        var request = CreateRequest("", "  - {hosts: web-1, command: sudo -u postgres psql -c 'select 1'}");

        var runbook = request.Runbook with { Intent = new() { InfersSqlEffects = isRead } };
        var step = CompileWithRequirements(request with { Runbook = runbook }).Plan!.Steps[0];

        (step.EnforceReadOnly, step.Locks.IsEmpty).ShouldBe((isRead, isRead));
    }

    [Theory]
    [InlineData("command: touch /etc/a, rollback: auto", Reversal.Exact)]
    [InlineData("command: systemctl restart web, rollback: auto", Reversal.State)]
    [InlineData("command: migrate, files: [/etc/a], rollback: auto", Reversal.Partial)]
    [InlineData("command: touch /etc/a, rollback: {command: rm /etc/a}", Reversal.Command)]
    [InlineData("command: touch /etc/a", Reversal.None)]
    public void Change_OnHost_SaysHowItIsReversed(string fields, Reversal expected)
    {
        var effect = Describe(Plan(fields));

        (effect.Action, effect.Reversal).ShouldBe((EffectAction.Change, expected));
    }

    [Theory]
    [InlineData("kubectl rollout -n shop restart deploy/web", Reversal.State)]
    [InlineData("kubectl annotate deploy/web 'note=rollout restart'", Reversal.Exact)]
    public void Change_InCluster_SaysHowItIsReversed(string command, Reversal expected) =>
        Describe(KubePlanFixture.PlanStep(command, "cluster: eu, rollback: auto")).Reversal.ShouldBe(expected);

    [Fact]
    public void ReadAsRoot_StoredWithoutProof_IsUnknown() =>
        Describe(Plan(Read) with { IsProvenReadOnly = false }).Action.ShouldBe(EffectAction.Unknown);

    private static StepEffect Describe(PlannedStep step) => StepEffectAnalyzer.Describe(step, PreviewCoverage.Pending);

    private static PlannedStep Plan(string fields, string? requirement = null)
    {
        var policy = requirement is null ? "" : $"requirements: [{{id: r, {requirement}}}]";
        return CompileWithRequirements(CreateRequest(policy, $"  - {{name: S, hosts: web-1, {fields}}}")).Plan!.Steps.ShouldHaveSingleItem();
    }
}
