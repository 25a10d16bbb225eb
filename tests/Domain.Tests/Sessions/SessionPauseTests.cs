using Cavra.Actors.Domain.Sessions.Events;
using Cavra.Actors.Domain.Sessions.Machine;
using Cavra.Actors.Domain.Sessions.Views;
using Cavra.Actors.Sessions;
using static Cavra.Actors.Domain.Tests.Sessions.HostStepTestData;
using static Cavra.Actors.Domain.Tests.Sessions.SessionTestData;
using static Cavra.Actors.Sessions.StepState;

namespace Cavra.Actors.Domain.Tests.Sessions;

/// <summary>Tests pausing partway through a multi-host step, and partway through a rolling group of steps.</summary>
public class SessionPauseTests
{
    [Fact]
    public void Pause_BetweenHosts_ResumesWithRemainingHosts()
    {
        var scenario = new SessionScenario(Plan(WithThreeHosts(Step(1))).WithGatesAt(1)) { StopsBetweenHosts = true }.AssignWorker().CastVote(true);
        ReportHostProgress(scenario, 1, ("web-1", Succeeded, StepOutcome.Succeeded), ("web-2", Running, null));
        SessionFrameFactory.CreateCommandFrame(scenario.Current, scenario.Current.Run!).Hold.ShouldBeFalse();

        scenario.ExecuteCommand(CreatePauseCommand(PauseAt.Step)).ShouldBeOfType<SessionDecision.Accepted>();
        SessionFrameFactory.CreateCommandFrame(scenario.Current, scenario.Current.Run!).Hold.ShouldBeTrue();
        SessionViewBuilder.BuildSessionView(scenario.Current).Stopping.ShouldBe(new("look first", "web-2 is finishing; web-3 will not start"));
        ReportHostProgress(scenario, 2, ("web-2", Succeeded, StepOutcome.Succeeded));
        scenario.ReportFrame(scenario.CreateResult(StepOutcome.Failed, null, StepReason.Cancelled)).ShouldBeOfType<SessionDecision.Accepted>();

        scenario.State.ShouldBe(SessionState.Paused);
        scenario.Current.Detail.ShouldBe("look first; remaining hosts: web-3");
        scenario.GetLastEvent<SessionPaused>().CausedBy.ShouldBe(Operator.Subject, "the worker's report only made it possible");
        SessionViewBuilder.BuildSessionView(scenario.Current).Stopping.ShouldBeNull();
        scenario.ExecuteCommand(new GiveDirective(DirectiveKind.Resume, "fine") { Actor = Operator }).ShouldBeOfType<SessionDecision.Accepted>();
        var command = SessionFrameFactory.CreateCommandFrame(scenario.Current, scenario.Current.Run!);
        command.Hosts.ShouldBe(["web-3"]);
        command.ApprovalToken.ShouldNotBeNull("what was approved for all hosts counts for the rest of them");
        ReportHostProgress(scenario, 1, ("web-3", Succeeded, StepOutcome.Succeeded));
        scenario.ReportFrame(scenario.CreateResult()).ShouldBeOfType<SessionDecision.Accepted>();
        scenario.State.ShouldBe(SessionState.Completed);
    }

    [Fact]
    public void Pause_ResumedOnAnotherWorker_RequiresNewApproval()
    {
        var scenario = new SessionScenario(Plan(WithThreeHosts(Step(1))).WithGatesAt(1)) { StopsBetweenHosts = true }.AssignWorker().CastVote(true);
        ReportHostProgress(scenario, 1, ("web-1", Succeeded, StepOutcome.Succeeded));
        scenario.ExecuteCommand(CreatePauseCommand(PauseAt.Step));
        scenario.ReportFrame(scenario.CreateResult(StepOutcome.Failed, null, StepReason.Cancelled));
        scenario.ApplyInput(new SessionInput.WorkerReleaseRequested(WorkerA, scenario.Assignment, IsStopping: false))
            .ShouldBeOfType<SessionDecision.Accepted>();

        scenario.ExecuteCommand(new GiveDirective(DirectiveKind.Resume, "fine") { Actor = Operator });
        scenario.AssignWorker(WorkerB);

        scenario.State.ShouldBe(SessionState.WaitingForApproval);
        scenario.CastVote(true);
        SessionFrameFactory.CreateCommandFrame(scenario.Current, scenario.Current.Run!).Hosts.ShouldBe(["web-2", "web-3"]);
    }

