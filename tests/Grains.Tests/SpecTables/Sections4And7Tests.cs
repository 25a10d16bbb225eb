using Cavra.Actors.Grains.Cluster;
using Cavra.Actors.Sessions;
using static Cavra.Actors.Grains.Sessions.SessionGiven;

namespace Cavra.Actors.Grains.SpecTables;

/// <summary>Tests sections 4 and 7 of the specification: approval SLAs, assignment, lost workers and retries.</summary>
public class Sections4And7Tests
{
    private static readonly SpecTable Table = new()
    {
        ["4.3 SLA 30 minutes in non-prod; breach: approval.expired, still waiting, a successor may be decided"] = async c =>
        {
            await c.Worker();
            await c.Start(Steps(1).GatedAt(1));
            await c.Until(() => c.Names().Contains("approval.expired"), "the SLA is breached");
            (c.When("approval.expired") - c.When("approval.requested")).ShouldBeInRange(TimeSpan.FromMinutes(30), TimeSpan.FromMinutes(30.1));
            (await c.View()).State.ShouldBe(SessionState.WaitingForApproval);
            (await c.Vote(1)).Refusal.ShouldBeNull();
            await c.Until(SessionState.Completed);
        },
        ["4.3 SLA 10 minutes in prod"] = async c =>
        {
            await c.Worker();
            await c.Start(Steps(1).GatedAt(1).In(TargetEnvironment.Prod));
            await c.Until(() => c.Names().Contains("approval.expired"), "the SLA is breached");
            (c.When("approval.expired") - c.When("approval.requested")).ShouldBeInRange(TimeSpan.FromMinutes(10), TimeSpan.FromMinutes(10.1));
        },
        ["4.3 rejection pauses; directive retry asks again"] = async c => await Rejected(c, DirectiveKind.Retry, SessionState.WaitingForApproval),
        ["4.3 rejection pauses; directive cancel ends"] = async c => await Rejected(c, DirectiveKind.Cancel, SessionState.Cancelled),
        ["4.3 rejection pauses; directive rollback takes back what ran"] = async c => await Rejected(c, DirectiveKind.Rollback, SessionState.Failed),
        ["7.1 three attempts, 5 s and 15 s between them, then failed_assignment; a fourth never happens"] = async c =>
        {
            (await c.Worker()).Accepts = false;
            await c.Start(Steps(1));
            (await c.Until(SessionState.Failed)).Reason.ShouldBe(SessionReason.FailedAssignment);
            c.Names().Count(n => n == "session.assigned").ShouldBe(3);
            (c.When("session.assigned", nth: 2) - c.When("session.assignment_failed")).TotalSeconds.ShouldBe(5, 0.2);
            (c.When("session.assigned", nth: 3) - c.When("session.assignment_failed", nth: 2)).TotalSeconds.ShouldBe(15, 0.2);
            await c.Pass(TimeSpan.FromHours(1));
            c.Names().Count(n => n == "session.assigned").ShouldBe(3);
        },
        ["7.1 the wait after a third failure is 45 s"] = c =>
        {
            Options.GetAssignmentBackoff(3).ShouldBe(TimeSpan.FromSeconds(45));
            return Task.CompletedTask;
        },
        ["7.1 a worker that was offline within the last 60 s is skipped"] = async c =>
        {
            var worker = await c.Worker();
            worker.IsSilent = true;
            await c.Pass(46);
            worker.IsSilent = false;
            await worker.Reconnect();
            await c.Start(Steps(1));
            (await c.Why()).Workers.ShouldHaveSingleItem().Rule.ShouldBe("recently_unhealthy");
            await c.Pass(60);
            await c.Until(SessionState.Completed);
            (c.When("session.assigned") - T0).TotalSeconds.ShouldBeGreaterThanOrEqualTo(45 + 60);
        },
        ["7.2 no retry unless the runbook says so"] = async c =>
        {
            var worker = await c.Worker();
            worker.Script = _ => Scripted.Fails();
            await c.Start(Steps(1));
            await c.Until(SessionState.Failed);
            worker.Ran.Count.ShouldBe(1);
        },
        ["7.2 one retry as the runbook says, after its backoff"] = async c =>
        {
            var worker = await c.Worker();
            worker.Script = f => f.Attempt == 1 ? Scripted.Fails() : new();
            await c.Start(Steps(1, s => s with { MaxRetries = 1, RetryBackoffSeconds = 7, Idempotent = true }));
            await c.Until(SessionState.Completed);
            (worker.Ran[1].From - worker.Ran[0].To!.Value).TotalSeconds.ShouldBe(7, 0.2);
        },
        ["7.2 a retry at medium blast radius needs an operator's approval"] = async c =>
        {
            var worker = await c.Worker();
            worker.Script = f => f.Attempt == 1 ? Scripted.Fails() : new();
            await c.Start(Steps(1, s => s with { MaxRetries = 1, BlastRadius = BlastRadius.Medium }));
            await c.Until(SessionState.WaitingForApproval);
            worker.Ran.Count.ShouldBe(1);
            await c.Vote(1);
            await c.Until(SessionState.Completed);
        },
        ["7.3 a crash mid-step: step failed with outcome unknown, rollback, then a human confirms before anything runs again"] = async c =>
        {
            var worker = await c.Worker();
            worker.Script = f => f.IsRollback ? new() : new(100);
            await c.Start(Steps(1, s => WithRollback(s) with { TimeoutSeconds = 300 }));
            await c.Pass(2);
            var other = await c.Worker("worker-b");
            var killed = c.Time.GetUtcNow();
            await worker.Kill();
            var view = await c.Until(SessionState.Paused);
            var failed = c.Events().Single(e => e.EventType == "execution.step.failed");
            failed.Payload.ShouldContain("\"outcome\":\"unknown\"");
            failed.Payload.ShouldContain("worker_lost");
            view.Reason.ShouldBe(SessionReason.WorkerLost);
            (c.When("execution.rollback.started") - killed).ShouldBeLessThan(TimeSpan.FromSeconds(30));
            other.Ran.ShouldHaveSingleItem().IsRollback.ShouldBeTrue();
            await c.Pass(TimeSpan.FromMinutes(10));
            other.Ran.Count.ShouldBe(1);
            other.Script = _ => new();
            await c.Directive(DirectiveKind.Retry);
            await c.Until(SessionState.Completed);
        },
        ["7.3 without a rollback: paused, worker_lost, also in dev"] = async c =>
        {
            var worker = await c.Worker();
            worker.Script = _ => new(100);
            await c.Start(Steps(1, s => s with { TimeoutSeconds = 300 }));
            await c.Pass(2);
            await worker.Kill();
            (await c.Until(SessionState.Paused)).Reason.ShouldBe(SessionReason.WorkerLost);
        },
        ["7.3 a worker that falls silent is failed over within 30 s"] = async c =>
        {
            var worker = await c.Worker();
            worker.Script = _ => new(200);
            await c.Start(Steps(1, s => s with { TimeoutSeconds = 300 }));
            await c.Pass(2);
            worker.IsSilent = true;
            var since = c.Time.GetUtcNow();
            await c.Until(SessionState.Paused);
            (c.When("worker.lost") - since).ShouldBeLessThan(TimeSpan.FromSeconds(30));
        },
        ["7.3 a worker that returns with its journal resolves the unknown, and moves nothing"] = async c =>
        {
            var worker = await c.Worker();
            worker.Script = _ => new(100);
            await c.Start(Steps(2, s => s with { TimeoutSeconds = 300 }));
            await c.Pass(2);
            var command = worker.Received.OfType<Cavra.Actors.Workers.Channel.CommandFrame>().Single();
            await worker.Kill();
            await c.Until(SessionState.Paused);
            await worker.Connect();
            (await worker.Tell(new(1), VirtualWorker.Result(command, new()))).ShouldHaveSingleItem().Code.ShouldBe("stale_assignment");
            c.Names().ShouldContain("worker.recovered");
            var view = await c.View();
            (view.State, view.Steps[0].Outcome).ShouldBe((SessionState.Paused, StepOutcome.Succeeded));
            view.Steps[0].Detail.ShouldBe("the worker was lost and later reported success");
            view.Detail.ShouldBe("step 1: the worker was lost and later reported success");
        },
        ["7.4 a create repeated under its key makes one session"] = async c =>
        {
            var create = new CreateSession { Actor = Operator, TicketId = "INC-1", Plan = Steps(1), Idempotency = new("key", "digest", "POST") };
            var first = await c.Session(1).ExecuteCommandAsync(create);
            var second = await c.Session(2).ExecuteCommandAsync(create);
            first.View!.SessionId.Value.ShouldBe(1);
            second.Replayed.ShouldBeTrue();
            c.Events(2).ShouldBeEmpty();
        },
        ["7.4 a result told three times counts once"] = async c =>
        {
            var worker = await c.Worker();
            await c.Start(Steps(2).GatedAt(2));
            await c.Until(SessionState.WaitingForApproval);
            var before = c.Events().Count;
            var command = worker.Received.OfType<Cavra.Actors.Workers.Channel.CommandFrame>().Single();
            for (var n = 0; n < 2; n++)
                (await worker.Tell(new(1), VirtualWorker.Result(command, new()))).ShouldHaveSingleItem().Duplicate.ShouldBeTrue();
            c.Events().Count.ShouldBe(before);
        },
    };

    public static TheoryData<string> Rows => Table.Rows;

    [Theory]
    [MemberData(nameof(Rows))]
    public void Row(string row) => Table.Play(row);

    private static async Task Rejected(VirtualCluster c, DirectiveKind directive, SessionState then)
    {
        await c.Worker();
        await c.Start(Steps(2, WithRollback).GatedAt(2));
        await c.Until(SessionState.WaitingForApproval);
        await c.Vote(2, approved: false);
        (await c.Until(SessionState.Paused)).Reason.ShouldBe(SessionReason.Rejected);
        (await c.Directive(directive)).Refusal.ShouldBeNull();
        await c.Until(then);
    }
}
