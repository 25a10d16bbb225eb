using Cavra.Actors.Grains.Cluster;
using Cavra.Actors.Sessions;
using static Cavra.Actors.Grains.Sessions.HostsGiven;
using static Cavra.Actors.Grains.Sessions.SessionGiven;

namespace Cavra.Actors.Grains.Targets;

/// <summary>A playbook can delegate tasks to any host of its step, so a paused playbook keeps more locks than a paused command.</summary>
public class PlaybookLockTests
{
    [Fact]
    public void PausedPlaybook_KeepsHostsThatItHasNotStarted_UntilTheRunEnds() => VirtualCluster.Play(async cluster =>
    {
        await PauseAndStartSecondRunAsync(cluster, "ansible", StepOutcome.Failed, StepReason.ExitCode);

        await cluster.Pass(60);
        (await cluster.Why(2)).Locks.ShouldHaveSingleItem().ShouldBe(new("host:web-3", new(1)));

        await cluster.Directive(DirectiveKind.Resume);
        await cluster.Until(1, SessionState.Completed);
        await cluster.Until(2, SessionState.Completed);
    });

    [Theory]
    [InlineData("ansible", StepOutcome.NotRun, StepReason.Unreachable)]
    [InlineData("ssh", StepOutcome.Failed, StepReason.ExitCode)]
    public void PausedStep_ThatCannotHaveChangedAHost_ReleasesIt(string connector, StepOutcome outcome, StepReason reason) =>
        VirtualCluster.Play(async cluster =>
        {
            await PauseAndStartSecondRunAsync(cluster, connector, outcome, reason);

            await cluster.Until(2, SessionState.Completed);
            (await cluster.View(1)).State.ShouldBe(SessionState.Paused);
        });

    /// <summary>Pauses session 1 after web-1, the first of its three hosts, then starts session 2, which needs web-3.</summary>
    private static async Task PauseAndStartSecondRunAsync(VirtualCluster cluster, string connector, StepOutcome outcome, StepReason reason)
    {
        var worker = await cluster.Worker();
        var first = new HostProgress { Host = "web-1", State = StepState.Failed, Outcome = outcome, Reason = reason };
        worker.Script = frame => frame.SessionId.Value == 1 ? new(0.1, outcome, reason) { Hosts = [first] } : new();
        var step = OnHosts(Step(1)) with { Connector = connector, Targets = ["host:web-1", "host:web-2", "host:web-3"], OnFailure = OnFailure.Pause };
        await cluster.Start(Plan(step), 1);
        await cluster.Until(1, SessionState.Paused);
        (await cluster.View(1)).Steps[0].Hosts[0].Outcome.ShouldBe(outcome);
        await cluster.Start(Plan(Step(1) with { Targets = ["host:web-3"] }), 2);
    }
}