    [Fact]
    public void Pause_OlderWorker_ReportsThatStepFinishesOnAllHosts()
    {
        var scenario = new SessionScenario(Plan(WithThreeHosts(Step(1)))).AssignWorker();
        ReportHostProgress(scenario, 1, ("web-1", Running, null));

        scenario.ExecuteCommand(CreatePauseCommand(PauseAt.Host));

        SessionViewBuilder.BuildSessionView(scenario.Current).Stopping!.Effect.ShouldMention("worker-a ... cannot pause ... web-2 and web-3");
        SessionFrameFactory.CreateCommandFrame(scenario.Current, scenario.Current.Run!).Hold.ShouldBeFalse();
    }

    [Fact]
    public void Pause_HostFailsWhilePending_PausesInsteadOfRollingBack()
    {
        var step = WithThreeHosts(WithRollback(Step(1))) with { Rollout = new Rollout(1, 3, 0), OnFailure = OnFailure.Rollback };
        var scenario = new SessionScenario(Plan(step)) { StopsBetweenHosts = true }.AssignWorker();
        scenario.ExecuteCommand(CreatePauseCommand(PauseAt.Step));
        ReportHostProgress(scenario, 1, ("web-1", Failed, StepOutcome.Failed));

        scenario.ReportFrame(scenario.CreateResult(StepOutcome.Failed, 1) with { Detail = "failed on 1 of 3 hosts" });

        scenario.State.ShouldBe(SessionState.Paused);
        scenario.Current.Detail.ShouldBe("look first; step 1 failed on 1 of 3 hosts");
        scenario.ExecuteCommand(new GiveDirective(DirectiveKind.Retry, "again") { Actor = Operator });
        SessionFrameFactory.CreateCommandFrame(scenario.Current, scenario.Current.Run!).Hosts.ShouldBe(["web-1", "web-2", "web-3"]);
    }

    [Fact]
    public void PauseNow_StepRunning_InterruptsWithoutRollback()
    {
        var scenario = new SessionScenario(Plan(WithThreeHosts(WithRollback(Step(1))))) { StopsBetweenHosts = true }.AssignWorker();
        ReportHostProgress(scenario, 1, ("web-1", Succeeded, StepOutcome.Succeeded), ("web-2", Running, null));
        scenario.ExecuteCommand(CreatePauseCommand(PauseAt.Step));

        scenario.ExecuteCommand(CreatePauseCommand(PauseAt.Now)).ShouldBeOfType<SessionDecision.Accepted>("a pause may become more urgent");
        scenario.Current.Run!.Stop!.Pauses.ShouldBeTrue();
        SessionViewBuilder.BuildSessionView(scenario.Current).Stopping!.Effect.ShouldBe("stopping on web-2; web-3 will not start");
        ReportHostProgress(scenario, 2, ("web-2", Failed, StepOutcome.Failed));
        scenario.ReportFrame(scenario.CreateResult(StepOutcome.Failed, null, StepReason.Cancelled));

        scenario.State.ShouldBe(SessionState.Paused);
        scenario.Current.Detail.ShouldMention("look first ... remaining ... web-2 and web-3");
        scenario.Current.Detail.ShouldEndWith("again on web-2");
        scenario.ExecuteCommand(new GiveDirective(DirectiveKind.Resume, "go on") { Actor = Operator });
        SessionFrameFactory.CreateCommandFrame(scenario.Current, scenario.Current.Run!).Hosts.ShouldBe(["web-2", "web-3"]);
    }

