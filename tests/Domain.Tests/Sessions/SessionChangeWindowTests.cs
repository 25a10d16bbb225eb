using Cavra.Actors.Domain.Sessions.Events;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Sessions;
using static Cavra.Actors.Domain.Tests.Sessions.SessionTestData;

namespace Cavra.Actors.Domain.Tests.Sessions;

/// <summary>Tests a change freeze that takes effect after the session has started, since approval can take hours.</summary>
public class SessionChangeWindowTests
{
    private static readonly PolicyData EveningFreezePolicy = PolicyData.Load(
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
    public void ChangeWindow_ClosedBeforeApproval_FailsAndNamesNextWindow()
    {
        var scenario = CreateGatedScenario(Step(1, s => s with { Critical = true }));
        scenario.State.ShouldBe(SessionState.WaitingForApproval);

        scenario.Now = T0.AddHours(2);
        scenario.CastVote(approved: true);

        scenario.State.ShouldBe(SessionState.Failed);
        scenario.Events.OfType<StepStarted>().ShouldBeEmpty();
        scenario.GetLastEvent<StepFailed>().Detail.ShouldNotBeNull().ShouldMatch(
            "^No changes in the evening .*Allowed again from Sun 2025-11-09 00:00:00.*Try again when the policy allows it");
    }

    [Fact]
    public void ChangeWindow_WallClockSetForward_UsesWallClock()
    {
        var scenario = CreateGatedScenario(Step(1, s => s with { Critical = true }));

        scenario.WallClockTime = T0.AddHours(2);
        scenario.CastVote(approved: true);

        scenario.State.ShouldBe(SessionState.Failed);
    }

    [Fact]
    public void ChangeWindow_ClosesAfterFirstChange_AllowsLaterStepsAndRollback()
    {
        var scenario = CreateGatedScenario(Step(1, WithRollback), Step(2, s => s with { OnFailure = OnFailure.Rollback }));
        scenario.CastVote(approved: true);
        scenario.Now = T0.AddHours(2);

        scenario.SucceedStep();
        scenario.FailStep();

        scenario.GetLastEvent<StepStarted>().Step.ShouldBe(2);
        scenario.State.ShouldBe(SessionState.Rollback);
    }

    private static SessionScenario CreateGatedScenario(params PlannedStep[] steps)
    {
        var scenario = new SessionScenario(Plan(steps).WithGatesAt(1), create: false) { Policy = EveningFreezePolicy };
        scenario.ExecuteCommand(new CreateSession
        {
            Actor = Operator,
            TicketId = "INC-1",
            Plan = Plan(steps).WithGatesAt(1),
            Facts = new() { Requester = SessionSource.Person, Groups = ["operator"], HostCount = 0, BlastRadius = BlastRadius.Low, Hosts = [] },
        });
        return scenario.AssignWorker();
    }
}
