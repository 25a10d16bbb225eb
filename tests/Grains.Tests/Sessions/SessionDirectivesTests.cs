using Cavra.Actors.Domain.Sessions.Machine;
using Cavra.Actors.Domain.Sessions.Views;
using Cavra.Actors.Grains.Cluster;
using Cavra.Actors.Sessions;
using static Cavra.Actors.Grains.Sessions.HostsGiven;
using static Cavra.Actors.Grains.Sessions.SessionGiven;

namespace Cavra.Actors.Grains.Sessions;

/// <summary>
/// Tests what users see for a paused session: who paused it, the effect of each directive, and which steps remain undone at the end.
/// </summary>
public class SessionDirectivesTests
{
    [Fact]
    public void WorkerLost_StepsUndone_EachDirectiveSaysWhatItRuns_AndTheEndNamesWhatWasNotRepeated()
    {
        var play = Undone();

        play.It.Detail.ShouldBe("rolled back steps 1, 2; the effects of step 2 are unknown; waiting for an operator");
        Choices(play).ShouldBe(
            ["Retry: run steps 1, 2 again", "Resume: continue with step 3, skipping steps 1, 2", "Cancel: end the run without rolling back"]);

        play.Ask(new GiveDirective(DirectiveKind.Resume, "go on") { Actor = Operator });
        play.Succeed().State.ShouldBe(SessionState.Completed);
        play.It.Detail.ShouldBe("steps 1, 2 were rolled back and not rerun; the run continued without them");
    }

    [Fact]
    public void StepsUndone_AndRepeated_TheEndNeedsNoWords()
    {
        var play = Undone();

        play.Ask(new GiveDirective(DirectiveKind.Retry, "again") { Actor = Operator });

        play.Succeed().Succeed().Succeed().State.ShouldBe(SessionState.Completed);
        play.It.Detail.ShouldBeNull();
    }

    [Fact]
    public void RollbackFailed_RollbackIsFirst_AndNoOtherUndoesAnything()
    {
        var play = new SessionPlay(Steps(3, WithRollback)).Ready().Succeed().Succeed();
        play.Ask(new PauseSession("look") { Actor = Operator });
        play.Succeed();
        play.Ask(new GiveDirective(DirectiveKind.Rollback, "back") { Actor = Operator });
        play.End(StepOutcome.Succeeded, 0).End(StepOutcome.Failed, 1);

        Choices(play).ShouldBe([
            "Rollback: retry the rollback: roll back steps 2, 1, then mark the run as failed", "Retry: skip the rollback and run step 3 again",
            "Resume: skip the rollback and finish the run, skipping step 3", "Cancel: end the run without rolling back"]);
    }

    [Fact]
    public void PausedByAPerson_IsNamedWhileItStopsAndAfterwards_AndRetryIsNotOffered()
    {
        var play = new SessionPlay(Steps(2)).Ready();

        play.Ask(new PauseSession("look first") { Actor = Operator });
        SessionViewBuilder.BuildSessionView(play.It).StoppedBy.ShouldBe("olga");
        play.Succeed();

        SessionViewBuilder.BuildSessionView(play.It).StoppedBy.ShouldBe("olga");
        Choices(play).ShouldBe(["Resume: continue with step 2", "Cancel: end the run without rolling back"]);
        SessionWaitExplainer.DescribeWait(play.It, play.Now, [], isQueuedOnWorker: false).ShouldBe("an operator action (resume, cancel); paused by olga: look first");
    }

    [Fact]
    public void PausedBetweenHosts_ResumeNamesTheHostsThatAreLeft()
    {
        var play = new SessionPlay(Plan(OnHosts(Step(1)))) { StopsBetweenHosts = true }.Ready();
        Told(play, 1, ("web-1", StepState.Succeeded, StepOutcome.Succeeded));
        play.Ask(new PauseSession("look first") { Actor = Operator });
        play.Tell(play.Result(StepOutcome.Failed, null, StepReason.Cancelled));

        Choices(play)[0].ShouldBe("Resume: continue with step 1 on web-2 and web-3");
    }

    [Fact]
    public void StepFailed_NobodyStoppedTheRun()
    {
        var play = new SessionPlay(Steps(2, s => s with { OnFailure = OnFailure.Pause })).Ready().Fail();

        play.State.ShouldBe(SessionState.Paused);
        SessionViewBuilder.BuildSessionView(play.It).StoppedBy.ShouldBeNull();
        Choices(play).ShouldBe(["Retry: run step 1 again", "Resume: continue with step 2, skipping step 1", "Cancel: end the run without rolling back"]);
    }

    [Fact]
    public void WorkerOfARunningStepIsSilent_WhySaysSinceWhenAndWhatFollows() => VirtualCluster.Play(async c =>
    {
        var worker = await c.Worker();
        worker.Script = _ => new(600);
        await c.Start(Steps(2, WithRollback));
        await c.Until(() => c.Names().Contains("execution.step.started"), "started");
        (await c.Why()).WaitingFor.ShouldBe("step 1 on worker worker-a");

        await worker.Kill();

        (await c.Why()).WaitingFor.ShouldBe(
            "step 1 on worker worker-a, which is disconnected; unless it reconnects within 5 s, step 1 will be rolled back");
    });

    /// <summary>Creates a three-step session whose steps 1 and 2 were rolled back after the worker was lost.</summary>
    private static SessionPlay Undone()
    {
        var play = new SessionPlay(Steps(3, WithRollback)).Ready().Succeed();
        play.Tell(play.Started());
        play.Do(new SessionInput.WorkerDisconnected(WorkerA, play.Assignment));
        return play.Ready(WorkerB).End(StepOutcome.Succeeded, 0).End(StepOutcome.Succeeded, 0);
    }

    private static string[] Choices(SessionPlay play) => [.. SessionViewBuilder.BuildSessionView(play.It).Directives.Select(d => $"{d.Directive}: {d.Effect}")];
}
