using System.Collections.Frozen;
using Cavra.Actors.Policy;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Sessions;
using Cavra.Actors.WorkerAgent.Assignments;
using Cavra.Actors.WorkerAgent.Tests.Channel;

namespace Cavra.Actors.WorkerAgent.Tests.Assignments;

/// <summary>
/// The worker evaluates each step against its own policy. A stricter policy rejects a planned step even if the step was approved.
/// </summary>
public sealed class WorkerStepPolicyEvaluatorTests : IDisposable
{
    private readonly string _policyFile = Path.GetTempFileName();

    public void Dispose() => File.Delete(_policyFile);

    [Theory]
    [InlineData("deny", Verdict.Allow, false, true)]
    [InlineData("deny", Verdict.RequireApproval, true, true)]
    [InlineData("two_keys", Verdict.Allow, false, true)]
    [InlineData("two_keys", Verdict.RequireApproval, false, true)]
    [InlineData("two_keys", Verdict.RequireApproval, true, false)]
    [InlineData("approval", Verdict.Allow, false, true)]
    [InlineData("approval", Verdict.RequireApproval, false, false)]
    public void GetDenialReason_WorkerPolicyRule_DeniesIfStricterThanPlan(string effect, Verdict planned, bool twoKey, bool isRefused)
    {
        File.WriteAllText(
            _policyFile,
            $"version: 1\ntrusted_folders: [/bin]\nshell_builtins: [echo]\nallow: []\nrules: [{{id: own.rule, effect: {effect}, reason: Not here., programs: [echo]}}]\n"
        );
        var policy = new WorkerStepPolicyEvaluator(PolicyDataProvider.Open(_policyFile, TimeProvider.System));
        var step = OrchestratorStandIn.CreateStep(1, "echo x") with
        {
            Decision = new PolicyDecision
            {
                Verdict = planned,
                TwoKey = twoKey,
                Reason = "planned",
                Revision = "r1",
            },
        };
        var assignment = OrchestratorStandIn.CreateAssignment(1, step) with { ValidationMode = ValidationMode.PerStep };
        var refusal = policy.GetDenialReason(assignment, step, isRollback: false);
        (refusal is not null).ShouldBe(isRefused, refusal);
        if (isRefused)
            refusal.ShouldNotBeNull().ShouldContain("Not here.");
    }

    [Theory]
    [InlineData("df", "echo nothing", false, null)]
    [InlineData("df", "echo nothing", true, null)]
    [InlineData("df", "touch x", true, "its rollback is read-only")]
    [InlineData("touch x", "echo nothing", false, "its command is read-only")]
    public void GetDenialReason_ApprovedAsReadOnly_DeniesMutatingCommand(string command, string rollback, bool isRollback, string? expected)
    {
        var planned = OrchestratorStandIn.CreateStep(1, command);
        var step = planned with
        {
            Rollback = new RollbackAction(new StepCommand { Argv = [rollback], Shell = true }, 60, ["failure"]),
            Decision = planned.Decision with { Rules = [new RuleHit(RuleHit.ReadOnlyRuleId, "It only reads.")] },
        };

        var refusal = new WorkerStepPolicyEvaluator(PolicyDataProvider.Open(null, TimeProvider.System))
            .GetDenialReason(OrchestratorStandIn.CreateAssignment(1, step), step, isRollback);

        if (expected is null)
            refusal.ShouldBeNull();
        else
            refusal.ShouldNotBeNull().ShouldContain(expected);
    }

    [Theory]
    [InlineData(true, "\ntools: [{program: poolctl, reads: [status]}]\n", null)]
    [InlineData(false, "\ntools: [{program: poolctl, reads: [status]}]\n", "not on the allow-list")]
    [InlineData(true, "\nfuture: 1\n", "cannot read the accepted policy")]
    public void GetDenialReason_AssignmentWithPolicy_UsesItOnlyIfWorkerFollowsServer(bool followsServer, string addition, string? expected)
    {
        var step = OrchestratorStandIn.CreateStep(1, "poolctl status");
        var assignment = OrchestratorStandIn.CreateAssignment(1, step) with
        {
            EnvironmentProfile = EnvironmentProfile.StagingStandard,
            Policy = PolicyData.Default.Text + addition,
        };

        var refusal = new WorkerStepPolicyEvaluator(PolicyDataProvider.Open(null, TimeProvider.System), followsServer)
            .GetDenialReason(assignment, step, isRollback: false);

        if (expected is null)
            refusal.ShouldBeNull();
        else
            refusal.ShouldNotBeNull().ShouldContain(expected);
    }

    [Fact]
    public void GetDenialReason_DeniedPreview_DeniesStep()
    {
        var step = OrchestratorStandIn.CreateStep(1, "echo x") with
        {
            Preview = new PlannedPreview(new StepCommand { Argv = ["psql", "-c", "\\! id"] }, [], "steps.preview_1.effect"),
        };

        new WorkerStepPolicyEvaluator(PolicyDataProvider.Open(null, TimeProvider.System))
            .GetDenialReason(OrchestratorStandIn.CreateAssignment(1, step), step, isRollback: false)
            .ShouldNotBeNull().ShouldStartWith("the preview of step 1 is denied");
    }

