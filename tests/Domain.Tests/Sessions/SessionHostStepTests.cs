using Cavra.Actors.Domain.Sessions.Events;
using Cavra.Actors.Domain.Sessions.Machine;
using Cavra.Actors.Domain.Sessions.Views;
using Cavra.Actors.Sessions;
using static Cavra.Actors.Domain.Tests.Sessions.HostStepTestData;
using static Cavra.Actors.Domain.Tests.Sessions.SessionTestData;

namespace Cavra.Actors.Domain.Tests.Sessions;

public class SessionHostStepTests
{
    [Fact]
    public void HostStep_OneHostFails_RollsBackAffectedHostsInReverse()
    {
        var scenario = new SessionScenario(Plan(WithThreeHosts(WithRollback(Step(1))))).AssignWorker();
        ReportHostProgress(scenario, 1, ("web-1", StepState.Succeeded, StepOutcome.Succeeded), ("web-2", StepState.Failed, StepOutcome.Failed));

        scenario.ReportFrame(scenario.CreateResult(StepOutcome.Failed, 1)).ShouldBeOfType<SessionDecision.Accepted>();

        scenario.State.ShouldBe(SessionState.Rollback);
        SessionFrameFactory.CreateCommandFrame(scenario.Current, scenario.Current.Run!).Hosts.ShouldBe(["web-2", "web-1"]);
        ReportHostProgress(scenario, 1, ("web-2", StepState.Succeeded, StepOutcome.Succeeded), ("web-1", StepState.Succeeded, StepOutcome.Succeeded));
        scenario.ReportFrame(scenario.CreateResult()).ShouldBeOfType<SessionDecision.Accepted>();
        scenario.Current.Steps[0].State.ShouldBe(StepState.RolledBack);
        SessionViewBuilder.BuildSessionView(scenario.Current).Steps[0].Hosts.Select(h => h.State)
            .ShouldBe([StepState.RolledBack, StepState.RolledBack, StepState.Pending]);
    }

    [Fact]
    public void FailedHost_RolledBack_KeepsItsExitCodeAndDetail()
    {
        var scenario = new SessionScenario(Plan(WithThreeHosts(WithRollback(Step(1))))).AssignWorker();
        var failed = new HostProgress { Host = "web-1", State = StepState.Failed, Outcome = StepOutcome.Failed, ExitCode = 3, Detail = "disk full" };
        scenario.ReportFrame(scenario.CreateOutput(1, "", "hosts") with { Hosts = [failed] });
        scenario.ReportFrame(scenario.CreateResult(StepOutcome.Failed, 3));

        ReportHostProgress(scenario, 1, ("web-1", StepState.Succeeded, StepOutcome.Succeeded));

        SessionViewBuilder.BuildSessionView(scenario.Current).Steps[0].Hosts[0].ShouldBe(failed with { State = StepState.RolledBack });
    }

    [Fact]
    public void HostStep_Retried_SkipsSucceededHosts()
    {
        var scenario = new SessionScenario(Plan(WithThreeHosts(Step(1) with { OnFailure = OnFailure.Pause }))).AssignWorker();
        ReportHostProgress(scenario, 1, ("web-1", StepState.Succeeded, StepOutcome.Succeeded), ("web-2", StepState.Failed, StepOutcome.Failed));
        scenario.ReportFrame(scenario.CreateResult(StepOutcome.Failed, 1)).ShouldBeOfType<SessionDecision.Accepted>();

        scenario.ExecuteCommand(new GiveDirective(DirectiveKind.Retry, "again") { Actor = Operator }).ShouldBeOfType<SessionDecision.Accepted>();

        SessionFrameFactory.CreateCommandFrame(scenario.Current, scenario.Current.Run!).Hosts.ShouldBe(["web-2", "web-3"]);
    }

