using Cavra.Actors.Domain.Sessions.Events;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Sessions;
using static Cavra.Actors.Grains.Sessions.SessionGiven;

namespace Cavra.Actors.Grains.Sessions;

/// <summary>Tests a change freeze that takes effect after the session has started, since approval can take hours.</summary>
public class SessionWindowTests
{
    private static readonly PolicyData Data = PolicyData.Load(
        """
        version: 1
        trusted_folders: [/bin]
        shell_builtins: [echo]
        allow: []
        rules: []
        requirements:
          - {id: evening, when: now.hour >= 15, deny: No changes in the evening}
          - {id: agents, when: requester.kind == "agent", deny: Agents change nothing}
        """,
        out _)!;

    [Fact]
    public void ApprovedAfterTheWindowClosed_NothingBegins_AndPeopleReadWhen()
    {
        var play = Play(Step(1, s => s with { Critical = true }));
        play.State.ShouldBe(SessionState.WaitingForApproval);

        play.Now = T0.AddHours(2);
        play.Vote(approved: true);

        play.State.ShouldBe(SessionState.Failed);
        play.Events.OfType<StepStarted>().ShouldBeEmpty();
        play.Last<StepFailed>().Detail.ShouldNotBeNull().ShouldMatch(
            "^No changes in the evening .*Allowed again from Sun 2025-11-09 00:00:00.*Start the run again at a time when policy allows the change");
    }

    [Fact]
    public void ClockWasSetForward_TheTimeOfDayDecides()
    {
        var play = Play(Step(1, s => s with { Critical = true }));

        play.Wall = T0.AddHours(2);
        play.Vote(approved: true);

        play.State.ShouldBe(SessionState.Failed);
    }

    [Fact]
    public void WindowClosesAfterTheFirstChange_TheRestAndTheWayBackAreNotStopped()
    {
        var play = Play(Step(1, WithRollback), Step(2, s => s with { OnFailure = OnFailure.Rollback }));
        play.Vote(approved: true);
        play.Now = T0.AddHours(2);

        play.Succeed();
        play.Fail();

        play.Last<StepStarted>().Step.ShouldBe(2);
        play.State.ShouldBe(SessionState.Rollback);
    }

    private static SessionPlay Play(params PlannedStep[] steps)
    {
        var play = new SessionPlay(Plan(steps).GatedAt(1), create: false) { Policy = Data };
        play.Ask(new CreateSession
        {
            Actor = Operator,
            TicketId = "INC-1",
            Plan = Plan(steps).GatedAt(1),
            Facts = new() { Requester = SessionSource.Person, Groups = ["operator"], HostCount = 0, BlastRadius = BlastRadius.Low, Hosts = [] },
        });
        return play.Ready();
    }
}
