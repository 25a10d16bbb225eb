using Cavra.Actors.Domain.Journal;
using Cavra.Actors.Grains.Hosting;
using Cavra.Actors.Identity;
using Cavra.Actors.Journal;
using Cavra.Actors.Sessions;
using Cavra.Actors.Workers;
using Cavra.Actors.Workers.Channel;
using static Cavra.Actors.Domain.Tests.Workers.WorkerTestData;

namespace Cavra.Actors.Grains.Workers;

public class WorkerGrainTests
{
    private static readonly Actor Admin = new() { Subject = "ada", Tenant = new("demo"), Roles = ["admin"] };
    private readonly RecordingChannel _channel = new();

    [Fact]
    public async Task B03_GetWorkerView_HeartbeatsStop_IsOfflineAtExactly45Seconds()
    {
        await using var host = await GrainTestHost.StartAsync();
        var worker = host.GetWorker("worker-a");
        await worker.RegisterWorkerAsync(CreateRegistration());
        host.Time.Advance(TimeSpan.FromMilliseconds(44_999));
        (await worker.GetWorkerViewAsync())!.State.ShouldBe(WorkerState.Idle);

        host.Time.Advance(TimeSpan.FromMilliseconds(1));

        (await worker.GetWorkerViewAsync())!.State.ShouldBe(WorkerState.Offline);
    }

    [Fact]
    public async Task B04_GetWorkerView_SilentFor20SecondsAfterRestart_IsNotOffline()
    {
        await using var host = await GrainTestHost.StartAsync();
        await host.GetWorker("worker-a").RegisterWorkerAsync(CreateRegistration());
        host.Time.Advance(TimeSpan.FromSeconds(40));
        await host.GetWorker("worker-a").GetWorkerViewAsync();
        await host.RestartAsync();
        (await host.GetWorker("worker-a").GetWorkerViewAsync())!.State.ShouldBe(WorkerState.Idle);

        host.Time.Advance(TimeSpan.FromSeconds(20));

        (await host.GetWorker("worker-a").GetWorkerViewAsync())!.State.ShouldBe(WorkerState.Idle);
    }

    [Fact]
    public async Task CloseChannel_GracePeriodElapses_NotifiesSessionOfLoss()
    {
        await using var host = await GrainTestHost.StartAsync();
        var worker = await ConnectWorkerWithSessionAsync(host);
        await worker.CloseChannelAsync("c1", "connection reset");
        await worker.GetWorkerViewAsync();

        host.Time.Advance(TimeSpan.FromSeconds(5));

        (await host.Sessions.WaitForNextCallAsync()).ShouldBe($"1 lost {FirstAssignment}");
    }

    [Fact]
    public async Task OpenChannel_WithinGracePeriod_NotifiesSessionOfReconnect()
    {
        await using var host = await GrainTestHost.StartAsync();
        var worker = await ConnectWorkerWithSessionAsync(host);
        await worker.CloseChannelAsync("c1", "connection reset");
        await worker.OpenChannelAsync("c2", host.Host.CreateObjectReference<IAgentChannel>(new RecordingChannel()), TransportChannel.Websocket);

        (await host.Sessions.WaitForNextCallAsync()).ShouldBe($"1 back {FirstAssignment}");
    }

    [Fact]
    public async Task ChannelChange_SlotOnlyReserved_DoesNotNotifySession()
    {
        await using var host = await GrainTestHost.StartAsync();
        var worker = await ConnectWorkerWithSessionAsync(host);
        (await worker.ReserveSlotAsync(CreateReservation(SecondAssignment, 2))).Reserved.ShouldBeTrue();
        await worker.OpenChannelAsync("c2", host.Host.CreateObjectReference<IAgentChannel>(new RecordingChannel()), TransportChannel.Websocket);
        (await host.Sessions.WaitForNextCallAsync()).ShouldBe($"1 back {FirstAssignment}");
        await worker.CloseChannelAsync("c2", "connection reset");
        await worker.GetWorkerViewAsync();

        host.Time.Advance(TimeSpan.FromSeconds(5));

        // A notification to the other session would appear here, or would have appeared earlier.
        (await host.Sessions.WaitForNextCallAsync()).ShouldBe($"1 lost {FirstAssignment}");
        (await worker.GetWorkerViewAsync())!.CurrentLoad.ShouldBe(2);
    }

