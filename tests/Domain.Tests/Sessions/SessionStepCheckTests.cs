using Cavra.Actors.Approvals;
using Cavra.Actors.Domain.Sessions.Events;
using Cavra.Actors.Domain.Sessions.Machine;
using Cavra.Actors.Hosts;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Domain.Tests.Sessions;

/// <summary>Changes the policy and the inventory while compiled runs wait or execute.</summary>
public class SessionStepCheckTests
{
    private const string Freeze = "requirements: [{id: freeze, when: environment == 'dev', deny: Change freeze}]";
    private const string FrozenHosts = "requirements: [{id: frozen, when: \"hosts.exists(h, h.frozen == 'yes')\", deny: The host is frozen}]";
    private const string TwoDbas = "requirements: [{id: dba, when: environment == 'dev', approval: 2 of dba}]";
    private const string ApprovedChange = "{name: A, hosts: web-1, command: [touch, /tmp/a], critical: true, rollback: {command: [rm, /tmp/a]}}";
    private const string Change = "{name: B, hosts: web-2, command: [touch, /tmp/b], confidence_score: 1, rollback: {command: [rm, /tmp/b]}}";
    private const string Read = "{name: R, hosts: web-1, command: [uptime]}";

    public static TheoryData<string> HostChanges => [.. HostEdits.Keys];

    private static Dictionary<string, Func<InventoryHost, InventoryHost?>> HostEdits { get; } = new()
    {
        ["host web-1 was removed"] = _ => null,
        ["host web-1 moved from dev to prod"] = host => host with { Environment = TargetEnvironment.Prod },
        ["port changed from 22 to 2222"] = host => host with { Port = 2222 },
        ["address changed from 192.0.2.1 to 192.0.2.9"] = host => host with { Address = "192.0.2.9" },
        ["user changed from deploy to root"] = host => host with { User = "root" },
        ["jump host changed from none to web-2"] = host => host with { JumpHost = "web-2" },
        ["key changed from cred-key to cred-other"] = host => host with { KeyCredential = "cred-other" },
        ["trusted host key was replaced or removed"] = host => host with { HostKeys = ["ssh-ed25519 BBBB"] },
        ["login profile was turned on"] = host => host with { LoginProfile = true },
        ["is no longer listed by its source aws"] = host => host with { Source = "aws", MissingSince = SessionTestData.T0 },
    };

    [Fact]
    public void I9_FreezeAcceptedWhileWaiting_StopsFirstChange()
    {
        var run = new CompiledRun([ApprovedChange]);

        run.SetPolicy(Freeze).Scenario.CastVote(approved: true);

        run.DispatchedSteps.ShouldBeEmpty();
        run.Scenario.Current.Detail.ShouldNotBeNull().ShouldMatch("Change freeze.*The policy changed after this run was planned");
    }

    [Theory]
    [MemberData(nameof(HostChanges))]
    public void I9_HostChangedWhileWaiting_StopsStepAndNamesTheChange(string change)
    {
        var run = new CompiledRun([ApprovedChange]);

        run.EditHost("web-1", HostEdits[change]).Scenario.CastVote(approved: true);

        run.DispatchedSteps.ShouldBeEmpty();
        run.Scenario.Current.Detail.ShouldNotBeNull().ShouldContain(change);
    }

    [Fact]
    public void I9_HarmlessChangesWhileWaiting_NeedNoSecondApproval()
    {
        var run = new CompiledRun([ApprovedChange], FrozenHosts);

        run.EditHost("web-1", host => host with { HostKeys = [.. host.HostKeys, "ssh-rsa BBBB"], Labels = host.Labels.Add("rack", "7") })
            .EditHost("web-2", _ => null).SetPolicy(FrozenHosts + "\n# reworded").Scenario.CastVote(approved: true);

        run.DispatchedSteps.ShouldBe([1]);
    }

    [Fact]
    public void I9_HostLabelledWhileWaiting_AppliesExistingRequirement()
    {
        var run = new CompiledRun([ApprovedChange], FrozenHosts);

        run.EditHost("web-1", host => host with { Labels = host.Labels.Add("frozen", "yes") }).Scenario.CastVote(approved: true);

        run.DispatchedSteps.ShouldBeEmpty();
        run.Scenario.Current.Detail.ShouldNotBeNull().ShouldMatch("The host is frozen.*The labels of host web-1 changed");
    }

    [Fact]
    public void I9_LaterStepsHostRemoved_StopsBeforeFirstChange()
    {
        var run = new CompiledRun([ApprovedChange, Change]);

        run.EditHost("web-2", _ => null).Scenario.CastVote(approved: true);

        run.DispatchedSteps.ShouldBeEmpty();
        run.Scenario.Current.Detail.ShouldNotBeNull().ShouldMatch("step 2 can no longer run.*host web-2 was removed");
    }

