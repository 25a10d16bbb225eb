using Cavra.Actors.Sessions;
using Cavra.Actors.Testing;
using Cavra.Actors.WorkerAgent.Channel;
using Cavra.Actors.Workers.Channel;

namespace Cavra.Actors.WorkerAgent.Tests.Channel;

public sealed class ChannelLossTests : WorkerTestBase
{
    private const string CountingScript = "for i in $(seq 1 200); do echo line $i; done; while [ ! -e go ]; do sleep 0.05; done; echo end";

    [Fact]
    public async Task B06_Channel_LostDuringStep_DeliversAllOutputAfterReconnect()
    {
        await StartWorkerAsync();
        var assignment = OrchestratorStandIn.CreateAssignment(1, OrchestratorStandIn.CreateStep(1, CountingScript));
        await Orchestrator.AssignSessionAsync(assignment);
        Orchestrator.AcknowledgesOutput = false;
        await Orchestrator.SendFrameAsync(OrchestratorStandIn.CreateCommand(assignment, 1));
        await Orchestrator.WaitForFrameAsync<StepOutputFrame>();
        await Orchestrator.DropConnectionAsync();
        await Orchestrator.WaitForConnectionAsync();
        Orchestrator.AcknowledgesOutput = true;
        await Orchestrator.DropConnectionAsync();
        await File.WriteAllTextAsync(Path.Combine(GetWorkFolder(1), "go"), "");
        await Orchestrator.WaitForConnectionAsync();
        var result = await Orchestrator.WaitForFrameAsync<StepResultFrame>();
        result.Status.ShouldBe(StepOutcome.Succeeded);
        var lines = Orchestrator.GetOutput(OrchestratorStandIn.CreateCommand(assignment, 1)).Split('\n', StringSplitOptions.RemoveEmptyEntries);
        lines.ShouldBe([.. Enumerable.Range(1, 200).Select(i => $"line {i}"), "end"]);
        Orchestrator.ReceivedFrames.OfType<StepOutputFrame>().Max(frame => frame.StreamSeq).ShouldBe(result.LastStreamSeq);
        Orchestrator.ReceivedFrames.OfType<StepStartedFrame>().DistinctBy(frame => frame.MessageId).Count().ShouldBe(1);
    }

    [Fact]
    public async Task StepResult_NotAcknowledged_IsResentUntilAcknowledged()
    {
        await StartWorkerAsync();
        var assignment = OrchestratorStandIn.CreateAssignment(1, OrchestratorStandIn.CreateStep(1, "echo x"));
        await Orchestrator.AssignSessionAsync(assignment);
        Orchestrator.AcknowledgesFrames = false;
        await Orchestrator.SendFrameAsync(OrchestratorStandIn.CreateCommand(assignment, 1));
        var first = await Orchestrator.WaitForFrameAsync<StepResultFrame>();
        await Orchestrator.DropConnectionAsync();
        var resent = await Orchestrator.WaitForFrameAsync<StepResultFrame>();
        (resent.MessageId, resent.IdempotencyKey).ShouldBe((first.MessageId, first.IdempotencyKey));
        Orchestrator.AcknowledgesFrames = true;
        await Orchestrator.DropConnectionAsync();
        await Orchestrator.WaitForFrameAsync<StepResultFrame>();
        await Orchestrator.SendFrameAsync(OrchestratorStandIn.CreateCancelFrame(assignment));
        await Orchestrator.WaitForFrameAsync<AckFrame>();
        await Orchestrator.DropConnectionAsync();
        await Orchestrator.WaitForConnectionAsync();
        await Orchestrator.SendFrameAsync(OrchestratorStandIn.CreateCancelFrame(assignment));
        await Orchestrator.WaitForFrameAsync<AckFrame>();
        Orchestrator.ReceivedFrames.OfType<StepResultFrame>().Count().ShouldBe(3);
    }

