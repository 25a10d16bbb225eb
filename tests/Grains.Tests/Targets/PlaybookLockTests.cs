using Cavra.Actors.Grains.Cluster;
using Cavra.Actors.Sessions;
using static Cavra.Actors.Domain.Tests.Sessions.HostStepTestData;
using static Cavra.Actors.Domain.Tests.Sessions.SessionTestData;

namespace Cavra.Actors.Grains.Targets;

/// <summary>A playbook can delegate tasks to any host of its step, so a paused playbook keeps more locks than a paused command.</summary>
public class PlaybookLockTests
{
    [Fact]
    public void PausedPlaybook_UnstartedHosts_StayLockedUntilSessionEnds() => VirtualCluster.RunScenario(async cluster =>
    {
        await PauseAndStartSecondSessionAsync(cluster, "ansible", StepOutcome.Failed, StepReason.ExitCode);

        await cluster.AdvanceTimeAsync(60);
        (await cluster.ExplainWaitAsync(2)).Locks.ShouldHaveSingleItem().ShouldBe(new("host:web-3", new(1)));

        await cluster.SendDirectiveAsync(DirectiveKind.Resume);
        await cluster.WaitForStateAsync(1, SessionState.Completed);
        await cluster.WaitForStateAsync(2, SessionState.Completed);
    });

    [Theory]
    [InlineData("ansible", StepOutcome.NotRun, StepReason.Unreachable)]
    [InlineData("ssh", StepOutcome.Failed, StepReason.ExitCode)]
    public void PausedStep_HostCannotHaveChanged_ReleasesHost(string connector, StepOutcome outcome, StepReason reason) =>
        VirtualCluster.RunScenario(async cluster =>
        {
            await PauseAndStartSecondSessionAsync(cluster, connector, outcome, reason);

            await cluster.WaitForStateAsync(2, SessionState.Completed);
            (await cluster.GetViewAsync(1)).State.ShouldBe(SessionState.Paused);
        });

    /// <summary>Pauses session 1 after web-1, the first of its three hosts, then starts session 2, which needs web-3.</summary>
    private static async Task PauseAndStartSecondSessionAsync(VirtualCluster cluster, string connector, StepOutcome outcome, StepReason reason)
    {
        var worker = await cluster.ConnectWorkerAsync();
        var first = new HostProgress { Host = "web-1", State = StepState.Failed, Outcome = outcome, Reason = reason };
        worker.Script = frame => frame.SessionId.Value == 1 ? new(0.1, outcome, reason) { Hosts = [first] } : new();
        var step = WithThreeHosts(Step(1)) with { Connector = connector, Targets = ["host:web-1", "host:web-2", "host:web-3"], OnFailure = OnFailure.Pause };
        await cluster.StartSessionAsync(Plan(step), 1);
        await cluster.WaitForStateAsync(1, SessionState.Paused);
        (await cluster.GetViewAsync(1)).Steps[0].Hosts[0].Outcome.ShouldBe(outcome);
        await cluster.StartSessionAsync(Plan(Step(1) with { Targets = ["host:web-3"] }), 2);
    }
}
