using Cavra.Actors.Domain.Sessions.Machine;
using Cavra.Actors.Sessions;
using static Cavra.Actors.Grains.Sessions.SessionGiven;

namespace Cavra.Actors.Grains.Sessions;

/// <summary>Tests steps whose local processes have ended, but whose remote work has an unknown outcome.</summary>
public class SessionUnknownTests
{
    [Theory]
    [InlineData(StepReason.Timeout)]
    [InlineData(StepReason.ConnectionLost)]
    internal void WorkMayGoOnElsewhere_NothingIsRunAgainOrTakenBack_UntilAHumanSays(StepReason reason)
    {
        var play = new SessionPlay(Steps(2, s => WithRollback(s) with { MaxRetries = 3, OnFailure = OnFailure.Continue })).Ready();
        var result = play.Result(StepOutcome.Unknown, null, reason) with { Detail = "the answer did not come", ExecutionMs = 5 };

        play.Tell(result).ShouldBeOfType<SessionDecision.Accepted>();

        play.State.ShouldBe(SessionState.Paused);
        play.It.Detail.ShouldNotBeNull().ShouldContain("roll it back");
        play.It.Steps[0].ShouldSatisfyAllConditions(
            s => s.Outcome.ShouldBe(StepOutcome.Unknown), s => s.Reason.ShouldBe(reason), s => s.Detail.ShouldBe("the answer did not come"));
        play.It.Placement.HasWorker.ShouldBeTrue("the worker is not lost");
        play.Names().ShouldNotContain("execution.rollback.started");
        play.Tell(result).ShouldBeOfType<SessionDecision.NoOp>("a repeated report is no other one");
        play.Ask(new GiveDirective(DirectiveKind.Rollback, "it was there") { Actor = Operator }).ShouldBeOfType<SessionDecision.Accepted>();
        play.End(StepOutcome.Succeeded, 0).State.ShouldBe(SessionState.Failed);
    }

    [Fact]
    public void RollbackWasAskedFor_TheStoppedStepMayGoOn_AHumanLooksFirst()
    {
        var play = new SessionPlay(Steps(1, WithRollback)).Ready();
        play.Ask(new RollBackSession(null, "no") { Actor = Operator });

        play.Tell(play.Result(StepOutcome.Unknown, null, StepReason.Cancelled) with { ExecutionMs = 5 });

        play.State.ShouldBe(SessionState.Paused);
        play.Names().ShouldNotContain("execution.rollback.started");
    }

    [Fact]
    public void RollbackMayGoOnElsewhere_IsNotCalledFailed()
    {
        var play = new SessionPlay(Steps(1, WithRollback)).Ready().Fail();

        play.Tell(play.Result(StepOutcome.Unknown, null, StepReason.Timeout) with { ExecutionMs = 5 });

        (play.State, play.It.Reason).ShouldBe((SessionState.Paused, SessionReason.RollbackFailed));
        play.It.Detail.ShouldNotBeNull().ShouldContain("unknown");
        play.It.Steps[0].State.ShouldBe(StepState.Failed);
    }
}
