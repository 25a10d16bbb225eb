using Cavra.Actors.Journal;
using Cavra.Actors.Sessions;
using Cavra.Actors.Testing;
using static Cavra.Actors.Grains.Sessions.SessionGiven;

namespace Cavra.Actors.Cluster;

/// <summary>
/// Activates one session in two clusters that are unaware of each other. Cluster membership cannot prevent this, so the event table must
/// act as the fence.
/// </summary>
public class TwoClustersTests
{
    [Fact]
    public async Task SessionLivesInTwoClusters_TheOneThatMissedItsEndIsCommanded_WritesNothingAndKnowsTheEnd()
    {
        await using var cluster = await WholeCluster.StartAsync();
        await using var stranger = await cluster.StartStrangerAsync();
        await cluster.AddWorkerAsync("worker-a");
        (
            await cluster
                .Session(1)
                .ExecuteCommandAsync(
                    new CreateSession
                    {
                        Actor = Operator,
                        TicketId = "INC-1",
                        Plan = Steps(3).GatedAt(2),
                    }
                )
        ).Refusal.ShouldBeNull();
        await cluster.UntilAsync(1, SessionState.WaitingForApproval);
        // Both clusters now hold the session in memory at the same event.
        (await stranger.Session(1).GetViewAsync())!.State.ShouldBe(SessionState.WaitingForApproval);

        (await Vote(cluster, "anna")).Refusal.ShouldBeNull();
        await cluster.UntilAsync(1, SessionState.Completed);
        var late = await Vote(stranger, "bert");

        late.Refusal.ShouldNotBeNull();
        await stranger.UntilAsync(1, SessionState.Completed);
        var events = await cluster.EventsAsync(1);
        EventChain.FindFirstBreak(Demo, new(1), events).ShouldBeNull();
        events.Select(e => e.EventId).ShouldBe(Enumerable.Range(1, events.Length).Select(n => (long)n));
        cluster.Robots.Single().Ran.Count.ShouldBe(3);
    }

    /// <summary>
    /// Votes, and retries while the reply is <c>unavailable</c>, as every client does. That reply means the other cluster has just written
    /// to the session.
    /// </summary>
    private static async Task<SessionReply> Vote(WholeCluster at, string who)
    {
        var vote = new DecideStep
        {
            Actor = Operator with { Subject = who, Roles = ["approver"] },
            StepNumber = 2,
            Approved = true,
            Idempotency = new("vote-" + who, "body", "approve"),
        };
        var poller = new Poller(WholeCluster.Patience, TimeSpan.Zero);
        return await poller.ReadUntilAsync(() => at.Session(1).ExecuteCommandAsync(vote), reply => reply.Refusal?.Code != "unavailable");
    }
}
