using Cavra.Actors.Domain.Sessions.Events;
using Cavra.Actors.Domain.Sessions.Machine;
using Cavra.Actors.Sessions;
using static Cavra.Actors.Grains.Sessions.SessionGiven;

namespace Cavra.Actors.Grains.Sessions;

/// <summary>Tests manual steps, which a person answers instead of a worker running them.</summary>
public class SessionQuestionTests
{
    private static readonly AnswerStep Yes = new()
    {
        Actor = Operator,
        StepNumber = 2,
        Answer = "yes",
        Notes = "looked twice",
        Values = ImmutableSortedDictionary<string, string>.Empty.Add("host", "web-2"),
    };

    [Fact]
    public void Answer_OfAQuestion_HandsOnItsValuesAndTheRunGoesOn()
    {
        var play = Asking();
        play.State.ShouldBe(SessionState.Paused);

        play.Ask(Yes).ShouldBeOfType<SessionDecision.Accepted>();

        play.State.ShouldBe(SessionState.Executing);
        var step = play.It.Steps[1];
        (step.State, step.Outcome, step.Detail).ShouldBe((StepState.Succeeded, StepOutcome.Succeeded, "yes: looked twice"));
        step.AnsweredBy.ShouldBe(["olga"]);
        step.Outputs.ShouldBe([new("answer", "yes"), new("host", "web-2")]);
        play.Succeed().State.ShouldBe(SessionState.Completed);
    }

    [Fact]
    public void Question_AtTheStart_AsksBeforeAWorkerIsSought()
    {
        var play = new SessionPlay(Plan(Manual(Step(1)), Step(2)));

        play.State.ShouldBe(SessionState.Paused);
        play.Names().ShouldBe(["session.created", "session.paused"]);
        play.Ask(Yes with { StepNumber = 1 });
        (play.State, play.It.Placement.Kind).ShouldBe((SessionState.Queued, PlacementKind.Seeking));
    }

    [Fact]
    public void QuestionsOnly_Answered_CompleteWithoutAWorker()
    {
        var play = new SessionPlay(Plan(Manual(Step(1)), Manual(Step(2))));

        play.Ask(Yes with { StepNumber = 1 });
        play.Ask(Yes);

        play.State.ShouldBe(SessionState.Completed);
        play.Names().ShouldNotContain("session.queued");
    }

    [Fact]
    public void CouldNot_Answered_FailsTheStepWithTheReason()
    {
        var play = Asking();

        play.Ask(new AnswerStep { Actor = Operator, StepNumber = 2, CouldNot = "no access" });

        var step = play.It.Steps[1];
        (step.State, step.Outcome, step.Reason, step.Detail).ShouldBe(
            (StepState.Failed, StepOutcome.NotRun, StepReason.Rejected, "marked as failed: no access"));
    }

    [Theory]
    [InlineData("maybe", "web-2", "answer_invalid")]
    [InlineData(null, "web-2", "answer_invalid")]
    [InlineData("yes", "db-1", "answer_invalid")]
    public void WrongAnswer_Refused_AndTheQuestionStaysOpen(string? answer, string host, string code)
    {
        var play = Asking();

        play.Ask(Yes with { Answer = answer, Values = Yes.Values.SetItem("host", host) })
            .ShouldBeOfType<SessionDecision.Refused>().Refusal.Code.ShouldBe(code);

        play.Ask(Yes with { StepNumber = 1 }).ShouldBeOfType<SessionDecision.Refused>().Refusal.Code.ShouldBe("no_question");
        play.Ask(new GiveDirective(DirectiveKind.Resume, "go") { Actor = Operator }).ShouldBeOfType<SessionDecision.Refused>().Refusal.Code.ShouldBe("question_open");
        play.State.ShouldBe(SessionState.Paused);
    }

