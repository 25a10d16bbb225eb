using Cavra.Actors.Domain.Sessions.Events;
using Cavra.Actors.Domain.Sessions.Machine;
using Cavra.Actors.Sessions;
using static Cavra.Actors.Domain.Tests.Sessions.SessionTestData;

namespace Cavra.Actors.Domain.Tests.Sessions;

/// <summary>Tests manual steps, which a person answers instead of a worker running them.</summary>
public class SessionManualStepTests
{
    private static readonly AnswerStep YesAnswer = new()
    {
        Actor = Operator,
        StepNumber = 2,
        Answer = "yes",
        Notes = "looked twice",
        Values = ImmutableSortedDictionary<string, string>.Empty.Add("host", "web-2"),
    };

    [Fact]
    public void AnswerStep_ValidAnswer_StoresOutputsAndContinues()
    {
        var scenario = RunToManualStep();
        scenario.State.ShouldBe(SessionState.Paused);

        scenario.ExecuteCommand(YesAnswer).ShouldBeOfType<SessionDecision.Accepted>();

        scenario.State.ShouldBe(SessionState.Executing);
        var step = scenario.Current.Steps[1];
        (step.State, step.Outcome, step.Detail).ShouldBe((StepState.Succeeded, StepOutcome.Succeeded, "yes: looked twice"));
        step.AnsweredBy.ShouldBe(["olga"]);
        step.Outputs.ShouldBe([new("answer", "yes"), new("host", "web-2")]);
        scenario.SucceedStep().State.ShouldBe(SessionState.Completed);
    }

    [Fact]
    public void ManualStep_FirstInPlan_AsksBeforeRequestingWorker()
    {
        var scenario = new SessionScenario(Plan(AsManualStep(Step(1)), Step(2)));

        scenario.State.ShouldBe(SessionState.Paused);
        scenario.GetEventTypes().ShouldBe(["session.created", "session.paused"]);
        scenario.ExecuteCommand(YesAnswer with { StepNumber = 1 });
        (scenario.State, scenario.Current.Placement.Kind).ShouldBe((SessionState.Queued, PlacementKind.Seeking));
    }

    [Fact]
    public void AnswerStep_OnlyManualSteps_CompletesWithoutWorker()
    {
        var scenario = new SessionScenario(Plan(AsManualStep(Step(1)), AsManualStep(Step(2))));

        scenario.ExecuteCommand(YesAnswer with { StepNumber = 1 });
        scenario.ExecuteCommand(YesAnswer);

        scenario.State.ShouldBe(SessionState.Completed);
        scenario.GetEventTypes().ShouldNotContain("session.queued");
    }

    [Fact]
    public void AnswerStep_MarkedAsFailed_FailsStepWithReason()
    {
        var scenario = RunToManualStep();

        scenario.ExecuteCommand(new AnswerStep { Actor = Operator, StepNumber = 2, CouldNot = "no access" });

        var step = scenario.Current.Steps[1];
        (step.State, step.Outcome, step.Reason, step.Detail).ShouldBe(
            (StepState.Failed, StepOutcome.NotRun, StepReason.Rejected, "marked as failed: no access"));
    }

    [Theory]
    [InlineData("maybe", "web-2", "answer_invalid")]
    [InlineData(null, "web-2", "answer_invalid")]
    [InlineData("yes", "db-1", "answer_invalid")]
    public void AnswerStep_InvalidAnswer_IsRefusedAndQuestionStaysOpen(string? answer, string host, string code)
    {
        var scenario = RunToManualStep();

        scenario.ExecuteCommand(YesAnswer with { Answer = answer, Values = YesAnswer.Values.SetItem("host", host) })
            .ShouldBeOfType<SessionDecision.Refused>().Refusal.Code.ShouldBe(code);

        scenario.ExecuteCommand(YesAnswer with { StepNumber = 1 }).ShouldBeOfType<SessionDecision.Refused>().Refusal.Code.ShouldBe("no_question");
        scenario.ExecuteCommand(new GiveDirective(DirectiveKind.Resume, "go") { Actor = Operator }).ShouldBeOfType<SessionDecision.Refused>().Refusal.Code.ShouldBe("question_open");
        scenario.State.ShouldBe(SessionState.Paused);
    }

