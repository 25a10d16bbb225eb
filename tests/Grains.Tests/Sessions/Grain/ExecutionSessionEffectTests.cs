using Cavra.Actors.Approvals;
using Cavra.Actors.Identity;
using Cavra.Actors.Sessions;
using Cavra.Actors.Testing;
using Cavra.Actors.Workers.Channel;
using static Cavra.Actors.Grains.Sessions.SessionGiven;
using static Cavra.Actors.Grains.Sessions.SessionHost;

namespace Cavra.Actors.Grains.Sessions;

/// <summary>Regression tests for side effects that the simulator found missing or endlessly repeated (docs/internals/simulation.md).</summary>
public class ExecutionSessionEffectTests
{
    private static readonly Actor Approver = new() { Subject = "anna", Tenant = Demo, Roles = ["approver"] };

    [Fact]
    public async Task TaskDecidedUnheard_ALateVoteTellsIt_TheCommandGoesOutAtOnce()
    {
        await using var host = await StartAsync();
        await WaitingAsync(host, Steps(1).GatedAt(1));
        Decide(host);

        var late = await host.Session.ExecuteCommandAsync(new DecideStep { Actor = Approver, StepNumber = 1, Approved = true });

        late.Refusal!.Code.ShouldBe("already_decided");
        (await host.World.Next<CommandFrame>()).StepNumber.ShouldBe(1);
    }

    [Fact]
    public async Task ApprovalIsWaitedFor_TheWorkersPlaceIsForOthers_UntilItIsGiven()
    {
        await using var host = await StartAsync();
        await WaitingAsync(host, Steps(1).GatedAt(1));
        await host.World.Called("waits asg-7-1");

        await host.Session.ExecuteCommandAsync(new DecideStep { Actor = Approver, StepNumber = 1, Approved = true });

        await host.World.Called("goes on asg-7-1");
    }

    [Theory]
    [InlineData("key-1", "body-1", null)]
    [InlineData("key-2", "body-1", "already_decided")]
    [InlineData("key-1", "body-2", "already_decided")]
    public async Task F01_VoteCountedAndTheSessionNeverHeard_TheSameRequestAgainGetsItsOutcome(string key, string body, string? refusal)
    {
        await using var host = await StartAsync();
        await WaitingAsync(host, Steps(1).GatedAt(1));
        var vote = new DecideStep { Actor = Approver, StepNumber = 1, Approved = true, Idempotency = new("key-1", "body-1", "POST /approve") };
        host.Journal.Faults.Enqueue(MemoryJournal.Fault.Before);
        (await host.Session.ExecuteCommandAsync(vote)).Refusal!.Code.ShouldBe("unavailable");

        var again = await host.Session.ExecuteCommandAsync(vote with { Idempotency = new(key, body, "POST /approve") });

        (again.Refusal?.Code).ShouldBe(refusal);
        (await host.World.Next<CommandFrame>()).StepNumber.ShouldBe(1);
    }

    [Fact]
    public async Task TaskDecidedUnheard_ALateVoteEndsTheSession_TheWorkersPlaceIsGivenBack()
    {
        await using var host = await StartAsync();
        var command = await host.RunningAsync(Steps(1).GatedOver(2, 1));
        await host.TellAsync(Result(command));
        Decide(host);

        await host.Session.ExecuteCommandAsync(new DecideStep { Actor = Approver, StepNumber = 1, Approved = true });

        (await host.Session.GetViewAsync())!.State.ShouldBe(SessionState.Completed);
        await host.World.Called("release asg-7-1");
    }

    [Fact]
    public async Task B08_ConflictAndWhoWroteFirstIsGone_TheSessionStillGetsItsWorker()
    {
        await using var host = await StartAsync();
        host.World.Offered = null;
        await host.CreateAsync(Steps(1));
        host.World.Offered = WorkerA;
        host.Journal.Faults.Enqueue(MemoryJournal.Fault.Conflict);

        await host.Session.RequestReconcileAsync();

        (await host.World.Next<AssignFrame>()).Attempt.ShouldBe(1);
    }

