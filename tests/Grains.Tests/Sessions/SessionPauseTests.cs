using Cavra.Actors.Domain.Sessions.Events;
using Cavra.Actors.Domain.Sessions.Machine;
using Cavra.Actors.Domain.Sessions.Views;
using Cavra.Actors.Sessions;
using static Cavra.Actors.Grains.Sessions.HostsGiven;
using static Cavra.Actors.Grains.Sessions.SessionGiven;
using static Cavra.Actors.Sessions.StepState;

namespace Cavra.Actors.Grains.Sessions;

/// <summary>Tests pausing partway through a multi-host step, and partway through a rolling group of steps.</summary>
public class SessionPauseTests
{
    [Fact]
    public void PausedBetweenHosts_NoFurtherOneBegins_AndTheRunGoesOnWithThoseThatAreLeft()
    {
        var play = new SessionPlay(Plan(OnHosts(Step(1))).GatedAt(1)) { StopsBetweenHosts = true }.Ready().Vote(true);
        Told(play, 1, ("web-1", Succeeded, StepOutcome.Succeeded), ("web-2", Running, null));
        SessionFrameFactory.CreateCommandFrame(play.It, play.It.Run!).Hold.ShouldBeFalse();

        play.Ask(Pause(PauseAt.Step)).ShouldBeOfType<SessionDecision.Accepted>();
        SessionFrameFactory.CreateCommandFrame(play.It, play.It.Run!).Hold.ShouldBeTrue();
        SessionViewBuilder.BuildSessionView(play.It).Stopping.ShouldBe(new("look first", "web-2 is finishing; web-3 will not start"));
        Told(play, 2, ("web-2", Succeeded, StepOutcome.Succeeded));
        play.Tell(play.Result(StepOutcome.Failed, null, StepReason.Cancelled)).ShouldBeOfType<SessionDecision.Accepted>();

        play.State.ShouldBe(SessionState.Paused);
        play.It.Detail.ShouldBe("look first; remaining hosts: web-3");
        play.Last<SessionPaused>().CausedBy.ShouldBe(Operator.Subject, "the worker's report only made it possible");
        SessionViewBuilder.BuildSessionView(play.It).Stopping.ShouldBeNull();
        play.Ask(new GiveDirective(DirectiveKind.Resume, "fine") { Actor = Operator }).ShouldBeOfType<SessionDecision.Accepted>();
        var command = SessionFrameFactory.CreateCommandFrame(play.It, play.It.Run!);
        command.Hosts.ShouldBe(["web-3"]);
        command.ApprovalToken.ShouldNotBeNull("what was approved for all hosts counts for the rest of them");
        Told(play, 1, ("web-3", Succeeded, StepOutcome.Succeeded));
        play.Tell(play.Result()).ShouldBeOfType<SessionDecision.Accepted>();
        play.State.ShouldBe(SessionState.Completed);
    }

    [Fact]
    public void PausedBetweenHosts_AnotherWorkerGoesOn_PeopleAreAskedAgain()
    {
        var play = new SessionPlay(Plan(OnHosts(Step(1))).GatedAt(1)) { StopsBetweenHosts = true }.Ready().Vote(true);
        Told(play, 1, ("web-1", Succeeded, StepOutcome.Succeeded));
        play.Ask(Pause(PauseAt.Step));
        play.Tell(play.Result(StepOutcome.Failed, null, StepReason.Cancelled));
        play.Do(new SessionInput.WorkerReleaseRequested(WorkerA, play.Assignment, IsStopping: false)).ShouldBeOfType<SessionDecision.Accepted>();

        play.Ask(new GiveDirective(DirectiveKind.Resume, "fine") { Actor = Operator });
        play.Ready(WorkerB);

        play.State.ShouldBe(SessionState.WaitingForApproval);
        play.Vote(true);
        SessionFrameFactory.CreateCommandFrame(play.It, play.It.Run!).Hosts.ShouldBe(["web-2", "web-3"]);
    }

    [Fact]
    public void OlderWorker_IsSaidToFinishItsStep_AndIsSentNothing()
    {
        var play = new SessionPlay(Plan(OnHosts(Step(1)))).Ready();
        Told(play, 1, ("web-1", Running, null));

        play.Ask(Pause(PauseAt.Host));

        SessionViewBuilder.BuildSessionView(play.It).Stopping!.Effect.ShouldBe(
            "worker-a cannot pause partway through a step's hosts, so the step will first finish on all hosts, including web-2 and web-3");
        SessionFrameFactory.CreateCommandFrame(play.It, play.It.Run!).Hold.ShouldBeFalse();
    }

    [Fact]
    public void HostFailsWhileTheRunIsToPause_PeopleDecide_InPlaceOfTheRunbooksRollback()
    {
        var step = OnHosts(WithRollback(Step(1))) with { Rollout = new Rollout(1, 3, 0), OnFailure = OnFailure.Rollback };
        var play = new SessionPlay(Plan(step)) { StopsBetweenHosts = true }.Ready();
        play.Ask(Pause(PauseAt.Step));
        Told(play, 1, ("web-1", Failed, StepOutcome.Failed));

        play.Tell(play.Result(StepOutcome.Failed, 1) with { Detail = "failed on 1 of 3 hosts" });

        play.State.ShouldBe(SessionState.Paused);
        play.It.Detail.ShouldBe("look first; step 1 failed on 1 of 3 hosts");
        play.Ask(new GiveDirective(DirectiveKind.Retry, "again") { Actor = Operator });
        SessionFrameFactory.CreateCommandFrame(play.It, play.It.Run!).Hosts.ShouldBe(["web-1", "web-2", "web-3"]);
    }