    [Fact]
    public void QuestionAfterAFailedStep_IsOpenOnceTheRunGoesOnWithoutThatStep()
    {
        var play = new SessionPlay(Plan(Step(1) with { OnFailure = OnFailure.Pause }, Manual(Step(2)), Step(3))).Ready().Fail();
        play.Ask(Yes).ShouldBeOfType<SessionDecision.Refused>().Refusal.Code.ShouldBe("no_question");

        play.Ask(new GiveDirective(DirectiveKind.Resume, "it is known") { Actor = Operator }).ShouldBeOfType<SessionDecision.Accepted>();

        play.State.ShouldBe(SessionState.Paused);
        play.Ask(Yes).ShouldBeOfType<SessionDecision.Accepted>();
        play.Succeed().State.ShouldBe(SessionState.Completed);
    }

    [Fact]
    public void Question_OfAGroup_TakesNoAnswerOfOthers()
    {
        var play = Asking(s => s with { Ask = s.Ask! with { By = "sre" } });

        play.Ask(Yes).ShouldBeOfType<SessionDecision.Refused>().Refusal.Code.ShouldBe("not_eligible");
        play.Ask(Yes with { Actor = Operator with { Roles = ["operator", "sre"] } }).ShouldBeOfType<SessionDecision.Accepted>();
    }

    [Fact]
    public void Question_ThatNobodyAnswersInTime_CountsAsCouldNot()
    {
        var play = Asking(s => s with { Ask = s.Ask! with { TimeoutSeconds = 1800 } });

        play.TimePasses(TimeSpan.FromMinutes(29)).ShouldBeOfType<SessionDecision.NoOp>();
        SessionMachine.GetNextDeadline(play.It)!.Value.At.ShouldBe(play.Last<SessionPaused>().OccurredAt + TimeSpan.FromMinutes(30));
        play.TimePasses(TimeSpan.FromMinutes(1)).ShouldBeOfType<SessionDecision.Accepted>();

        var step = play.It.Steps[1];
        (step.State, step.Outcome, step.Reason).ShouldBe((StepState.Failed, StepOutcome.NotRun, StepReason.Timeout));
        play.Ask(Yes).ShouldBeOfType<SessionDecision.Refused>();
    }

    [Fact]
    public void WhoGaveAValue_DoesNotApproveTheCommandThatHasIt()
    {
        var use = Step(3) with
        {
            Command = new() { Argv = ["ping", "steps.up.host"] },
            Template = new() { Command = new() { Argv = ["ping", "{{steps.up.host}}"] }, Needs = ["steps.up.host"] },
        };
        var play = new SessionPlay(Plan(Step(1), Manual(Step(2)), use).GatedAt(3)).Ready().Succeed();
        play.Ask(Yes);
        play.State.ShouldBe(SessionState.WaitingForApproval);
        play.It.Plan.Steps[2].Command.Argv.ShouldBe(["ping", "web-2"]);

        var vote = new DecideStep { Actor = Operator, StepNumber = 3, Approved = true };
        play.Ask(vote).ShouldBeOfType<SessionDecision.Refused>().Refusal.Code.ShouldBe("self_approval");
        play.Ask(vote with { Actor = Operator with { Subject = "anna" } }).ShouldBeOfType<SessionDecision.ForwardVote>();
    }

    [Fact]
    public void StepAfterIt_Fails_APersonIsAskedToTakeItBack_ThenTheRestIsRolledBack()
    {
        var play = AskingBack();

        (play.State, play.It.Reason, play.It.Steps[1].RollbackState).ShouldBe((SessionState.Paused, SessionReason.StepFailed, StepState.Pending));
        play.It.Detail.ShouldBe("the rollback of step 2 (step 2) needs an answer");
        play.Ask(new AnswerStep { Actor = Operator, StepNumber = 2, Notes = "at the panel" }).ShouldBeOfType<SessionDecision.Accepted>();

        (play.State, play.It.Steps[1].State).ShouldBe((SessionState.Rollback, StepState.RolledBack));
        play.Last<RollbackCompleted>().ShouldSatisfyAllConditions(
            e => e.CausedBy.ShouldBe("olga"),
            e => e.Detail.ShouldBe("done: at the panel"));
        play.Succeed();
        (play.State, play.It.Reason).ShouldBe((SessionState.Failed, SessionReason.RolledBack));
        play.It.Detail.ShouldBe("rolled back steps 1, 2; changes made by step 3 remain");
    }