    [Fact]
    public void Rollback_HostChangedByEarlierAttempt_IsIncluded()
    {
        var scenario = new SessionScenario(Plan(WithThreeHosts(WithRollback(Step(1)) with { OnFailure = OnFailure.Pause }))).AssignWorker();
        ReportHostProgress(scenario, 1, ("web-1", StepState.Succeeded, StepOutcome.Succeeded), ("web-2", StepState.Failed, StepOutcome.Failed));
        scenario.ReportFrame(scenario.CreateResult(StepOutcome.Failed, 1));
        scenario.ExecuteCommand(new GiveDirective(DirectiveKind.Retry, "again") { Actor = Operator }).ShouldBeOfType<SessionDecision.Accepted>();
        ReportHostProgress(scenario, 1, ("web-2", StepState.Failed, StepOutcome.NotRun));
        scenario.ReportFrame(scenario.CreateResult(StepOutcome.NotRun, null, StepReason.Unreachable));

        scenario.ExecuteCommand(new GiveDirective(DirectiveKind.Rollback, "undo") { Actor = Operator }).ShouldBeOfType<SessionDecision.Accepted>();

        SessionFrameFactory.CreateCommandFrame(scenario.Current, scenario.Current.Run!).Hosts.ShouldBe(["web-2", "web-1"]);
    }

    [Fact]
    public void HostStep_NoHostReached_FailsWithoutRollback()
    {
        var scenario = new SessionScenario(Plan(WithThreeHosts(WithRollback(Step(1))))).AssignWorker();
        ReportHostProgress(scenario, 1, ("web-1", StepState.Failed, StepOutcome.NotRun));

        scenario.ReportFrame(scenario.CreateResult(StepOutcome.Failed, null, StepReason.Unreachable)).ShouldBeOfType<SessionDecision.Accepted>();

        scenario.State.ShouldBe(SessionState.Failed);
        scenario.Current.Steps[0].Outcome.ShouldBe(StepOutcome.NotRun);
    }

    /// <summary>A disconnected worker may have started the next host after its last report, so the rollback includes that host.</summary>
    [Fact]
    public void HostStep_WorkerLost_RollsBackEveryPossiblyAffectedHost()
    {
        var scenario = new SessionScenario(Plan(WithThreeHosts(WithRollback(Step(1))))).AssignWorker();
        ReportHostProgress(scenario, 1, ("web-1", StepState.Succeeded, StepOutcome.Succeeded), ("web-2", StepState.Running, null));

        scenario.ApplyInput(new SessionInput.WorkerDisconnected(scenario.Worker, scenario.Assignment)).ShouldBeOfType<SessionDecision.Accepted>();

        GetHostStates(scenario).ShouldBe([StepState.Succeeded, StepState.Failed, StepState.Pending]);
        scenario.Current.Steps[0].Hosts["web-2"].Detail.ShouldMention("outcome ... unknown");
        StepHostFold.SelectHostsForCommand(scenario.Current, scenario.Current.Plan.Steps[0], isRollback: true).ShouldBe(["web-3", "web-2", "web-1"]);
    }

    /// <summary>If the worker is lost between two hosts, the server cannot know whether it started the next one.</summary>
    [Fact]
    public void HostStep_WorkerLostBetweenHosts_FailsNextAndLeavesRestPending()
    {
        var scenario = new SessionScenario(Plan(WithThreeHosts(Step(1)))).AssignWorker();
        ReportHostProgress(scenario, 1, ("web-1", StepState.Succeeded, StepOutcome.Succeeded));

        scenario.ApplyInput(new SessionInput.WorkerDisconnected(scenario.Worker, scenario.Assignment)).ShouldBeOfType<SessionDecision.Accepted>();

        GetHostStates(scenario).ShouldBe([StepState.Succeeded, StepState.Failed, StepState.Pending]);
    }

    [Fact]
    public void HostStep_WorkerLost_DetailNamesUnstartedHosts()
    {
        var scenario = new SessionScenario(Plan(WithThreeHosts(Step(1)))).AssignWorker();
        ReportHostProgress(scenario, 1, ("web-1", StepState.Running, null));

        scenario.ApplyInput(new SessionInput.WorkerDisconnected(scenario.Worker, scenario.Assignment)).ShouldBeOfType<SessionDecision.Accepted>();
        scenario.GetLastEvent<StepFailed>().Detail.ShouldMention("unknown ... not started ... web-2 and web-3");
        scenario.Current.Detail.ShouldMention("step 1 ... unknown ... not started ... web-2 and web-3");
        scenario.ExecuteCommand(new GiveDirective(DirectiveKind.Resume, "no matter") { Actor = Operator }).ShouldBeOfType<SessionDecision.Accepted>();

        scenario.State.ShouldBe(SessionState.Completed);
        scenario.Current.Detail.ShouldMention("step 1 failed ... not started ... web-2 and web-3 ... continued");
    }

