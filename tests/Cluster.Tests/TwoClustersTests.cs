using Cavra.Actors.Journal;
using Cavra.Actors.Sessions;
using Cavra.Actors.Testing;
using static Cavra.Actors.Grains.Sessions.SessionGiven;

namespace Cavra.Actors.Cluster;

/// <summary>
/// A session activated twice, in clusters that do not know of each other: membership is no help here, the event table is the fence.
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
        // Both hold the session in memory now, as of the same event.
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

    /// <summary>As every client does it: who meets a session that the other cluster has just written asks again.</summary>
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
