using Cavra.Actors.Domain.Sessions.Machine;
using Cavra.Actors.Domain.Sessions.Views;
using Cavra.Actors.Sessions;
using static Cavra.Actors.Grains.Sessions.SessionGiven;

namespace Cavra.Actors.Grains.Sessions;

/// <summary>An answer applies only to the question that it was given for.</summary>
public class StaleAnswerTests
{
    [Fact]
    public void Answer_MeetsTheRollbackQuestionOfTheSameStep_IsRefused()
    {
        var play = new SessionPlay(Plan(ManualBothWays(Step(1)), WithRollback(Step(2))));
        var stale = CouldNot(play);
        play.Ask(stale with { CouldNot = null, Answer = "yes", Values = stale.Values.Add("host", "web-2") }).ShouldBeOfType<SessionDecision.Accepted>();
        play.Ready().Fail().Succeed();

        var refusal = play.Try(stale).ShouldBeOfType<SessionDecision.Refused>().Refusal;

        refusal.Code.ShouldBe("no_question");
        refusal.Detail.ShouldContain("(olga answered it)");
        refusal.Detail.ShouldContain("for the rollback of step 1");
        play.Try(CouldNot(play)).ShouldBeOfType<SessionDecision.Accepted>();
    }

    [Fact]
    public void Answer_MeetsTheSameQuestionAfterARetry_IsRefused()
    {
        var play = new SessionPlay(Plan(Manual(Step(1)) with { OnFailure = OnFailure.Pause }));
        var stale = CouldNot(play);
        play.Ask(stale);
        SessionViewBuilder.BuildSessionView(play.It).QuestionId.ShouldBeNull();
        play.Ask(new GiveDirective(DirectiveKind.Retry, "again") { Actor = Operator });

        play.Try(stale).ShouldBeOfType<SessionDecision.Refused>().Refusal.Code.ShouldBe("no_question");
        play.Try(stale with { QuestionId = null }).ShouldBeOfType<SessionDecision.Accepted>("clients that send no question id keep working");
    }

    [Fact]
    public void Notification_OfAQuestion_LinksToThatQuestion()
    {
        var play = new SessionPlay(Plan(Manual(Step(1))));

        var notice = SessionAuditAndOutboxBuilder.BuildOutboxRows(play.It, 1, play.Events, []).ShouldHaveSingleItem();

        using var payload = JsonDocument.Parse(notice.PayloadJson);
        payload.RootElement.GetProperty("link").GetString().ShouldBe($"/executions/7?step=1&question={SessionViewBuilder.BuildSessionView(play.It).QuestionId}");
    }

    private static AnswerStep CouldNot(SessionPlay play) =>
        new()
        {
            Actor = Operator,
            StepNumber = 1,
            CouldNot = "no access",
            QuestionId =
            SessionViewBuilder.BuildSessionView(play.It).QuestionId.ShouldNotBeNull()
        };
}
