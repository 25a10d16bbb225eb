using Cavra.Actors.Domain.Sessions.Machine;
using Cavra.Actors.Sessions;
using static Cavra.Actors.Domain.Tests.Sessions.SessionTestData;

namespace Cavra.Actors.Domain.Tests.Sessions;

/// <summary>A run has made its change, and follows a log before one more read.</summary>
public sealed class FollowTests
{
    private readonly SessionScenario _run = new SessionScenario(
        Plan(Step(1, WithRollback), Step(2) with { IsFollow = true, IsProvenReadOnly = true }, Step(3))).AssignWorker().SucceedStep();

    [Fact]
    public void Cancel_CompletesTheRun()
    {
        _run.ExecuteCommand(new CancelSession("seen enough") { Actor = Operator, OnlyBeforeChanges = true });

        _run.State.ShouldBe(SessionState.Completed);
        _run.ReplayHistory().Steps.Select(step => step.State).ShouldBe([StepState.Succeeded, StepState.Succeeded, StepState.Skipped]);
    }

    [Theory]
    [InlineData(StepOutcome.Failed, StepReason.Timeout, StepState.Succeeded)]
    [InlineData(StepOutcome.Unknown, StepReason.Timeout, StepState.Succeeded)]
    [InlineData(StepOutcome.Unknown, StepReason.ConnectionLost, StepState.Succeeded)]
    [InlineData(StepOutcome.Failed, StepReason.ExitCode, StepState.Failed)]
    public void End_KeepsTheChange(StepOutcome outcome, StepReason reason, StepState state)
    {
        _run.ReportFrame(_run.CreateResult(outcome, exitCode: 1, reason));

        _run.Current.Steps.Take(2).Select(step => step.State).ShouldBe([StepState.Succeeded, state]);
        _run.Current.Rollback.ShouldBeNull();
    }

    [Fact]
    public void Rollback_IsRefused_BecauseTheLocksAreGone()
    {
        _run.ExecuteCommand(new RollBackSession(null, "too late") { Actor = Operator }).ShouldBeOfType<SessionDecision.Refused>();

        SessionTargetRules.CanReleaseAllLocks(_run.Current).ShouldBeTrue();
    }
}
