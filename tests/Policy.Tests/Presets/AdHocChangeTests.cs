using Cavra.Actors.Policy;
using Cavra.Actors.Policy.Plans;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Policy.Suggestions;
using Cavra.Actors.Policy.Workers;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Runbooks.AdHoc;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Presets;

/// <summary>Plans commands as they are typed in prod. None of them runs.</summary>
public sealed class AdHocChangeTests
{
    private const string One = "1 by 1 of approver";
    private const string Two = "1 by 2 of approver";
    private static readonly PolicyData Chosen = PolicyData.Load(WrittenPresetSettings.TeamPolicyText, out _)!;

    [Theory]
    [InlineData("sudo sed -i s/4/8/ /etc/app.conf && sudo systemctl reload app", null, true)]
    [InlineData("sudo sed -i s/4/8/ /srv/app/.env", null, false)]
    [InlineData("sudo systemctl restart app", null, false)]
    [InlineData("sudo rm /var/log/app.log", null, false)]
    [InlineData("cp /srv/app.db /srv/app.db.bak", null, false)]
    [InlineData("poolctl drain > /srv/state", null, false)]
    [InlineData("kubectl scale deployment web --replicas=3", "prod-eu", true)]
    [InlineData("kubectl exec web -- touch /ready", "prod-eu", false)]
    public async Task Diff_IsAddedOnlyIfItIsStableAndCostsNoApproval(string text, string? cluster, bool isAdded)
    {
        var plan = await TeamPlanFixture.CompileWithPreviewStepsAsync(CreateRequest(new(text) { Cluster = cluster }, Chosen));

        plan.Steps.Length.ShouldBe(isAdded ? 2 : 1);
    }

    [Theory]
    [InlineData("poolctl status --all", true)]
    [InlineData("/usr/local/bin/poolctl status --all | head", true)]
    [InlineData("poolctl status --all > /srv/state", false)]
    [InlineData("./poolctl status --all", false)]
    [InlineData("kill 645", false)]
    public void ReadDeclaration_IsOfferedOnlyIfItEndsTheApprovals(string text, bool isOffered)
    {
        const string Call = "poolctl status --all";
        var declared = PolicySuggester.Suggest(TeamPlanFixture.Compile(CreateRequest(new(Call), Chosen)), Chosen, [Call]).Policy!;
        var plan = TeamPlanFixture.Compile(CreateRequest(new(text), declared));

        ReadDeclarationAdvisor.Advise(plan.Steps[0].Command, TargetEnvironment.Prod, Chosen)
            .ShouldBe(isOffered ? $"cavra policy suggest --env prod --command '{Call}' --read-only '{Call}' --propose" : null);
        plan.Gates.All(gate => gate.Automatic).ShouldBe(isOffered);
    }

    [Theory]
    [InlineData("apt-get -s install nginx=1.22.1-9", "")]
    [InlineData("apt autoremove --dry-run | tail", "")]
    [InlineData("bash -n /srv/deploy.sh && echo fine", "")]
    [InlineData("sh -n deploy.sh", "")]
    [InlineData("dpkg -V nginx", "")]
    [InlineData("sudo -l", "")]
    [InlineData("kill -0 645 && run-parts --test /etc/cron.daily", "")]
    [InlineData("sort names | xz -9e | wc -c; unzip -t a.zip", "")]
    [InlineData("python3 --version; node -v; tar --help", "")]
    [InlineData("swapon; timedatectl show -p NTP; systemd-delta", "")]
    [InlineData("gzip </etc/shadow", One)]
    [InlineData("sudo -l -U anna", One)]
    [InlineData("sudo visudo -cf /etc/sudoers.d/app", One)]
    [InlineData("bash -n /etc/shadow", One)]
    public void Check_AsTyped_IsReadForUpgradedWorkers(string text, string approvals)
    {
        var plan = TeamPlanFixture.Compile(CreateRequest(new(text), TeamPlanFixture.Team));

        TeamPlanFixture.DescribeApprovals(plan).ShouldBe(approvals);
        plan.Steps[0].Irreversible.ShouldBeFalse();
    }

    [Theory]
    [InlineData("fail2ban-client get sshd bantime; fail2ban-client -t", "")]
    [InlineData("fail2ban-client get sshd action cloudflare cftoken", null)]
    [InlineData("fail2ban-client -t reload", null)]
    [InlineData("nft -c -f /etc/nftables.conf", "")]
    [InlineData("sudo nft -c -f /etc/nftables.conf", One)]
    [InlineData("nft -c -f /etc/shadow", One)]
    [InlineData("nft -f /etc/nftables.conf", null)]
    [InlineData("unbound-checkconf && testparm -s", "")]
    public void ConfigurationTestOrLookup_IsRead_UnlessItCanChangeOrRevealSomething(string text, string? approvalsOfRead)
    {
        var plan = PlanCompiler.Compile(CreateRequest(new(text), Chosen)).Plan!;

        (plan.Steps[0].Irreversible ? null : TeamPlanFixture.DescribeApprovals(plan)).ShouldBe(approvalsOfRead);
    }

