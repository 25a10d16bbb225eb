using Cavra.Actors.Grains.Cluster;
using Cavra.Actors.Sessions;
using static Cavra.Actors.Domain.Tests.Sessions.SessionTestData;

namespace Cavra.Actors.Grains.SpecTables;

/// <summary>Tests sections 4 and 7 of the specification: approval SLAs, assignment, lost workers and retries.</summary>
public class ApprovalAndRecoverySpecTests
{
    private static readonly SpecTable Table = new()
    {
        ["4.3 SLA 30 minutes in non-prod; breach: approval.expired, still waiting, a successor may be decided"] = async c =>
        {
            await c.ConnectWorkerAsync();
            await c.StartSessionAsync(Steps(1).WithGatesAt(1));
            await c.WaitUntilAsync(() => c.GetEventTypes().Contains("approval.expired"), "the SLA is breached");
            (c.GetEventTime("approval.expired") - c.GetEventTime("approval.requested")).ShouldBeInRange(TimeSpan.FromMinutes(30), TimeSpan.FromMinutes(30.1));
            (await c.GetViewAsync()).State.ShouldBe(SessionState.WaitingForApproval);
            (await c.VoteOnStepAsync(1)).Refusal.ShouldBeNull();
            await c.WaitForStateAsync(SessionState.Completed);
        },
        ["4.3 SLA 10 minutes in prod"] = async c =>
        {
            await c.ConnectWorkerAsync();
            await c.StartSessionAsync(Steps(1).WithGatesAt(1).InEnvironment(TargetEnvironment.Prod));
            await c.WaitUntilAsync(() => c.GetEventTypes().Contains("approval.expired"), "the SLA is breached");
            (c.GetEventTime("approval.expired") - c.GetEventTime("approval.requested")).ShouldBeInRange(TimeSpan.FromMinutes(10), TimeSpan.FromMinutes(10.1));
        },
        ["4.3 rejection pauses; directive retry asks again"] = async c => await AssertDirectiveAfterRejectionAsync(c, DirectiveKind.Retry, SessionState.WaitingForApproval),
        ["4.3 rejection pauses; directive cancel ends"] = async c => await AssertDirectiveAfterRejectionAsync(c, DirectiveKind.Cancel, SessionState.Cancelled),
        ["4.3 rejection pauses; directive rollback takes back what ran"] = async c => await AssertDirectiveAfterRejectionAsync(c, DirectiveKind.Rollback, SessionState.Failed),
        ["7.1 three attempts, 5 s and 15 s between them, then failed_assignment; a fourth never happens"] = async c =>
        {
            (await c.ConnectWorkerAsync()).AcceptsAssignments = false;
            await c.StartSessionAsync(Steps(1));
            (await c.WaitForStateAsync(SessionState.Failed)).Reason.ShouldBe(SessionReason.FailedAssignment);
            c.GetEventTypes().Count(n => n == "session.assigned").ShouldBe(3);
            (c.GetEventTime("session.assigned", nth: 2) - c.GetEventTime("session.assignment_failed")).TotalSeconds.ShouldBe(5, 0.2);
            (c.GetEventTime("session.assigned", nth: 3) - c.GetEventTime("session.assignment_failed", nth: 2)).TotalSeconds.ShouldBe(15, 0.2);
            await c.AdvanceTimeAsync(TimeSpan.FromHours(1));
            c.GetEventTypes().Count(n => n == "session.assigned").ShouldBe(3);
        },
        ["7.1 the wait after a third failure is 45 s"] = c =>
        {
            Options.GetAssignmentBackoff(3).ShouldBe(TimeSpan.FromSeconds(45));
            return Task.CompletedTask;
        },
        ["7.1 a worker that was offline within the last 60 s is skipped"] = async c =>
        {
            var worker = await c.ConnectWorkerAsync();
            worker.IsSilent = true;
            await c.AdvanceTimeAsync(46);
            worker.IsSilent = false;
            await worker.ReconnectAsync();
            await c.StartSessionAsync(Steps(1));
            (await c.ExplainWaitAsync()).Workers.ShouldHaveSingleItem().Rule.ShouldBe("recently_unhealthy");
            await c.AdvanceTimeAsync(60);
            await c.WaitForStateAsync(SessionState.Completed);
            (c.GetEventTime("session.assigned") - T0).TotalSeconds.ShouldBeGreaterThanOrEqualTo(45 + 60);
        },
        ["7.2 no retry unless the runbook says so"] = async c =>
        {
            var worker = await c.ConnectWorkerAsync();
            worker.Script = _ => ScriptedStep.CreateFailure();
            await c.StartSessionAsync(Steps(1));
            await c.WaitForStateAsync(SessionState.Failed);
            worker.StepExecutions.Count.ShouldBe(1);
        },
        ["7.2 one retry as the runbook says, after its backoff"] = async c =>
        {
            var worker = await c.ConnectWorkerAsync();
            worker.Script = f => f.Attempt == 1 ? ScriptedStep.CreateFailure() : new();
            await c.StartSessionAsync(Steps(1, s => s with { MaxRetries = 1, RetryBackoffSeconds = 7, Idempotent = true }));
            await c.WaitForStateAsync(SessionState.Completed);
            (worker.StepExecutions[1].From - worker.StepExecutions[0].To!.Value).TotalSeconds.ShouldBe(7, 0.2);
        },
        ["7.2 a retry at medium blast radius needs an operator's approval"] = async c =>
        {
            var worker = await c.ConnectWorkerAsync();
            worker.Script = f => f.Attempt == 1 ? ScriptedStep.CreateFailure() : new();
            await c.StartSessionAsync(Steps(1, s => s with { MaxRetries = 1, BlastRadius = BlastRadius.Medium }));
            await c.WaitForStateAsync(SessionState.WaitingForApproval);
            worker.StepExecutions.Count.ShouldBe(1);
            await c.VoteOnStepAsync(1);
            await c.WaitForStateAsync(SessionState.Completed);
        },
        ["7.3 a crash mid-step: step failed with outcome unknown, rollback, then a human confirms before anything runs again"] = async c =>
        {
            var worker = await c.ConnectWorkerAsync();
            worker.Script = f => f.IsRollback ? new() : new(100);
            await c.StartSessionAsync(Steps(1, s => WithRollback(s) with { TimeoutSeconds = 300 }));
            await c.AdvanceTimeAsync(2);
            var other = await c.ConnectWorkerAsync("worker-b");
            var killedAt = c.Time.GetUtcNow();
            await worker.KillAsync();
            var view = await c.WaitForStateAsync(SessionState.Paused);
            var failed = c.GetEvents().Single(e => e.EventType == "execution.step.failed");
            failed.Payload.ShouldContain("\"outcome\":\"unknown\"");
            failed.Payload.ShouldContain("worker_lost");
            view.Reason.ShouldBe(SessionReason.WorkerLost);
            (c.GetEventTime("execution.rollback.started") - killedAt).ShouldBeLessThan(TimeSpan.FromSeconds(30));
            other.StepExecutions.ShouldHaveSingleItem().IsRollback.ShouldBeTrue();
            await c.AdvanceTimeAsync(TimeSpan.FromMinutes(10));
            other.StepExecutions.Count.ShouldBe(1);
            other.Script = _ => new();
            await c.SendDirectiveAsync(DirectiveKind.Retry);
            await c.WaitForStateAsync(SessionState.Completed);
        },
        ["7.3 without a rollback: paused, worker_lost, also in dev"] = async c =>
        {
            var worker = await c.ConnectWorkerAsync();
            worker.Script = _ => new(100);
            await c.StartSessionAsync(Steps(1, s => s with { TimeoutSeconds = 300 }));
            await c.AdvanceTimeAsync(2);
            await worker.KillAsync();
            (await c.WaitForStateAsync(SessionState.Paused)).Reason.ShouldBe(SessionReason.WorkerLost);
        },
        ["7.3 a worker that falls silent is failed over within 30 s"] = async c =>
        {
            var worker = await c.ConnectWorkerAsync();
            worker.Script = _ => new(200);
            await c.StartSessionAsync(Steps(1, s => s with { TimeoutSeconds = 300 }));
            await c.AdvanceTimeAsync(2);
            worker.IsSilent = true;
            var silentSince = c.Time.GetUtcNow();
            await c.WaitForStateAsync(SessionState.Paused);
            (c.GetEventTime("worker.lost") - silentSince).ShouldBeLessThan(TimeSpan.FromSeconds(30));
        },
        ["7.3 a worker that returns with its journal resolves the unknown, and moves nothing"] = async c =>
        {
            var worker = await c.ConnectWorkerAsync();
            worker.Script = _ => new(100);
            await c.StartSessionAsync(Steps(2, s => s with { TimeoutSeconds = 300 }));
            await c.AdvanceTimeAsync(2);
            var command = worker.ReceivedFrames.OfType<Cavra.Actors.Workers.Channel.CommandFrame>().Single();
            await worker.KillAsync();
            await c.WaitForStateAsync(SessionState.Paused);
            await worker.StartAndConnectAsync();
            (await worker.ReportFramesAsync(new(1), VirtualWorker.CreateResultFrame(command, new()))).ShouldHaveSingleItem().Code.ShouldBe("stale_assignment");
            c.GetEventTypes().ShouldContain("worker.recovered");
            var view = await c.GetViewAsync();
            (view.State, view.Steps[0].Outcome).ShouldBe((SessionState.Paused, StepOutcome.Succeeded));
            view.Steps[0].Detail.ShouldMention("lost ... reported success");
            view.Detail.ShouldMention("step 1 ... lost ... reported success");
        },
        ["7.4 a create repeated under its key makes one session"] = async c =>
        {
            var create = new CreateSession { Actor = Operator, TicketId = "INC-1", Plan = Steps(1), Idempotency = new("key", "digest", "POST") };
            var first = await c.GetSession(1).ExecuteCommandAsync(create);
            var second = await c.GetSession(2).ExecuteCommandAsync(create);
            first.View!.SessionId.Value.ShouldBe(1);
            second.Replayed.ShouldBeTrue();
            c.GetEvents(2).ShouldBeEmpty();
        },
        ["7.4 a result told three times counts once"] = async c =>
        {
            var worker = await c.ConnectWorkerAsync();
            await c.StartSessionAsync(Steps(2).WithGatesAt(2));
            await c.WaitForStateAsync(SessionState.WaitingForApproval);
            var eventCount = c.GetEvents().Count;
            var command = worker.ReceivedFrames.OfType<Cavra.Actors.Workers.Channel.CommandFrame>().Single();
            for (var n = 0; n < 2; n++)
                (await worker.ReportFramesAsync(new(1), VirtualWorker.CreateResultFrame(command, new())))
                    .ShouldHaveSingleItem().Duplicate.ShouldBeTrue();
            c.GetEvents().Count.ShouldBe(eventCount);
        },
    };

    public static TheoryData<string> Rows => Table.Rows;

    [Theory]
    [MemberData(nameof(Rows))]
    public void SpecSections4And7_EachRow_BehavesAsSpecified(string row) => Table.RunRow(row);

    private static async Task AssertDirectiveAfterRejectionAsync(VirtualCluster cluster, DirectiveKind directive, SessionState expectedState)
    {
        await cluster.ConnectWorkerAsync();
        await cluster.StartSessionAsync(Steps(2, WithRollback).WithGatesAt(2));
        await cluster.WaitForStateAsync(SessionState.WaitingForApproval);
        await cluster.VoteOnStepAsync(2, approved: false);
        (await cluster.WaitForStateAsync(SessionState.Paused)).Reason.ShouldBe(SessionReason.Rejected);
        (await cluster.SendDirectiveAsync(directive)).Refusal.ShouldBeNull();
        await cluster.WaitForStateAsync(expectedState);
    }
}
