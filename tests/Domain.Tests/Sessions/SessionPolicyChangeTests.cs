using Cavra.Actors.Domain.Sessions.Events;
using Cavra.Actors.Policy;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Sessions;
using static Cavra.Actors.Domain.Tests.Sessions.SessionTestData;

namespace Cavra.Actors.Domain.Tests.Sessions;

/// <summary>Tests policy changes during a session. Remaining steps are evaluated again before they are dispatched.</summary>
public class SessionPolicyChangeTests
{
    private static PolicyData CreatePolicy(string effect) =>
        PolicyData.Load(
            $"version: 1\ntrusted_folders: [/bin]\nshell_builtins: [echo]\nallow: []\nrules: [{{id: new.rule, effect: {effect}, reason: Echo has become dangerous., programs: [echo]}}]\n",
            out _
        )!;

    [Fact]
    public void C02_PolicyChange_NewDenyRule_FailsRemainingStep()
    {
        var scenario = new SessionScenario(Steps(2)).AssignWorker();
        scenario.Policy = CreatePolicy("deny");
        scenario.SucceedStep();
        scenario.State.ShouldBe(SessionState.Failed);
        scenario.GetLastEvent<SessionFailed>().Reason.ShouldBe(SessionReason.PolicyDenied);
        var decided = scenario.GetLastEvent<PolicyDecided>();
        (decided.Step, decided.Verdict, decided.Revision).ShouldBe((2, Verdict.Deny, scenario.Policy.Revision));
        decided.Rules.ShouldContain(r => r.Id == "new.rule");
        scenario.GetLastEvent<StepFailed>().Detail.ShouldNotBeNull().ShouldMatch("Echo has become dangerous.*Start a new run");
    }

    [Theory]
    [InlineData("two_keys", false)]
    [InlineData("approval", false)]
    [InlineData("two_keys", true)]
    public void C02_PolicyChange_StricterApprovalRule_FailsStep(string effect, bool gated)
    {
        var scenario = new SessionScenario(
            gated ? Plan(Step(1), Step(2, s => s with { Decision = s.Decision with { Verdict = Verdict.RequireApproval } })).WithGatesAt(2) : Steps(2)
        ).AssignWorker();
        scenario.Policy = CreatePolicy(effect);
        scenario.SucceedStep();
        scenario.State.ShouldBe(SessionState.Failed);
        scenario.GetLastEvent<StepFailed>().Reason.ShouldBe(StepReason.PolicyDenied);
        scenario.Events.OfType<ApprovalRequested>().ShouldBeEmpty();
    }

    [Fact]
    public void C02_PolicyChange_DuringApproval_InvalidatesWeakerApproval()
    {
        var scenario = new SessionScenario(
            Plan(Step(1, s => s with { Decision = s.Decision with { Verdict = Verdict.RequireApproval } })).WithGatesAt(1)
        ).AssignWorker();
        scenario.State.ShouldBe(SessionState.WaitingForApproval);
        scenario.Policy = CreatePolicy("two_keys");
        scenario.CastVote(approved: true);
        scenario.State.ShouldBe(SessionState.Failed);
        scenario.Events.OfType<StepStarted>().ShouldBeEmpty();
    }

    [Fact]
    public void PolicyChange_NoStricterThanPlan_CompletesSession()
    {
        var scenario = new SessionScenario(
            Plan(
                    Step(1, s => s with { Decision = s.Decision with { Verdict = Verdict.RequireApproval } }),
                    Step(2, s => s with { Decision = s.Decision with { Verdict = Verdict.RequireApproval } })
                )
                .WithGatesAt(2)
        ).AssignWorker();
        scenario.CastVote(approved: true);
        scenario.Policy = CreatePolicy("approval");
        scenario.SucceedStep();
        scenario.CastVote(approved: true);
        scenario.SucceedStep();
        scenario.State.ShouldBe(SessionState.Completed);
    }

    [Fact]
    public void C13_PolicyChange_NewDenyRule_BlocksRollback()
    {
        var scenario = new SessionScenario(Plan(Step(1, WithRollback))).AssignWorker();
        scenario.Policy = CreatePolicy("deny");
        scenario.FailStep();
        scenario.State.ShouldBe(SessionState.Paused);
        scenario.GetLastEvent<RollbackCompleted>().Reason.ShouldBe(StepReason.PolicyDenied);
        scenario.GetLastEvent<RollbackCompleted>().Detail.ShouldNotBeNull().ShouldContain("Echo has become dangerous.");
    }
}
