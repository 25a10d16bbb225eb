using Cavra.Actors.Grains.Cluster;
using Cavra.Actors.Sessions;
using Cavra.Actors.Workers;
using Cavra.Actors.Workers.Channel;
using static Cavra.Actors.Grains.Sessions.SessionGiven;

namespace Cavra.Actors.Grains.SpecTables;

/// <summary>
/// Checks that common complaints about runbook automation systems do not apply to Cavra. Secrets in output (encodings, chunk boundaries)
/// are covered by the worker's redaction tests.
/// </summary>
public class UserComplaints
{
    [Theory]
    [InlineData("no worker ever comes")]
    [InlineData("the worker never says yes")]
    [InlineData("the worker never tells a result")]
    [InlineData("the worker dies")]
    [InlineData("nobody frees the target")]
    public void RunsThatStayRunningForEver(string how) =>
        VirtualCluster.Play(async c =>
        {
            if (how != "no worker ever comes")
            {
                var worker = await c.Worker();
                worker.IgnoresAssignments = how == "the worker never says yes";
                worker.Script = _ => new(how == "nobody frees the target" ? 0.1 : 1_000_000);
                if (how == "nobody frees the target")
                    worker.Script = _ => Scripted.Fails();
            }

            await c.Start(Steps(1, s => s with { Targets = ["t"], OnFailure = OnFailure.Pause }));
            await c.Pass(2);
            if (how == "the worker dies")
                await c.Workers[0].Kill();
            var watched = how == "nobody frees the target" ? 2 : 1;
            if (watched == 2)
                await c.Start(Steps(1, s => s with { Targets = ["t"] }), 2);
            await c.Until(watched, SessionState.Failed, SessionState.Paused);
            (await c.View(watched)).Reason.ShouldNotBeNull();
        });

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    [InlineData(4)]
    public void RunsThatRunTwice(int seed) =>
        VirtualCluster.Play(
            async c =>
            {
                var worker = await c.Worker();
                worker.Script = _ => new(3);
                await c.Start(Steps(3));
                for (var n = 0; n < 3; n++)
                {
                    await c.Pass(seed * 0.9);
                    await c.Crash();
                }

                await c.Until(SessionState.Completed);
                worker.Ran.Select(r => (r.Step, r.Attempt)).ShouldBe([(1, 1), (2, 1), (3, 1)]);
            },
            seed
        );

    [Fact]
    public void OutputLateMissingOrOutOfOrder() =>
        VirtualCluster.Play(async c =>
        {
            var worker = await c.Worker();
            worker.Script = _ => new(60);
            await c.Start(Steps(1, s => s with { TimeoutSeconds = 120 }));
            await c.Pass(1);
            var command = worker.Received.OfType<CommandFrame>().Single();
            StepOutputFrame Piece(long n) =>
                new()
                {
                    SessionId = new(1),
                    AssignmentId = command.AssignmentId,
                    StepNumber = 1,
                    Attempt = 1,
                    StreamSeq = n,
                    ChunkType = "stdout",
                    Data = $"{n}\n",
                };
            (await worker.Tell(new(1), Piece(1)))[0].AckedStreamSeq.ShouldBe(1);
            (await worker.Tell(new(1), Piece(3)))[0].Code.ShouldBe("out_of_order");
            var told = c.Time.GetUtcNow();
            (await worker.Tell(new(1), Piece(2), Piece(3), Piece(2)))[1].AckedStreamSeq.ShouldBe(3);
            var output = c.Events().Where(e => e.EventType == "execution.step.output").ToList();
            output.Count.ShouldBe(3);
            string.Concat(
                    output.Select(e =>
                        e.Payload.Contains("\"stream_seq\":1") ? "1"
                        : e.Payload.Contains("\"stream_seq\":2") ? "2"
                        : "3"
                    )
                )
                .ShouldBe("123");

            // Output is stored, and therefore streamed to subscribers, as it arrives instead of when the step ends.
            output[^1].CreatedAt.ShouldBe(told, TimeSpan.FromMilliseconds(10));
        });

    [Fact]
    public void ApprovalsWithoutIdentityQuorumOrContext() =>
        VirtualCluster.Play(async c =>
        {
            await c.Worker();
            var gate = Gate(1, [1]) with { Quorum = "2 of approver" };
            await c.Start(Steps(1) with { Gates = [gate] });
            await c.Until(SessionState.WaitingForApproval);
            (await c.Vote(1, by: Operator with { Roles = ["operator", "approver"] })).Refusal!.Code.ShouldBe("self_approval");
            (await c.Vote(1)).Refusal.ShouldBeNull();
            (await c.Vote(1)).Refusal!.Code.ShouldBe("already_voted");
            (await c.View()).State.ShouldBe(SessionState.WaitingForApproval);
            (await c.Vote(1, by: VirtualCluster.Approver2)).Refusal.ShouldBeNull();
            var approval = (await c.Until(SessionState.Completed)).Approvals.ShouldHaveSingleItem();
            approval.Votes.Select(v => v.By).ShouldBe(["anna", "abel"]);
            (approval.Quorum, approval.Digest.Length).ShouldBe(("2 of approver", 64));
        });

