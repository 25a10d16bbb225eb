using Cavra.Actors.Domain.Sessions.Machine;
using Cavra.Actors.Domain.Sessions.Views;
using Cavra.Actors.Sessions;
using static Cavra.Actors.Domain.Tests.Sessions.SessionTestData;

namespace Cavra.Actors.Domain.Tests.Sessions;

/// <summary>An answer applies only to the question that it was given for.</summary>
public class StaleAnswerTests
{
    [Fact]
    public void AnswerStep_StaleIdWhileRollbackQuestionOpen_IsRefused()
    {
        var scenario = new SessionScenario(Plan(AsManualWithManualRollback(Step(1)), WithRollback(Step(2))));
        var stale = CreateFailureAnswer(scenario);
        scenario.ExecuteCommand(stale with { CouldNot = null, Answer = "yes", Values = stale.Values.Add("host", "web-2") }).ShouldBeOfType<SessionDecision.Accepted>();
        scenario.AssignWorker().FailStep().SucceedStep();

        var refusal = scenario.EvaluateCommand(stale).ShouldBeOfType<SessionDecision.Refused>().Refusal;

        refusal.Code.ShouldBe("no_question");
        refusal.Detail.ShouldContain("(olga answered it)");
        refusal.Detail.ShouldContain("for the rollback of step 1");
        scenario.EvaluateCommand(CreateFailureAnswer(scenario)).ShouldBeOfType<SessionDecision.Accepted>();
    }

    [Fact]
    public void AnswerStep_StaleIdAfterRetry_IsRefused()
    {
        var scenario = new SessionScenario(Plan(AsManualStep(Step(1)) with { OnFailure = OnFailure.Pause }));
        var stale = CreateFailureAnswer(scenario);
        scenario.ExecuteCommand(stale);
        SessionViewBuilder.BuildSessionView(scenario.Current).QuestionId.ShouldBeNull();
        scenario.ExecuteCommand(new GiveDirective(DirectiveKind.Retry, "again") { Actor = Operator });

        scenario.EvaluateCommand(stale).ShouldBeOfType<SessionDecision.Refused>().Refusal.Code.ShouldBe("no_question");
        scenario.EvaluateCommand(stale with { QuestionId = null }).ShouldBeOfType<SessionDecision.Accepted>("clients that send no question id keep working");
    }

    [Fact]
    public void BuildOutboxRows_OpenQuestion_LinksToQuestionId()
    {
        var scenario = new SessionScenario(Plan(AsManualStep(Step(1))));

        var notification = SessionNotificationBuilder.BuildOutboxRows(null, scenario.Current, scenario.Events, []).ShouldHaveSingleItem();

        using var payload = JsonDocument.Parse(notification.PayloadJson);
        payload.RootElement.GetProperty("link").GetString().ShouldBe($"/executions/7?step=1&question={SessionViewBuilder.BuildSessionView(scenario.Current).QuestionId}");
    }

    private static AnswerStep CreateFailureAnswer(SessionScenario scenario) =>
        new()
        {
            Actor = Operator,
            StepNumber = 1,
            CouldNot = "no access",
            QuestionId =
            SessionViewBuilder.BuildSessionView(scenario.Current).QuestionId.ShouldNotBeNull()
        };
}