    [Fact]
    public void ManualStep_AfterFailedStep_OpensOnlyAfterResume()
    {
        var scenario = new SessionScenario(Plan(Step(1) with { OnFailure = OnFailure.Pause }, AsManualStep(Step(2)), Step(3)))
            .AssignWorker().FailStep();
        scenario.ExecuteCommand(YesAnswer).ShouldBeOfType<SessionDecision.Refused>().Refusal.Code.ShouldBe("no_question");

        scenario.ExecuteCommand(new GiveDirective(DirectiveKind.Resume, "it is known") { Actor = Operator }).ShouldBeOfType<SessionDecision.Accepted>();

        scenario.State.ShouldBe(SessionState.Paused);
        scenario.ExecuteCommand(YesAnswer).ShouldBeOfType<SessionDecision.Accepted>();
        scenario.SucceedStep().State.ShouldBe(SessionState.Completed);
    }

    [Fact]
    public void AnswerStep_ActorOutsideRequiredGroup_IsRefused()
    {
        var scenario = RunToManualStep(s => s with { Ask = s.Ask! with { By = "sre" } });

        scenario.ExecuteCommand(YesAnswer).ShouldBeOfType<SessionDecision.Refused>().Refusal.Code.ShouldBe("not_eligible");
        scenario.ExecuteCommand(YesAnswer with { Actor = Operator with { Roles = ["operator", "sre"] } }).ShouldBeOfType<SessionDecision.Accepted>();
    }

    [Fact]
    public void ManualStep_NotAnsweredInTime_FailsWithTimeout()
    {
        var scenario = RunToManualStep(s => s with { Ask = s.Ask! with { TimeoutSeconds = 1800 } });

        scenario.AdvanceTime(TimeSpan.FromMinutes(29)).ShouldBeOfType<SessionDecision.NoOp>();
        DeadlineRules.GetNextDeadline(scenario.Current)!.Value.At.ShouldBe(
            scenario.GetLastEvent<SessionPaused>().OccurredAt + TimeSpan.FromMinutes(30));
        scenario.AdvanceTime(TimeSpan.FromMinutes(1)).ShouldBeOfType<SessionDecision.Accepted>();

        var step = scenario.Current.Steps[1];
        (step.State, step.Outcome, step.Reason).ShouldBe((StepState.Failed, StepOutcome.NotRun, StepReason.Timeout));
        scenario.ExecuteCommand(YesAnswer).ShouldBeOfType<SessionDecision.Refused>();
    }

    [Fact]
    public void DecideStep_VoterSuppliedValue_IsRefusedAsSelfApproval()
    {
        var dependentStep = Step(3) with
        {
            Command = new() { Argv = ["ping", "steps.up.host"] },
            Template = new() { Command = new() { Argv = ["ping", "{{steps.up.host}}"] }, Needs = ["steps.up.host"] },
        };
        var scenario = new SessionScenario(Plan(Step(1), AsManualStep(Step(2)), dependentStep).WithGatesAt(3)).AssignWorker().SucceedStep();
        scenario.ExecuteCommand(YesAnswer);
        scenario.State.ShouldBe(SessionState.WaitingForApproval);
        scenario.Current.Plan.Steps[2].Command.Argv.ShouldBe(["ping", "web-2"]);

        var vote = new DecideStep { Actor = Operator, StepNumber = 3, Approved = true };
        scenario.ExecuteCommand(vote).ShouldBeOfType<SessionDecision.Refused>().Refusal.Code.ShouldBe("self_approval");
        scenario.ExecuteCommand(vote with { Actor = Operator with { Subject = "anna" } }).ShouldBeOfType<SessionDecision.ForwardVote>();
    }

    [Fact]
    public void ManualRollbackStep_Answered_ContinuesRollback()
    {
        var scenario = RunToManualRollback();

        (scenario.State, scenario.Current.Reason, scenario.Current.Steps[1].RollbackState)
            .ShouldBe((SessionState.Paused, SessionReason.StepFailed, StepState.Pending));
        scenario.Current.Detail.ShouldMention("rollback of step 2 ... answer");
        scenario.ExecuteCommand(new AnswerStep { Actor = Operator, StepNumber = 2, Notes = "at the panel" }).ShouldBeOfType<SessionDecision.Accepted>();

        (scenario.State, scenario.Current.Steps[1].State).ShouldBe((SessionState.Rollback, StepState.RolledBack));
        scenario.GetLastEvent<RollbackCompleted>().ShouldSatisfyAllConditions(
            e => e.CausedBy.ShouldBe("olga"),
            e => e.Detail.ShouldBe("done: at the panel"));
        scenario.SucceedStep();
        (scenario.State, scenario.Current.Reason).ShouldBe((SessionState.Failed, SessionReason.RolledBack));
        scenario.Current.Detail.ShouldMention("rolled back steps 1, 2; ... step 3 remain");
    }

