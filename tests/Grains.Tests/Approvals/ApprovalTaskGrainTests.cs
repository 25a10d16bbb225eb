using Cavra.Actors.Approvals;
using Cavra.Actors.Domain.Approvals;
using Cavra.Actors.Domain.Tests.Approvals;
using Cavra.Actors.Grains.Hosting;
using Cavra.Actors.Identity;
using Cavra.Actors.Journal;
using Cavra.Actors.Queries;
using static Cavra.Actors.Domain.Tests.Approvals.ApprovalTestData;

namespace Cavra.Actors.Grains.Approvals;

public class ApprovalTaskGrainTests
{
    private const string Id = "appr-7-1";

    [Fact]
    public async Task OpenApproval_CalledTwice_StoresAndNotifiesOnce()
    {
        await using var host = await GrainTestHost.StartAsync();
        (await host.GetApprovalTask(Id).OpenApprovalAsync(CreateCurrentRequest(host))).State.ShouldBe(ApprovalState.Notified);
        await host.GetApprovalTask(Id).OpenApprovalAsync(CreateCurrentRequest(host));

        (await host.Stores.LoadApprovalAsync(new ApprovalId(Id)))!.Version.ShouldBe(1);
        host.Stores.Outbox.ShouldHaveSingleItem().EventType.ShouldBe("approval.requested");
    }

    [Fact]
    public async Task ApprovalTask_NeverOpened_IsNotFound()
    {
        await using var host = await GrainTestHost.StartAsync();

        (await host.GetApprovalTask(Id).GetApprovalAsync()).ShouldBeNull();
        (await host.GetApprovalTask(Id).VoidApprovalAsync("x")).ShouldBeNull();
        (await host.GetApprovalTask(Id).CastVoteAsync(CreateBallot(Ann))).Refusal!.Code.ShouldBe("not_found");
    }

    [Fact]
    public async Task CastVote_QuorumMet_NudgesSessionAndSurvivesRestart()
    {
        await using var host = await GrainTestHost.StartAsync();
        await host.GetApprovalTask(Id).OpenApprovalAsync(CreateCurrentRequest(host, "1 of sre"));
        (await host.GetApprovalTask(Id).CastVoteAsync(CreateBallot(Ann))).Task!.State.ShouldBe(ApprovalState.Approved);
        (await host.Sessions.WaitForNextCallAsync()).ShouldBe("7 nudge");

        await host.RestartAsync();

        var late = await host.GetApprovalTask(Id).CastVoteAsync(CreateBallot(Bob, approved: false));
        late.Refusal!.Code.ShouldBe("already_decided");
        late.Refusal.Extra["decided_by"].ShouldBe("ann");
    }

    [Fact]
    public async Task Sla_NearDeadline_QueuesOneReminder()
    {
        await using var host = await GrainTestHost.StartAsync();
        var request = CreateCurrentRequest(host) with { RemindAt = host.Time.GetUtcNow().AddMinutes(8) };
        await host.GetApprovalTask(Id).OpenApprovalAsync(request);
        host.Time.Advance(TimeSpan.FromMinutes(8));
        (await host.GetApprovalTask(Id).OpenApprovalAsync(request)).RemindedAt.ShouldBe(host.Time.GetUtcNow());
        host.Time.Advance(TimeSpan.FromMinutes(1));
        await host.GetApprovalTask(Id).OpenApprovalAsync(request);
        host.Stores.Outbox.Select(o => o.EventType).ShouldBe(["approval.requested", "approval.reminder"]);
    }

    [Fact]
    public async Task C04_Sla_DeadlineReached_ExpiresOnTimeAndNotifies()
    {
        await using var host = await GrainTestHost.StartAsync();
        var request = CreateCurrentRequest(host);
        await host.GetApprovalTask(Id).OpenApprovalAsync(request);
        host.Time.Advance(TimeSpan.FromMinutes(10) - TimeSpan.FromMilliseconds(1));

        // Opening again changes nothing, and the call runs after any work that the clock change triggered.
        (await host.GetApprovalTask(Id).OpenApprovalAsync(request)).State.ShouldBe(ApprovalState.Notified);

        host.Time.Advance(TimeSpan.FromMilliseconds(1));

        (await host.Sessions.WaitForNextCallAsync()).ShouldBe("7 nudge");
        (await host.GetApprovalTask(Id).GetApprovalAsync())!.Reason.ShouldBe("sla");
        host.Stores.Outbox.Last().EventType.ShouldBe("approval.expired");
        (await host.GetApprovalTask(Id).CastVoteAsync(CreateBallot(Ann))).Refusal!.Extra["successor"].ShouldBe("appr-7-2");
    }

    [Fact]
    public async Task C04_Sla_DeadlineAfterRestart_ReminderExpiresApproval()
    {
        await using var host = await GrainTestHost.StartAsync();
        await host.GetApprovalTask(Id).OpenApprovalAsync(CreateCurrentRequest(host));
        host.Time.Advance(TimeSpan.FromMinutes(2));
        await host.GetApprovalTask(Id).GetApprovalAsync();
        await GrainTestHost.Poller.UntilAsync(() => host.Reminders.Count > 0);
        await host.RestartAsync();

        host.Time.Advance(TimeSpan.FromMinutes(10));

        (await host.Sessions.WaitForNextCallAsync()).ShouldBe("7 nudge");
        (await host.GetApprovalTask(Id).GetApprovalAsync())!.State.ShouldBe(ApprovalState.Expired);
        await GrainTestHost.Poller.UntilAsync(() => host.Reminders.Count == 0);
    }

