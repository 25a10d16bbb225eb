using Cavra.Actors.Policy;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Runbooks.Digests;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Plans;

public sealed class PlanCompilerTests
{
    [Fact]
    public void Compile_Runbook_NumbersStepsAcrossPhases()
    {
        var plan = PlanFixture.CompilePlan(PlanFixture.CreateRequest(EnvironmentProfile.DevFlex));

        plan.Steps.Select(s => (s.Number, s.Phase)).ShouldBe([(1, StepPhase.Precheck), (2, StepPhase.Main), (3, StepPhase.Postcheck)]);
        (plan.RunbookId, plan.RunbookVersion, plan.SandboxProfile).ShouldBe(("rb-test", 3, "dev-flex"));
        plan.PolicyRevision.ShouldBe(PolicyData.Default.Revision);
        plan.Steps.Select(s => s.MaxRetries).ShouldBe([1, 0, 0]);
        plan.Digest.Length.ShouldBe(64);
    }

    [Fact]
    public void Compile_SameRequestTwice_ReturnsSameDigest()
    {
        var request = PlanFixture.CreateRequest(EnvironmentProfile.StagingStandard, inputs: ("x", "\"a\""), runbookFields: "inputs: [{name: x}]");
        PlanFixture.CompilePlan(request).Digest.ShouldBe(PlanFixture.CompilePlan(request).Digest);
        request.ComputeCacheKey().ShouldBe((request with { }).ComputeCacheKey());
        request.ComputeCacheKey().ShouldNotBe((request with { Profile = EnvironmentProfile.DevFlex }).ComputeCacheKey());
        request.ComputeCacheKey().ShouldNotBe((request with { InputsJson = request.InputsJson.SetItem("x", "\"b\"") }).ComputeCacheKey());
    }

    [Fact]
    public void Compile_StepDigests_MatchRecomputedDigests()
    {
        var plan = PlanFixture.CompilePlan(PlanFixture.CreateRequest(EnvironmentProfile.ProdStandard));
        foreach (var step in plan.Steps)
        {
            StepDigest.ComputeForStep(step, StepOrigin.FromPlan(plan)).ShouldBe(step.Digest);
            StepDigest.ComputeForRollback(step, StepOrigin.FromPlan(plan)).ShouldBe(step.RollbackDigest);
        }

        plan.Steps[1].RollbackDigest.ShouldNotBeNull();
        plan.Gates[1].Digest.ShouldBe(StepDigest.ComputeForGate([plan.Steps[1]]));
    }

    [Fact]
    public void Compile_InputWithShellSyntax_StaysWithinOneArgument()
    {
        var plan = PlanFixture.CompilePlan(
            PlanFixture.CreateRequest(
                EnvironmentProfile.DevFlex,
                command: "[echo, \"{{inputs.x}}\", \"a={{ inputs.x }};\"]",
                runbookFields: "inputs: [{name: x}]",
                inputs: ("x", "\"b; rm -rf / $(id) {{inputs.x}}\"")
            )
        );
        plan.Steps[1].Command.Argv.ShouldBe(["echo", "b; rm -rf / $(id) {{inputs.x}}", "a=b; rm -rf / $(id) {{inputs.x}};"]);
    }

    [Theory]
    [InlineData(EnvironmentProfile.DevFlex, true, "", OnFailure.Rollback)]
    [InlineData(EnvironmentProfile.DevFlex, false, "", OnFailure.Fail)]
    [InlineData(EnvironmentProfile.DevFlex, true, "requires_rollback: false", OnFailure.Fail)]
    [InlineData(EnvironmentProfile.DevFlex, true, "on_failure: pause", OnFailure.Pause)]
    [InlineData(EnvironmentProfile.StagingStandard, false, "", OnFailure.Pause)]
    [InlineData(EnvironmentProfile.StagingStandard, true, "", OnFailure.Rollback)]
    [InlineData(EnvironmentProfile.StagingStandard, true, "requires_rollback: false", OnFailure.Pause)]
    [InlineData(EnvironmentProfile.ProdStandard, true, "requires_rollback: false", OnFailure.Rollback)]
    [InlineData(EnvironmentProfile.ProdStandard, true, "on_failure: pause", OnFailure.Pause)]
    [InlineData(EnvironmentProfile.ProdStandard, true, "on_failure: fail", OnFailure.Rollback)]
    [InlineData(EnvironmentProfile.ProdCritical, false, "irreversible: true", OnFailure.Pause)]
    public void Compile_OnFailure_IsNeverWeakerThanProfile(EnvironmentProfile profile, bool rollback, string step, OnFailure expected)
    {
        var plan = PlanFixture.CompilePlan(PlanFixture.CreateRequest(profile, stepFields: step, rollback: rollback));
        plan.Steps[1].OnFailure.ShouldBe(expected);
        plan.Steps[1].RequiresRollback.ShouldBe(expected == OnFailure.Rollback);
    }

