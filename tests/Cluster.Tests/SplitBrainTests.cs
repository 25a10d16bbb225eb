using Cavra.Actors.Journal;
using Cavra.Actors.Sessions;
using Cavra.Actors.Testing;
using static Cavra.Actors.Domain.Tests.Sessions.SessionTestData;

namespace Cavra.Actors.Cluster;

/// <summary>
/// Activates one session in two clusters that are unaware of each other. Cluster membership cannot prevent this, so the event table must
/// act as the fence.
/// </summary>
public class SplitBrainTests
{
    [Fact]
    public async Task ExecuteCommand_StaleActivationInSecondCluster_WritesNothing()
    {
        await using var cluster = await ClusterTestHarness.StartAsync();
        await using var secondCluster = await cluster.StartSplitBrainClusterAsync();
        await cluster.AddWorkerAsync("worker-a");
        (
            await cluster
                .GetSessionGrain(1)
                .ExecuteCommandAsync(
                    new CreateSession
                    {
                        Actor = Operator,
                        TicketId = "INC-1",
                        Plan = Steps(3).WithGatesAt(2),
                    }
                )
        ).Refusal.ShouldBeNull();
        await cluster.WaitForStateAsync(1, SessionState.WaitingForApproval);
        // Both clusters now hold the session in memory at the same event.
        (await secondCluster.GetSessionGrain(1).GetViewAsync())!.State.ShouldBe(SessionState.WaitingForApproval);

        (await VoteWithRetryAsync(cluster, "anna")).Refusal.ShouldBeNull();
        await cluster.WaitForStateAsync(1, SessionState.Completed);
        var staleVote = await VoteWithRetryAsync(secondCluster, "bert");

        staleVote.Refusal.ShouldNotBeNull();
        await secondCluster.WaitForStateAsync(1, SessionState.Completed);
        var events = await cluster.ReadEventsAsync(1);
        EventChain.FindFirstBreak(Demo, new(1), events).ShouldBeNull();
        events.Select(e => e.EventId).ShouldBe(Enumerable.Range(1, events.Length).Select(n => (long)n));
        cluster.FakeWorkers.Single().ExecutedCommands.Count.ShouldBe(3);
    }

    /// <summary>
    /// Votes, and retries while the reply is <c>unavailable</c>, as every client does. That reply means the other cluster has just written
    /// to the session.
    /// </summary>
    private static async Task<SessionReply> VoteWithRetryAsync(ClusterTestHarness cluster, string subject)
    {
        var vote = new DecideStep
        {
            Actor = Operator with { Subject = subject, Roles = ["approver"] },
            StepNumber = 2,
            Approved = true,
            Idempotency = new("vote-" + subject, "body", "approve"),
        };
        var poller = new Poller(ClusterTestHarness.WaitTimeout, TimeSpan.Zero);
        return await poller.ReadUntilAsync(() => cluster.GetSessionGrain(1).ExecuteCommandAsync(vote), reply => reply.Refusal?.Code != "unavailable");
    }
}