    [Fact]
    public async Task CastVote_StoreUnavailable_IsRefusedAndNotCounted()
    {
        await using var host = await GrainTestHost.StartAsync();
        await host.GetApprovalTask(Id).OpenApprovalAsync(CreateCurrentRequest(host, "1 of sre"));
        host.Stores.Faults.Enqueue(AppendOutcome.Unavailable);
        (await host.GetApprovalTask(Id).CastVoteAsync(CreateBallot(Ann))).Refusal!.Code.ShouldBe("unavailable");

        (await host.GetApprovalTask(Id).CastVoteAsync(CreateBallot(Ann))).Task!.State.ShouldBe(ApprovalState.Approved);
    }

    [Fact]
    public async Task B08_CastVote_OtherActivationDecidedFirst_ReturnsThatDecision()
    {
        await using var host = await GrainTestHost.StartAsync();
        var task = await host.GetApprovalTask(Id).OpenApprovalAsync(CreateCurrentRequest(host, "1 of sre"));
        var other = task.AfterCommands(new ApprovalCommand.Vote(CreateBallot(Bob, approved: false), host.Time.GetUtcNow()))! with { Version = 2 };
        await host.Stores.SaveApprovalAsync(other, [], []);

        (await host.GetApprovalTask(Id).CastVoteAsync(CreateBallot(Ann))).Refusal!.Extra["decided_by"].ShouldBe("bob");
    }

    [Fact]
    public async Task B08_CastVote_OtherActivationStoredVoteFirst_CountsBoth()
    {
        await using var host = await GrainTestHost.StartAsync();
        var task = await host.GetApprovalTask(Id).OpenApprovalAsync(CreateCurrentRequest(host));
        var other = task.AfterCommands(new ApprovalCommand.Vote(CreateBallot(Bob), host.Time.GetUtcNow()))! with { Version = 2 };
        await host.Stores.SaveApprovalAsync(other, [], []);

        var reply = await host.GetApprovalTask(Id).CastVoteAsync(CreateBallot(Ann));

        reply.Refusal.ShouldBeNull();
        reply.Task!.State.ShouldBe(ApprovalState.Approved);
        reply.Task.Votes.Select(v => v.By).ShouldBe(["bob", "ann"]);
    }

    [Fact]
    public async Task A08_CastVote_ApproveRacesReject_OneWinsAndBothAreAudited()
    {
        var outcomes = new List<ApprovalState>();
        for (var seed = 0; seed < 20; seed++)
        {
            var context = $"seed {seed}";
            outcomes.AddRange(await GrainTestHost.RunSeededAsync(
                seed, host => Task.WhenAll(Enumerable.Range(1, 50).Select(i => RaceOpposingVotesAsync(host, i, context)))));
        }

        outcomes.Count.ShouldBe(1000);
        outcomes.Distinct().ShouldBe([ApprovalState.Approved, ApprovalState.Rejected], ignoreOrder: true);
    }

    private static async Task<ApprovalState> RaceOpposingVotesAsync(GrainTestHost host, int session, string context)
    {
        var id = ApprovalId.ForSession(new(session), 1);
        var task = host.GetApprovalTask(id.Value);
        await task.OpenApprovalAsync(CreateCurrentRequest(host, "1 of sre") with { ApprovalId = id, Session = new(session) });
        var votes = await Task.WhenAll(YieldThenVoteAsync(CreateBallot(Ann)), YieldThenVoteAsync(CreateBallot(Bob, approved: false)));

        votes.Count(v => v.Refusal is null).ShouldBe(1, context);
        votes.Single(v => v.Refusal is not null).Refusal!.Code.ShouldBe("already_decided");
        host.Stores.Audit.Where(a => a.Action == "approval.vote" && a.Object == id.Value)
            .Select(a => a.Actor)
            .ShouldBe(["ann", "bob"], ignoreOrder: true, context);
        return (await task.GetApprovalAsync())!.State;

        async Task<ApprovalReply> YieldThenVoteAsync(ApprovalBallot ballot)
        {
            // Yield so that the seeded scheduler picks which vote runs first.
            await Task.Yield();
            return await task.CastVoteAsync(ballot);
        }
    }

    [Fact]
    public async Task CastVote_Refused_IsAuditedWithRefusalCode()
    {
        await using var host = await GrainTestHost.StartAsync();
        await host.GetApprovalTask(Id).OpenApprovalAsync(CreateCurrentRequest(host));
        await host.GetApprovalTask(Id).CastVoteAsync(CreateBallot(Requester));

        AuditEntry last = host.Stores.Audit.Last();
        (last.Actor, last.Outcome).ShouldBe(("olga", "self_approval"));
    }

    private static ApprovalRequest CreateCurrentRequest(GrainTestHost host, string quorum = "2 of sre") =>
        CreateApprovalRequest(quorum) with { RequestedAt = host.Time.GetUtcNow(), ExpiresAt = host.Time.GetUtcNow().AddMinutes(10) };
}
