using Cavra.Actors.Approvals;
using Cavra.Actors.Domain.Sessions.Events;
using Cavra.Actors.Domain.Sessions.Machine;
using Cavra.Actors.Sessions;
using static Cavra.Actors.Domain.Tests.Sessions.SessionTestData;

namespace Cavra.Actors.Domain.Tests.Sessions;

/// <summary>Tests runs whose latest events a restore or failover may have lost.</summary>
public class LostCommitTests
{
    [Fact]
    public void I10_RunWithoutWorker_LosesCommits_PausesWithUnknownOutcome()
    {
        var scenario = new SessionScenario(Steps(2)).LoseLaterCommits();

        scenario.State.ShouldBe(SessionState.Paused);
        scenario.Current.Steps[0].Outcome.ShouldBe(StepOutcome.Unknown);
    }

    [Fact]
    public void RunThatOnlyReads_LosesCommits_Continues()
    {
        var scenario = new SessionScenario(Steps(2, step => step with { EnforceReadOnly = true })).LoseLaterCommits();

        scenario.AssignWorker().SucceedStep().SucceedStep().State.ShouldBe(SessionState.Completed);
    }

    [Fact]
    public void RecordOfLoss_IsLostToo_DoesNotReuseAssignment()
    {
        GetFenceAfterLoss(seconds: 8).ShouldBeGreaterThan(GetFenceAfterLoss(seconds: 3));

        static int GetFenceAfterLoss(int seconds)
        {
            var scenario = new SessionScenario(Steps(1, step => step with { EnforceReadOnly = true }));
            scenario.Now += TimeSpan.FromSeconds(seconds);
            return scenario.LoseLaterCommits().AssignWorker().Current.Placement.Fence;
        }
    }

    [Theory]
    [InlineData(ApprovalState.Notified)]
    [InlineData(ApprovalState.Approved)]
    public void Request_HasTheIdOfALostOne_IsRepeatedUnderAnotherId(ApprovalState state)
    {
        var scenario = new SessionScenario(Steps(1).WithGatesAt(1)).AssignWorker();
        var task = scenario.CreateApproval(state, null, []);

        scenario.ApplyInput(new SessionInput.ApprovalUpdated(task with { Request = task.Request with { Digest = "lost" } }));

        scenario.Current.OpenApproval.ShouldNotBeNull().Id.ShouldNotBe(task.Id);
        scenario.CastVote(approved: true).SucceedStep().State.ShouldBe(SessionState.Completed);
    }

    [Fact]
    public void RunningLastStep_LosesOutput_Completes()
    {
        var scenario = new SessionScenario(Steps(1)).AssignWorker().LoseLaterCommits();

        scenario.ReportFrame(scenario.CreateOutput(7)).AckedStreamSeq.ShouldBe(7);
        scenario.ReportFrame(scenario.CreateResult() with { LastStreamSeq = 9 });

        scenario.State.ShouldBe(SessionState.Completed);
        scenario.Current.Steps[0].OutputTruncated.ShouldBeTrue();
    }

    [Fact]
    public void I10_ApprovedNextStep_IsResumed_NeedsNewApprovalAndAssignment()
    {
        var scenario = new SessionScenario(Steps(2).WithSharedGate(1, 1, 2)).AssignWorker().CastVote(approved: true);
        scenario.LoseLaterCommits().SucceedStep().State.ShouldBe(SessionState.Paused);

        scenario.ExecuteCommand(new GiveDirective(DirectiveKind.Resume, "checked") { Actor = Operator });

        scenario.AssignWorker().Current.OpenApproval!.Request.Rules[0].Id.ShouldBe("approval.commits-lost");
        scenario.CastVote(approved: true).SucceedStep().State.ShouldBe(SessionState.Completed);
    }

    [Fact]
    public void I10_DispatchedStep_NeverReachedItsWorker_IsHeldAndPauses()
    {
        var scenario = new SessionScenario(Steps(1).InEnvironment(TargetEnvironment.Dev)).AssignWorker().LoseLaterCommits();

        SessionFrameFactory.CreateCommandFrame(scenario.Current, scenario.Current.Run!).Hold.ShouldBeTrue();
        scenario.ReportFrame(scenario.CreateResult(StepOutcome.NotRun, null, StepReason.Cancelled));

        scenario.GetLastEvent<SessionPaused>().MayHaveContinued.ShouldBeTrue();
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void I10_RunningStep_FailsOrLosesItsWorker_StartsNoRollback(bool isWorkerLost)
    {
        var scenario = new SessionScenario(Steps(1, WithRollback)).AssignWorker().LoseLaterCommits();

        if (isWorkerLost) scenario.ApplyInput(new SessionInput.WorkerDisconnected(scenario.Worker, scenario.Assignment));
        else scenario.FailStep();

        scenario.State.ShouldBe(SessionState.Paused);
        scenario.Events.OfType<RollbackStarted>().ShouldBeEmpty();
    }

    [Fact]
    public void I10_RunningRollback_Succeeds_PausesBeforeTheNextOne()
    {
        var scenario = new SessionScenario(Steps(2, WithRollback)).AssignWorker().SucceedStep().FailStep();

        scenario.LoseLaterCommits().SucceedStep().State.ShouldBe(SessionState.Paused);

        scenario.Current.Steps.Select(step => step.State).ShouldBe([StepState.Succeeded, StepState.RolledBack]);
    }

    [Fact]
    public void IrreversibleStep_MayHaveRunUnrecorded_StopsALaterRollback()
    {
        var plan = Plan(Step(1, WithRollback), Step(2) with { Irreversible = true }, Step(3, WithRollback)).WithGatesAt(2);
        var scenario = new SessionScenario(plan).AssignWorker().SucceedStep().LoseLaterCommits();
        scenario.ExecuteCommand(new GiveDirective(DirectiveKind.Resume, "step 2 has run") { Actor = Operator });

        scenario.AssignWorker().FailStep().SucceedStep().State.ShouldBe(SessionState.Paused);

        scenario.Current.Steps[0].State.ShouldBe(StepState.Succeeded);
    }

    [Fact]
    public void StepWhoseApprovalWasLost_IsStillRunning_FinishesAndIsRecorded()
    {
        var scenario = new SessionScenario(Steps(1).WithGatesAt(1)).AssignWorker().LoseLaterCommits();

        scenario.ReportFrame(scenario.CreateOutput(3)).ShouldBeOfType<SessionDecision.NoOp>();
        scenario.ReportFrame(scenario.CreateResult());

        scenario.State.ShouldBe(SessionState.Paused);
        scenario.Current.Steps[0].Outcome.ShouldBe(StepOutcome.Succeeded);
    }

    [Fact]
    public void I10_NewOffer_WorkerHasAlreadyFinishedIt_Pauses()
    {
        var scenario = new SessionScenario(Steps(1)).OfferWorker();

        scenario.ReportFrame(scenario.CreateAck(accepted: false) with { Reason = "stale_assignment" });

        scenario.GetLastEvent<SessionPaused>().MayHaveContinued.ShouldBeTrue();
    }
}
