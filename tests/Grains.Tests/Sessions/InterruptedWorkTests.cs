using Cavra.Actors.Domain.Sessions.Events;
using Cavra.Actors.Domain.Sessions.Machine;
using Cavra.Actors.Sessions;
using Cavra.Actors.Workers.Channel;
using static Cavra.Actors.Grains.Sessions.HostsGiven;
using static Cavra.Actors.Grains.Sessions.SessionGiven;

namespace Cavra.Actors.Grains.Sessions;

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
    public void RemoteWork_WorkerCrashes_PausesUntilAnOperatorRollsBack(string kind, string check)
    {
        foreach (var restartsInTime in new[] { true, false })
        {
            var (play, confirmation) = Start(kind);
            if (!restartsInTime) play.Do(new SessionInput.WorkerDisconnected(WorkerA, play.Assignment));

            play.Tell(confirmation);

            (play.State, play.It.Reason).ShouldBe((SessionState.Paused, SessionReason.WorkerLost));
            play.Events.OfType<RollbackStarted>().ShouldBeEmpty();
            play.It.Detail!.ShouldContain(check);
            play.It.Detail!.ShouldEndWith("then run 'cavra run rollback 7 --reason TEXT'");
            play.Ask(new RollBackSession(null, "checked") { Actor = Operator });
            play.State.ShouldBe(SessionState.Rollback);
        }
    }

    [Theory]
    [InlineData("confined", false, SessionState.Rollback)]
    [InlineData("confined", true, SessionState.Paused)]
    [InlineData("writable", false, SessionState.Paused)]
    [InlineData("host", false, SessionState.Paused)]
    public void LocalWork_NoConfirmation_RollsBackOnlyAConfinedStepOfADisconnectedWorker(string kind, bool isSilent, SessionState state)
    {
        var (play, _) = Start(kind);

        play.Do(new SessionInput.WorkerDisconnected(WorkerA, play.Assignment, isSilent));

        play.State.ShouldBe(state);
    }

    [Theory]
    [InlineData(true, SessionState.Rollback)]
    [InlineData(false, SessionState.Paused)]
    public void LocalWork_WorkerRestartsInTime_RollsBackOnlyIfItConfirms(bool confirms, SessionState state)
    {
        var (play, confirmation) = Start("writable");

        play.Tell(confirmation with { ProcessesStopped = confirms });

        play.State.ShouldBe(state);
    }

    [Fact]
    public void WithheldRollback_RestartedWorkerConfirms_StartsOnce()
    {
        var (play, confirmation) = Start("writable");
        play.Do(new SessionInput.WorkerDisconnected(WorkerA, play.Assignment));

        play.Tell(confirmation).ShouldBeOfType<SessionDecision.LateResultRecorded>();
        play.Tell(confirmation).ShouldBeOfType<SessionDecision.NoOp>();

        play.Ready(WorkerB).Succeed();
        (play.State, play.It.Reason, play.It.Steps[0].State).ShouldBe((SessionState.Paused, SessionReason.WorkerLost, StepState.RolledBack));
    }

    [Fact]
    public void WithheldRollback_ConfirmationComesTooLate_IsLeftToAnOperator()
    {
        var (play, confirmation) = Start("writable");
        play.Do(new SessionInput.WorkerDisconnected(WorkerA, play.Assignment));
        play.Now += Options.CrashConfirmationWindow + TimeSpan.FromSeconds(1);

        play.Tell(confirmation);

        play.State.ShouldBe(SessionState.Paused);
        play.It.Detail!.ShouldContain("confirmed that the step has stopped");
    }

    [Fact]
    public void WithheldRollback_OperatorResumedAndPausedSince_DoesNotStart()
    {
        var (play, confirmation) = Start("writable");
        play.Do(new SessionInput.WorkerDisconnected(WorkerA, play.Assignment));
        play.Ask(new GiveDirective(DirectiveKind.Resume, "it is done") { Actor = Operator });
        play.Ask(new PauseSession("wait") { Actor = Operator });

        play.Tell(confirmation);

        play.Events.OfType<RollbackStarted>().ShouldBeEmpty();
    }

    [Fact]
    public void RequestedRollback_WorkerNeverConfirmsTheStop_Pauses()
    {
        var (play, _) = Start("http");
        play.Ask(new RollBackSession(1, "undo") { Actor = Operator });

        play.TimePasses(Options.StopTimeout);

        play.State.ShouldBe(SessionState.Paused);
        play.It.Detail!.ShouldContain("cavra run rollback 7 --step 1");
    }

    private static (SessionPlay Play, StepResultFrame Confirmation) Start(string kind)
    {
        var step = WithRollback(Step(1));
        step = kind switch
        {
            "confined" => step,
            "writable" => step with { Writable = ["/srv"] },
            "host" => step with { Connector = "host" },
            "systemctl" => step with { Connector = "host", Services = ["nginx"] },
            "network" => step with { Network = ["api:443"] },
            "ssh" or "ansible" => OnHosts(step) with { Connector = kind },
            _ => step with { Connector = kind, Network = ["api:443"] },
        };
        var play = new SessionPlay(Plan(step, Step(2))).Ready();
        play.Tell(play.Started());
        return (play, play.Result(StepOutcome.Unknown, null, StepReason.WorkerLost) with { ProcessesStopped = true });
    }
}