    [Fact]
    public void NoNameOnAnAction() =>
        VirtualCluster.Play(async c =>
        {
            await c.Worker();
            await c.Start(Steps(2).GatedAt(2));
            await c.Until(SessionState.WaitingForApproval);
            await c.Vote(2);
            await c.Until(SessionState.Completed);
            c.Events().ShouldAllBe(e => e.Actor.Length > 0);
            Actor(c, "session.created").ShouldBe("olga");
            Actor(c, "approval.vote").ShouldBe("anna");
            Actor(c, "execution.step.completed").ShouldBe("worker:worker-a");
            c.Journal.Commits.SelectMany(x => x.Audit).ShouldAllBe(a => a.Actor.Length > 0);

            static string Actor(VirtualCluster c, string type) => c.Events().First(e => e.EventType == type).Actor;
        });

    [Fact]
    public void NoReasonForAWait_NoWorker() =>
        VirtualCluster.Play(async c =>
        {
            await c.Start(Steps(1));
            var why = await c.Why();
            (why.WaitingFor, why.QueuePosition).ShouldBe(("a matching worker", 1));
            var worker = await c.Worker("worker-x", capabilities: "postgres");
            (await c.Why())
                .Workers.ShouldHaveSingleItem()
                .ShouldSatisfyAllConditions(w => w.Rule.ShouldBe("capabilities"), w => w.Detail.ShouldBe("lacks the capability shell"));
            await worker.Kill();
            await c.Pass(60);
            (await c.Why()).Workers.ShouldHaveSingleItem().Fits.ShouldBeFalse();
        });

    [Fact]
    public void NoReasonForAWait_Backoff() =>
        VirtualCluster.Play(async c =>
        {
            (await c.Worker()).Accepts = false;
            await c.Start(Steps(1));
            await c.Until(() => c.Names().Contains("session.assignment_failed"), "refused");
            var why = await c.Why();
            why.WaitingFor.ShouldBe("the next attempt to assign a worker (the previous attempt failed)");
            why.NextTryAt.ShouldBe(c.When("session.assignment_failed").AddSeconds(5));
        });

    [Fact]
    public void NoReasonForAWait_Approval_Pause_Target_Budget() =>
        VirtualCluster.Play(async c =>
        {
            (await c.Worker()).Script = f => f.SessionId.Value == 3 ? new(60) : new();
            await c.Start(Steps(1).GatedAt(1), 1);
            await c.Until(1, SessionState.WaitingForApproval);
            (await c.Why(1)).ShouldSatisfyAllConditions(
                w => w.WaitingFor.ShouldStartWith("approval appr-1-1: 1 of approver"),
                w => w.Approvals.ShouldHaveSingleItem()
            );
            await c.Ask(new PauseSession("lunch") { Actor = Operator }, 1);
            (await c.Why(1)).WaitingFor.ShouldContain("lunch");
            var budgeted = Steps(1, s => s with { Targets = ["t"], ActionBudget = new(3600, 1) });
            await c.Start(budgeted, 3);
            await c.Pass(1);
            await c.Start(budgeted, 4);
            await c.Pass(1);
            (await c.Why(4)).Locks.ShouldHaveSingleItem().HeldBySession.Value.ShouldBe(3);
            await c.Until(4, SessionState.WaitingForApproval);
            (await c.Why(4)).Approvals.ShouldHaveSingleItem();
            c.Events(4).Last(e => e.EventType == "approval.requested").Payload.ShouldContain("budget.exhausted");
        });

    [Fact]
    public void NoFinishThenStopDrain() =>
        VirtualCluster.Play(async c =>
        {
            var worker = await c.Worker();
            worker.Script = _ => new(20);
            await c.Start(Steps(2, s => s with { TimeoutSeconds = 100 }));
            await c.Pass(1);
            (await c.Host.GetGrain<IAgentWorker>(worker.Id.Value).DrainAsync(Operator, "upgrade")).Refusal.ShouldBeNull();
            await c.Until(SessionState.Completed);
            worker.Ran.Count.ShouldBe(2);
            (await c.Host.GetGrain<IAgentWorker>(worker.Id.Value).UnregisterAsync()).Refusal.ShouldBeNull();
        });

    [Theory]
    [InlineData(SessionState.Queued)]
    [InlineData(SessionState.AssigningWorker)]
    [InlineData(SessionState.WaitingForApproval)]
    [InlineData(SessionState.Executing)]
    [InlineData(SessionState.Paused)]
    [InlineData(SessionState.Rollback)]
    public void CancelWorksInEveryState(SessionState state) =>
        VirtualCluster.Play(async c =>
        {
            if (state != SessionState.Queued)
            {
                var worker = await c.Worker();
                worker.IgnoresAssignments = state == SessionState.AssigningWorker;
                worker.Script = f => state == SessionState.Rollback && !f.IsRollback ? Scripted.Fails() : new(50);
            }

            await c.Start(state == SessionState.WaitingForApproval ? Steps(1).GatedAt(1) : Steps(1, WithRollback));
            if (state == SessionState.Paused)
            {
                await c.Until(SessionState.Executing);
                await c.Ask(new PauseSession("x") { Actor = Operator });
            }

            await c.Until(state);
            (await c.Cancel()).Refusal.ShouldBeNull();
            (await c.View()).State.ShouldBe(SessionState.Cancelled);
            await c.Pass(5);
            c.Names().Last().ShouldBe("session.cancelled");
            c.Workers.SelectMany(w => w.Ran).ShouldAllBe(r => r.To != null);
            (await c.Cancel()).Refusal!.Code.ShouldBe("already_ended");
        });
}
