using Cavra.Actors.Domain.Sessions.Events;
using Cavra.Actors.Policy;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Sessions;
using static Cavra.Actors.Grains.Sessions.SessionGiven;

namespace Cavra.Actors.Grains.Sessions;

/// <summary>Tests policy changes during a session. Remaining steps are evaluated again before they are dispatched.</summary>
public class SessionPolicyChangeTests
{
    private static PolicyData Data(string effect) =>
        PolicyData.Load(
            $"version: 1\ntrusted_folders: [/bin]\nshell_builtins: [echo]\nallow: []\nrules: [{{id: new.rule, effect: {effect}, reason: Echo has become dangerous., programs: [echo]}}]\n",
            out _
        )!;

    [Fact]
    public void C02_RuleThatDenies_StopsTheStepThatIsStillToRun()
    {
        var play = new SessionPlay(Steps(2)).Ready();
        play.Policy = Data("deny");
        play.Succeed();
        play.State.ShouldBe(SessionState.Failed);
        play.Last<SessionFailed>().Reason.ShouldBe(SessionReason.PolicyDenied);
        var decided = play.Last<PolicyDecided>();
        (decided.Step, decided.Verdict, decided.Revision).ShouldBe((2, Verdict.Deny, play.Policy.Revision));
        decided.Rules.ShouldContain(r => r.Id == "new.rule");
        play.Last<StepFailed>().Detail.ShouldNotBeNull().ShouldMatch("Echo has become dangerous.*Start a new run");
    }

    [Theory]
    [InlineData("two_keys", false)]
    [InlineData("approval", false)]
    [InlineData("two_keys", true)]
    public void C02_RuleThatAsksForMoreThanWasAgreedTo_StopsTheStep(string effect, bool gated)
    {
        var play = new SessionPlay(
            gated ? Plan(Step(1), Step(2, s => s with { Decision = s.Decision with { Verdict = Verdict.RequireApproval } })).GatedAt(2) : Steps(2)
        ).Ready();
        play.Policy = Data(effect);
        play.Succeed();
        play.State.ShouldBe(SessionState.Failed);
        play.Last<StepFailed>().Reason.ShouldBe(StepReason.PolicyDenied);
        play.Events.OfType<ApprovalRequested>().ShouldBeEmpty();
    }

    [Fact]
    public void C02_ApprovalGivenUnderTheOldRules_DoesNotCarryStricterOnes()
    {
        var play = new SessionPlay(
            Plan(Step(1, s => s with { Decision = s.Decision with { Verdict = Verdict.RequireApproval } })).GatedAt(1)
        ).Ready();
        play.State.ShouldBe(SessionState.WaitingForApproval);
        play.Policy = Data("two_keys");
        play.Vote(approved: true);
        play.State.ShouldBe(SessionState.Failed);
        play.Events.OfType<StepStarted>().ShouldBeEmpty();
    }

    [Fact]
    public void RulesThatAskForNoMore_ChangeNothing()
    {
        var play = new SessionPlay(
            Plan(
                    Step(1, s => s with { Decision = s.Decision with { Verdict = Verdict.RequireApproval } }),
                    Step(2, s => s with { Decision = s.Decision with { Verdict = Verdict.RequireApproval } })
                )
                .GatedAt(2)
        ).Ready();
        play.Vote(approved: true);
        play.Policy = Data("approval");
        play.Succeed();
        play.Vote(approved: true);
        play.Succeed();
        play.State.ShouldBe(SessionState.Completed);
    }

    [Fact]
    public void C13_RollbackIsJudgedAgainToo()
    {
        var play = new SessionPlay(Plan(Step(1, WithRollback))).Ready();
        play.Policy = Data("deny");
        play.Fail();
        play.State.ShouldBe(SessionState.Paused);
        play.Last<RollbackCompleted>().Reason.ShouldBe(StepReason.PolicyDenied);
        play.Last<RollbackCompleted>().Detail.ShouldNotBeNull().ShouldContain("Echo has become dangerous.");
    }
}
