using Cavra.Actors.Identity;
using Cavra.Actors.Sessions;
using Cavra.Actors.Workers;
using Cavra.Actors.Workers.Channel;

namespace Cavra.Actors.WorkerAgent.Tests.Channel;

/// <summary>Many sessions can resume at the same time after their approvals. The worker must still enforce its concurrency limit.</summary>
public sealed class WorkerConcurrencyLimitTests : WorkerTestBase
{
    private const string WaitForGoScript = "while [ ! -e go ]; do sleep 0.05; done";

    [Fact]
    public async Task Commands_ExceedMaxConcurrency_StartInOrder()
    {
        await StartWorkerAsync(options => options with { MaxConcurrency = 1 });
        foreach (var session in new[] { 1, 2, 3 })
        {
            await AssignAndSendCommandAsync(session, WaitForGoScript);
            if (session == 1)
                await Orchestrator.WaitForFrameAsync<StepStartedFrame>();
            else
                await WaitForQueuedSessionAsync(session);
        }

        Orchestrator.ReceivedFrames.OfType<StepStartedFrame>().Count().ShouldBe(1);
        foreach (var session in new[] { 1, 2, 3 })
        {
            await File.WriteAllTextAsync(Path.Combine(GetWorkFolder(session), "go"), "");
            var result = await Orchestrator.WaitForFrameAsync<StepResultFrame>();
            (result.SessionId.Value, result.Status).ShouldBe((session, StepOutcome.Succeeded));
            if (session < 3)
                (await Orchestrator.WaitForFrameAsync<StepStartedFrame>()).SessionId.Value.ShouldBe(session + 1);
        }
    }

    [Fact]
    public async Task CancelStep_WhileQueued_ReportsAndRollsBackWithoutWaiting()
    {
        await StartWorkerAsync(options => options with { MaxConcurrency = 1 });
        await AssignAndSendCommandAsync(1, WaitForGoScript);
        await Orchestrator.WaitForFrameAsync<StepStartedFrame>();
        var rollback = new RollbackAction(new StepCommand { Argv = ["echo", "back"] }, 60, []);
        var assignment = await AssignAndSendCommandAsync(2, "touch ran", rollback);
        await WaitForQueuedSessionAsync(2);

        await Orchestrator.SendFrameAsync(OrchestratorStandIn.CreateCancelFrame(assignment) with { StepNumber = 1 });
        (await Orchestrator.WaitForFrameAsync<StepResultFrame>()).Reason.ShouldBe(StepReason.Cancelled);

        // A duplicate command that was already in flight gets the same result and does not run.
        await Orchestrator.SendFrameAsync(OrchestratorStandIn.CreateCommand(assignment, 1));
        (await Orchestrator.WaitForFrameAsync<StepResultFrame>()).Reason.ShouldBe(StepReason.Cancelled);
        await Orchestrator.SendFrameAsync(
            OrchestratorStandIn.CreateCommand(assignment, 1) with
            {
                IsRollback = true,
                Command = rollback.Command,
                Digest = assignment.RunbookSteps[0].RollbackDigest!,
            }
        );
        var rollbackResult = await Orchestrator.WaitForFrameAsync<StepResultFrame>();
        (rollbackResult.SessionId.Value, rollbackResult.IsRollback, rollbackResult.Status).ShouldBe((2, true, StepOutcome.Succeeded));

        // The cancelled command must not leak its concurrency slot.
        await AssignAndSendCommandAsync(3, "echo three");
        await WaitForQueuedSessionAsync(3);
        await File.WriteAllTextAsync(Path.Combine(GetWorkFolder(1), "go"), "");
        (await Orchestrator.WaitForFrameAsync<StepResultFrame>()).SessionId.Value.ShouldBe(1);
        (await Orchestrator.WaitForFrameAsync<StepResultFrame>()).SessionId.Value.ShouldBe(3);
    }

    [Fact]
    public async Task Command_QueuedDuringRestart_RunsWhenResent()
    {
        await StartWorkerAsync(options => options with { MaxConcurrency = 1 });
        await AssignAndSendCommandAsync(1, WaitForGoScript);
        await Orchestrator.WaitForFrameAsync<StepStartedFrame>();
        var assignment = await AssignAndSendCommandAsync(2, "echo two");
        await WaitForQueuedSessionAsync(2);

        await RestartWorkerAsync();

        (await Orchestrator.WaitForFrameAsync<StepResultFrame>()).SessionId.Value.ShouldBe(1, "nothing is known of the step that ran; the other never began");
        await Orchestrator.SendFrameAsync(OrchestratorStandIn.CreateCommand(assignment, 1));
        var result = await Orchestrator.WaitForFrameAsync<StepResultFrame>();
        (result.SessionId.Value, result.Status).ShouldBe((2, StepOutcome.Succeeded));
    }

    [Fact]
    public async Task Command_RevokedWhileHoldingSlot_PassesSlotToNext()
    {
        Clock = new SteppedTimestampProvider();
        await StartWorkerAsync(options => options with { MaxConcurrency = 1 });
        Orchestrator.MayStart = false;
        Clock.Advance(TimeSpan.FromMinutes(1));
        AssignmentId[] assignmentIds = [(await AssignAndSendCommandAsync(1, "echo done")).AssignmentId, (await AssignAndSendCommandAsync(2, "echo done")).AssignmentId];
        var queuedSession = await WaitForQueuedSessionAsync();

        Orchestrator.RevokedAssignments = [assignmentIds.Single(assignment => assignment != queuedSession.AssignmentId)];
        Orchestrator.MayStart = true;

        var result = await Orchestrator.WaitForFrameAsync<StepResultFrame>();
        (result.SessionId, result.Status).ShouldBe((queuedSession.SessionId, StepOutcome.Succeeded));
        Orchestrator.ReceivedFrames.OfType<StepStartedFrame>().ShouldHaveSingleItem().SessionId.ShouldBe(queuedSession.SessionId);
    }

    private async Task<AssignFrame> AssignAndSendCommandAsync(int sessionId, string script, RollbackAction? rollback = null)
    {
        var assignment = OrchestratorStandIn.CreateAssignment(sessionId, OrchestratorStandIn.CreateStep(1, script) with { Rollback = rollback });
        await Orchestrator.AssignSessionAsync(assignment);
        await Orchestrator.SendFrameAsync(OrchestratorStandIn.CreateCommand(assignment, 1));
        return assignment;
    }

    /// <summary>Waits for a heartbeat that reports the given session (by default, any session) as queued.</summary>
    private async Task<HeldSession> WaitForQueuedSessionAsync(int? sessionId = null)
    {
        using var timeout = new CancellationTokenSource(OrchestratorStandIn.WaitTimeout);
        while (true)
        {
            var heartbeat = await Orchestrator.Heartbeats.Reader.ReadAsync(timeout.Token);
            if (heartbeat.Sessions.FirstOrDefault(
                held => held.Waits && (sessionId is null || held.SessionId.Value == sessionId)) is { } queuedSession)
                return queuedSession;
        }
    }
}