    [Fact]
    public void TakingBack_CouldNotBeDone_PausesWithTheReason_AndIsAskedAgain()
    {
        var play = AskingBack();

        play.Ask(new AnswerStep { Actor = Operator, StepNumber = 2, CouldNot = "the valve is stuck" });

        (play.State, play.It.Reason, play.It.Steps[1].State).ShouldBe((SessionState.Paused, SessionReason.RollbackFailed, StepState.Succeeded));
        play.It.Detail.ShouldBe("step 2 was not rolled back: marked as failed: the valve is stuck");
        play.Ask(new GiveDirective(DirectiveKind.Rollback, "it moves again") { Actor = Operator }).ShouldBeOfType<SessionDecision.Accepted>();
        play.Ask(new AnswerStep { Actor = Operator, StepNumber = 2 }).ShouldBeOfType<SessionDecision.Accepted>();
        play.It.Steps[1].State.ShouldBe(StepState.RolledBack);
    }

    [Theory]
    [InlineData(DirectiveKind.Resume)]
    [InlineData(DirectiveKind.Retry)]
    [InlineData(DirectiveKind.Rollback)]
    public void TakingBack_IsAsked_NothingElseGoesOnBefore(DirectiveKind directive)
    {
        var play = AskingBack();

        play.Ask(new GiveDirective(directive, "go") { Actor = Operator }).ShouldBeOfType<SessionDecision.Refused>().Refusal.Code.ShouldBe("question_open");
        play.Ask(new RollBackSession(null, "go") { Actor = Operator }).ShouldBeOfType<SessionDecision.Refused>().Refusal.Code.ShouldBe("question_open");
        play.Ask(new CancelSession("leave it") { Actor = Operator }).ShouldBeOfType<SessionDecision.Accepted>();
    }

    [Fact]
    public void TakingBack_NobodyAnswersInTime_CountsAsCouldNot()
    {
        var play = AskingBack(a => a with { TimeoutSeconds = 600 });

        play.TimePasses(TimeSpan.FromMinutes(10)).ShouldBeOfType<SessionDecision.Accepted>();

        (play.State, play.It.Reason).ShouldBe((SessionState.Paused, SessionReason.RollbackFailed));
        play.Last<RollbackCompleted>().Reason.ShouldBe(StepReason.Timeout);
    }

    [Fact]
    public void TakingBack_OnlyWhatPeopleDid_NeedsNoWorker()
    {
        var play = new SessionPlay(Plan(ManualBothWays(Step(1)), Manual(Step(2))));
        play.Ask(Yes with { StepNumber = 1 });

        play.Ask(new RollBackSession(null, "the wrong house") { Actor = Operator });
        play.Ask(new AnswerStep { Actor = Operator, StepNumber = 1 }).ShouldBeOfType<SessionDecision.Accepted>();

        (play.State, play.It.Reason).ShouldBe((SessionState.Failed, SessionReason.RolledBack));
        play.Names().ShouldNotContain("session.queued");
    }

    /// <summary>Creates a session in which step 3 has failed, and a person must roll back step 2 before step 1 is rolled back.</summary>
    private static SessionPlay AskingBack(Func<StepQuestion, StepQuestion>? change = null)
    {
        var manual = ManualBothWays(Step(2));
        manual = manual with { Rollback = manual.Rollback! with { Ask = (change ?? (a => a))(manual.Rollback.Ask!) } };
        var play = new SessionPlay(Plan(WithRollback(Step(1)), manual, Step(3) with { OnFailure = OnFailure.Rollback })).Ready().Succeed();
        play.Ask(Yes);
        return play.Fail();
    }

    private static SessionPlay Asking(Func<PlannedStep, PlannedStep>? change = null) =>
        new SessionPlay(Plan(Step(1), (change ?? (s => s))(Manual(Step(2))), Step(3))).Ready().Succeed();
}
