using Cavra.Actors.Identity;
using Cavra.Actors.WorkerAgent.Tests.Channel;
using Cavra.Actors.Workers.Channel;

namespace Cavra.Actors.WorkerAgent.Tests.Hosting;

/// <summary>Restarts a worker between two steps of a session, as when the session waits for approval.</summary>
public sealed class WorkerRestartTests : WorkerTestBase
{
    [Fact]
    public async Task B09_Drain_SessionAwaitsApproval_SessionResumesAfterRestart()
    {
        var assignment = await RunFirstStepAndRestartAsync();

        await Orchestrator.SendFrameAsync(OrchestratorStandIn.CreateCommand(assignment, 2));

        (await Orchestrator.WaitForFrameAsync<StepResultFrame>()).Stdout.ShouldBe("kept\n");
    }

    [Fact]
    public async Task Session_RevokedAndReassignedAfterRestart_KeepsItsFiles()
    {
        var oldAssignment = await RunFirstStepAndRestartAsync();
        Orchestrator.RevokedAssignments = [oldAssignment.AssignmentId];
        await WaitForLoadAsync(0);

        var newAssignment = oldAssignment with { AssignmentId = AssignmentId.ForSession(oldAssignment.SessionId, 2), Attempt = 2 };
        await Orchestrator.AssignSessionAsync(newAssignment);
        await Orchestrator.SendFrameAsync(OrchestratorStandIn.CreateCommand(newAssignment, 2));

        (await Orchestrator.WaitForFrameAsync<StepResultFrame>()).Stdout.ShouldBe("kept\n");
    }

    private async Task<AssignFrame> RunFirstStepAndRestartAsync()
    {
        await StartWorkerAsync();
        var assignment = OrchestratorStandIn.CreateAssignment(
            1, OrchestratorStandIn.CreateStep(1, "echo kept >note"), OrchestratorStandIn.CreateStep(2, "cat note"));
        await Orchestrator.AssignSessionAsync(assignment);
        await Orchestrator.SendFrameAsync(OrchestratorStandIn.CreateCommand(assignment, 1));
        await Orchestrator.WaitForFrameAsync<StepResultFrame>();
        Orchestrator.AllowsEarlyUnregister = true;
        await Worker!.DrainAsync(CancellationToken.None).WaitAsync(OrchestratorStandIn.WaitTimeout);
        Orchestrator.Unregistered.Task.IsCompleted.ShouldBeTrue();
        await RestartWorkerAsync();
        return assignment;
    }
}
