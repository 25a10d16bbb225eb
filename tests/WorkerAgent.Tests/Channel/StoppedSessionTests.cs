using Cavra.Actors.Sessions;
using Cavra.Actors.Workers.Channel;

namespace Cavra.Actors.WorkerAgent.Tests.Channel;

/// <summary>Tests sessions that the worker must stop because they were cancelled or moved to another worker.</summary>
public sealed class StoppedSessionTests : AgentFixture
{
    [Fact]
    public async Task Cancel_WhileRunning_KillsReportsAndLeavesRoomForTheRollback()
    {
        await Start();
        var step = StandIn.Step(1, "touch here; sleep 60") with
        {
            Rollback = new RollbackAction(new StepCommand { Argv = ["rm", "-f", "here"] }, 60, []),
        };
        var assignment = StandIn.Assignment(1, step);
        await Orchestrator.Assign(assignment);
        await Orchestrator.Send(StandIn.Command(assignment, 1));
        await Orchestrator.Next<StepStartedFrame>();
        await Orchestrator.Send(StandIn.Cancel(assignment) with { StepNumber = 1 });
        var result = await Orchestrator.Next<StepResultFrame>();
        (result.Status, result.Reason).ShouldBe((StepOutcome.Failed, StepReason.Cancelled));

        await Orchestrator.Send(
            StandIn.Command(assignment, 1) with
            {
                IsRollback = true,
                Command = step.Rollback.Command,
                Digest = assignment.RunbookSteps[0].RollbackDigest!,
            }
        );
        var rollback = await Orchestrator.Next<StepResultFrame>();
        (rollback.Status, rollback.IsRollback).ShouldBe((StepOutcome.Succeeded, true), rollback.Detail);
    }

    /// <summary>Without a result, the session would time out, treat the worker as lost, and assume that the step may have run.</summary>
    [Fact]
    public async Task Cancel_WhileTheWorkerMayStartNothing_SaysThatTheStepDidNotRun()
    {
        Stepped = new SteppedClock();
        await Start();
        Orchestrator.MayStart = false;
        Stepped.Step(TimeSpan.FromMinutes(1));
        var assignment = StandIn.Assignment(1, StandIn.Step(1, "echo ran"));
        await Orchestrator.Assign(assignment);
        await Orchestrator.Send(StandIn.Command(assignment, 1));

        await Orchestrator.Send(StandIn.Cancel(assignment) with { StepNumber = 1 });

        var result = await Orchestrator.Next<StepResultFrame>();
        (result.Status, result.Reason).ShouldBe((StepOutcome.Failed, StepReason.Cancelled));
        Orchestrator.All.OfType<StepStartedFrame>().ShouldBeEmpty();
    }

    [Fact]
    public async Task Cancel_OfTheSession_KillsReportsAndForgets()
    {
        await Start();
        var assignment = StandIn.Assignment(1, StandIn.Step(1, "sleep 60"));
        await Orchestrator.Assign(assignment);
        await Orchestrator.Send(StandIn.Command(assignment, 1));
        await Orchestrator.Next<StepStartedFrame>();
        await Orchestrator.Send(StandIn.Cancel(assignment));
        (await Orchestrator.Next<StepResultFrame>()).Reason.ShouldBe(StepReason.Cancelled);
        await AwaitLoad(0);
        Directory.Exists(WorkFolder(1)).ShouldBeFalse();
        await Orchestrator.Send(assignment);
        (await Orchestrator.Next<AssignmentAckFrame>()).Reason.ShouldBe("stale_assignment");
    }

    [Fact]
    public async Task B05_RevokedByHeartbeat_KillsItsChildAndForgets()
    {
        await Start();
        var assignment = StandIn.Assignment(1, StandIn.Step(1, "sleep 60"));
        await Orchestrator.Assign(assignment);
        await Orchestrator.Send(StandIn.Command(assignment, 1));
        await Orchestrator.Next<StepStartedFrame>();
        Orchestrator.Revoked = [assignment.AssignmentId];
        await AwaitLoad(0);
        Directory.Exists(WorkFolder(1)).ShouldBeFalse();
        await Orchestrator.Send(StandIn.Command(assignment, 1, attempt: 2));
        (await Orchestrator.Next<AckFrame>()).Code.ShouldBe("stale_assignment");
    }

    [Fact]
    public async Task B05_OutputRefusedAsStale_KillsTheChild()
    {
        await Start();
        var assignment = StandIn.Assignment(1, StandIn.Step(1, "echo x; sleep 60"));
        await Orchestrator.Assign(assignment);
        Orchestrator.AcknowledgesOutput = false;
        await Orchestrator.Send(StandIn.Command(assignment, 1));
        var output = await Orchestrator.Next<StepOutputFrame>();
        await Orchestrator.Send(new AckFrame { MessageId = output.MessageId, Code = "stale_assignment" });
        await AwaitLoad(0);
    }

    [Fact]
    public async Task B05_ResultRefusedAsStale_StopsTheAssignment()
    {
        await Start();
        var assignment = StandIn.Assignment(1, StandIn.Step(1, "true"));
        await Orchestrator.Assign(assignment);
        Orchestrator.Acknowledges = false;
        await Orchestrator.Send(StandIn.Command(assignment, 1));
        var result = await Orchestrator.Next<StepResultFrame>();
        await Orchestrator.Send(new AckFrame { MessageId = result.MessageId, Code = "stale_assignment" });
        await AwaitLoad(0);
    }
}