    [Fact]
    public void HostStep_LateResult_UpdatesHostStatesForRetry()
    {
        var scenario = new SessionScenario(Plan(WithThreeHosts(Step(1)))).AssignWorker();
        ReportHostProgress(scenario, 1, ("web-1", StepState.Running, null));
        var lateResult = scenario.CreateResult(StepOutcome.Failed, 1) with
        {
            Hosts =
            [
                new HostProgress { Host = "web-1", State = StepState.Succeeded, Outcome = StepOutcome.Succeeded },
                new HostProgress { Host = "web-2", State = StepState.Failed, Outcome = StepOutcome.Failed, Reason = StepReason.ExitCode },
            ],
        };
        scenario.ApplyInput(new SessionInput.WorkerDisconnected(scenario.Worker, scenario.Assignment)).ShouldBeOfType<SessionDecision.Accepted>();

        scenario.ReportFrame(lateResult).ShouldBeOfType<SessionDecision.LateResultRecorded>();

        GetHostStates(scenario).ShouldBe([StepState.Succeeded, StepState.Failed, StepState.Pending]);
        scenario.Current.Steps[0].Hosts["web-2"].Reason.ShouldBe(StepReason.ExitCode);
        scenario.ExecuteCommand(new GiveDirective(DirectiveKind.Retry, "again") { Actor = Operator }).ShouldBeOfType<SessionDecision.Accepted>();
        StepHostFold.SelectHostsForCommand(scenario.Current, scenario.Current.Plan.Steps[0], isRollback: false).ShouldBe(["web-2", "web-3"]);
    }

    /// <summary>The interrupted host must be reported as cancelled, not as lost with the worker.</summary>
    [Fact]
    public void HostStep_Cancelled_MarksRunningHostCancelled()
    {
        var scenario = new SessionScenario(Plan(WithThreeHosts(Step(1)))).AssignWorker();
        ReportHostProgress(scenario, 1, ("web-1", StepState.Running, null));

        scenario.ExecuteCommand(new CancelSession("no") { Actor = Operator }).ShouldBeOfType<SessionDecision.Accepted>();

        GetHostStates(scenario).ShouldBe([StepState.Failed, StepState.Pending, StepState.Pending]);
        scenario.Current.Steps[0].Hosts["web-1"].Reason.ShouldBe(StepReason.Cancelled);
    }

    /// <summary>A restarted worker still has its journal, so only the host that was in progress has an unknown outcome.</summary>
    [Fact]
    public void HostStep_WorkerRestarted_KeepsKnownHostOutcomes()
    {
        var scenario = new SessionScenario(Plan(WithThreeHosts(Step(1)))).AssignWorker();
        ReportHostProgress(scenario, 1, ("web-1", StepState.Running, null));

        scenario.ReportFrame(scenario.CreateResult(StepOutcome.Unknown, null, StepReason.WorkerLost) with
        {
            Hosts =
            [
                new HostProgress { Host = "web-1", State = StepState.Succeeded, Outcome = StepOutcome.Succeeded },
                new HostProgress { Host = "web-2", State = StepState.Running },
                new HostProgress { Host = "web-3", State = StepState.Failed, Outcome = StepOutcome.NotRun, Reason = StepReason.WorkerLost },
            ],
        }).ShouldBeOfType<SessionDecision.Accepted>();

        GetHostStates(scenario).ShouldBe([StepState.Succeeded, StepState.Failed, StepState.Pending]);
        scenario.Current.Steps[0].Hosts.Values.Select(h => h.Outcome).ShouldBe([StepOutcome.Succeeded, StepOutcome.Unknown, StepOutcome.NotRun]);
    }

    [Fact]
    public void StepOutput_HostNotInStep_IsRefused()
    {
        var scenario = new SessionScenario(Plan(WithThreeHosts(Step(1)))).AssignWorker();

        scenario.ReportFrame(scenario.CreateOutput(1) with { Host = "db-1" }).ShouldBeOfType<SessionDecision.Refused>();
        scenario.ReportFrame(scenario.CreateOutput(1) with { Host = "web-1" }).ShouldBeOfType<SessionDecision.Accepted>();
    }

    private static IEnumerable<StepState> GetHostStates(SessionScenario scenario) =>
        SessionViewBuilder.BuildSessionView(scenario.Current).Steps[0].Hosts.Select(h => h.State);
}