    [Fact]
    public async Task B08_OverdueByTheStore_WhatAnotherActivationWroteIsRead()
    {
        await using var host = await StartAsync();
        await host.RunningAsync(Steps(1));
        await using var other = await StartAsync(journal: host.Journal);
        await other.Session.ExecuteCommandAsync(new PauseSession("x") { Actor = Operator });
        var loads = host.Journal.Loads;

        await host.Session.OnDeadlineMissedAsync();
        await host.Session.GetViewAsync();
        await host.Session.OnDeadlineMissedAsync();

        (await host.Session.GetViewAsync())!.State.ShouldBe(SessionState.Executing);
        host.Journal.Loads.ShouldBe(loads + 1);
    }

    [Fact]
    public async Task B01_PreflightNeverReported_TheSweepAndRepeatedAcksBuyTheWorkerNoTime()
    {
        await using var host = await StartAsync();
        await host.CreateAsync(Steps(1));
        var assign = await host.World.Next<AssignFrame>();

        for (var seconds = 0; seconds < 120; seconds += 30)
        {
            await host.TellAsync(Ack(assign));
            host.Time.Advance(TimeSpan.FromSeconds(30));
            await host.Session.OnDeadlineMissedAsync();
        }

        (await host.Session.GetViewAsync())!.AssignmentRetryCount.ShouldBeGreaterThan(0);
    }

    [Fact]
    public async Task SearchEndedByACommitWithoutAnswer_TheDispatcherIsToldAllTheSame()
    {
        await using var host = await StartAsync();
        host.World.Offered = null;
        await host.CreateAsync(Steps(1));
        host.Journal.Faults.Enqueue(MemoryJournal.Fault.After);
        (await host.Session.ExecuteCommandAsync(new CancelSession("x") { Actor = Operator })).Refusal!.Code.ShouldBe("unavailable");

        await host.Session.RequestReconcileAsync();

        await host.World.Called("withdraw 7");
    }

    [Fact]
    public async Task ChannelBackWhileItsPlaceIsBeingAskedFor_ThePlaceIsKept()
    {
        await using var host = await StartAsync();
        host.World.Offered = null;
        await host.CreateAsync(Steps(1));
        var asked = AssignmentId.ForSession(Number, 1);

        await host.Session.OnWorkerConnectionChangedAsync(WorkerA, asked, lost: false);
        await host.Session.ReconcileWorkerSlotAsync(WorkerA, asked);

        (await host.Session.GetViewAsync())!.State.ShouldBe(SessionState.Queued);
        host.World.Calls.ShouldNotContain($"release {asked}");
    }

    [Fact]
    public async Task F01_HostDiedBetweenTheEndAndItsEffects_WhoeverReadsTheSessionBringsThemAbout()
    {
        await using var host = await StartAsync();
        await host.CreateAsync(Steps(1));
        await host.Session.ExecuteCommandAsync(new CancelSession("x") { Actor = Operator });
        await using var next = await StartAsync(journal: host.Journal);

        (await next.Session.GetViewAsync())!.State.ShouldBe(SessionState.Cancelled);
        next.Time.Advance(TimeSpan.FromSeconds(1));

        await next.World.Called("withdraw 7");
    }

    [Fact]
    public async Task B05_AskedAfterThePlaceThatItHas_SaysThatItCountsOnTheWorker()
    {
        await using var host = await StartAsync();
        await host.RunningAsync(Steps(1));

        await host.Session.ReconcileWorkerSlotAsync(WorkerA, AssignmentId.ForSession(Number, 1));

        await host.World.Called("keep asg-7-1");
    }

    [Fact]
    public async Task B08_AnotherActivationEndedTheSession_AskedTheOneThatMissedIt_ThePlaceIsGivenBack()
    {
        await using var host = await StartAsync();
        await host.RunningAsync(Steps(1));
        await using var other = await StartAsync(journal: host.Journal);
        await other.Session.ExecuteCommandAsync(new CancelSession("x") { Actor = Operator });

        await host.Session.ReconcileWorkerSlotAsync(WorkerA, AssignmentId.ForSession(Number, 1));

        await host.World.Called("release asg-7-1");
    }

