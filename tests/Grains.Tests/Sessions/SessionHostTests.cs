using Cavra.Actors.Domain.Sessions.Events;
using Cavra.Actors.Domain.Sessions.Machine;
using Cavra.Actors.Domain.Sessions.Views;
using Cavra.Actors.Sessions;
using static Cavra.Actors.Grains.Sessions.HostsGiven;
using static Cavra.Actors.Grains.Sessions.SessionGiven;

namespace Cavra.Actors.Grains.Sessions;

public class SessionHostTests
{
    [Fact]
    public void StepOnHosts_OneFails_RollsBackWhereItActed_LastFirst()
    {
        var play = new SessionPlay(Plan(OnHosts(WithRollback(Step(1))))).Ready();
        Told(play, 1, ("web-1", StepState.Succeeded, StepOutcome.Succeeded), ("web-2", StepState.Failed, StepOutcome.Failed));

        play.Tell(play.Result(StepOutcome.Failed, 1)).ShouldBeOfType<SessionDecision.Accepted>();

        play.State.ShouldBe(SessionState.Rollback);
        SessionFrameFactory.CreateCommandFrame(play.It, play.It.Run!).Hosts.ShouldBe(["web-2", "web-1"]);
        Told(play, 1, ("web-2", StepState.Succeeded, StepOutcome.Succeeded), ("web-1", StepState.Succeeded, StepOutcome.Succeeded));
        play.Tell(play.Result()).ShouldBeOfType<SessionDecision.Accepted>();
        play.It.Steps[0].State.ShouldBe(StepState.RolledBack);
        SessionViewBuilder.BuildSessionView(play.It).Steps[0].Hosts.Select(h => h.State)
            .ShouldBe([StepState.RolledBack, StepState.RolledBack, StepState.Pending]);
    }

    [Fact]
    public void FailedHost_RolledBack_KeepsItsExitCodeAndDetail()
    {
        var play = new SessionPlay(Plan(OnHosts(WithRollback(Step(1))))).Ready();
        var failed = new HostProgress { Host = "web-1", State = StepState.Failed, Outcome = StepOutcome.Failed, ExitCode = 3, Detail = "disk full" };
        play.Tell(play.Output(1, "", "hosts") with { Hosts = [failed] });
        play.Tell(play.Result(StepOutcome.Failed, 3));

        Told(play, 1, ("web-1", StepState.Succeeded, StepOutcome.Succeeded));

        SessionViewBuilder.BuildSessionView(play.It).Steps[0].Hosts[0].ShouldBe(failed with { State = StepState.RolledBack });
    }

    [Fact]
    public void StepOnHosts_Retried_RunsOnlyWhereItHasNotSucceeded()
    {
        var play = new SessionPlay(Plan(OnHosts(Step(1) with { OnFailure = OnFailure.Pause }))).Ready();
        Told(play, 1, ("web-1", StepState.Succeeded, StepOutcome.Succeeded), ("web-2", StepState.Failed, StepOutcome.Failed));
        play.Tell(play.Result(StepOutcome.Failed, 1)).ShouldBeOfType<SessionDecision.Accepted>();

        play.Ask(new GiveDirective(DirectiveKind.Retry, "again") { Actor = Operator }).ShouldBeOfType<SessionDecision.Accepted>();

        SessionFrameFactory.CreateCommandFrame(play.It, play.It.Run!).Hosts.ShouldBe(["web-2", "web-3"]);
    }

    [Fact]
    public void StepOnHosts_NoneReached_HasNothingToTakeBack()
    {
        var play = new SessionPlay(Plan(OnHosts(WithRollback(Step(1))))).Ready();
        Told(play, 1, ("web-1", StepState.Failed, StepOutcome.NotRun));

        play.Tell(play.Result(StepOutcome.Failed, null, StepReason.Unreachable)).ShouldBeOfType<SessionDecision.Accepted>();

        play.State.ShouldBe(SessionState.Failed);
        play.It.Steps[0].Outcome.ShouldBe(StepOutcome.NotRun);
    }

    /// <summary>A disconnected worker may have started the next host after its last report, so the rollback includes that host.</summary>
    [Fact]
    public void StepOnHosts_WorkerLost_HostsThatItHadNotBegunAreAhead_AndWhereItMayHaveActedIsUndone()
    {
        var play = new SessionPlay(Plan(OnHosts(WithRollback(Step(1))))).Ready();
        Told(play, 1, ("web-1", StepState.Succeeded, StepOutcome.Succeeded), ("web-2", StepState.Running, null));

        play.Do(new SessionInput.WorkerDisconnected(play.Worker, play.Assignment)).ShouldBeOfType<SessionDecision.Accepted>();

        States(play).ShouldBe([StepState.Succeeded, StepState.Failed, StepState.Pending]);
        play.It.Steps[0].Hosts["web-2"].Detail.ShouldBe("the outcome on this host is unknown");
        StepHostFold.SelectHostsForCommand(play.It, play.It.Plan.Steps[0], isRollback: true).ShouldBe(["web-3", "web-2", "web-1"]);
    }

    /// <summary>If the worker is lost between two hosts, the server cannot know whether it started the next one.</summary>
    [Fact]
    public void StepOnHosts_WorkerLostBetweenTwo_TheNextIsUnknown_AndTheRestAhead()
    {
        var play = new SessionPlay(Plan(OnHosts(Step(1)))).Ready();
        Told(play, 1, ("web-1", StepState.Succeeded, StepOutcome.Succeeded));

        play.Do(new SessionInput.WorkerDisconnected(play.Worker, play.Assignment)).ShouldBeOfType<SessionDecision.Accepted>();

        States(play).ShouldBe([StepState.Succeeded, StepState.Failed, StepState.Pending]);
    }

