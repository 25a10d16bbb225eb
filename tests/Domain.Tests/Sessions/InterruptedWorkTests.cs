using Cavra.Actors.Domain.Sessions.Events;
using Cavra.Actors.Domain.Sessions.Machine;
using Cavra.Actors.Sessions;
using Cavra.Actors.Workers.Channel;
using static Cavra.Actors.Domain.Tests.Sessions.HostStepTestData;
using static Cavra.Actors.Domain.Tests.Sessions.SessionTestData;

namespace Cavra.Actors.Domain.Tests.Sessions;

/// <summary>After a worker is lost, the rollback starts only when the interrupted work has stopped.</summary>
public class InterruptedWorkTests
{
    [Theory]
    [InlineData("http", "the service at api:443 has finished the request")]
    [InlineData("mcp", "the service at api:443 has finished the request")]
    [InlineData("sql", "the database at api:443 has finished the statement")]
    [InlineData("ssh", "it is no longer running on web-1")]
    [InlineData("ansible", "it is no longer running on web-1")]
    [InlineData("systemctl", "shows no job for nginx")]
    [InlineData("network", "its requests at api:443 have finished")]
    [InlineData("cluster", "cluster shop has finished its last request")]
    public void RemoteWork_WorkerCrashes_PausesUntilAnOperatorRollsBack(string kind, string expectedCheck)
    {
        foreach (var restartsInTime in new[] { true, false })
        {
            var (scenario, confirmation) = StartInterruptibleStep(kind);
            if (!restartsInTime) scenario.ApplyInput(new SessionInput.WorkerDisconnected(WorkerA, scenario.Assignment));

            scenario.ReportFrame(confirmation);

            (scenario.State, scenario.Current.Reason).ShouldBe((SessionState.Paused, SessionReason.WorkerLost));
            scenario.Events.OfType<RollbackStarted>().ShouldBeEmpty();
            scenario.Current.Detail!.ShouldContain(expectedCheck);
            scenario.Current.Detail!.ShouldEndWith("then run 'cavra run rollback 7 --reason TEXT'");
            scenario.ExecuteCommand(new RollBackSession(null, "checked") { Actor = Operator });
            scenario.State.ShouldBe(SessionState.Rollback);
        }
    }

    [Fact]
    public void ReadOnlyClusterStep_RunIsRolledBack_IsNotReportedAsRemainingChange()
    {
        var read = Step(1) with { Cluster = new() { Name = "shop", Server = "https://k8s.example" }, EnforceReadOnly = true };
        var scenario = new SessionScenario(Plan(read, WithRollback(Step(2)))).AssignWorker();

        scenario.ReportFrame(scenario.CreateResult(StepOutcome.Succeeded, 0, null));
        scenario.ReportFrame(scenario.CreateResult(StepOutcome.Failed, 1, StepReason.ExitCode));
        scenario.ReportFrame(scenario.CreateResult(StepOutcome.Succeeded, 0, null));

        scenario.Current.Detail.ShouldBe("rolled back step 2");
    }

    [Theory]
    [InlineData("confined", false, SessionState.Rollback)]
    [InlineData("confined", true, SessionState.Paused)]
    [InlineData("writable", false, SessionState.Paused)]
    [InlineData("host", false, SessionState.Paused)]
    public void LocalWork_NoConfirmation_RollsBackOnlyIfConfinedAndDisconnected(string kind, bool isSilent, SessionState state)
    {
        var (scenario, _) = StartInterruptibleStep(kind);

        scenario.ApplyInput(new SessionInput.WorkerDisconnected(WorkerA, scenario.Assignment, isSilent));

        scenario.State.ShouldBe(state);
    }

    [Theory]
    [InlineData(true, SessionState.Rollback)]
    [InlineData(false, SessionState.Paused)]
    public void LocalWork_WorkerRestartsInTime_RollsBackOnlyIfStopConfirmed(bool confirms, SessionState state)
    {
        var (scenario, confirmation) = StartInterruptibleStep("writable");

        scenario.ReportFrame(confirmation with { ProcessesStopped = confirms });

        scenario.State.ShouldBe(state);
    }

    [Fact]
    public void WithheldRollback_RestartedWorkerConfirms_StartsOnce()
    {
        var (scenario, confirmation) = StartInterruptibleStep("writable");
        scenario.ApplyInput(new SessionInput.WorkerDisconnected(WorkerA, scenario.Assignment));

        scenario.ReportFrame(confirmation).ShouldBeOfType<SessionDecision.LateResultRecorded>();
        scenario.ReportFrame(confirmation).ShouldBeOfType<SessionDecision.NoOp>();

        scenario.AssignWorker(WorkerB).SucceedStep();
        (scenario.State, scenario.Current.Reason, scenario.Current.Steps[0].State)
            .ShouldBe((SessionState.Paused, SessionReason.WorkerLost, StepState.RolledBack));
    }

    [Fact]
    public void WithheldRollback_ConfirmationComesTooLate_IsLeftToAnOperator()
    {
        var (scenario, confirmation) = StartInterruptibleStep("writable");
        scenario.ApplyInput(new SessionInput.WorkerDisconnected(WorkerA, scenario.Assignment));
        scenario.Now += Options.CrashConfirmationWindow + TimeSpan.FromSeconds(1);

        scenario.ReportFrame(confirmation);

        scenario.State.ShouldBe(SessionState.Paused);
        scenario.Current.Detail!.ShouldContain("confirmed that the step has stopped");
    }

    [Fact]
    public void WithheldRollback_OperatorResumedAndPausedSince_DoesNotStart()
    {
        var (scenario, confirmation) = StartInterruptibleStep("writable");
        scenario.ApplyInput(new SessionInput.WorkerDisconnected(WorkerA, scenario.Assignment));
        scenario.ExecuteCommand(new GiveDirective(DirectiveKind.Resume, "it is done") { Actor = Operator });
        scenario.ExecuteCommand(new PauseSession("wait") { Actor = Operator });

        scenario.ReportFrame(confirmation);

        scenario.Events.OfType<RollbackStarted>().ShouldBeEmpty();
    }

    [Fact]
    public void RequestedRollback_WorkerNeverConfirmsTheStop_Pauses()
    {
        var (scenario, _) = StartInterruptibleStep("http");
        scenario.ExecuteCommand(new RollBackSession(1, "undo") { Actor = Operator });

        scenario.AdvanceTime(Options.StopTimeout);

        scenario.State.ShouldBe(SessionState.Paused);
        scenario.Current.Detail!.ShouldContain("cavra run rollback 7 --step 1");
    }

    private static (SessionScenario Play, StepResultFrame Confirmation) StartInterruptibleStep(string kind)
    {
        var step = WithRollback(Step(1));
        step = kind switch
        {
            "confined" => step,
            "writable" => step with { Writable = ["/srv"] },
            "host" => step with { Connector = "host" },
            "systemctl" => step with { Connector = "host", Services = ["nginx"] },
            "network" => step with { Network = ["api:443"] },
            "cluster" => step with { Cluster = new() { Name = "shop", Server = "https://k8s.example" } },
            "ssh" or "ansible" => WithThreeHosts(step) with { Connector = kind },
            _ => step with { Connector = kind, Network = ["api:443"] },
        };
        var scenario = new SessionScenario(Plan(step, Step(2))).AssignWorker();
        scenario.ReportFrame(scenario.CreateStepStarted());
        return (scenario, scenario.CreateResult(StepOutcome.Unknown, null, StepReason.WorkerLost) with { ProcessesStopped = true });
    }
}
