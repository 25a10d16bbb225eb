using Cavra.Actors.Domain.Tests.Sessions;
using Cavra.Actors.Identity;
using Cavra.Actors.Sessions;
using Cavra.Actors.Testing;
using Cavra.Actors.Workers.Channel;
using static Cavra.Actors.Domain.Tests.Sessions.SessionTestData;
using static Cavra.Actors.Grains.Sessions.SessionTestHost;

namespace Cavra.Actors.Grains.Sessions;

/// <summary>Tests races on a single thread, with each interleaving chosen by a seed.</summary>
public class SessionGrainRaceTests
{
    private static readonly Actor Approver = new() { Subject = "anna", Tenant = Demo, Roles = ["approver"] };

    [Fact]
    public async Task GetView_CreationStoredButNotYetConfirmed_FindsTheRun()
    {
        await using var host = await StartAsync();
        SessionView? view = null;
        host.Journal.AfterAppend = async () =>
        {
            host.Journal.AfterAppend = null;
            view = await host.Session.GetViewAsync();
        };

        await host.RunToFirstCommandAsync(Steps(1));

        view.ShouldNotBeNull().Steps.Length.ShouldBe(1);
    }

    [Fact]
    public async Task GetView_EndStoredButNotYetConfirmed_ShowsTheEnd()
    {
        await using var host = await StartAsync();
        var command = await host.RunToFirstCommandAsync(Steps(1));
        SessionView? view = null;
        host.Journal.AfterAppend = async () =>
        {
            host.Journal.AfterAppend = null;
            view = await host.Session.GetViewAsync();
        };

        await host.ReportFramesAsync(CreateResultFrame(command));

        view.ShouldNotBeNull().State.ShouldBe(SessionState.Completed);
    }

    [Fact]
    public async Task A08_Cancel_RacesStepResult_WritesExactlyOneTerminalEvent()
    {
        var (cancelled, completed) = (0, 0);
        for (var seed = 0; seed < 1000; seed++)
        {
            var types = await RunSeededScenarioAsync(seed, async host =>
            {
                var command = await host.RunToFirstCommandAsync(Steps(1));
                await Task.WhenAll(
                    YieldThenCallAsync(() => host.ReportFramesAsync(CreateResultFrame(command))),
                    YieldThenCallAsync(() => host.Session.ExecuteCommandAsync(new CancelSession("stop") { Actor = Operator })),
                    YieldThenCallAsync(() => host.ReportFramesAsync(CreateResultFrame(command))));
            });
            types.Count(EventTypes.IsTerminalEvent).ShouldBe(1, $"seed {seed}");
            EventTypes.IsTerminalEvent(types[^1]).ShouldBeTrue($"seed {seed}");
            types.Count(t => t is EventTypes.StepCompleted or EventTypes.StepFailed).ShouldBe(1, $"seed {seed}");
            if (types[^1] == EventTypes.SessionCancelled) cancelled++;
            else completed++;
        }

        cancelled.ShouldBeGreaterThan(0);
        completed.ShouldBeGreaterThan(0);
    }

    [Fact]
    public async Task A08_DecideStep_ApproveRacesReject_ResolvesOnce()
    {
        for (var seed = 0; seed < 300; seed++)
        {
            var types = await RunSeededScenarioAsync(seed, async host =>
            {
                await host.SubmitNewSessionAsync(Steps(1).WithGatesAt(1));
                var assign = await host.StandIns.WaitForNextFrameAsync<AssignFrame>();
                await host.ReportFramesAsync(CreateAckFrame(assign), CreatePreflightFrame(assign));
                var replies = await Task.WhenAll(
                    YieldThenGetReplyAsync(() =>
                        host.Session.ExecuteCommandAsync(
                            new DecideStep
                            {
                                Actor = Approver,
                                StepNumber = 1,
                                Approved = true,
                            }
                        )
                    ),
                    YieldThenGetReplyAsync(() =>
                        host.Session.ExecuteCommandAsync(
                            new DecideStep
                            {
                                Actor = Approver with { Subject = "bob" },
                                StepNumber = 1,
                                Approved = false,
                            }
                        )
                    )
                );
                replies.Single(r => r.Refusal is not null).Refusal!.Code.ShouldBe("already_decided", $"seed {seed}");
            });
            types.Count(t => t == EventTypes.ApprovalResolved).ShouldBe(1, $"seed {seed}");
        }
    }

    [Fact]
    public async Task StepResult_RacesWorkerLossAndPause_EndsStepOnce()
    {
        for (var seed = 0; seed < 300; seed++)
        {
            var types = await RunSeededScenarioAsync(seed, async host =>
            {
                var command = await host.RunToFirstCommandAsync(Steps(1));
                await Task.WhenAll(
                    YieldThenCallAsync(() => host.Session.OnWorkerLostAsync(WorkerA, command.AssignmentId, isSilent: false)),
                    YieldThenCallAsync(() => host.ReportFramesAsync(CreateStartedFrame(command), CreateResultFrame(command))),
                    YieldThenCallAsync(() => host.Session.ExecuteCommandAsync(new PauseSession("x") { Actor = Operator })));
                await host.Session.ExplainWaitAsync();
            });
            types.Count(t => t is EventTypes.StepCompleted or EventTypes.StepFailed).ShouldBe(1, $"seed {seed}");
        }
    }

    /// <summary>Yields before the call, so that the seeded scheduler chooses when it runs.</summary>
    private static async Task YieldThenCallAsync(Func<Task> call)
    {
        await Task.Yield();
        await call();
    }

    private static async Task<SessionReply> YieldThenGetReplyAsync(Func<Task<SessionReply>> call)
    {
        await Task.Yield();
        return await call();
    }

    private static async Task<List<string>> RunSeededScenarioAsync(int seed, Func<SessionTestHost, Task> scenario)
    {
        var time = new ManualTimeProvider(T0);
        var executor = new SeededTurnExecutor(seed, time);
        var host = executor.RunToCompletion(() => StartAsync(time, executor));
        executor.RunToCompletion(() => scenario(host));
        var types = host.Journal.GetEvents(TestSessionId).Select(e => e.EventType).ToList();
        host.Host.Crash();
        await host.DisposeAsync();
        return types;
    }
}