    /// <summary>Otherwise a stale cancellation could release a slot that has been reserved again (docs/internals/simulation.md).</summary>
    [Fact]
    public async Task CancelReservation_SupersededReservation_KeepsSlot()
    {
        await using var host = await GrainTestHost.StartAsync();
        var worker = await ConnectWorkerWithSessionAsync(host);
        var first = await worker.ReserveSlotAsync(CreateReservation(SecondAssignment, 2));
        var second = await worker.ReserveSlotAsync(CreateReservation(SecondAssignment, 2));

        await worker.CancelReservationAsync(SecondAssignment, first.Reservation);
        (await worker.GetWorkerViewAsync())!.CurrentLoad.ShouldBe(2);

        await worker.CancelReservationAsync(SecondAssignment, second.Reservation);
        (await worker.GetWorkerViewAsync())!.CurrentLoad.ShouldBe(1);
    }

    /// <summary>Without reconciliation, a slot would leak if the session's release message were lost (docs/internals/simulation.md).</summary>
    [Theory]
    [InlineData(false, 2)]
    [InlineData(true, 1)]
    public Task SlotInUse_MissingFromHeartbeat_IsReconciledSooner(bool isInHeartbeat, int expectedCalls) =>
        GrainTestHost.RunSeededAsync(1, async host =>
    {
        var worker = await ConnectWorkerWithSessionAsync(host);
        for (var beat = 0; beat < 9; beat++)
        {
            await worker.RecordHeartbeatAsync(CreateHeartbeat() with { Sessions = isInHeartbeat ? [new(new(1), FirstAssignment)] : [] });
            await worker.RecordChannelPongAsync("c1", 1);
            await Task.Delay(TimeSpan.FromSeconds(15), host.Time);
        }

        host.Sessions.PendingCalls.Count(c => c == $"1 kept {FirstAssignment}").ShouldBe(expectedCalls);
        return true;
    });

    [Fact]
    public Task RecordHeartbeat_AfterSilence_ReconcilesSessionOnce() => GrainTestHost.RunSeededAsync(1, async host =>
    {
        var worker = await ConnectWorkerWithSessionAsync(host);
        for (var ping = 0; ping < 10; ping++)
        {
            await Task.Delay(TimeSpan.FromSeconds(5), host.Time);
            await worker.RecordChannelPongAsync("c1", 1);
        }

        await worker.RecordHeartbeatAsync(CreateHeartbeat() with { Sessions = [new(new(1), FirstAssignment)] });
        await Task.Delay(TimeSpan.FromSeconds(1), host.Time);

        host.Sessions.PendingCalls.ShouldBe([$"1 lost {FirstAssignment}", $"1 back {FirstAssignment}", $"1 kept {FirstAssignment}"]);
        return true;
    });

    [Fact]
    public Task B08_WriteConflict_SessionAssigned_NextActivationDetectsSilence() => GrainTestHost.RunSeededAsync(1, async host =>
    {
        var worker = await ConnectWorkerWithSessionAsync(host);
        host.Stores.OpenAssignments.Add(new OpenAssignment(FirstAssignment, new(1), new("demo")));
        host.Stores.Faults.Enqueue(AppendOutcome.Conflict);
        (await worker.DrainAsync(Admin, "x")).Refusal!.Code.ShouldBe("unavailable");

        // No further calls reach the worker grain: the worker is silent, and its session has no deadline soon.
        await Task.Delay(TimeSpan.FromSeconds(46), host.Time);

        host.Sessions.PendingCalls.ShouldBe([$"1 lost {FirstAssignment}"]);
        return true;
    });

    [Fact]
    public async Task Restart_SessionAssigned_FailsOverAfterFullGracePeriod()
    {
        await using var host = await GrainTestHost.StartAsync();
        await ConnectWorkerWithSessionAsync(host);
        host.Stores.OpenAssignments.Add(new OpenAssignment(FirstAssignment, new(1), new("demo")));
        await host.RestartAsync();
        await host.GetWorker("worker-a").GetWorkerViewAsync();

        host.Time.Advance(TimeSpan.FromSeconds(45));

        (await host.Sessions.WaitForNextCallAsync()).ShouldBe($"1 lost {FirstAssignment}");
    }