    [Theory]
    [InlineData("web-1", SessionState.Paused)]
    [InlineData("web-3", SessionState.WaitingForApproval)]
    public void I9_HostRemovedAfterAChange_WithdrawsTheRequestThatNeedsIt(string host, SessionState expected)
    {
        var run = new CompiledRun([Change, ApprovedChange]).Succeed();
        run.Scenario.State.ShouldBe(SessionState.WaitingForApproval);

        run.EditHost(host, _ => null).Scenario.ApplyApprovalUpdate(ApprovalState.Expired, "sla", []);

        run.Scenario.State.ShouldBe(expected);
        (run.Scenario.Current.OpenApproval is null).ShouldBe(expected == SessionState.Paused);
        run.DispatchedSteps.ShouldBe([1]);
    }

    [Fact]
    public void I9_HostMovedBeforeRead_StopsTheRead()
    {
        var run = new CompiledRun([Change, Read]);

        run.EditHost("web-1", HostEdits["host web-1 moved from dev to prod"]).Succeed();

        run.DispatchedSteps.ShouldBe([1]);
        run.Scenario.State.ShouldBe(SessionState.Paused);
    }

    [Fact]
    public void I9_HostMovedBeforeAutomaticRetry_StopsTheRetry()
    {
        var run = new CompiledRun(["{name: R, hosts: web-1, command: [uptime], retry: {max_attempts: 1}}"]);

        run.EditHost("web-1", HostEdits["host web-1 moved from dev to prod"]).Fail();

        run.DispatchedSteps.ShouldBe([1]);
        run.Scenario.GetLastEvent<StepFailed>().Reason.ShouldBe(StepReason.PolicyDenied);
    }

    [Theory]
    [InlineData("continue")]
    [InlineData("rollback")]
    [InlineData("fail")]
    public void I9_FreezeAfterFirstChange_PausesWhateverOnFailureSays_AndRetryContinuesOnceLifted(string onFailure)
    {
        var run = new CompiledRun([Change, Change.Replace("name: B", $"name: C, on_failure: {onFailure}", StringComparison.Ordinal)]);

        run.SetPolicy(Freeze).Succeed();
        (run.Scenario.State, run.Scenario.Current.Reason).ShouldBe((SessionState.Paused, SessionReason.PolicyDenied));
        run.SetPolicy("").Direct(DirectiveKind.Retry);

        run.DispatchedSteps.ShouldBe([1, 2]);
    }

    [Fact]
    public void I9_Freeze_LetsReadsAndRollbackRun()
    {
        var run = new CompiledRun([Change, Read, Change]);

        run.SetPolicy(Freeze).Succeed().Succeed().Direct(DirectiveKind.Rollback);

        run.DispatchedSteps.ShouldBe([1, 2]);
        run.Scenario.Current.Run.ShouldNotBeNull().Key.IsRollback.ShouldBeTrue();
    }

    [Fact]
    public void I9_HostMovedBeforeRollback_PausesAndNamesTheChange()
    {
        var run = new CompiledRun([Change, Change]);

        run.SetPolicy(Freeze).Succeed().EditHost("web-2", host => host with { Environment = TargetEnvironment.Prod }).Direct(DirectiveKind.Rollback);

        run.Scenario.Current.Reason.ShouldBe(SessionReason.RollbackFailed);
        run.Scenario.Current.Detail.ShouldNotBeNull().ShouldContain("host web-2 moved from dev to prod");
    }

    [Fact]
    public void I9_NewApprovalRequirement_AsksAgainOnceForAllRemainingSteps()
    {
        var run = new CompiledRun([ApprovedChange, Change, Read]);

        run.SetPolicy(TwoDbas).Scenario.CastVote(approved: true);

        run.DispatchedSteps.ShouldBeEmpty();
        var request = run.Scenario.Current.OpenApproval.ShouldNotBeNull().Request;
        request.Quorum.ShouldBe("2 of dba");
        request.StepNumbers.ShouldBe([1, 2]);
        request.Rules[0].Reason.ShouldMention("policy changed");
        run.Scenario.CastVote(approved: true);
        run.Succeed().Succeed().Succeed().Scenario.State.ShouldBe(SessionState.Completed);
    }

    [Fact]
    public void I9_NewApprovalRequirementBeforePlannedGate_RaisesThatGatesQuorum()
    {
        var run = new CompiledRun([Read, ApprovedChange]);

        run.SetPolicy(TwoDbas).Succeed().Scenario.CastVote(approved: true);

        run.Scenario.Events.OfType<ApprovalRequested>().ShouldHaveSingleItem().Quorum.ShouldBe("2 of dba");
        run.DispatchedSteps.ShouldBe([1, 2]);
    }

    [Theory]
    [InlineData("approval: 2 of dba", true)]
    [InlineData("approval: 3 of dba", false)]
    [InlineData("deny: Not any more", false)]
    public void I9_PlannedRequirementEdited_ContinuesOnlyIfNotStricter(string effect, bool continues)
    {
        var run = new CompiledRun([ApprovedChange], TwoDbas);

        run.SetPolicy($"requirements: [{{id: dba, when: ticket != '', {effect}}}]").Scenario.CastVote(approved: true);

        run.DispatchedSteps.Any().ShouldBe(continues);
    }

