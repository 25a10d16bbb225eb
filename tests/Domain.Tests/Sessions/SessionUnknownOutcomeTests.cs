using Cavra.Actors.Domain.Sessions.Machine;
using Cavra.Actors.Sessions;
using static Cavra.Actors.Domain.Tests.Sessions.SessionTestData;

namespace Cavra.Actors.Domain.Tests.Sessions;

/// <summary>Tests steps whose local processes have ended, but whose remote work has an unknown outcome.</summary>
public class SessionUnknownOutcomeTests
{
    [Theory]
    [InlineData(StepReason.Timeout)]
    [InlineData(StepReason.ConnectionLost)]
    internal void StepResult_UnknownOutcome_PausesWithoutRetryOrRollback(StepReason reason)
    {
        var scenario = new SessionScenario(Steps(2, s => WithRollback(s) with { MaxRetries = 3, OnFailure = OnFailure.Continue })).AssignWorker();
        var result = scenario.CreateResult(StepOutcome.Unknown, null, reason) with { Detail = "the answer did not come", ExecutionMs = 5 };

        scenario.ReportFrame(result).ShouldBeOfType<SessionDecision.Accepted>();

        scenario.State.ShouldBe(SessionState.Paused);
        scenario.Current.Detail.ShouldNotBeNull().ShouldContain("roll it back");
        scenario.Current.Steps[0].ShouldSatisfyAllConditions(
            s => s.Outcome.ShouldBe(StepOutcome.Unknown), s => s.Reason.ShouldBe(reason), s => s.Detail.ShouldBe("the answer did not come"));
        scenario.Current.Placement.HasWorker.ShouldBeTrue("the worker is not lost");
        scenario.GetEventTypes().ShouldNotContain("execution.rollback.started");
        scenario.ReportFrame(result).ShouldBeOfType<SessionDecision.NoOp>("a repeated report is no other one");
        scenario.ExecuteCommand(new GiveDirective(DirectiveKind.Rollback, "it was there") { Actor = Operator }).ShouldBeOfType<SessionDecision.Accepted>();
        scenario.FinishStep(StepOutcome.Succeeded, 0).State.ShouldBe(SessionState.Failed);
    }

    [Fact]
    public void RequestedRollback_StoppedStepOutcomeUnknown_PausesFirst()
    {
        var scenario = new SessionScenario(Steps(1, WithRollback)).AssignWorker();
        scenario.ExecuteCommand(new RollBackSession(null, "no") { Actor = Operator });

        scenario.ReportFrame(scenario.CreateResult(StepOutcome.Unknown, null, StepReason.Cancelled) with { ExecutionMs = 5 });

        scenario.State.ShouldBe(SessionState.Paused);
        scenario.GetEventTypes().ShouldNotContain("execution.rollback.started");
    }

    [Fact]
    public void RollbackResult_UnknownOutcome_PausesAndReportsUnknown()
    {
        var scenario = new SessionScenario(Steps(1, WithRollback)).AssignWorker().FailStep();

        scenario.ReportFrame(scenario.CreateResult(StepOutcome.Unknown, null, StepReason.Timeout) with { ExecutionMs = 5 });

        (scenario.State, scenario.Current.Reason).ShouldBe((SessionState.Paused, SessionReason.RollbackFailed));
        scenario.Current.Detail.ShouldNotBeNull().ShouldContain("unknown");
        scenario.Current.Steps[0].State.ShouldBe(StepState.Failed);
    }
}