    [Fact]
    public async Task DeliverFrame_ChannelReplaced_UsesNewChannelAndClosesOld()
    {
        await using var host = await GrainTestHost.StartAsync();
        var worker = await ConnectWorkerWithSessionAsync(host);
        var newChannel = new RecordingChannel();
        await worker.OpenChannelAsync("c2", host.Host.CreateObjectReference<IAgentChannel>(newChannel), TransportChannel.Websocket);

        (await worker.DeliverFrameAsync(CreateCancelFrame(FirstAssignment))).ShouldBeTrue();

        (await newChannel.FrameArrived.WaitAsync(TimeSpan.FromSeconds(30))).ShouldBeTrue();
        (await _channel.Closed.Task.WaitAsync(TimeSpan.FromSeconds(30))).ShouldContain("replaced");
        GC.KeepAlive(newChannel);
    }

    [Fact]
    public async Task RecordHeartbeat_UnknownAssignment_RevokesOnlyThatOne()
    {
        await using var host = await GrainTestHost.StartAsync();
        var worker = await ConnectWorkerWithSessionAsync(host);

        var reply = await worker.RecordHeartbeatAsync(
            new AgentHeartbeat { CurrentLoad = 2, Sessions = [new(new(1), FirstAssignment), new(new(2), SecondAssignment)] });

        reply.Revoked.ShouldBe([SecondAssignment]);
        reply.State.ShouldBe(WorkerState.Assigned);
    }

    [Fact]
    public async Task IsCommandQueued_NotQueuedInOlderHeartbeat_ReturnsNull()
    {
        await using var host = await GrainTestHost.StartAsync();
        var worker = await ConnectWorkerWithSessionAsync(host);
        await worker.RecordHeartbeatAsync(
            CreateHeartbeat() with { Sessions = [new(new(1), FirstAssignment, Waits: true), new(new(2), SecondAssignment)] });
        var now = host.Time.GetUtcNow();

        (await worker.IsCommandQueuedAsync(FirstAssignment, now)).ShouldBe(true);
        (await worker.IsCommandQueuedAsync(SecondAssignment, now - TimeSpan.FromSeconds(1))).ShouldBe(false);
        (await worker.IsCommandQueuedAsync(SecondAssignment, now)).ShouldBeNull();
    }

    [Fact]
    public async Task HeartbeatAndOpenChannel_NeverRegistered_AreRefused()
    {
        await using var host = await GrainTestHost.StartAsync();

        (await host.GetWorker("w").RecordHeartbeatAsync(CreateHeartbeat())).State.ShouldBeNull();
        (await host.GetWorker("w").OpenChannelAsync("c", host.Host.CreateObjectReference<IAgentChannel>(_channel), TransportChannel.Websocket)).Refusal!.Code
            .ShouldBe("worker_not_registered");
        (await host.GetWorker("w").GetWorkerViewAsync()).ShouldBeNull();
    }

    [Fact]
    public async Task B07_RegisterWorker_DifferentCertificate_IsRefused()
    {
        await using var host = await GrainTestHost.StartAsync();
        await host.GetWorker("worker-a").RegisterWorkerAsync(CreateRegistration());

        (await host.GetWorker("worker-a").RegisterWorkerAsync(CreateRegistration("key-2"))).Refusal!.Code.ShouldBe("worker_mismatch");

        (await host.Stores.LoadWorkerAsync(new WorkerId("worker-a")))!.Registration.CertificateKey.ShouldBe("key-1");
    }

    [Fact]
    public async Task B08_Drain_OtherActivationWroteFirst_IsRefusedThenReloads()
    {
        await using var host = await GrainTestHost.StartAsync();
        var worker = host.GetWorker("worker-a");
        await worker.RegisterWorkerAsync(CreateRegistration());
        var record = (await host.Stores.LoadWorkerAsync(new WorkerId("worker-a")))!;
        await host.Stores.SaveWorkerAsync(record with { Version = 2, State = WorkerState.Draining, Reason = "by the other" }, []);

        (await worker.DrainAsync(Admin, "mine")).Refusal!.Code.ShouldBe("unavailable");

        (await worker.DrainAsync(Admin, "mine")).View!.Reason.ShouldBe("by the other");
    }