    [Fact]
    public void I9_TimeConditionOnLaterStep_AppliesAtFirstChange()
    {
        var run = new CompiledRun([ApprovedChange, Change], "requirements: [{id: late, when: now.hour >= 15 && step.number == 2, deny: Too late}]");

        run.Scenario.Now = SessionTestData.T0.AddHours(2);
        run.Scenario.CastVote(approved: true);

        run.DispatchedSteps.ShouldBeEmpty();
    }

    [Fact]
    public void I9_TimeConditionAcceptedAfterFirstChange_DoesNotApply() =>
        new CompiledRun([Change, Change]).SetPolicy("requirements: [{id: late, when: now.year >= 2020, deny: Too late}]").Succeed()
            .DispatchedSteps.ShouldBe([1, 2]);

    [Theory]
    [InlineData("when: runbook.owner == 'payments', deny: Frozen", "search", null, true)]
    [InlineData("when: runbook.owner == 'payments', deny: Frozen", "payments", null, false)]
    [InlineData("when: ticket != '', deny: Frozen, except: break_glass", "", "bg-1", true)]
    [InlineData("when: ticket != '', deny: Frozen, except: break_glass", "", null, false)]
    public void I9_NewRequirementReadsUnstoredFacts_WaitsForLookup(string requirement, string owner, string? breakGlass, bool continues)
    {
        var run = new CompiledRun([ApprovedChange]);

        run.SetPolicy($"requirements: [{{id: new, {requirement}}}]").Scenario.CastVote(approved: true);
        run.Scenario.State.ShouldBe(SessionState.Executing);
        run.DispatchedSteps.ShouldBeEmpty();
        run.Scenario.ChangeLookup = new ChangeLookup(null, owner, breakGlass);
        run.Scenario.AdvanceTime(TimeSpan.Zero);

        run.DispatchedSteps.Any().ShouldBe(continues);
    }

    [Fact]
    public void I9_ProdReadsNeedApprovalAgain_AsksBeforeNextRead()
    {
        var run = new CompiledRun([Read, Read], "reading_asks_nobody: [prod-standard]", EnvironmentProfile.ProdStandard);

        run.SetPolicy("").Succeed();

        run.DispatchedSteps.ShouldBe([1]);
        run.Scenario.Current.OpenApproval.ShouldNotBeNull().Request.StepNumbers.ShouldBe([2]);
    }

    [Fact]
    public void I9_BlastRadiusThresholdLowered_AsksTwoPeople()
    {
        var run = new CompiledRun([ApprovedChange, Change.Replace("web-2", "all", StringComparison.Ordinal)]);

        run.SetPolicy("blast_radius: {medium: 2, high: 3}").Scenario.CastVote(approved: true);

        run.Scenario.Current.OpenApproval.ShouldNotBeNull().Request.Quorum.ShouldBe("2 of approver");
    }

    [Fact]
    public void I9_RollbackDeniedByNewRule_StopsTheStepItWouldUndo()
    {
        var run = new CompiledRun([ApprovedChange]);

        run.SetPolicy("", rules: "{id: no-rm, effect: deny, reason: No deleting., programs: [rm]}").Scenario.CastVote(approved: true);

        run.DispatchedSteps.ShouldBeEmpty();
        run.Scenario.Current.Detail.ShouldNotBeNull().ShouldContain("The rollback of step 1 could not run");
    }

    [Theory]
    [InlineData("payments", true, true)]
    [InlineData("search", true, false)]
    [InlineData("payments", false, false)]
    public void I9_EmergencyRun_AsksOnlyWhenItsRuleNoLongerCoversIt(string team, bool keepsRule, bool continues)
    {
        const string Rule = "emergencies: [{id: pay, on_call: payments, when: \"hosts.all(h, h.team == 'payments')\", hosts: 3}]";
        var run = new CompiledRun([ApprovedChange, ApprovedChange], Rule, emergency: "the shop is down");

        run.EditHost("web-1", host => host with { Labels = host.Labels.SetItem("team", team) }).SetPolicy(keepsRule ? Rule + "\n# reworded" : "").Succeed();

        run.DispatchedSteps.Count().ShouldBe(continues ? 2 : 1);
        (run.Scenario.State == SessionState.WaitingForApproval).ShouldBe(!continues);
    }

    [Fact]
    public void I9_ClusterMovedOrLabelledWhileWaiting_StopsStep()
    {
        const string Scale = "{name: Scale, cluster: eu, command: [kubectl, scale, deployment/web, --replicas=1], critical: true}";
        var moved = new CompiledRun([Scale]);
        var labelled = new CompiledRun([Scale], "requirements: [{id: frozen, when: cluster.frozen == 'yes', deny: The cluster is frozen}]");

        moved.EditCluster(cluster => cluster with { Environment = TargetEnvironment.Prod }).Scenario.CastVote(approved: true);
        labelled.EditCluster(cluster => cluster with { Labels = cluster.Labels.Add("frozen", "yes") }).Scenario.CastVote(approved: true);

        moved.Scenario.Current.Detail.ShouldNotBeNull().ShouldContain("cluster eu moved from dev to prod");
        labelled.Scenario.Current.Detail.ShouldNotBeNull().ShouldContain("The cluster is frozen");
    }
}
