using Cavra.Actors.Identity;
using Cavra.Actors.Journal;
using Cavra.Actors.Sessions;
using static Cavra.Actors.Grains.Sessions.SessionGiven;

namespace Cavra.Actors.Cluster;

/// <summary>Tests all grains together against a real PostgreSQL database.</summary>
public class WholeClusterTests
{
    private static readonly Actor Approver = new() { Subject = "anna", Tenant = Demo, Roles = ["approver"] };

    [Fact]
    public async Task ThreeSteps_RunToTheEnd_EventsChainAndViewAtAnyEventAreInTheDatabase()
    {
        await using var cluster = await WholeCluster.StartAsync();
        await cluster.AddWorkerAsync("worker-a");

        (await Start(cluster, 1, Steps(3))).Refusal.ShouldBeNull();
        var view = await cluster.UntilAsync(1, SessionState.Completed);

        view.WorkerId.ShouldBe(new WorkerId("worker-a"));
        var events = await cluster.EventsAsync(1);
        EventChain.FindFirstBreak(Demo, new(1), events).ShouldBeNull();
        events.Select(e => e.EventId).ShouldBe(Enumerable.Range(1, events.Length).Select(n => (long)n));
        (await cluster.Storage.Sessions.GetViewAtEventAsync(Demo, new(1), 3, CancellationToken.None))!.State.ShouldBe(SessionState.AssigningWorker);
        var stored = await cluster.Storage.Sessions.GetViewAtEventAsync(Demo, new(1), events.Length, CancellationToken.None);
        System.Text.Json.JsonSerializer.Serialize(stored!.Steps).ShouldBe(System.Text.Json.JsonSerializer.Serialize(view.Steps));
    }

    [Fact]
    public async Task GatedStep_HostKilledWhileItWaits_VoteAfterwardsCarriesItToTheEnd()
    {
        await using var cluster = await WholeCluster.StartAsync();
        await cluster.AddWorkerAsync("worker-a");
        await Start(cluster, 1, Steps(2).GatedAt(1));
        await cluster.UntilAsync(1, SessionState.WaitingForApproval);

        await cluster.CrashAsync();
        var refused = await cluster
            .Session(1)
            .ExecuteCommandAsync(
                new DecideStep
                {
                    Actor = Operator with { Roles = ["operator", "approver"] },
                    StepNumber = 1,
                    Approved = true,
                }
            );
        var reply = await cluster
            .Session(1)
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
        (await cluster.UntilAsync(1, SessionState.Completed)).Approvals.ShouldHaveSingleItem().Votes.ShouldHaveSingleItem().By.ShouldBe("anna");
    }

    [Fact]
    public async Task FailingStep_RollsBackAndSaysSo()
    {
        await using var cluster = await WholeCluster.StartAsync();
        await cluster.AddWorkerAsync("worker-a", run: c => c is { StepNumber: 2, IsRollback: false } ? StepOutcome.Failed : StepOutcome.Succeeded);

        await Start(cluster, 1, Steps(2, WithRollback));
        var view = await cluster.UntilAsync(1, SessionState.Failed);

        view.Reason.ShouldBe(SessionReason.RolledBack);
        view.Steps.ShouldAllBe(s => s.State == StepState.RolledBack);
    }

    [Fact]
    public async Task ManySessions_MoreThanWorkersHaveRoom_HostKilledAmongThem_EachStepRunsOnce()
    {
        await using var cluster = await WholeCluster.StartAsync();
        await cluster.AddWorkerAsync("worker-a", room: 3);
        await cluster.AddWorkerAsync("worker-b", room: 3);
        const int Sessions = 40;

        await Task.WhenAll(Enumerable.Range(1, Sessions).Select(n => Start(cluster, n, Steps(3))));
        await cluster.UntilAsync(Sessions / 2, SessionState.Executing, SessionState.Completed);
        await cluster.CrashAsync();
        for (var n = 1; n <= Sessions; n++)
            (await cluster.UntilAsync(n, SessionState.Completed, SessionState.Paused, SessionState.Failed)).State.ShouldBe(
                SessionState.Completed,
                $"session {n}"
            );

        var ran = cluster.Robots.SelectMany(r => r.Ran).ToList();
        ran.Count.ShouldBe(Sessions * 3);
        ran.Distinct().Count().ShouldBe(ran.Count);
        for (var n = 1; n <= Sessions; n++) EventChain.FindFirstBreak(Demo, new(n), await cluster.EventsAsync(n)).ShouldBeNull($"session {n}");
    }

    [Fact]
    public async Task A05_TwoCreatesForOneTicket_OneLivesAndTheOtherIsToldWhich()
    {
        await using var cluster = await WholeCluster.StartAsync();

        var replies = await Task.WhenAll(Start(cluster, 1, Steps(1), "INC-7"), Start(cluster, 2, Steps(1), "INC-7"));

        var busy = replies.Single(r => r.Refusal is not null).Refusal!;
        busy.Code.ShouldBe("ticket_busy");
        busy.Extra["session_id"].ShouldBe(replies.Single(r => r.Refusal is null).View!.SessionId.ToString());
    }

    private static Task<SessionReply> Start(WholeCluster cluster, long number, SessionPlan plan, string? ticket = null) =>
        cluster.Session(number).ExecuteCommandAsync(new CreateSession { Actor = Operator, TicketId = ticket ?? $"INC-{number}", Plan = plan });
}
