using Cavra.Actors.Domain.Sessions.Events;
using Cavra.Actors.Domain.Sessions.Machine;
using Cavra.Actors.Kubernetes;
using Cavra.Actors.Sessions;
using static Cavra.Actors.Domain.Tests.Sessions.SessionTestData;

namespace Cavra.Actors.Domain.Tests.Sessions;

/// <summary>Tests how a run lets an operator overwrite the conflict of an automatic rollback.</summary>
public class RestoreAnywayTests
{
    private const string Conflict = "0123456789ab";

    [Fact]
    public void RestoreAnyway_ShownConflict_ReachesOnlyThatStepsRollback()
    {
        var scenario = PauseAtConflict();
        var offered = DirectiveRules.GetAvailableDirectives(scenario.Current)[0];
        (offered.Directive, offered.ConflictId, offered.ConflictStep).ShouldBe((DirectiveKind.Rollback, Conflict, 2));

        scenario.ExecuteCommand(CreateRequest(null, Conflict)).ShouldBeOfType<SessionDecision.Accepted>();

        scenario.GetLastEvent<RollbackStarted>().AcceptedConflictId.ShouldBe(Conflict);
        GetAcceptedConflict(scenario.ReplayHistory()).ShouldBe(Conflict);
        GetAcceptedConflict(scenario.SucceedStep().Current).ShouldBeNull();
        scenario.SucceedStep().Current.Reason.ShouldBe(SessionReason.RolledBack);
    }

    [Fact]
    public void Rollback_AfterFailedRestoreAnyway_OverwritesNothing()
    {
        var scenario = PauseAtConflict();
        scenario.ExecuteCommand(CreateRequest(2, Conflict));
        ReportConflict(scenario);

        scenario.ExecuteCommand(CreateRequest(null, null));

        GetAcceptedConflict(scenario.Current).ShouldBeNull();
    }

    [Theory]
    [InlineData(null, "ba9876543210", "the conflict of step 2 is " + Conflict)]
    [InlineData(1, Conflict, "not paused at conflict")]
    public void RestoreAnyway_OtherConflictOrStep_IsRefused(int? step, string id, string reason)
    {
        var refusal = PauseAtConflict().EvaluateCommand(CreateRequest(step, id)).ShouldBeOfType<SessionDecision.Refused>().Refusal;

        refusal.Code.ShouldBe("no_such_conflict");
        refusal.Detail.ShouldContain(reason);
    }

    private static RollBackSession CreateRequest(int? step, string? id) => new(step, "checked") { Actor = Operator, AcceptedConflictId = id };

    private static string? GetAcceptedConflict(Session session) => SessionFrameFactory.CreateCommandFrame(session, session.Run!).AcceptedConflictId;

    private static SessionScenario PauseAtConflict()
    {
        var plan = Steps(2, step => WithRollback(step) with { Rollback = WithRollback(step).Rollback! with { Automatic = true } });
        var scenario = new SessionScenario(plan).AssignWorker().SucceedStep().FailStep();
        ReportConflict(scenario);
        return scenario;
    }

    private static void ReportConflict(SessionScenario scenario)
    {
        scenario.ReportFrame(scenario.CreateResult(StepOutcome.Failed, 1) with { Outputs = [new(SavedObject.ConflictOutputName, Conflict)] });
        scenario.Current.Reason.ShouldBe(SessionReason.RollbackFailed);
    }
}