    [Theory]
    [InlineData("sudo apt-get update -qq", true)]
    [InlineData("cd /srv/app && git fetch --all --prune && git status", true)]
    [InlineData("git -C /srv/app fetch origin main", true)]
    [InlineData("git fetch origin main:main", false)]
    [InlineData("git fetch --prune-tags", false)]
    [InlineData("git fetch && git reset --hard origin/main", false)]
    [InlineData("git fetch > /srv/app/state", false)]
    [InlineData("sudo apt-get update && sudo apt-get upgrade -y", false)]
    public void IndexRefresh_KeepsItsApproval_AndIsRecognizedOnlyAlone(string text, bool isRefresh)
    {
        var plan = PlanCompiler.Compile(CreateRequest(new(text), Chosen)).Plan!;

        TeamPlanFixture.DescribeApprovals(plan).ShouldNotBeEmpty();
        ReloadDetector.IsIndexRefresh(plan.Steps[^1]).ShouldBe(isRefresh);
    }

    [Theory]
    [InlineData("apt-get install jq -s no")]
    [InlineData("apt-get install jq -s 0")]
    [InlineData("apt-get install jq --simulate=no")]
    [InlineData("apt-get -s --no-simulate install jq")]
    [InlineData("apt-get -s update")]
    [InlineData("apt-get install jq -- -s")]
    [InlineData("bash deploy.sh -n")]
    [InlineData("bash -n +n")]
    [InlineData("bash -n -i deploy.sh")]
    [InlineData("bash -n \"$(cat name)\"")]
    [InlineData("sudo visudo -f -c")]
    [InlineData("sudo poolctl -l")]
    [InlineData("kill -0 645 -9")]
    [InlineData("kill -09 645")]
    [InlineData("run-parts /etc/cron.daily --test")]
    [InlineData("xz -9e names")]
    [InlineData("python3 app.py --version")]
    [InlineData("python3 -v")]
    [InlineData("swapon -a")]
    public void Check_ThatCanActAfterAll_IsChange(string text) =>
        PlanCompiler.Compile(CreateRequest(new(text), Chosen)).Plan!.Steps[0].Irreversible.ShouldBeTrue();

    [Theory]
    [InlineData("sudo apt-get install -y jq", One, Reversal.None)]
    [InlineData("sudo kill 645", One, Reversal.None)]
    [InlineData("sudo apt-get purge jq", Two, Reversal.None)]
    [InlineData("sudo apt-get install curl jq-", Two, Reversal.None)]
    [InlineData("sudo touch /srv/ready", One, Reversal.Exact)]
    [InlineData("sudo ls /srv", One, Reversal.NotNeeded)]
    public void Command_WithoutRollback_StartsAndShowsItsReversal(string text, string approvals, Reversal reversal)
    {
        var plan = TeamPlanFixture.Compile(CreateRequest(new(text), Chosen));

        TeamPlanFixture.DescribeApprovals(plan).ShouldBe(approvals);
        StepEffectAnalyzer.Describe(plan.Steps[0], PreviewCoverage.None).Reversal.ShouldBe(reversal);
    }

    [Fact]
    public void Command_WithoutRollback_KeepsTheRulesOfStoredPolicies()
    {
        Decide(new("poolctl drain"), TeamPlanFixture.Team).ShouldBe(Two);
        Decide(new("sudo apt-get install jq"), PolicyData.Default).ShouldBe("rollback_required");
    }

    [Theory]
    [InlineData("true", null)]
    [InlineData(null, "nothing undoes it")]
    public void UnknownProgram_WithoutWorkingRollback_NeedsOneApproverOnlyWithTheSetting(string? rollback, string? reason)
    {
        var command = new AdHocCommand("poolctl drain") { Rollback = rollback, NoRollback = reason };

        Decide(command, Chosen).ShouldBe(One);
        Decide(command, TeamPlanFixture.Team).ShouldBe(Two);
        Decide(command with { Text = "poolctl exec rm -rf /srv/data" }, Chosen).ShouldBe(Two);
        Decide(command with { Text = "poolctl exec rm -rf /" }, Chosen).ShouldBe("policy_denied");
    }

    private static CompileRequest CreateRequest(AdHocCommand command, PolicyData policy) =>
        TeamPlanFixture.CreateRequest(["{name: S, command: [df]}"]) with
        {
            Runbook = AdHocRunbookBuilder.BuildRunbook(command with { Hosts = command.Cluster is null ? ["web-1"] : [] }, out _)!,
            Policy = policy,
        };

    /// <summary>Returns the error code or the approvals, and checks that a worker without a policy file accepts the plan.</summary>
    private static string Decide(AdHocCommand command, PolicyData policy)
    {
        var (plan, problems) = PlanCompiler.Compile(CreateRequest(command, policy));
        if (!problems.IsEmpty)
            return problems[0].Code;
        WorkerPolicyChecker.FindPlanDenialReason(plan!, WorkerPresetRules.GetShippedPolicy(plan!.Requirements)).ShouldBeNull();
        return TeamPlanFixture.DescribeApprovals(plan);
    }
}
