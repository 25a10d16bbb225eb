using Cavra.Actors.Journal;
using Cavra.Actors.Sessions;
using Cavra.Actors.Workers.Channel;
using static Cavra.Actors.Grains.Sessions.SessionGiven;
using static Cavra.Actors.Grains.Sessions.SessionHost;

namespace Cavra.Actors.Grains.Sessions;

public class ExecutionSessionFaultTests
{
    private static readonly TimeSpan Bound = TimeSpan.FromSeconds(20);

    [Fact]
    public async Task F01_ResultFailsBeforeTheCommit_RefusedAndTakenWhenSentAgain()
    {
        await using var host = await StartAsync();
        var command = await host.RunningAsync(Steps(1));
        host.Journal.Faults.Enqueue(MemoryJournal.Fault.Before);

        (await host.TellAsync(Result(command))).ShouldHaveSingleItem().Code.ShouldBe("unavailable");
        var again = (await host.TellAsync(Result(command))).ShouldHaveSingleItem();

        again.ShouldSatisfyAllConditions(r => r.Accepted.ShouldBeTrue(), r => r.Duplicate.ShouldBeFalse());
        (await host.Session.GetViewAsync())!.State.ShouldBe(SessionState.Completed);
    }

    [Fact]
    public async Task F01_ResultFailsAfterTheCommit_MemoryIsReadAnewAndTheRepeatIsADuplicate()
    {
        await using var host = await StartAsync();
        var command = await host.RunningAsync(Steps(1));
        host.Journal.Faults.Enqueue(MemoryJournal.Fault.After);

        (await host.TellAsync(Result(command))).ShouldHaveSingleItem().Code.ShouldBe("unavailable");
        var again = (await host.TellAsync(Result(command))).ShouldHaveSingleItem();

        again.ShouldSatisfyAllConditions(r => r.Accepted.ShouldBeTrue(), r => r.Duplicate.ShouldBeTrue());
        await host.World.Called("release asg-7-1");
        EventChain.FindFirstBreak(Demo, Number, host.Journal.Events(Number)).ShouldBeNull();
    }

    [Fact]
    public async Task F01_CreateFailsAfterTheCommit_TheSessionLivesAndIsAssigned()
    {
        await using var host = await StartAsync();
        host.Journal.Faults.Enqueue(MemoryJournal.Fault.After);

        (await host.CreateAsync(Steps(1))).Refusal!.Code.ShouldBe("unavailable");
        host.Time.Advance(TimeSpan.FromSeconds(1));

        (await host.World.Next<AssignFrame>()).SessionId.ShouldBe(Number);
        (await host.Session.GetViewAsync())!.State.ShouldBe(SessionState.AssigningWorker);
    }

    [Fact]
    public async Task B08_AnotherActivationWrote_ThisOneGoesAndNothingIsDoubled()
    {
        await using var host = await StartAsync();
        var command = await host.RunningAsync(Steps(2));
        host.Journal.Faults.Enqueue(MemoryJournal.Fault.Conflict);
        var sent = host.World.Sent.Count;

        (await host.TellAsync(Result(command))).ShouldHaveSingleItem().Code.ShouldBe("unavailable");

        host.World.Sent.Skip(sent).OfType<CommandFrame>().ShouldNotContain(c => c.StepNumber == 2, "a turn that lost sends nothing new");
        (await host.TellAsync(Result(command))).ShouldHaveSingleItem().Accepted.ShouldBeTrue();
        host.Journal.Events(Number).Count(e => e.EventType == EventTypes.StepCompleted).ShouldBe(1);
    }

    [Fact]
    public async Task B08_AnotherActivationWrote_WhoWaitsForTheEndDoesNotKeepTheNextOneAway()
    {
        await using var host = await StartAsync();
        var command = await host.RunningAsync(Steps(1));
        var waiting = host.Session.WaitForCompletionAsync(TimeSpan.FromSeconds(25));
        host.Journal.Faults.Enqueue(MemoryJournal.Fault.Conflict);
        (await host.TellAsync(Result(command))).ShouldHaveSingleItem().Code.ShouldBe("unavailable");

        // The clock never advances, so anything that waits for the 25 s timeout hangs here.
        (await host.TellAsync(Result(command)).WaitAsync(Bound)).ShouldHaveSingleItem().Accepted.ShouldBeTrue();
        await waiting.WaitAsync(Bound);
        (await host.Session.WaitForCompletionAsync(TimeSpan.FromSeconds(25)).WaitAsync(Bound))!.State.ShouldBe(SessionState.Completed);
    }

    [Fact]
    public async Task F01_EndCommittedButNotHeardOf_WhoWaitsForItIsToldWhenItIsRead()
    {
        await using var host = await StartAsync();
        var command = await host.RunningAsync(Steps(1));
        var waiting = host.Session.WaitForCompletionAsync(TimeSpan.FromSeconds(25));
        host.Journal.Faults.Enqueue(MemoryJournal.Fault.After);
        (await host.TellAsync(Result(command))).ShouldHaveSingleItem().Code.ShouldBe("unavailable");

        (await host.TellAsync(Result(command))).ShouldHaveSingleItem().Duplicate.ShouldBeTrue();

        (await waiting.WaitAsync(Bound))!.State.ShouldBe(SessionState.Completed);
    }