    [Fact]
    public void ManualRollbackStep_MarkedAsFailed_PausesAndCanBeRetried()
    {
        var scenario = RunToManualRollback();

        scenario.ExecuteCommand(new AnswerStep { Actor = Operator, StepNumber = 2, CouldNot = "the valve is stuck" });

        (scenario.State, scenario.Current.Reason, scenario.Current.Steps[1].State)
            .ShouldBe((SessionState.Paused, SessionReason.RollbackFailed, StepState.Succeeded));
        scenario.Current.Detail.ShouldMention("step 2 ... not rolled back ... the valve is stuck");
        scenario.ExecuteCommand(new GiveDirective(DirectiveKind.Rollback, "it moves again") { Actor = Operator }).ShouldBeOfType<SessionDecision.Accepted>();
        scenario.ExecuteCommand(new AnswerStep { Actor = Operator, StepNumber = 2 }).ShouldBeOfType<SessionDecision.Accepted>();
        scenario.Current.Steps[1].State.ShouldBe(StepState.RolledBack);
    }

    [Theory]
    [InlineData(DirectiveKind.Resume)]
    [InlineData(DirectiveKind.Retry)]
    [InlineData(DirectiveKind.Rollback)]
    public void ManualRollbackStep_QuestionOpen_RefusesDirectivesExceptCancel(DirectiveKind directive)
    {
        var scenario = RunToManualRollback();

        scenario.ExecuteCommand(new GiveDirective(directive, "go") { Actor = Operator }).ShouldBeOfType<SessionDecision.Refused>().Refusal.Code.ShouldBe("question_open");
        scenario.ExecuteCommand(new RollBackSession(null, "go") { Actor = Operator }).ShouldBeOfType<SessionDecision.Refused>().Refusal.Code.ShouldBe("question_open");
        scenario.ExecuteCommand(new CancelSession("leave it") { Actor = Operator }).ShouldBeOfType<SessionDecision.Accepted>();
    }

    [Fact]
    public void ManualRollbackStep_NotAnsweredInTime_FailsRollback()
    {
        var scenario = RunToManualRollback(a => a with { TimeoutSeconds = 600 });

        scenario.AdvanceTime(TimeSpan.FromMinutes(10)).ShouldBeOfType<SessionDecision.Accepted>();

        (scenario.State, scenario.Current.Reason).ShouldBe((SessionState.Paused, SessionReason.RollbackFailed));
        scenario.GetLastEvent<RollbackCompleted>().Reason.ShouldBe(StepReason.Timeout);
    }

    [Fact]
    public void Rollback_OnlyManualSteps_NeedsNoWorker()
    {
        var scenario = new SessionScenario(Plan(AsManualWithManualRollback(Step(1)), AsManualStep(Step(2))));
        scenario.ExecuteCommand(YesAnswer with { StepNumber = 1 });

        scenario.ExecuteCommand(new RollBackSession(null, "the wrong house") { Actor = Operator });
        scenario.ExecuteCommand(new AnswerStep { Actor = Operator, StepNumber = 1 }).ShouldBeOfType<SessionDecision.Accepted>();

        (scenario.State, scenario.Current.Reason).ShouldBe((SessionState.Failed, SessionReason.RolledBack));
        scenario.GetEventTypes().ShouldNotContain("session.queued");
    }

    /// <summary>Creates a session in which step 3 has failed, and a person must roll back step 2 before step 1 is rolled back.</summary>
    private static SessionScenario RunToManualRollback(Func<StepQuestion, StepQuestion>? change = null)
    {
        var manual = AsManualWithManualRollback(Step(2));
        manual = manual with { Rollback = manual.Rollback! with { Ask = (change ?? (a => a))(manual.Rollback.Ask!) } };
        var scenario = new SessionScenario(Plan(WithRollback(Step(1)), manual, Step(3) with { OnFailure = OnFailure.Rollback })).AssignWorker()
            .SucceedStep();
        scenario.ExecuteCommand(YesAnswer);
        return scenario.FailStep();
    }

    private static SessionScenario RunToManualStep(Func<PlannedStep, PlannedStep>? change = null) =>
        new SessionScenario(Plan(Step(1), (change ?? (s => s))(AsManualStep(Step(2))), Step(3))).AssignWorker().SucceedStep();
}