    [Fact]
    public async Task StepOutput_NotAcknowledged_BlocksStepAtFrameLimit()
    {
        await StartWorkerAsync();
        // Alternating between stdout and stderr makes each write a separate chunk.
        const string script = "i=0; while [ $i -lt 400 ]; do echo o; echo e >&2; i=$((i+1)); done; touch finished";
        var assignment = OrchestratorStandIn.CreateAssignment(1, OrchestratorStandIn.CreateStep(1, script + "; yes | head -c 20000000"));
        await Orchestrator.AssignSessionAsync(assignment);
        Orchestrator.AcknowledgesOutput = false;
        await Orchestrator.SendFrameAsync(OrchestratorStandIn.CreateCommand(assignment, 1));
        StepOutputFrame last;
        do
            last = await Orchestrator.WaitForFrameAsync<StepOutputFrame>();
        while (last.StreamSeq < 100);
        await Orchestrator.Heartbeats.Reader.ReadAsync();
        Orchestrator.ReceivedFrames.OfType<StepOutputFrame>().Count().ShouldBeLessThanOrEqualTo(FrameOutbox.MaxUnackedOutputFrames);
        Orchestrator.ReceivedFrames.OfType<StepResultFrame>().ShouldBeEmpty();
        Orchestrator.AcknowledgesOutput = true;
        await Orchestrator.DropConnectionAsync();
        var result = await Orchestrator.WaitForFrameAsync<StepResultFrame>();
        result.Status.ShouldBe(StepOutcome.Succeeded, result.Detail);
        Orchestrator.GetOutput(OrchestratorStandIn.CreateCommand(assignment, 1)).Length.ShouldBe(1600 + 20_000_000);
    }

    [Fact]
    public async Task Heartbeat_WorkerUnknownToOrchestrator_RegistersAgain()
    {
        await StartWorkerAsync();
        Orchestrator.IsWorkerRegistered = false;
        await Orchestrator.Heartbeats.Reader.ReadAsync();
        using var timeout = new CancellationTokenSource(OrchestratorStandIn.WaitTimeout);
        while (Orchestrator.RegistrationCount < 2)
            await Orchestrator.Heartbeats.Reader.ReadAsync(timeout.Token);
        Orchestrator.IsWorkerRegistered.ShouldBeTrue();
    }

    [Theory]
    [InlineData(300, null)]
    [InlineData(10, 5)] // The worker is not offline yet, but its sessions may have failed over to other workers.
    public async Task B05_Command_QueuedWhileWorkerWasFrozen_IsNotStarted(int frozenSeconds, int? failoverGraceSeconds)
    {
        Clock = new SteppedTimestampProvider();
        Orchestrator.FailoverGrace = failoverGraceSeconds is { } grace ? TimeSpan.FromSeconds(grace) : null;
        var server = await StartWorkerAsync();
        var assignment = OrchestratorStandIn.CreateAssignment(1, OrchestratorStandIn.CreateStep(1, "touch ran"), OrchestratorStandIn.CreateStep(2, "true"));
        await Orchestrator.AssignSessionAsync(assignment);
        await Orchestrator.Heartbeats.Reader.ReadAsync();
        // Simulate SIGSTOP and SIGCONT: the lease has expired, the command is waiting in the socket, and the orchestrator has revoked the
        // assignment.
        server.IsReachable = false;
        Clock.Advance(TimeSpan.FromSeconds(frozenSeconds));
        await Orchestrator.SendFrameAsync(OrchestratorStandIn.CreateCommand(assignment, 1));
        await Orchestrator.SendFrameAsync(OrchestratorStandIn.CreateCommand(assignment with { AssignmentId = new("asg-9-9") }, 1));
        (await Orchestrator.WaitForFrameAsync<AckFrame>()).Code.ShouldBe("stale_assignment");
        Orchestrator.RevokedAssignments = [assignment.AssignmentId];
        server.IsReachable = true;
        using var timeout = new CancellationTokenSource(OrchestratorStandIn.WaitTimeout);
        while ((await Orchestrator.Heartbeats.Reader.ReadAsync(timeout.Token)).CurrentLoad != 0)
        {
            // Keep reading until the worker has dropped the revoked assignment.
        }

        Orchestrator.ReceivedFrames.OfType<StepStartedFrame>().ShouldBeEmpty();
        Orchestrator.ReceivedFrames.OfType<StepResultFrame>().ShouldAllBe(result => result.AssignmentId != assignment.AssignmentId);
    }

    [Fact]
    public async Task B05_Command_HeartbeatForbidsStart_WaitsUntilAllowed()
    {
        Clock = new SteppedTimestampProvider();
        await StartWorkerAsync();
        var assignment = OrchestratorStandIn.CreateAssignment(1, OrchestratorStandIn.CreateStep(1, "true"));
        await Orchestrator.AssignSessionAsync(assignment);
        Orchestrator.MayStart = false;
        Clock.Advance(TimeSpan.FromMinutes(1));
        await Orchestrator.SendFrameAsync(OrchestratorStandIn.CreateCommand(assignment, 1));
        for (var heartbeats = 0; heartbeats < 3; heartbeats++) await Orchestrator.Heartbeats.Reader.ReadAsync();
        Orchestrator.ReceivedFrames.OfType<StepStartedFrame>().ShouldBeEmpty();

        Orchestrator.MayStart = true;
        (await Orchestrator.WaitForFrameAsync<StepResultFrame>()).Status.ShouldBe(StepOutcome.Succeeded);
    }