    [Fact]
    public async Task EndAwaited_AnsweredWithTheEnd_OrAsItIsWhenTheWaitIsOver()
    {
        await using var host = await StartAsync();
        var command = await host.RunningAsync(Steps(1));
        var brief = host.Session.WaitForCompletionAsync(TimeSpan.FromSeconds(1));
        var patient = host.Session.WaitForCompletionAsync(TimeSpan.FromSeconds(25));
        await host.Session.ExplainWaitAsync();

        host.Time.Advance(TimeSpan.FromSeconds(1));
        (await brief.WaitAsync(Bound))!.State.ShouldBe(SessionState.Executing);
        await host.TellAsync(Result(command));

        (await patient.WaitAsync(Bound))!.State.ShouldBe(SessionState.Completed);
    }

    [Fact]
    public async Task DatabaseAwayForTwentySeconds_EverythingIsRefusedAndTheSessionGoesOnAfterwards()
    {
        await using var host = await StartAsync();
        var command = await host.RunningAsync(Steps(1));
        host.Journal.Down = true;

        (await host.TellAsync(Result(command))).ShouldHaveSingleItem().Code.ShouldBe("unavailable");
        (await host.Session.ExecuteCommandAsync(new CancelSession("x") { Actor = Operator })).Refusal!.Code.ShouldBe("unavailable");
        for (var second = 0; second < 20; second++)
        {
            host.Time.Advance(TimeSpan.FromSeconds(1));
            await host.Session.ExplainWaitAsync();
        }

        host.Journal.Down = false;
        (await host.TellAsync(Result(command))).ShouldHaveSingleItem().Accepted.ShouldBeTrue();
        (await host.Session.GetViewAsync())!.State.ShouldBe(SessionState.Completed);
    }

    [Fact]
    public async Task WorkerLostWhileTheDatabaseIsAway_IsNotForgotten()
    {
        await using var host = await StartAsync();
        var command = await host.RunningAsync(Steps(1));
        host.Journal.Down = true;
        await host.Session.OnWorkerConnectionChangedAsync(WorkerA, command.AssignmentId, lost: true);
        await host.Session.ExecuteCommandAsync(new PauseSession("x") { Actor = Operator });
        host.Journal.Down = false;

        host.Time.Advance(TimeSpan.FromSeconds(1));
        await host.Journal.UntilType(Number, EventTypes.WorkerLost);

        (await host.Session.GetViewAsync())!.Reason.ShouldBe(SessionReason.WorkerLost);
    }

    [Fact]
    public async Task StartedWhileTheDatabaseIsAway_AnswersUnavailableInsteadOfFailing()
    {
        await using var host = await StartAsync();
        await host.CreateAsync(Steps(1));
        await host.RestartAsync();
        host.Journal.Down = true;

        (await host.Session.ExecuteCommandAsync(new CancelSession("x") { Actor = Operator })).Refusal!.Code.ShouldBe("unavailable");
        host.Journal.Down = false;

        (await host.Session.ExecuteCommandAsync(new CancelSession("x") { Actor = Operator })).View!.State.ShouldBe(SessionState.Cancelled);
    }

    [Fact]
    public async Task StoreOverloaded_CommandRefusedAndNothingChanged()
    {
        await using var host = await StartAsync();
        await host.RunningAsync(Steps(1));
        host.Journal.Faults.Enqueue(MemoryJournal.Fault.Overloaded);

        (await host.Session.ExecuteCommandAsync(new CancelSession("x") { Actor = Operator })).Refusal!.Code.ShouldBe("unavailable");

        (await host.Session.GetViewAsync())!.State.ShouldBe(SessionState.Executing);
    }

    [Fact]
    public async Task C13_ApprovalTasksDown_ARollbackIsNotSkipped()
    {
        await using var host = await StartAsync();
        var command = await host.RunningAsync(Steps(1, WithRollback));
        host.World.TasksDown = true;

        await host.TellAsync(Result(command) with { Status = StepOutcome.Failed, ExitCode = 1 });

        var back = await host.World.Next<CommandFrame>();
        back.IsRollback.ShouldBeTrue();
        back.Digest.ShouldBe("back-1");
        host.Journal.Events(Number)
            .ShouldContain(
                e => e.EventType == EventTypes.PolicyDecided && e.Payload.Contains("\"is_rollback\":true", StringComparison.Ordinal),
                "it passed policy all the same"
            );
    }

    [Fact]
    public async Task C13_ApprovalTasksDown_TheSessionWaitsAndAsksAgain()
    {
        await using var host = await StartAsync();
        host.World.TasksDown = true;
        await host.CreateAsync(Steps(1).GatedAt(1));
        var assign = await host.World.Next<AssignFrame>();
        await host.TellAsync(Ack(assign), Preflight(assign));
        host.World.Calls.ShouldNotContain("open appr-7-1");
        host.World.TasksDown = false;

        host.Time.Advance(TimeSpan.FromSeconds(1));
        await host.Journal.UntilType(Number, EventTypes.ApprovalNotified);

        await host.World.Called("open appr-7-1");
    }
}