    [Fact]
    public void PauseNow_HostOutcomeUnknown_WarnsThatStepMayStillRun()
    {
        var scenario = new SessionScenario(Plan(WithThreeHosts(WithRollback(Step(1))))) { StopsBetweenHosts = true }.AssignWorker();
        ReportHostProgress(scenario, 1, ("web-1", Running, null));
        scenario.ExecuteCommand(CreatePauseCommand(PauseAt.Now));
        ReportHostProgress(scenario, 2, ("web-1", Failed, StepOutcome.Unknown));

        scenario.ReportFrame(scenario.CreateResult(StepOutcome.Unknown, null, StepReason.Cancelled));

        scenario.State.ShouldBe(SessionState.Paused);
        scenario.Current.Detail.ShouldMention("look first ... again on web-1. ... still be running on web-1");
        scenario.GetLastEvent<SessionPaused>().CausedBy.ShouldBe(Operator.Subject);
        scenario.ExecuteCommand(new GiveDirective(DirectiveKind.Resume, "go on") { Actor = Operator });
        SessionFrameFactory.CreateCommandFrame(scenario.Current, scenario.Current.Run!).Hosts.ShouldBe(["web-1", "web-2", "web-3"]);
    }

    [Fact]
    public void PauseNow_WorkerSilent_PausesWithoutRollback()
    {
        var scenario = new SessionScenario(Steps(1, WithRollback)).AssignWorker();
        scenario.ExecuteCommand(CreatePauseCommand(PauseAt.Now));

        scenario.AdvanceTime(scenario.Options.StopTimeout).ShouldBeOfType<SessionDecision.Accepted>();

        scenario.State.ShouldBe(SessionState.Paused);
        scenario.Events.OfType<RollbackStarted>().ShouldBeEmpty();
    }

    [Fact]
    public void PauseNow_RollbackRequestedWhileStopping_RollsBack()
    {
        var scenario = new SessionScenario(Steps(1, WithRollback)).AssignWorker();
        scenario.ExecuteCommand(CreatePauseCommand(PauseAt.Now));

        scenario.ExecuteCommand(new RollBackSession(null, "undo") { Actor = Operator }).ShouldBeOfType<SessionDecision.Accepted>();
        scenario.ReportFrame(scenario.CreateResult(StepOutcome.Failed, null, StepReason.Cancelled));

        scenario.State.ShouldBe(SessionState.Rollback);
    }

    [Fact]
    public void PauseAtHost_RollingGroup_FinishesCurrentHostFirst()
    {
        var scenario = new SessionScenario(CreateTwoHostRollingPlan()).AssignWorker();

        scenario.ExecuteCommand(CreatePauseCommand(PauseAt.Host));
        SessionViewBuilder.BuildSessionView(scenario.Current).Stopping!.Effect.ShouldMention("web-1 ... finishing ... web-2 ... not start");
        scenario.SucceedStep();
        scenario.Current.Run!.Key.Step.ShouldBe(2, "web-1 is not left half done");
        scenario.SucceedStep();

        scenario.State.ShouldBe(SessionState.Paused);
        scenario.Current.Cursor.ShouldBe(3);
    }

    [Fact]
    public void PauseAtStep_RollingGroup_PausesAfterCurrentStep()
    {
        var scenario = new SessionScenario(CreateTwoHostRollingPlan()).AssignWorker();

        scenario.ExecuteCommand(CreatePauseCommand(PauseAt.Step));
        scenario.SucceedStep();

        scenario.State.ShouldBe(SessionState.Paused);
    }

    private static SessionPlan CreateTwoHostRollingPlan() => Steps(4) with { Rounds = [new("all", 1, 2, ["web-1"]), new("all", 3, 4, ["web-2"])] };

    private static PauseSession CreatePauseCommand(PauseAt pauseAt) => new("look first") { Actor = Operator, When = pauseAt };
}
