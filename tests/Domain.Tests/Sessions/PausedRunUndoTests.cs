using Cavra.Actors.Domain.Sessions.Machine;
using Cavra.Actors.Domain.Sessions.Undo;
using Cavra.Actors.Sessions;
using static Cavra.Actors.Domain.Tests.Sessions.SessionTestData;

namespace Cavra.Actors.Domain.Tests.Sessions;

/// <summary>Tests when an undo may cancel a paused run.</summary>
public sealed class PausedRunUndoTests
{
    [Theory]
    [InlineData("saved", null)]
    [InlineData("written", "Roll it back instead")]
    [InlineData("saved until the end", "Roll it back instead")]
    [InlineData("cleanup", "cleanup")]
    [InlineData("lost worker", "may still be running")]
    public void PausedAfterAChange_OffersTheUndoOnlyIfCancellingLosesNothing(string situation, string? obstacle)
    {
        var change = Step(1, step => WithRollback(AsChange(step)));
        var rollback = change.Rollback! with { Automatic = situation != "written", LifetimeSeconds = situation == "saved until the end" ? 0 : 60 };
        var last = Step(3, step => step with { IsCleanup = situation == "cleanup" });
        var scenario = new SessionScenario(Plan(change with { Rollback = rollback }, Step(2), last)).AssignWorker().SucceedStep();
        scenario.ExecuteCommand(new PauseSession("check") { Actor = Operator });
        UndoableChangeFinder.GetExpiry(scenario.Current).ShouldBeNull();

        if (situation == "lost worker") scenario.ApplyInput(new SessionInput.WorkerDisconnected(WorkerA, scenario.Assignment, IsSilent: true));
        else scenario.SucceedStep();

        scenario.State.ShouldBe(SessionState.Paused);
        UndoableChangeFinder.GetExpiry(scenario.Current).ShouldBe(obstacle is null ? T0.AddSeconds(60) : null);
        if (obstacle is not null) PausedRunUndoRules.FindObstacle(scenario.Current).ShouldNotBeNull().ShouldContain(obstacle);
    }

    [Fact]
    public void Cancel_RunHasLeftThePause_IsRefused()
    {
        var scenario = new SessionScenario(Steps(1));
        scenario.ExecuteCommand(new PauseSession("first") { Actor = Operator });
        var cancel = new CancelSession("undo") { Actor = Operator, PauseEventId = scenario.Current.PausedSeq };
        scenario.EvaluateCommand(cancel).ShouldBeOfType<SessionDecision.Accepted>();

        scenario.ExecuteCommand(new GiveDirective(DirectiveKind.Resume, "continue") { Actor = Operator });
        scenario.EvaluateCommand(cancel).ShouldBeOfType<SessionDecision.Refused>();

        scenario.ExecuteCommand(new PauseSession("second") { Actor = Operator });
        scenario.EvaluateCommand(cancel).ShouldBeOfType<SessionDecision.Refused>();
    }
}
