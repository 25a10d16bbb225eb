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
public sealed class EvaluatedPolicyTests : IDisposable
{
    private readonly string _file = Path.GetTempFileName();

    public void Dispose() => File.Delete(_file);

    [Theory]
    [InlineData("deny", Verdict.Allow, false, true)]
    [InlineData("deny", Verdict.RequireApproval, true, true)]
    [InlineData("two_keys", Verdict.Allow, false, true)]
    [InlineData("two_keys", Verdict.RequireApproval, false, true)]
    [InlineData("two_keys", Verdict.RequireApproval, true, false)]
    [InlineData("approval", Verdict.Allow, false, true)]
    [InlineData("approval", Verdict.RequireApproval, false, false)]
    public void WorkerThatAsksForMore_Refuses(string effect, Verdict planned, bool twoKey, bool isRefused)
    {
        File.WriteAllText(
            _file,
            $"version: 1\ntrusted_folders: [/bin]\nshell_builtins: [echo]\nallow: []\nrules: [{{id: own.rule, effect: {effect}, reason: Not here., programs: [echo]}}]\n"
        );
        var policy = new WorkerStepPolicyEvaluator(PolicyDataProvider.Open(_file, TimeProvider.System));
        var step = StandIn.Step(1, "echo x") with
        {
            Decision = new PolicyDecision
            {
                Verdict = planned,
                TwoKey = twoKey,
                Reason = "planned",
                Revision = "r1",
            },
        };
        var assignment = StandIn.Assignment(1, step) with { ValidationMode = ValidationMode.PerStep };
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
    public void StepApprovedAsReadOnly_ThatChangesSomething_IsRefused(string command, string rollback, bool isRollback, string? expected)
    {
        var planned = StandIn.Step(1, command);
        var step = planned with
        {
            Rollback = new RollbackAction(new StepCommand { Argv = [rollback], Shell = true }, 60, ["failure"]),
            Decision = planned.Decision with { Rules = [new RuleHit(RuleHit.ReadOnlyRuleId, "It only reads.")] },
        };

        var refusal = new WorkerStepPolicyEvaluator(PolicyDataProvider.Open(null, TimeProvider.System))
            .GetDenialReason(StandIn.Assignment(1, step), step, isRollback);

        if (expected is null)
            refusal.ShouldBeNull();
        else
            refusal.ShouldNotBeNull().ShouldContain(expected);
    }

    [Fact]
    public void PreviewThatTheWorkerDenies_RefusesItsStep()
    {
        var step = StandIn.Step(1, "echo x") with
        {
            Preview = new PlannedPreview(new StepCommand { Argv = ["psql", "-c", "\\! id"] }, [], "steps.preview_1.effect"),
        };

        new WorkerStepPolicyEvaluator(PolicyDataProvider.Open(null, TimeProvider.System))
            .GetDenialReason(StandIn.Assignment(1, step), step, isRollback: false)
            .ShouldNotBeNull().ShouldStartWith("the preview of step 1 is denied");
    }

    /// <summary>Sessions of the same plan share their step objects, so they also share the worker's cached policy decisions.</summary>
    [Fact]
    public void SameStep_UnderOtherDataOrForAnotherTenant_IsJudgedAnew()
    {
        const string Strict = """
            {version: 1, trusted_folders: [/bin], shell_builtins: [echo], allow: [], rules: [{id: own, effect: deny, reason: No., programs: [echo]}]}
            """;
        var source = PolicyDataProvider.Open(null, TimeProvider.System);
        var (policy, step) = (new WorkerStepPolicyEvaluator(source), StandIn.Step(1, "echo x"));
        var assignment = StandIn.Assignment(1, step);
        policy.GetDenialReason(assignment, step, isRollback: false).ShouldBeNull();

        source.SetTenantPolicies(new[] { assignment.TenantId }.ToFrozenDictionary(tenant => tenant, _ => PolicyData.Load(Strict, out var _)!), null);

        policy.GetDenialReason(assignment, step, isRollback: false).ShouldNotBeNull().ShouldContain("No.");
        policy.GetDenialReason(assignment with { TenantId = new("other") }, step, isRollback: false).ShouldBeNull();
    }

    [Fact]
    public void ApprovalThatComesAfterTheSteps_IsNoneBefore()
    {
        File.WriteAllText(
            _file,
            "version: 1\ntrusted_folders: [/bin]\nshell_builtins: [echo]\nallow: []\nrules: [{id: own.rule, effect: approval, reason: Not here., programs: [echo]}]\n"
        );
        var policy = new WorkerStepPolicyEvaluator(PolicyDataProvider.Open(_file, TimeProvider.System));
        var step = StandIn.Step(1, "echo x") with
        {
            Decision = new PolicyDecision
            {
                Verdict = Verdict.RequireApproval,
                Reason = "planned",
                Revision = "r1",
            },
        };
        policy.GetDenialReason(StandIn.Assignment(1, step) with { ValidationMode = ValidationMode.FinalOnly }, step, isRollback: false)
            .ShouldNotBeNull();
    }
}
