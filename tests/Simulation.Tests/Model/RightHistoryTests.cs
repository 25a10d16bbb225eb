namespace Cavra.Actors.Simulation.Model;

/// <summary>
/// The model must accept the histories that the contract describes. Otherwise, the violations that it reports would be meaningless.
/// </summary>
public class RightHistoryTests
{
    [Fact]
    public void OneStep_Completes() => new Story(Story.Steps(1)).Running().Answered(null)
        .Tell("result", "asg-1-1/1/1", "good 0").StepStarted().StepCompleted().Moved("session.completed", "executing", "completed").Commit()
        .Objections.ShouldBeEmpty();

    [Fact]
    public void AGate_IsApproved_ByAnother() => new Story(Story.Gated(1)).Waiting()
        .Stored(new Story(Story.Gated(1)).Task()).Ask("vote", "anna", c => c with { Step = 1, Approved = true })
        .Stored(new Story(Story.Gated(1)).Task("approved", Story.For("anna"))).Answered(null)
        .Event("approval.notified", new { approval_id = "appr-1-1", step_numbers = new[] { 1 }, digest = "g1.1" }, 1)
        .VoteEvent("anna").ResolvedEvent("anna").Decided(1, "executing", approvals: ["appr-1-1"]).Commit()
        .Objections.ShouldBeEmpty();

    [Fact]
    public void AFailure_IsRolledBack_LastFirst_AndFails()
    {
        var story = new Story(Story.Undoable(2))
            .Running()
            .Tell("result", "asg-1-1/1/1", "good 0")
            .StepStarted()
            .StepCompleted()
            .Decided(2, "executing")
            .Commit()
            .Tell("result", "asg-1-1/2/1", "bad 1")
            .StepStarted(2)
            .StepFailed(2)
            .Undoing(2, [2, 1])
            .Commit()
            .Tell("result", "asg-1-1/2/1/rollback", "good 0")
            .Undone(2)
            .Undoing(1, [1], from: null)
            .Commit()
            .Tell("result", "asg-1-1/1/1/rollback", "good 0")
            .Undone(1)
            .Moved("session.failed", "rollback", "failed", "rolled_back")
            .Commit();

        story.Objections.ShouldBeEmpty();
    }

    [Fact]
    public void Cancel_WhileAStepRuns_EndsBoth() => new Story(Story.Steps(1)).Running().Answered(null).Ask("cancel")
        .Event("execution.step.failed", new { attempt = 1, outcome = "unknown", reason = "cancelled" }, 1, "olga")
        .Moved("session.cancelled", "executing", "cancelled", "cancelled_by_operator", actor: "olga", detail: "why").Commit().Answered(null)
        .Ask("cancel").Answered("already_ended").Ask("vote", "anna", c => c with { Step = 1 }).Answered("not_awaiting_approval")
        .Objections.ShouldBeEmpty();
}
