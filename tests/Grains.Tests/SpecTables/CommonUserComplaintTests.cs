using Cavra.Actors.Grains.Cluster;
using Cavra.Actors.Sessions;
using Cavra.Actors.Workers;
using Cavra.Actors.Workers.Channel;
using static Cavra.Actors.Domain.Tests.Sessions.SessionTestData;

namespace Cavra.Actors.Grains.SpecTables;

/// <summary>
/// Checks that common complaints about runbook automation systems do not apply to Cavra. Secrets in output (encodings, chunk boundaries)
/// are covered by the worker's redaction tests.
/// </summary>
public class CommonUserComplaintTests
{
    [Theory]
    [InlineData("no worker ever comes")]
    [InlineData("the worker never says yes")]
    [InlineData("the worker never tells a result")]
    [InlineData("the worker dies")]
    [InlineData("nobody frees the target")]
    public void Session_CannotMakeProgress_FailsOrPausesWithReason(string cause) =>
        VirtualCluster.RunScenario(async c =>
        {
            if (cause != "no worker ever comes")
            {
                var worker = await c.ConnectWorkerAsync();
                worker.IgnoresAssignments = cause == "the worker never says yes";
                worker.Script = _ => new(cause == "nobody frees the target" ? 0.1 : 1_000_000);
                if (cause == "nobody frees the target")
                    worker.Script = _ => ScriptedStep.CreateFailure();
            }

            await c.StartSessionAsync(Steps(1, s => s with { Targets = ["t"], OnFailure = OnFailure.Pause }));
            await c.AdvanceTimeAsync(2);
            if (cause == "the worker dies")
                await c.Workers[0].KillAsync();
            var watchedSession = cause == "nobody frees the target" ? 2 : 1;
            if (watchedSession == 2)
                await c.StartSessionAsync(Steps(1, s => s with { Targets = ["t"] }), 2);
            await c.WaitForStateAsync(watchedSession, SessionState.Failed, SessionState.Paused);
            (await c.GetViewAsync(watchedSession)).Reason.ShouldNotBeNull();
        });

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    [InlineData(4)]
    public void Session_RepeatedSiloCrashes_RunsEachStepOnce(int seed) =>
        VirtualCluster.RunScenario(
            async c =>
            {
                var worker = await c.ConnectWorkerAsync();
                worker.Script = _ => new(3);
                await c.StartSessionAsync(Steps(3));
                for (var n = 0; n < 3; n++)
                {
                    await c.AdvanceTimeAsync(seed * 0.9);
                    await c.CrashAndRestartAsync();
                }

                await c.WaitForStateAsync(SessionState.Completed);
                worker.StepExecutions.Select(r => (r.Step, r.Attempt)).ShouldBe([(1, 1), (2, 1), (3, 1)]);
            },
            seed
        );

    [Fact]
    public void StepOutput_ReportedOutOfOrder_IsStoredPromptlyInOrder() =>
        VirtualCluster.RunScenario(async c =>
        {
            var worker = await c.ConnectWorkerAsync();
            worker.Script = _ => new(60);
            await c.StartSessionAsync(Steps(1, s => s with { TimeoutSeconds = 120 }));
            await c.AdvanceTimeAsync(1);
            var command = worker.ReceivedFrames.OfType<CommandFrame>().Single();
            StepOutputFrame CreateChunk(long sequence) =>
                new()
                {
                    SessionId = new(1),
                    AssignmentId = command.AssignmentId,
                    StepNumber = 1,
                    Attempt = 1,
                    StreamSeq = sequence,
                    ChunkType = "stdout",
                    Data = $"{sequence}\n",
                };
            (await worker.ReportFramesAsync(new(1), CreateChunk(1)))[0].AckedStreamSeq.ShouldBe(1);
            (await worker.ReportFramesAsync(new(1), CreateChunk(3)))[0].Code.ShouldBe("out_of_order");
            var reportedAt = c.Time.GetUtcNow();
            (await worker.ReportFramesAsync(new(1), CreateChunk(2), CreateChunk(3), CreateChunk(2)))[1].AckedStreamSeq.ShouldBe(3);
            var output = c.GetEvents().Where(e => e.EventType == "execution.step.output").ToList();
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
            output[^1].CreatedAt.ShouldBe(reportedAt, TimeSpan.FromMilliseconds(10));
        });