    [Fact]
    public void StepOnHosts_WorkerLost_TheRunSaysWhereItWasNotBegun_AlsoWhenItGoesOnWithoutIt()
    {
        var play = new SessionPlay(Plan(OnHosts(Step(1)))).Ready();
        Told(play, 1, ("web-1", StepState.Running, null));

        play.Do(new SessionInput.WorkerDisconnected(play.Worker, play.Assignment)).ShouldBeOfType<SessionDecision.Accepted>();
        play.Last<StepFailed>().Detail.ShouldBe("what became of it is unknown; not started on web-2 and web-3");
        play.It.Detail.ShouldBe("what became of step 1 is unknown; not started on web-2 and web-3");
        play.Ask(new GiveDirective(DirectiveKind.Resume, "no matter") { Actor = Operator }).ShouldBeOfType<SessionDecision.Accepted>();

        play.State.ShouldBe(SessionState.Completed);
        play.It.Detail.ShouldBe("step 1 failed and was not started on web-2 and web-3; the run continued without it");
    }

    [Fact]
    public void StepOnHosts_LostWorkerIsBack_TheRunShowsWhatBecameOfEachHost_AndARetryLeavesOutWhereItSucceeded()
    {
        var play = new SessionPlay(Plan(OnHosts(Step(1)))).Ready();
        Told(play, 1, ("web-1", StepState.Running, null));
        var late = play.Result(StepOutcome.Failed, 1) with
        {
            Hosts =
            [
                new HostProgress { Host = "web-1", State = StepState.Succeeded, Outcome = StepOutcome.Succeeded },
                new HostProgress { Host = "web-2", State = StepState.Failed, Outcome = StepOutcome.Failed, Reason = StepReason.ExitCode },
            ],
        };
        play.Do(new SessionInput.WorkerDisconnected(play.Worker, play.Assignment)).ShouldBeOfType<SessionDecision.Accepted>();

        play.Tell(late).ShouldBeOfType<SessionDecision.LateResultRecorded>();

        States(play).ShouldBe([StepState.Succeeded, StepState.Failed, StepState.Pending]);
        play.It.Steps[0].Hosts["web-2"].Reason.ShouldBe(StepReason.ExitCode);
        play.Ask(new GiveDirective(DirectiveKind.Retry, "again") { Actor = Operator }).ShouldBeOfType<SessionDecision.Accepted>();
        StepHostFold.SelectHostsForCommand(play.It, play.It.Plan.Steps[0], isRollback: false).ShouldBe(["web-2", "web-3"]);
    }

    /// <summary>The interrupted host must be reported as cancelled, not as lost with the worker.</summary>
    [Fact]
    public void StepOnHosts_Cancelled_TheHostWhereItRanSaysSo()
    {
        var play = new SessionPlay(Plan(OnHosts(Step(1)))).Ready();
        Told(play, 1, ("web-1", StepState.Running, null));

        play.Ask(new CancelSession("no") { Actor = Operator }).ShouldBeOfType<SessionDecision.Accepted>();

        States(play).ShouldBe([StepState.Failed, StepState.Pending, StepState.Pending]);
        play.It.Steps[0].Hosts["web-1"].Reason.ShouldBe(StepReason.Cancelled);
    }

    /// <summary>A restarted worker still has its journal, so only the host that was in progress has an unknown outcome.</summary>
    [Fact]
    public void StepOnHosts_WorkerRestarted_KeepsWhatItKnowsOfEachHost()
    {
        var play = new SessionPlay(Plan(OnHosts(Step(1)))).Ready();
        Told(play, 1, ("web-1", StepState.Running, null));

        play.Tell(play.Result(StepOutcome.Unknown, null, StepReason.WorkerLost) with
        {
            Hosts =
            [
                new HostProgress { Host = "web-1", State = StepState.Succeeded, Outcome = StepOutcome.Succeeded },
                new HostProgress { Host = "web-2", State = StepState.Running },
                new HostProgress { Host = "web-3", State = StepState.Failed, Outcome = StepOutcome.NotRun, Reason = StepReason.WorkerLost },
            ],
        }).ShouldBeOfType<SessionDecision.Accepted>();

        States(play).ShouldBe([StepState.Succeeded, StepState.Failed, StepState.Pending]);
        play.It.Steps[0].Hosts.Values.Select(h => h.Outcome).ShouldBe([StepOutcome.Succeeded, StepOutcome.Unknown, StepOutcome.NotRun]);
    }

    [Fact]
    public void Worker_NamingAHostThatTheStepDoesNotHave_IsRefused()
    {
        var play = new SessionPlay(Plan(OnHosts(Step(1)))).Ready();

        play.Tell(play.Output(1) with { Host = "db-1" }).ShouldBeOfType<SessionDecision.Refused>();
        play.Tell(play.Output(1) with { Host = "web-1" }).ShouldBeOfType<SessionDecision.Accepted>();
    }

    private static IEnumerable<StepState> States(SessionPlay play) =>
        SessionViewBuilder.BuildSessionView(play.It).Steps[0].Hosts.Select(h => h.State);
}