    [Fact]
    public async Task PlaceOfASessionThatNeverWas_IsGivenBack()
    {
        await using var host = await StartAsync();

        await host.Session.ReconcileWorkerSlotAsync(WorkerA, AssignmentId.ForSession(Number, 1));

        await host.World.Called("release asg-7-1");
    }

    [Fact]
    public async Task B08_AnotherActivationPausedTheSession_TheOneThatMissedItResumes()
    {
        await using var host = await StartAsync();
        var command = await host.RunningAsync(Steps(2));
        await using var other = await StartAsync(journal: host.Journal);
        await other.Session.ExecuteCommandAsync(new PauseSession("x") { Actor = Operator });
        await other.TellAsync(Result(command));
        (await other.Session.GetViewAsync())!.State.ShouldBe(SessionState.Paused);
        (await host.Session.GetViewAsync())!.State.ShouldBe(SessionState.Executing);

        var resumed = await host.Session.ExecuteCommandAsync(new GiveDirective(DirectiveKind.Resume, "x") { Actor = Operator });

        resumed.Refusal.ShouldBeNull();
        (await host.World.Next<CommandFrame>()).StepNumber.ShouldBe(2);
    }

    [Fact]
    public async Task B08_AnotherActivationAssignedTheSessionAnew_TheOneThatMissedItTakesTheReport()
    {
        await using var host = await StartAsync();
        await host.RunningAsync(Steps(1));
        await using var other = await StartAsync(journal: host.Journal);
        await other.Session.OnWorkerConnectionChangedAsync(WorkerA, AssignmentId.ForSession(Number, 1), lost: true);
        await other.Session.ExecuteCommandAsync(new GiveDirective(DirectiveKind.Retry, "x") { Actor = Operator });
        var assign = await other.World.Next<AssignFrame>();
        assign.Attempt.ShouldBe(2);

        (await host.TellAsync(Ack(assign)))[0].Code.ShouldBeNull();
    }

    [Fact]
    public async Task B08_ChannelBackAtTheActivationThatMissedTheEnd_NothingIsSentAgain()
    {
        await using var host = await StartAsync();
        var command = await host.RunningAsync(Steps(1));
        await using var other = await StartAsync(journal: host.Journal);
        await other.Session.ExecuteCommandAsync(new CancelSession("x") { Actor = Operator });
        var before = host.World.Sent.Count(f => f is CommandFrame);

        await host.Session.OnWorkerConnectionChangedAsync(WorkerA, command.AssignmentId, lost: false);
        await host.World.Called("release asg-7-1");

        host.World.Sent.Count(f => f is CommandFrame).ShouldBe(before);
    }

    [Fact]
    public async Task CreateStoredButItsAnswerLost_ThePlaceIsKept()
    {
        await using var host = await StartAsync();
        host.Journal.Faults.Enqueue(MemoryJournal.Fault.After);
        (await host.CreateAsync(Steps(1))).Refusal!.Code.ShouldBe("unavailable");

        await host.Session.RequestReconcileAsync();

        await host.World.Next<AssignFrame>();
        host.World.Calls.ShouldNotContain("withdraw 7");
    }