    [Fact]
    public void Approval_QuorumOfTwo_RecordsDistinctVotersAndDigest() =>
        VirtualCluster.RunScenario(async c =>
        {
            await c.ConnectWorkerAsync();
            var gate = CreateGate(1, [1]) with { Quorum = "2 of approver" };
            await c.StartSessionAsync(Steps(1) with { Gates = [gate] });
            await c.WaitForStateAsync(SessionState.WaitingForApproval);
            (await c.VoteOnStepAsync(1, voter: Operator with { Roles = ["operator", "approver"] })).Refusal!.Code.ShouldBe("self_approval");
            (await c.VoteOnStepAsync(1)).Refusal.ShouldBeNull();
            (await c.VoteOnStepAsync(1)).Refusal!.Code.ShouldBe("already_voted");
            (await c.GetViewAsync()).State.ShouldBe(SessionState.WaitingForApproval);
            (await c.VoteOnStepAsync(1, voter: VirtualCluster.Approver2)).Refusal.ShouldBeNull();
            var approval = (await c.WaitForStateAsync(SessionState.Completed)).Approvals.ShouldHaveSingleItem();
            approval.Votes.Select(v => v.By).ShouldBe(["anna", "abel"]);
            (approval.Quorum, approval.Digest.Length).ShouldBe(("2 of approver", 64));
        });

    [Fact]
    public void EventsAndAuditEntries_FullSession_NameTheActor() =>
        VirtualCluster.RunScenario(async c =>
        {
            await c.ConnectWorkerAsync();
            await c.StartSessionAsync(Steps(2).WithGatesAt(2));
            await c.WaitForStateAsync(SessionState.WaitingForApproval);
            await c.VoteOnStepAsync(2);
            await c.WaitForStateAsync(SessionState.Completed);
            c.GetEvents().ShouldAllBe(e => e.Actor.Length > 0);
            GetEventActor(c, "session.created").ShouldBe("olga");
            GetEventActor(c, "approval.vote").ShouldBe("anna");
            GetEventActor(c, "execution.step.completed").ShouldBe("worker:worker-a");
            c.Journal.Commits.SelectMany(x => x.Audit).ShouldAllBe(a => a.Actor.Length > 0);

            static string GetEventActor(VirtualCluster cluster, string type) => cluster.GetEvents().First(e => e.EventType == type).Actor;
        });

    [Fact]
    public void ExplainWait_NoMatchingWorker_NamesUnmetRule() =>
        VirtualCluster.RunScenario(async c =>
        {
            await c.StartSessionAsync(Steps(1));
            var explanation = await c.ExplainWaitAsync();
            (explanation.WaitingFor, explanation.QueuePosition).ShouldBe(("a matching worker", 1));
            var worker = await c.ConnectWorkerAsync("worker-x", capabilities: "postgres");
            (await c.ExplainWaitAsync())
                .Workers.ShouldHaveSingleItem()
                .ShouldSatisfyAllConditions(w => w.Rule.ShouldBe("capabilities"), w => w.Detail.ShouldBe("lacks the capability shell"));
            await worker.KillAsync();
            await c.AdvanceTimeAsync(60);
            (await c.ExplainWaitAsync()).Workers.ShouldHaveSingleItem().Fits.ShouldBeFalse();
        });

    [Fact]
    public void ExplainWait_AssignmentBackoff_ShowsNextAttemptTime() =>
        VirtualCluster.RunScenario(async c =>
        {
            (await c.ConnectWorkerAsync()).AcceptsAssignments = false;
            await c.StartSessionAsync(Steps(1));
            await c.WaitUntilAsync(() => c.GetEventTypes().Contains("session.assignment_failed"), "refused");
            var explanation = await c.ExplainWaitAsync();
            explanation.WaitingFor.ShouldMention("assign a worker ... attempt failed");
            explanation.NextTryAt.ShouldBe(c.GetEventTime("session.assignment_failed").AddSeconds(5));
        });

