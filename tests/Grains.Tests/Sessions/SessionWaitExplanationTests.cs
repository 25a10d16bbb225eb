using Cavra.Actors.Grains.Cluster;
using static Cavra.Actors.Domain.Tests.Sessions.SessionTestData;

namespace Cavra.Actors.Grains.Sessions;

public class SessionWaitExplanationTests
{
    [Fact]
    public void ExplainWait_WorkerDisconnectedMidStep_ShowsDeadlineAndConsequence() => VirtualCluster.RunScenario(async c =>
    {
        var worker = await c.ConnectWorkerAsync();
        worker.Script = _ => new(600);
        await c.StartSessionAsync(Steps(2, WithRollback));
        await c.WaitUntilAsync(() => c.GetEventTypes().Contains("execution.step.started"), "started");
        (await c.ExplainWaitAsync()).WaitingFor.ShouldBe("step 1 on worker worker-a");

        await worker.KillAsync();

        (await c.ExplainWaitAsync()).WaitingFor.ShouldMention("step 1 ... worker-a ... disconnected ... 5 s ... rolled back");
    });
}