    [Fact]
    public async Task B09_Unregister_DrainingWithSession_CompletesWhenSessionEnds()
    {
        await using var host = await GrainTestHost.StartAsync();
        var worker = await ConnectWorkerWithSessionAsync(host);
        (await worker.DrainAsync(Admin, "maintenance")).View!.State.ShouldBe(WorkerState.Draining);
        (await worker.DrainAsync(Admin, "again")).Refusal.ShouldBeNull();
        (await worker.ReserveSlotAsync(CreateReservation(SecondAssignment, 2))).Rule.ShouldBe("draining");
        (await worker.UnregisterAsync()).Refusal!.Code.ShouldBe("worker_has_sessions");

        await worker.ReleaseSlotAsync(FirstAssignment);

        // The unregistration is saved in the background, before the grain handles its next command.
        (await worker.StopDrainingAsync(Admin, "too late")).Refusal!.Code.ShouldBe("worker_not_registered");
        (await host.Directory.ListWorkersAsync()).ShouldBeEmpty();
    }

    [Fact]
    public async Task OpenChannel_WhileUnregistrationIsBeingStored_IsRefused()
    {
        await using var host = await GrainTestHost.StartAsync();
        var worker = host.GetWorker("worker-a");
        await worker.RegisterWorkerAsync(CreateRegistration());
        var saving = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var mayCommit = new TaskCompletionSource();
        host.Stores.OnSavingWorker = () =>
        {
            saving.TrySetResult();
            return mayCommit.Task;
        };
        var unregistering = worker.UnregisterAsync();
        await saving.Task.WaitAsync(TimeSpan.FromSeconds(30));

        var reply = await worker.OpenChannelAsync("c1", host.Host.CreateObjectReference<IAgentChannel>(_channel), TransportChannel.Websocket);

        mayCommit.SetResult();
        reply.Refusal.ShouldNotBeNull().Code.ShouldBe("unavailable");
        (await unregistering).Refusal.ShouldBeNull();
    }

    [Fact]
    public async Task Drain_StoreUnavailable_IsRefusedAndKeepsSlotsAndChannel()
    {
        await using var host = await GrainTestHost.StartAsync();
        var worker = await ConnectWorkerWithSessionAsync(host);
        host.Stores.Faults.Enqueue(AppendOutcome.Unavailable);

        (await worker.DrainAsync(Admin, "x")).Refusal!.Code.ShouldBe("unavailable");

        (await worker.DeliverFrameAsync(CreateCancelFrame(FirstAssignment))).ShouldBeTrue();
        (await worker.GetWorkerViewAsync())!.CurrentLoad.ShouldBe(1);
        (await worker.DrainAsync(Admin, "x")).View!.State.ShouldBe(WorkerState.Draining);
    }

    [Fact]
    public async Task Drain_CommittedButResponseLost_UsesStoredState()
    {
        await using var host = await GrainTestHost.StartAsync();
        var worker = await ConnectWorkerWithSessionAsync(host);
        host.Stores.ResponsesToLose = 1;
        (await worker.DrainAsync(Admin, "x")).Refusal!.Code.ShouldBe("unavailable");

        await worker.RecordHeartbeatAsync(CreateHeartbeat());

        (await worker.GetWorkerViewAsync())!.State.ShouldBe(WorkerState.Draining);
    }

    /// <summary>
    /// Found by the simulator (seed 150002022): an outage prevented reloading the row, and the worker received sessions while draining.
    /// </summary>
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task B09_ReserveSlot_DrainOutcomeUnknown_IsRefusedUntilResolved(bool stored)
    {
        await using var host = await GrainTestHost.StartAsync();
        var worker = await ConnectWorkerWithSessionAsync(host);
        if (stored) host.Stores.ResponsesToLose = 1;
        else host.Stores.Faults.Enqueue(AppendOutcome.Unavailable);
        (await worker.DrainAsync(Admin, "x")).Refusal!.Code.ShouldBe("unavailable");

        (await worker.ReserveSlotAsync(CreateReservation(SecondAssignment, 2))).Rule.ShouldBe("draining");

        await worker.RecordHeartbeatAsync(CreateHeartbeat());
        (await worker.ReserveSlotAsync(CreateReservation(SecondAssignment, 2))).Rule.ShouldBe(stored ? "draining" : null);
    }