    [Fact]
    public async Task CreateNotStored_ItsPlaceIsGivenBackOnceThatIsKnown()
    {
        await using var host = await StartAsync();
        host.Journal.Faults.Enqueue(MemoryJournal.Fault.Before);
        (await host.CreateAsync(Steps(1))).Refusal!.Code.ShouldBe("unavailable");

        await host.Session.RequestReconcileAsync();

        await host.World.Called("withdraw 7");
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void ReminderTableAwayForAMinute_AskedAboutOnceASecond(bool ended)
    {
        var time = new ManualTimeProvider(T0);
        var executor = new SeededTurnExecutor(1, time);
        var host = executor.Run(() => StartAsync(time, executor));
        executor.Run(async () =>
        {
            await WaitingAsync(host, Steps(1).GatedAt(1));
            if (ended) await Task.Delay(TimeSpan.FromSeconds(5), time);
            host.Reminders.Down = true;
            if (ended) await host.Session.ExecuteCommandAsync(new CancelSession("x") { Actor = Operator });
            await Task.Delay(TimeSpan.FromMinutes(1), time);
            host.Reminders.Refused.ShouldBeInRange(10, 130);
            host.Reminders.Down = false;
            await Task.Delay(TimeSpan.FromSeconds(10), time);
            host.Reminders.Count.ShouldBe(ended ? 0 : 1);
        });
        host.Host.Crash();
    }

    [Fact]
    public void StoreAwayForAMinute_AskedAboutOnceASecond()
    {
        var time = new ManualTimeProvider(T0);
        var executor = new SeededTurnExecutor(1, time);
        var host = executor.Run(() => StartAsync(time, executor));
        executor.Run(async () =>
        {
            await WaitingAsync(host, Steps(1).GatedAt(1));
            host.Journal.Down = host.Reminders.Down = true;
            (await host.Session.ExecuteCommandAsync(new CancelSession("x") { Actor = Operator })).Refusal!.Code.ShouldBe("unavailable");
            var before = executor.Steps;
            await Task.Delay(TimeSpan.FromMinutes(1), time);
            (executor.Steps - before).ShouldBeInRange(50, 2000);
        });
        host.Host.Crash();
    }

    private static async Task WaitingAsync(SessionHost host, SessionPlan plan)
    {
        await host.CreateAsync(plan);
        var assign = await host.World.Next<AssignFrame>();
        await host.TellAsync(Ack(assign), Preflight(assign));
        (await host.Session.GetViewAsync())!.State.ShouldBe(SessionState.WaitingForApproval);
    }

    /// <summary>Approves the tasks without notifying the session, as if both the vote's response and the nudge were lost.</summary>
    private static void Decide(SessionHost host)
    {
        foreach (var (id, task) in host.World.Tasks)
        {
            var vote = new ApprovalVote("ben", "approver", true, null, host.Time.GetUtcNow()) { Held = ["approver"] };
            host.World.Tasks[id] = task with { State = ApprovalState.Approved, Votes = [vote], ResolvedAt = host.Time.GetUtcNow() };
        }
    }

    /// <summary>
    /// A resuming session locks its targets before the resume is committed. Reporting them as free in that window let another session lock
    /// them too.
    /// </summary>
    [Fact]
    public async Task Resumed_TargetsAreHeldFromTheMomentTheyAreTaken()
    {
        await using var host = await StartAsync();
        var command = await host.RunningAsync(Plan(Step(1), Step(2, s => s with { Targets = ["host:db-1"] })));
        await host.TellAsync(Started(command));
        (await host.Session.ExecuteCommandAsync(new PauseSession("wait") { Actor = Operator })).Refusal.ShouldBeNull();
        await host.TellAsync(Result(command));
        (await host.Session.IsUsingTargetsAsync()).ShouldBeFalse("it is paused and has not acted on them");

        var (arrived, go) = (new TaskCompletionSource(), new TaskCompletionSource());
        host.Journal.Slow = (arrived, go);
        var resumed = host.Session.ExecuteCommandAsync(new GiveDirective(DirectiveKind.Resume, "go on") { Actor = Operator });
        await arrived.Task.WaitAsync(TimeSpan.FromSeconds(30));
        (await host.Session.IsUsingTargetsAsync()).ShouldBeTrue();

        host.Journal.Slow = null;
        go.SetResult();
        (await resumed).Refusal.ShouldBeNull();
        (await host.Session.IsUsingTargetsAsync()).ShouldBeTrue();
    }

    /// <summary>If the resume fails, the session stays paused and must not block other sessions.</summary>
    [Fact]
    public async Task ResumptionNotStored_TargetsAreFreeAgain()
    {
        await using var host = await StartAsync();
        var command = await host.RunningAsync(Plan(Step(1), Step(2, s => s with { Targets = ["host:db-1"] })));
        await host.TellAsync(Started(command));
        await host.Session.ExecuteCommandAsync(new PauseSession("wait") { Actor = Operator });
        await host.TellAsync(Result(command));

        host.Journal.Faults.Enqueue(MemoryJournal.Fault.Overloaded);
        (await host.Session.ExecuteCommandAsync(new GiveDirective(DirectiveKind.Resume, "go on") { Actor = Operator })).Refusal!.Code.ShouldBe("unavailable");
        (await host.Session.IsUsingTargetsAsync()).ShouldBeFalse();
    }
}
