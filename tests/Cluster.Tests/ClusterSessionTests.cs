using Cavra.Actors.Identity;
using Cavra.Actors.Journal;
using Cavra.Actors.Sessions;
using static Cavra.Actors.Domain.Tests.Sessions.SessionTestData;

namespace Cavra.Actors.Cluster;

/// <summary>Tests all grains together against a real PostgreSQL database.</summary>
public class ClusterSessionTests
{
    private static readonly Actor Approver = new() { Subject = "anna", Tenant = Demo, Roles = ["approver"] };

    [Fact]
    public async Task Session_Completed_StoresIntactEventChainAndHistoricalViews()
    {
        await using var cluster = await ClusterTestHarness.StartAsync();
        await cluster.AddWorkerAsync("worker-a");

        (await SendCreateSessionAsync(cluster, 1, Steps(3))).Refusal.ShouldBeNull();
        var view = await cluster.WaitForStateAsync(1, SessionState.Completed);

        view.WorkerId.ShouldBe(new WorkerId("worker-a"));
        var events = await cluster.ReadEventsAsync(1);
        EventChain.FindFirstBreak(Demo, new(1), events).ShouldBeNull();
        events.Select(e => e.EventId).ShouldBe(Enumerable.Range(1, events.Length).Select(n => (long)n));
        (await cluster.Storage.Sessions.GetViewAtEventAsync(Demo, new(1), 3, CancellationToken.None))!.State.ShouldBe(SessionState.AssigningWorker);
        var stored = await cluster.Storage.Sessions.GetViewAtEventAsync(Demo, new(1), events.Length, CancellationToken.None);
        System.Text.Json.JsonSerializer.Serialize(stored!.Steps).ShouldBe(System.Text.Json.JsonSerializer.Serialize(view.Steps));
    }

    [Fact]
    public async Task Session_SiloKilledAtGate_CompletesAfterApproval()
    {
        await using var cluster = await ClusterTestHarness.StartAsync();
        await cluster.AddWorkerAsync("worker-a");
        await SendCreateSessionAsync(cluster, 1, Steps(2).WithGatesAt(1));
        await cluster.WaitForStateAsync(1, SessionState.WaitingForApproval);

        await cluster.CrashSiloAndRecoverAsync();
        var refused = await cluster
            .GetSessionGrain(1)
            .ExecuteCommandAsync(
                new DecideStep
                {
                    Actor = Operator with { Roles = ["operator", "approver"] },
                    StepNumber = 1,
                    Approved = true,
                }
            );
        var reply = await cluster
            .GetSessionGrain(1)
            .ExecuteCommandAsync(
                new DecideStep
                {
                    Actor = Approver,
                    StepNumber = 1,
                    Approved = true,
                }
            );

        refused.Refusal!.Code.ShouldBe("self_approval");
        reply.Refusal.ShouldBeNull();
        (await cluster.WaitForStateAsync(1, SessionState.Completed)).Approvals.ShouldHaveSingleItem().Votes.ShouldHaveSingleItem().By.ShouldBe("anna");
    }

    [Fact]
    public async Task Session_StepFails_RollsBackAllSteps()
    {
        await using var cluster = await ClusterTestHarness.StartAsync();
        await cluster.AddWorkerAsync("worker-a", execute: c => c is { StepNumber: 2, IsRollback: false } ? StepOutcome.Failed : StepOutcome.Succeeded);

        await SendCreateSessionAsync(cluster, 1, Steps(2, WithRollback));
        var view = await cluster.WaitForStateAsync(1, SessionState.Failed);

        view.Reason.ShouldBe(SessionReason.RolledBack);
        view.Steps.ShouldAllBe(s => s.State == StepState.RolledBack);
    }

    [Fact]
    public async Task Sessions_OverWorkerCapacityAndSiloKilled_RunEachStepOnce()
    {
        await using var cluster = await ClusterTestHarness.StartAsync();
        await cluster.AddWorkerAsync("worker-a", maxConcurrency: 3);
        await cluster.AddWorkerAsync("worker-b", maxConcurrency: 3);
        const int SessionCount = 40;

        await Task.WhenAll(Enumerable.Range(1, SessionCount).Select(n => SendCreateSessionAsync(cluster, n, Steps(3))));
        await cluster.WaitForStateAsync(SessionCount / 2, SessionState.Executing, SessionState.Completed);
        await cluster.CrashSiloAndRecoverAsync();
        for (var n = 1; n <= SessionCount; n++)
            (await cluster.WaitForStateAsync(n, SessionState.Completed, SessionState.Paused, SessionState.Failed)).State.ShouldBe(
                SessionState.Completed,
                $"session {n}"
            );

        var executed = cluster.FakeWorkers.SelectMany(r => r.ExecutedCommands).ToList();
        executed.Count.ShouldBe(SessionCount * 3);
        executed.Distinct().Count().ShouldBe(executed.Count);
        for (var n = 1; n <= SessionCount; n++) EventChain.FindFirstBreak(Demo, new(n), await cluster.ReadEventsAsync(n)).ShouldBeNull($"session {n}");
    }

    [Fact]
    public async Task A05_CreateSession_TwoForSameTicket_OneGetsTicketBusy()
    {
        await using var cluster = await ClusterTestHarness.StartAsync();

        var replies = await Task.WhenAll(SendCreateSessionAsync(cluster, 1, Steps(1), "INC-7"), SendCreateSessionAsync(cluster, 2, Steps(1), "INC-7"));

        var refusal = replies.Single(r => r.Refusal is not null).Refusal!;
        refusal.Code.ShouldBe("ticket_busy");
        refusal.Extra["session_id"].ShouldBe(replies.Single(r => r.Refusal is null).View!.SessionId.ToString());
    }

    private static Task<SessionReply> SendCreateSessionAsync(ClusterTestHarness cluster, long sessionId, SessionPlan plan, string? ticket = null) =>
        cluster.GetSessionGrain(sessionId).ExecuteCommandAsync(new CreateSession { Actor = Operator, TicketId = ticket ?? $"INC-{sessionId}", Plan = plan });
}