    /// <summary>
    /// Reloading a registration that did commit must not discard later heartbeats (found by the simulator's model, seed 143).
    /// </summary>
    [Fact]
    public async Task B03_RegisterWorker_OutcomeUnknown_KeepsLaterHeartbeat()
    {
        await using var host = await GrainTestHost.StartAsync();
        var worker = host.GetWorker("worker-a");
        await worker.RegisterWorkerAsync(CreateRegistration());
        host.Stores.ResponsesToLose = 1;
        (await worker.RegisterWorkerAsync(CreateRegistration() with { Version = "2" })).Refusal!.Code.ShouldBe("unavailable");
        host.Time.Advance(TimeSpan.FromSeconds(10));

        await worker.RecordHeartbeatAsync(CreateHeartbeat());
        await worker.GetWorkerViewAsync();
        host.Time.Advance(TimeSpan.FromSeconds(44));

        (await worker.GetWorkerViewAsync())!.State.ShouldBe(WorkerState.Idle);
    }

    /// <summary>Otherwise the stored state would stay offline until something else changes (found by the simulator's model, seed 31).</summary>
    [Fact]
    public Task RecordHeartbeat_EarlierStateSaveFailed_SavesState() => GrainTestHost.RunSeededAsync(1, async host =>
    {
        var worker = host.GetWorker("worker-a");
        await worker.RegisterWorkerAsync(CreateRegistration());
        await Task.Delay(TimeSpan.FromSeconds(46), host.Time);
        (await LoadStoredStateAsync(host)).ShouldBe(WorkerState.Offline);
        host.Stores.Faults.Enqueue(AppendOutcome.Unavailable);
        host.Stores.Faults.Enqueue(AppendOutcome.Unavailable);
        await worker.RecordHeartbeatAsync(CreateHeartbeat());
        await Task.Delay(TimeSpan.FromSeconds(1), host.Time);
        (await LoadStoredStateAsync(host)).ShouldBe(WorkerState.Offline);

        await worker.RecordHeartbeatAsync(CreateHeartbeat());
        await Task.Delay(TimeSpan.FromSeconds(1), host.Time);

        (await LoadStoredStateAsync(host)).ShouldBe(WorkerState.Idle);
        return true;
    });

    private static async Task<WorkerState> LoadStoredStateAsync(GrainTestHost host) => (await host.Stores.LoadWorkerAsync(new WorkerId("worker-a")))!.State;

    [Fact]
    public async Task LifecycleCommands_EachAccepted_WriteAuditEntry()
    {
        await using var host = await GrainTestHost.StartAsync();
        var worker = host.GetWorker("worker-a");
        await worker.RegisterWorkerAsync(CreateRegistration());
        await worker.DrainAsync(Admin, "maintenance");
        await worker.StopDrainingAsync(Admin, "done");
        await worker.UnregisterAsync();

        host.Stores.Audit.Select(a => (a.Action, a.Actor)).ShouldBe(
            [("worker.register", "worker:worker-a"), ("worker.drain", "ada"), ("worker.undrain", "ada"), ("worker.unregister", "worker:worker-a")]);
    }

    private static CancelFrame CreateCancelFrame(AssignmentId assignment) => new() { SessionId = new(1), AssignmentId = assignment, Reason = "test" };

    private async Task<IAgentWorker> ConnectWorkerWithSessionAsync(GrainTestHost host)
    {
        var worker = host.GetWorker("worker-a");
        await worker.RegisterWorkerAsync(CreateRegistration());
        await worker.OpenChannelAsync("c1", host.Host.CreateObjectReference<IAgentChannel>(_channel), TransportChannel.Websocket);
        (await worker.ReserveSlotAsync(CreateReservation(FirstAssignment, 1))).Reserved.ShouldBeTrue();
        (await worker.DeliverFrameAsync(new StepStartedFrame { SessionId = new(1), AssignmentId = FirstAssignment, StepNumber = 1 })).ShouldBeTrue();
        return worker;
    }
}