    [Fact]
    public async Task Command_PutOnHoldWhileLeaseIsLapsed_NeverStarts()
    {
        Clock = new SteppedTimestampProvider();
        await StartWorkerAsync();
        var assignment = OrchestratorStandIn.CreateAssignment(1, OrchestratorStandIn.CreateStep(1, "echo run >note"));
        await Orchestrator.AssignSessionAsync(assignment);
        Orchestrator.MayStart = false;
        Clock.Advance(TimeSpan.FromMinutes(1));
        var command = OrchestratorStandIn.CreateCommand(assignment, 1);
        await Orchestrator.SendFrameAsync(command);
        for (var heartbeats = 0; heartbeats < 3; heartbeats++) await Orchestrator.Heartbeats.Reader.ReadAsync();

        await Orchestrator.SendFrameAsync(command with { Hold = true });
        // Frames are handled in order, so this refusal shows that the hold has arrived.
        await Orchestrator.SendFrameAsync(OrchestratorStandIn.CreateCommand(assignment with { AssignmentId = new("asg-9-9") }, 1));
        (await Orchestrator.WaitForFrameAsync<StepResultFrame>()).AssignmentId.Value.ShouldBe("asg-9-9");
        Orchestrator.MayStart = true;

        var result = await Orchestrator.WaitForFrameAsync<StepResultFrame>();
        result.Reason.ShouldBe(StepReason.Cancelled);
        Orchestrator.ReceivedFrames.OfType<StepStartedFrame>().ShouldBeEmpty();
        File.Exists(Path.Combine(GetWorkFolder(1), "note")).ShouldBeFalse();
    }

    [Fact]
    public async Task Crash_DuringStep_ReportsUnknownWithoutRerunning()
    {
        await StartWorkerAsync();
        var assignment = OrchestratorStandIn.CreateAssignment(1, OrchestratorStandIn.CreateStep(1, "echo run >>note; sleep 60"), OrchestratorStandIn.CreateStep(2, "cat note"));
        await Orchestrator.AssignSessionAsync(assignment);
        await Orchestrator.SendFrameAsync(OrchestratorStandIn.CreateCommand(assignment, 1));
        await Orchestrator.WaitForFrameAsync<StepStartedFrame>();
        await new Poller(OrchestratorStandIn.WaitTimeout, TimeSpan.FromMilliseconds(10))
            .UntilAsync(() => File.Exists(Path.Combine(GetWorkFolder(1), "note")));
        await RestartWorkerAsync();

        var result = await Orchestrator.WaitForFrameAsync<StepResultFrame>();
        (result.Status, result.Reason, result.LastStreamSeq).ShouldBe((StepOutcome.Unknown, StepReason.WorkerLost, 0));
        await Orchestrator.SendFrameAsync(OrchestratorStandIn.CreateCommand(assignment, 1));
        (await Orchestrator.WaitForFrameAsync<StepResultFrame>()).Status.ShouldBe(StepOutcome.Unknown);
        // The assignment and its work folder survived the crash, so the session can continue.
        await Orchestrator.SendFrameAsync(OrchestratorStandIn.CreateCommand(assignment, 2));
        (await Orchestrator.WaitForFrameAsync<StepResultFrame>()).Stdout.ShouldBe("run\n");
    }

    [Fact]
    public async Task Crash_BeforeResultAcknowledged_ResendsResult()
    {
        await StartWorkerAsync();
        var assignment = OrchestratorStandIn.CreateAssignment(1, OrchestratorStandIn.CreateStep(1, "echo run >>note; wc -l <note"));
        await Orchestrator.AssignSessionAsync(assignment);
        Orchestrator.AcknowledgesFrames = false;
        await Orchestrator.SendFrameAsync(OrchestratorStandIn.CreateCommand(assignment, 1));
        await Orchestrator.WaitForFrameAsync<StepResultFrame>();
        await RestartWorkerAsync();
        var resent = await Orchestrator.WaitForFrameAsync<StepResultFrame>();
        (resent.Status, resent.Stdout, resent.LastStreamSeq, resent.Truncated).ShouldBe((StepOutcome.Succeeded, "1\n", 0, true));
    }
}
