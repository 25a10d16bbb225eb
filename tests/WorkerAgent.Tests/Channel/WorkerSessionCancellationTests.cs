using Cavra.Actors.Sessions;
using Cavra.Actors.Workers.Channel;

namespace Cavra.Actors.WorkerAgent.Tests.Channel;

/// <summary>Tests sessions that the worker must stop because they were cancelled or moved to another worker.</summary>
public sealed class WorkerSessionCancellationTests : WorkerTestBase
{
    [Fact]
    public async Task CancelStep_WhileRunning_KillsStepButAllowsRollback()
    {
        await StartWorkerAsync();
        var step = OrchestratorStandIn.CreateStep(1, "touch here; sleep 60") with
        {
            Rollback = new RollbackAction(new StepCommand { Argv = ["rm", "-f", "here"] }, 60, []),
        };
        var assignment = OrchestratorStandIn.CreateAssignment(1, step);
        await Orchestrator.AssignSessionAsync(assignment);
        await Orchestrator.SendFrameAsync(OrchestratorStandIn.CreateCommand(assignment, 1));
        await Orchestrator.WaitForFrameAsync<StepStartedFrame>();
        await Orchestrator.SendFrameAsync(OrchestratorStandIn.CreateCancelFrame(assignment) with { StepNumber = 1 });
        var result = await Orchestrator.WaitForFrameAsync<StepResultFrame>();
        (result.Status, result.Reason).ShouldBe((StepOutcome.Failed, StepReason.Cancelled));

        await Orchestrator.SendFrameAsync(
            OrchestratorStandIn.CreateCommand(assignment, 1) with
            {
                IsRollback = true,
                Command = step.Rollback.Command,
                Digest = assignment.RunbookSteps[0].RollbackDigest!,
            }
        );
        var rollback = await Orchestrator.WaitForFrameAsync<StepResultFrame>();
        (rollback.Status, rollback.IsRollback).ShouldBe((StepOutcome.Succeeded, true), rollback.Detail);
    }

    /// <summary>Without a result, the session would time out, treat the worker as lost, and assume that the step may have run.</summary>
    [Fact]
    public async Task CancelStep_WhileWaitingForStartLease_ReportsCancelled()
    {
        Clock = new SteppedTimestampProvider();
        await StartWorkerAsync();
        Orchestrator.MayStart = false;
        Clock.Advance(TimeSpan.FromMinutes(1));
        var assignment = OrchestratorStandIn.CreateAssignment(1, OrchestratorStandIn.CreateStep(1, "echo ran"));
        await Orchestrator.AssignSessionAsync(assignment);
        await Orchestrator.SendFrameAsync(OrchestratorStandIn.CreateCommand(assignment, 1));

        await Orchestrator.SendFrameAsync(OrchestratorStandIn.CreateCancelFrame(assignment) with { StepNumber = 1 });

        var result = await Orchestrator.WaitForFrameAsync<StepResultFrame>();
        (result.Status, result.Reason).ShouldBe((StepOutcome.Failed, StepReason.Cancelled));
        Orchestrator.ReceivedFrames.OfType<StepStartedFrame>().ShouldBeEmpty();
    }

    [Fact]
    public async Task CancelSession_WhileRunning_KillsStepAndDropsAssignment()
    {
        await StartWorkerAsync();
        var assignment = OrchestratorStandIn.CreateAssignment(1, OrchestratorStandIn.CreateStep(1, "sleep 60"));
        await Orchestrator.AssignSessionAsync(assignment);
        await Orchestrator.SendFrameAsync(OrchestratorStandIn.CreateCommand(assignment, 1));
        await Orchestrator.WaitForFrameAsync<StepStartedFrame>();
        await Orchestrator.SendFrameAsync(OrchestratorStandIn.CreateCancelFrame(assignment));
        (await Orchestrator.WaitForFrameAsync<StepResultFrame>()).Reason.ShouldBe(StepReason.Cancelled);
        await WaitForLoadAsync(0);
        Directory.Exists(GetWorkFolder(1)).ShouldBeFalse();
        await Orchestrator.SendFrameAsync(assignment);
        (await Orchestrator.WaitForFrameAsync<AssignmentAckFrame>()).Reason.ShouldBe("stale_assignment");
    }

    [Fact]
    public async Task B05_Heartbeat_RevokesAssignment_KillsStepAndDropsAssignment()
    {
        await StartWorkerAsync();
        var assignment = OrchestratorStandIn.CreateAssignment(1, OrchestratorStandIn.CreateStep(1, "sleep 60"));
        await Orchestrator.AssignSessionAsync(assignment);
        await Orchestrator.SendFrameAsync(OrchestratorStandIn.CreateCommand(assignment, 1));
        await Orchestrator.WaitForFrameAsync<StepStartedFrame>();
        Orchestrator.RevokedAssignments = [assignment.AssignmentId];
        await WaitForLoadAsync(0);
        Directory.Exists(GetWorkFolder(1)).ShouldBeFalse();
        await Orchestrator.SendFrameAsync(OrchestratorStandIn.CreateCommand(assignment, 1, attempt: 2));
        (await Orchestrator.WaitForFrameAsync<AckFrame>()).Code.ShouldBe("stale_assignment");
    }

    [Fact]
    public async Task B05_StepOutput_RejectedAsStale_KillsStep()
    {
        await StartWorkerAsync();
        var assignment = OrchestratorStandIn.CreateAssignment(1, OrchestratorStandIn.CreateStep(1, "echo x; sleep 60"));
        await Orchestrator.AssignSessionAsync(assignment);
        Orchestrator.AcknowledgesOutput = false;
        await Orchestrator.SendFrameAsync(OrchestratorStandIn.CreateCommand(assignment, 1));
        var output = await Orchestrator.WaitForFrameAsync<StepOutputFrame>();
        await Orchestrator.SendFrameAsync(new AckFrame { MessageId = output.MessageId, Code = "stale_assignment" });
        await WaitForLoadAsync(0);
    }

    [Fact]
    public async Task B05_StepResult_RejectedAsStale_DropsAssignment()
    {
        await StartWorkerAsync();
        var assignment = OrchestratorStandIn.CreateAssignment(1, OrchestratorStandIn.CreateStep(1, "true"));
        await Orchestrator.AssignSessionAsync(assignment);
        Orchestrator.AcknowledgesFrames = false;
        await Orchestrator.SendFrameAsync(OrchestratorStandIn.CreateCommand(assignment, 1));
        var result = await Orchestrator.WaitForFrameAsync<StepResultFrame>();
        await Orchestrator.SendFrameAsync(new AckFrame { MessageId = result.MessageId, Code = "stale_assignment" });
        await WaitForLoadAsync(0);
    }
}
