using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Sessions;
using static Cavra.Actors.Domain.Tests.Sessions.SessionTestData;

namespace Cavra.Actors.Domain.Tests.Sessions;

/// <summary>Tests that a run never attributes changes to a step that only reads.</summary>
public class ReadOnlyStepMessageTests
{
    [Theory]
    [InlineData("grep", "rolled back step 1")]
    [InlineData("test", "rolled back step 1")]
    [InlineData("touch", "rolled back step 1; changes made by steps 2, 3 remain")]
    public void Rollback_OtherStepsRan_NamesOnlyThoseThatChange(string program, string expected)
    {
        var plan = Plan(WithRollback(Running(1, "touch")), Running(2, program), Running(3, program) with { OnFailure = OnFailure.Rollback });

        var scenario = Start(plan).SucceedStep().SucceedStep().FailStep().SucceedStep();

        scenario.Current.Detail.ShouldBe(expected);
    }

    [Theory]
    [InlineData("grep", false, SessionState.Paused, "only reads")]
    [InlineData("touch", false, SessionState.Paused, "check its effects")]
    [InlineData("grep", true, SessionState.Failed, "it only reads")]
    [InlineData("touch", true, SessionState.Paused, "check its effects")]
    public void StepResult_UnknownOutcome_AsksForAReviewOnlyOfChanges(string program, bool isScheduled, SessionState state, string detail)
    {
        var scenario = Start(Plan(Running(1, program)), isScheduled);

        scenario.ReportFrame(scenario.CreateResult(StepOutcome.Unknown, null, StepReason.Timeout));

        scenario.State.ShouldBe(state);
        scenario.Current.Detail.ShouldNotBeNull().ShouldContain(detail);
    }

    [Fact]
    public void StepResult_UnknownOutcomeOfPreview_AsksForNoReview()
    {
        var change = Running(2, "touch") with { Preview = new(new() { Argv = ["terraform", "plan"] }, [], "{{steps.look.effect}}") };
        var scenario = Start(Plan(Running(1, "terraform") with { StepId = "look" }, change));

        scenario.ReportFrame(scenario.CreateResult(StepOutcome.Unknown, null, StepReason.Timeout));

        scenario.Current.Detail.ShouldNotBeNull().ShouldContain("it only reads");
    }

    [Fact]
    public void StepResult_UnknownOutcomeOfScheduledReadAfterAChange_Pauses()
    {
        var scenario = Start(Plan(Running(1, "touch"), Running(2, "grep")), isScheduled: true).SucceedStep();

        scenario.ReportFrame(scenario.CreateResult(StepOutcome.Unknown, null, StepReason.Timeout));

        scenario.State.ShouldBe(SessionState.Paused);
    }

    private static PlannedStep Running(int number, string program) => Step(number) with
    {
        Command = new() { Argv = [program, "pool_size", "app.conf"] },
        Decision = Allowed with { Revision = PolicyData.Default.Revision },
    };

    private static SessionScenario Start(SessionPlan plan, bool isScheduled = false)
    {
        var scenario = new SessionScenario(plan, create: false) { Policy = PolicyData.Default };
        scenario.ExecuteCommand(
            new CreateSession { Actor = Operator, TicketId = "INC-1", Plan = plan, Origin = isScheduled ? new(SessionSource.Schedule, "nightly") : null });
        return scenario.AssignWorker();
    }
}