    [Fact]
    public void StoppedNow_TheCommandIsEnded_NothingIsRolledBack_AndTheRestWaits()
    {
        var play = new SessionPlay(Plan(OnHosts(WithRollback(Step(1))))) { StopsBetweenHosts = true }.Ready();
        Told(play, 1, ("web-1", Succeeded, StepOutcome.Succeeded), ("web-2", Running, null));
        play.Ask(Pause(PauseAt.Step));

        play.Ask(Pause(PauseAt.Now)).ShouldBeOfType<SessionDecision.Accepted>("a pause may become more urgent");
        play.It.Run!.Stop!.Pauses.ShouldBeTrue();
        SessionViewBuilder.BuildSessionView(play.It).Stopping!.Effect.ShouldBe("stopping on web-2; web-3 will not start");
        Told(play, 2, ("web-2", Failed, StepOutcome.Failed));
        play.Tell(play.Result(StepOutcome.Failed, null, StepReason.Cancelled));

        play.State.ShouldBe(SessionState.Paused);
        play.It.Detail.ShouldBe("look first; remaining hosts: web-2 and web-3; the step was interrupted and will run again on web-2");
        play.Ask(new GiveDirective(DirectiveKind.Resume, "go on") { Actor = Operator });
        SessionFrameFactory.CreateCommandFrame(play.It, play.It.Run!).Hosts.ShouldBe(["web-2", "web-3"]);
    }

    [Fact]
    public void StoppedNow_ButMayStillRunThere_GoesOnWithAllThatIsLeft_AndSaysWhereToLookFirst()
    {
        var play = new SessionPlay(Plan(OnHosts(WithRollback(Step(1))))) { StopsBetweenHosts = true }.Ready();
        Told(play, 1, ("web-1", Running, null));
        play.Ask(Pause(PauseAt.Now));
        Told(play, 2, ("web-1", Failed, StepOutcome.Unknown));

        play.Tell(play.Result(StepOutcome.Unknown, null, StepReason.Cancelled));

        play.State.ShouldBe(SessionState.Paused);
        play.It.Detail.ShouldBe(
            "look first; the step was interrupted and will run again on web-1. It may still be running on web-1, so check there first");
        play.Last<SessionPaused>().CausedBy.ShouldBe(Operator.Subject);
        play.Ask(new GiveDirective(DirectiveKind.Resume, "go on") { Actor = Operator });
        SessionFrameFactory.CreateCommandFrame(play.It, play.It.Run!).Hosts.ShouldBe(["web-1", "web-2", "web-3"]);
    }

    [Fact]
    public void StoppedNow_TheWorkerSaysNothing_PausesWithoutARollback()
    {
        var play = new SessionPlay(Steps(1, WithRollback)).Ready();
        play.Ask(Pause(PauseAt.Now));

        play.TimePasses(play.Options.StopTimeout).ShouldBeOfType<SessionDecision.Accepted>();

        play.State.ShouldBe(SessionState.Paused);
        play.Events.OfType<RollbackStarted>().ShouldBeEmpty();
    }

    [Fact]
    public void StopBecomesARollback_WhileTheCommandEnds()
    {
        var play = new SessionPlay(Steps(1, WithRollback)).Ready();
        play.Ask(Pause(PauseAt.Now));

        play.Ask(new RollBackSession(null, "undo") { Actor = Operator }).ShouldBeOfType<SessionDecision.Accepted>();
        play.Tell(play.Result(StepOutcome.Failed, null, StepReason.Cancelled));

        play.State.ShouldBe(SessionState.Rollback);
    }

    [Fact]
    public void Group_PausedAfterTheHost_ItsStepsAreDoneFirst()
    {
        var play = new SessionPlay(TwoForEachHost()).Ready();

        play.Ask(Pause(PauseAt.Host));
        SessionViewBuilder.BuildSessionView(play.It).Stopping!.Effect.ShouldBe("web-1 is finishing all steps first; web-2 will not start");
        play.Succeed();
        play.It.Run!.Key.Step.ShouldBe(2, "web-1 is not left half done");
        play.Succeed();

        play.State.ShouldBe(SessionState.Paused);
        play.It.Cursor.ShouldBe(3);
    }

    [Fact]
    public void Group_PausedAtAStep_StopsInTheMiddleOfTheHost()
    {
        var play = new SessionPlay(TwoForEachHost()).Ready();

        play.Ask(Pause(PauseAt.Step));
        play.Succeed();

        play.State.ShouldBe(SessionState.Paused);
    }

    private static SessionPlan TwoForEachHost() => Steps(4) with { Rounds = [new("all", 1, 2, ["web-1"]), new("all", 3, 4, ["web-2"])] };

    private static PauseSession Pause(PauseAt when) => new("look first") { Actor = Operator, When = when };
}