    /// <summary>Sessions of the same plan share their step objects, so they also share the worker's cached policy decisions.</summary>
    [Fact]
    public void GetDenialReason_PolicyOrTenantChanges_ReevaluatesStep()
    {
        const string StrictPolicy = """
            {version: 1, trusted_folders: [/bin], shell_builtins: [echo], allow: [], rules: [{id: own, effect: deny, reason: No., programs: [echo]}]}
            """;
        var policyProvider = PolicyDataProvider.Open(null, TimeProvider.System);
        var (policy, step) = (new WorkerStepPolicyEvaluator(policyProvider), OrchestratorStandIn.CreateStep(1, "echo x"));
        var assignment = OrchestratorStandIn.CreateAssignment(1, step);
        policy.GetDenialReason(assignment, step, isRollback: false).ShouldBeNull();

        policyProvider.SetTenantPolicies(
            new[] { assignment.TenantId }.ToFrozenDictionary(tenant => tenant, _ => PolicyData.Load(StrictPolicy, out var _)!), null);

        policy.GetDenialReason(assignment, step, isRollback: false).ShouldNotBeNull().ShouldContain("No.");
        policy.GetDenialReason(assignment with { TenantId = new("other") }, step, isRollback: false).ShouldBeNull();
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void GetDenialReason_OwnFileWithBareTeam_HasTheWholePresetOnlyIfTheServerSaysSo(bool usesWholePreset)
    {
        var file = Path.GetTempFileName();
        File.WriteAllText(file, "preset: team\n");
        var policy = new WorkerStepPolicyEvaluator(PolicyDataProvider.Open(file, TimeProvider.System));
        var step = OrchestratorStandIn.CreateStep(1, "zfs set atime=off tank") with
        {
            Irreversible = true,
            Decision = new PolicyDecision { Verdict = Verdict.RequireApproval, Reason = "planned", Revision = "r1" },
        };
        var assignment = OrchestratorStandIn.CreateAssignment(1, step) with
        {
            EnvironmentProfile = EnvironmentProfile.ProdStandard,
            ValidationMode = ValidationMode.PerStep,
            UsesWholePreset = usesWholePreset,
        };

        var reason = policy.GetDenialReason(assignment, step, isRollback: false);
        File.Delete(file);

        (reason is null).ShouldBe(usesWholePreset, reason);
    }

    [Theory]
    [InlineData(false, null, Verdict.RequireApproval, true)]
    [InlineData(true, null, Verdict.RequireApproval, false)]
    [InlineData(true, "preset: team\nrules: [{id: own, effect: deny, reason: No., programs: [zfs]}]", Verdict.RequireApproval, true)]
    [InlineData(true, "preset: team\nallow: [{programs: [zfs]}]", Verdict.Allow, true)]
    public void GetDenialReason_UnknownProgramUnderTeamPreset_AllowsNoMoreThanAccepted(bool accepts, string? sent, Verdict planned, bool isRefused)
    {
        var policy = new WorkerStepPolicyEvaluator(PolicyDataProvider.Open(null, TimeProvider.System), acceptsTeamPreset: accepts);
        var step = OrchestratorStandIn.CreateStep(1, "zfs set atime=off tank") with
        {
            Decision = new PolicyDecision { Verdict = planned, Reason = "planned", Revision = "r1" },
        };
        var assignment = OrchestratorStandIn.CreateAssignment(1, step) with
        {
            EnvironmentProfile = EnvironmentProfile.StagingStandard,
            ValidationMode = ValidationMode.PerStep,
            WorkerRequirements = new() { Capabilities = ["preset-team"] },
            Policy = sent,
        };

        (policy.GetDenialReason(assignment, step, isRollback: false) is not null).ShouldBe(isRefused);
    }

    [Fact]
    public void GetDenialReason_ApprovalRuleInFinalOnlyMode_DeniesStep()
    {
        File.WriteAllText(
            _policyFile,
            "version: 1\ntrusted_folders: [/bin]\nshell_builtins: [echo]\nallow: []\nrules: [{id: own.rule, effect: approval, reason: Not here., programs: [echo]}]\n"
        );
        var policy = new WorkerStepPolicyEvaluator(PolicyDataProvider.Open(_policyFile, TimeProvider.System));
        var step = OrchestratorStandIn.CreateStep(1, "echo x") with
        {
            Decision = new PolicyDecision
            {
                Verdict = Verdict.RequireApproval,
                Reason = "planned",
                Revision = "r1",
            },
        };
        policy.GetDenialReason(
            OrchestratorStandIn.CreateAssignment(1, step) with { ValidationMode = ValidationMode.FinalOnly }, step, isRollback: false)
            .ShouldNotBeNull();
    }
}
