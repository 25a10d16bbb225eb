using Cavra.Actors.Domain.Sessions.Events;
using Cavra.Actors.Sessions;
using static Cavra.Actors.Domain.Tests.Sessions.SessionTestData;

namespace Cavra.Actors.Domain.Tests.Sessions;

public class ToleratedFailureTests
{
    private static readonly PlannedStep Tolerated = Step(1) with { OnFailure = OnFailure.Continue };

    [Fact]
    public void NextStep_RejectedAndRetried_IsTheOnlyOneRepeated() =>
        Retry(new SessionScenario(Plan(Tolerated, Step(2)).WithGatesAt(2)).AssignWorker().FailStep().CastVote(false)).ShouldBe([2]);

    [Fact]
    public void NextStep_DeniedAndRetried_IsTheOnlyOneRepeated()
    {
        var forbidden = Step(2) with { Command = new() { Argv = ["/bin/rm", "-rf", "/"] }, OnFailure = OnFailure.Pause };
        var scenario = new SessionScenario(Plan(Tolerated, forbidden)).AssignWorker();
        scenario.Policy = Policy.Rules.PolicyData.Default;

        scenario.FailStep().Current.Reason.ShouldBe(SessionReason.PolicyDenied);

        Retry(scenario).ShouldBe([2]);
    }

    private static IEnumerable<int> Retry(SessionScenario scenario)
    {
        scenario.ExecuteCommand(new GiveDirective(DirectiveKind.Retry, "again") { Actor = Operator });
        return scenario.Events.OfType<StepRetrying>().Select(e => e.Step!.Value);
    }
}