    [Fact]
    public void Compile_ExplicitOnFailureFailInStaging_IsKept() =>
        PlanFixture
            .CompilePlan(PlanFixture.CreateRequest(EnvironmentProfile.StagingStandard, stepFields: "on_failure: fail", runbookFields: "environments: [staging]"))
            .Steps[1]
            .OnFailure.ShouldBe(OnFailure.Fail);

    [Theory]
    [InlineData("", "[echo, x]", 0)]
    [InlineData("idempotent: true", "[echo, x]", 0)]
    [InlineData("retry: {max_attempts: 2}", "[echo, x]", 2)]
    [InlineData("idempotent: true", "[rm, -r, /tmp/x]", 0)]
    public void Compile_MainStep_DefaultsToNoRetries(string step, string command, int expected) =>
        PlanFixture.CompilePlan(
            PlanFixture.CreateRequest(EnvironmentProfile.DevFlex, stepFields: step, command: command)).Steps[1].MaxRetries.ShouldBe(expected);

    [Fact]
    public void Compile_DestructiveCommand_RequiresTwoApprovers()
    {
        var step = PlanFixture.CompilePlan(PlanFixture.CreateRequest(EnvironmentProfile.DevFlex, command: "[rm, -rf, /tmp/x]")).Steps[1];
        step.Destructive.ShouldBeTrue();
        step.Decision.TwoKey.ShouldBeTrue();
        step.Decision.Verdict.ShouldBe(Verdict.RequireApproval);
        step.ApprovalPolicy.ShouldBe("2 of approver");
    }

    [Fact]
    public void Compile_DestructiveRollback_RequiresTwoApproversForStep()
    {
        var step = PlanFixture
            .CompilePlan(
                PlanFixture.CreateRequest(EnvironmentProfile.DevFlex, rollback: false, stepFields: "rollback: {command: [rm, -rf, /tmp/x]}\nconfidence_score: 1")
            )
            .Steps[1];
        step.Destructive.ShouldBeFalse();
        step.Decision.TwoKey.ShouldBeTrue();
        step.Decision.Reason.ShouldStartWith("Its rollback: ");
        step.ApprovalPolicy.ShouldBe("2 of approver");
    }

    [Fact]
    public void Compile_IrreversibleStepInProd_GetsSeparateTwoApproverGate()
    {
        var plan = PlanFixture.CompilePlan(
            PlanFixture.CreateRequest(EnvironmentProfile.ProdStandard, ValidationMode.PerPhase, "irreversible: true", rollback: false)
        );
        plan.PointOfNoReturn.ShouldBe(2);
        plan.Gates.Select(g => (g.BeforeStep, g.Quorum)).ShouldBe([(1, "1 of approver"), (2, "2 of approver"), (3, "1 of approver")]);
    }

    [Theory]
    [InlineData("sre", "1 of sre and 1 of approver")]
    [InlineData("2 of sre", "2 of sre")]
    public void Compile_TwoKeyStepWithCustomQuorum_RequiresAtLeastTwoApprovers(string quorum, string expected)
    {
        var text = quorum.StartsWith('2') ? quorum : "1 of " + quorum;
        PlanFixture
            .CompilePlan(PlanFixture.CreateRequest(EnvironmentProfile.DevFlex, stepFields: $"destructive: true\napproval: {{quorum: {text}}}"))
            .Steps[1]
            .Quorum.ShouldBe(expected);
    }

    [Fact]
    public void Compile_PlannedStepReevaluated_KeepsTwoKeyDecision()
    {
        foreach (var profile in Enum.GetValues<EnvironmentProfile>())
        {
            var plan = PlanFixture.CompilePlan(PlanFixture.CreateRequest(profile, stepFields: "destructive: true\nblast_radius: high"));
            foreach (var step in plan.Steps)
                PolicyEvaluator.Evaluate(PolicyQuestion.ForStep(step, profile), PolicyData.Default).TwoKey.ShouldBe(step.Decision.TwoKey);
        }
    }

    /// <summary>
    /// A step that has a rollback is rolled back when a later step fails, unless the later step sets <c>on_failure</c> explicitly.
    /// </summary>
    [Theory]
    [InlineData("", OnFailure.Rollback)]
    [InlineData("on_failure: fail", OnFailure.Fail)]
    [InlineData("on_failure: continue", OnFailure.Continue)]
    public void Compile_EarlierStepHasRollbackInDev_DefaultsToRollback(string onFailureField, OnFailure expected)
    {
        var runbook = RunbookSamples.LoadValid($$$"""
            runbook_id: rb-test
            title: Test
            environments: [dev]
            steps:
              - {name: Drain, command: [echo, drained], rollback: {command: [echo, ready]}}
              - {name: Restart, command: ["false"]{{{(onFailureField.Length > 0 ? ", " + onFailureField : "")}}}}
            """);

        var request = PlanFixture.CreateRequest(EnvironmentProfile.DevFlex) with { Runbook = runbook };
        PlanFixture.CompilePlan(request).Steps[1].OnFailure.ShouldBe(expected);
    }
}