    [Fact]
    public void ExplainWait_ApprovalPauseLockOrBudget_NamesCause() =>
        VirtualCluster.RunScenario(async c =>
        {
            (await c.ConnectWorkerAsync()).Script = f => f.SessionId.Value == 3 ? new(60) : new();
            await c.StartSessionAsync(Steps(1).WithGatesAt(1), 1);
            await c.WaitForStateAsync(1, SessionState.WaitingForApproval);
            (await c.ExplainWaitAsync(1)).ShouldSatisfyAllConditions(
                w => w.WaitingFor.ShouldStartWith("approval appr-1-1: 1 of approver"),
                w => w.Approvals.ShouldHaveSingleItem()
            );
            await c.ExecuteCommandAsync(new PauseSession("lunch") { Actor = Operator }, 1);
            (await c.ExplainWaitAsync(1)).WaitingFor.ShouldContain("lunch");
            var budgeted = Steps(1, s => s with { Targets = ["t"], ActionBudget = new(3600, 1) });
            await c.StartSessionAsync(budgeted, 3);
            await c.AdvanceTimeAsync(1);
            await c.StartSessionAsync(budgeted, 4);
            await c.AdvanceTimeAsync(1);
            (await c.ExplainWaitAsync(4)).Locks.ShouldHaveSingleItem().HeldBySession.Value.ShouldBe(3);
            await c.WaitForStateAsync(4, SessionState.WaitingForApproval);
            (await c.ExplainWaitAsync(4)).Approvals.ShouldHaveSingleItem();
            c.GetEvents(4).Last(e => e.EventType == "approval.requested").Payload.ShouldContain("budget.exhausted");
        });

    [Fact]
    public void Drain_SessionRunning_LetsSessionFinish() =>
        VirtualCluster.RunScenario(async c =>
        {
            var worker = await c.ConnectWorkerAsync();
            worker.Script = _ => new(20);
            await c.StartSessionAsync(Steps(2, s => s with { TimeoutSeconds = 100 }));
            await c.AdvanceTimeAsync(1);
            (await c.Host.GetGrain<IAgentWorker>(worker.Id.Value).DrainAsync(Operator, "upgrade")).Refusal.ShouldBeNull();
            await c.WaitForStateAsync(SessionState.Completed);
            worker.StepExecutions.Count.ShouldBe(2);
            (await c.Host.GetGrain<IAgentWorker>(worker.Id.Value).UnregisterAsync()).Refusal.ShouldBeNull();
        });

    [Theory]
    [InlineData(SessionState.Queued)]
    [InlineData(SessionState.AssigningWorker)]
    [InlineData(SessionState.WaitingForApproval)]
    [InlineData(SessionState.Executing)]
    [InlineData(SessionState.Paused)]
    [InlineData(SessionState.Rollback)]
    public void Cancel_AnyActiveState_EndsSession(SessionState state) =>
        VirtualCluster.RunScenario(async c =>
        {
            if (state != SessionState.Queued)
            {
                var worker = await c.ConnectWorkerAsync();
                worker.IgnoresAssignments = state == SessionState.AssigningWorker;
                worker.Script = f => state == SessionState.Rollback && !f.IsRollback ? ScriptedStep.CreateFailure() : new(50);
            }

            await c.StartSessionAsync(state == SessionState.WaitingForApproval ? Steps(1).WithGatesAt(1) : Steps(1, WithRollback));
            if (state == SessionState.Paused)
            {
                await c.WaitForStateAsync(SessionState.Executing);
                await c.ExecuteCommandAsync(new PauseSession("x") { Actor = Operator });
            }

            await c.WaitForStateAsync(state);
            (await c.CancelSessionAsOperatorAsync()).Refusal.ShouldBeNull();
            (await c.GetViewAsync()).State.ShouldBe(SessionState.Cancelled);
            await c.AdvanceTimeAsync(5);
            c.GetEventTypes().Last().ShouldBe("session.cancelled");
            c.Workers.SelectMany(w => w.StepExecutions).ShouldAllBe(r => r.To != null);
            (await c.CancelSessionAsOperatorAsync()).Refusal!.Code.ShouldBe("already_ended");
        });
}
