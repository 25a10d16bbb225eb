using Cavra.Actors.Identity;
using Cavra.Actors.Sessions;
using Cavra.Actors.Workers;
using Cavra.Actors.Workers.Channel;

namespace Cavra.Actors.WorkerAgent.Tests.Channel;

/// <summary>Many sessions can resume at the same time after their approvals. The worker must still enforce its concurrency limit.</summary>
public sealed class TurnTests : AgentFixture
{
    private const string UntilTold = "while [ ! -e go ]; do sleep 0.05; done";

    [Fact]
    public async Task MoreCommandsThanMaxConcurrency_BeginOneAfterTheOther_AndTheOrchestratorHearsWhatWaits()
    {
        await Start(options => options with { MaxConcurrency = 1 });
        foreach (var session in new[] { 1, 2, 3 })
        {
            await Command(session, UntilTold);
            if (session == 1)
                await Orchestrator.Next<StepStartedFrame>();
            else
                await HeardToWait(session);
        }

        Orchestrator.All.OfType<StepStartedFrame>().Count().ShouldBe(1);
        foreach (var session in new[] { 1, 2, 3 })
        {
            await File.WriteAllTextAsync(Path.Combine(WorkFolder(session), "go"), "");
            var result = await Orchestrator.Next<StepResultFrame>();
            (result.SessionId.Value, result.Status).ShouldBe((session, StepOutcome.Succeeded));
            if (session < 3)
                (await Orchestrator.Next<StepStartedFrame>()).SessionId.Value.ShouldBe(session + 1);
        }
    }

    [Fact]
    public async Task StoppedWhileItWaits_SaysSoAtOnce_AndItsRollbackWaitsForNobody()
    {
        await Start(options => options with { MaxConcurrency = 1 });
        await Command(1, UntilTold);
        await Orchestrator.Next<StepStartedFrame>();
        var rollback = new RollbackAction(new StepCommand { Argv = ["echo", "back"] }, 60, []);
        var assignment = await Command(2, "touch ran", rollback);
        await HeardToWait(2);

        await Orchestrator.Send(StandIn.Cancel(assignment) with { StepNumber = 1 });
        (await Orchestrator.Next<StepResultFrame>()).Reason.ShouldBe(StepReason.Cancelled);

        // A duplicate command that was already in flight gets the same result and does not run.
        await Orchestrator.Send(StandIn.Command(assignment, 1));
        (await Orchestrator.Next<StepResultFrame>()).Reason.ShouldBe(StepReason.Cancelled);
        await Orchestrator.Send(
            StandIn.Command(assignment, 1) with
            {
                IsRollback = true,
                Command = rollback.Command,
                Digest = assignment.RunbookSteps[0].RollbackDigest!,
            }
        );
        var back = await Orchestrator.Next<StepResultFrame>();
        (back.SessionId.Value, back.IsRollback, back.Status).ShouldBe((2, true, StepOutcome.Succeeded));

        // The cancelled command must not leak its concurrency slot.
        await Command(3, "echo three");
        await HeardToWait(3);
        await File.WriteAllTextAsync(Path.Combine(WorkFolder(1), "go"), "");
        (await Orchestrator.Next<StepResultFrame>()).SessionId.Value.ShouldBe(1);
        (await Orchestrator.Next<StepResultFrame>()).SessionId.Value.ShouldBe(3);
    }

    [Fact]
    public async Task WorkerRestartedWhileACommandWaits_ItRunsWhenItComesAgain()
    {
        await Start(options => options with { MaxConcurrency = 1 });
        await Command(1, UntilTold);
        await Orchestrator.Next<StepStartedFrame>();
        var assignment = await Command(2, "echo two");
        await HeardToWait(2);

        await Restart();

        (await Orchestrator.Next<StepResultFrame>()).SessionId.Value.ShouldBe(1, "nothing is known of the step that ran; the other never began");
        await Orchestrator.Send(StandIn.Command(assignment, 1));
        var result = await Orchestrator.Next<StepResultFrame>();
        (result.SessionId.Value, result.Status).ShouldBe((2, StepOutcome.Succeeded));
    }

    [Fact]
    public async Task RevokedWhileItHasItsTurnButNoLease_TheTurnGoesToTheNext()
    {
        Stepped = new SteppedClock();
        await Start(options => options with { MaxConcurrency = 1 });
        Orchestrator.MayStart = false;
        Stepped.Step(TimeSpan.FromMinutes(1));
        AssignmentId[] both = [(await Command(1, "echo done")).AssignmentId, (await Command(2, "echo done")).AssignmentId];
        var waits = await HeardToWait();

        Orchestrator.Revoked = [both.Single(assignment => assignment != waits.AssignmentId)];
        Orchestrator.MayStart = true;

        var result = await Orchestrator.Next<StepResultFrame>();
        (result.SessionId, result.Status).ShouldBe((waits.SessionId, StepOutcome.Succeeded));
        Orchestrator.All.OfType<StepStartedFrame>().ShouldHaveSingleItem().SessionId.ShouldBe(waits.SessionId);
    }

    private async Task<AssignFrame> Command(int session, string script, RollbackAction? rollback = null)
    {
        var assignment = StandIn.Assignment(session, StandIn.Step(1, script) with { Rollback = rollback });
        await Orchestrator.Assign(assignment);
        await Orchestrator.Send(StandIn.Command(assignment, 1));
        return assignment;
    }

    /// <summary>Waits for a heartbeat that reports the given session (by default, any session) as queued.</summary>
    private async Task<HeldSession> HeardToWait(int? session = null)
    {
        using var limit = new CancellationTokenSource(StandIn.Generous);
        while (true)
        {
            var heartbeat = await Orchestrator.Heartbeats.Reader.ReadAsync(limit.Token);
            if (heartbeat.Sessions.FirstOrDefault(held => held.Waits && (session is null || held.SessionId.Value == session)) is { } waits)
                return waits;
        }
    }
}
