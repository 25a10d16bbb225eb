using Cavra.Actors.Domain.Workers;
using Cavra.Actors.Identity;
using Cavra.Actors.Sessions;
using Cavra.Actors.Workers;
using static Cavra.Actors.Domain.Tests.Workers.WorkerTestData;

namespace Cavra.Actors.Domain.Tests.Workers;

public class WorkerMachineTests
{
    [Fact]
    public void B07_Register_DifferentCertificate_IsRefused()
    {
        var status = CreateConnectedWorker();
        var decision = status.DecideOn(new WorkerCommand.Register(CreateRegistration("key-2"), T0.AddSeconds(1)));

        decision.Refusal!.Code.ShouldBe("worker_mismatch");
        decision.Events.ShouldBeEmpty();
    }

    [Fact]
    public void B07_Register_NewCertificateForOfflineWorkerWithSessions_IsRefused()
    {
        var offline = CreateAssignedWorker()
            .AfterCommands(new WorkerCommand.ChannelAlive("c1", 1, T0.AddSeconds(44)), new WorkerCommand.Tick(T0.AddSeconds(45)));

        offline.DecideOn(new WorkerCommand.Register(CreateRegistration("key-2"), T0.AddSeconds(50))).Refusal!.Code.ShouldBe("worker_mismatch");
    }

    [Fact]
    public void Register_NewCertificateForEmptyOfflineWorker_IsAccepted()
    {
        var offline = CreateConnectedWorker()
            .AfterCommands(new WorkerCommand.ChannelAlive("c1", 1, T0.AddSeconds(44)), new WorkerCommand.Tick(T0.AddSeconds(45)));

        offline.AfterCommands(new WorkerCommand.Register(CreateRegistration("key-2"), T0.AddSeconds(50))).Registration!.CertificateKey.ShouldBe("key-2");
    }

    [Fact]
    public void Register_SameRegistration_OnlyRecordsRepeat() =>
        CreateConnectedWorker()
            .DecideOn(new WorkerCommand.Register(CreateRegistration(), T0.AddSeconds(1)))
            .Events.ShouldBe([new WorkerEvent.RegistrationRepeated(T0.AddSeconds(1))]);

    [Fact]
    public void B09_Drain_WithOneSession_RefusesNewWorkThenUnregisters()
    {
        var status = CreateAssignedWorker().AfterCommands(new WorkerCommand.Drain("maintenance", T0));
        status.DecideOn(new WorkerCommand.Drain("again", T0)).ShouldBe(WorkerDecision.NoOp);
        status.DecideOn(new WorkerCommand.ReserveSlot(CreateReservation(SecondAssignment, 2), T0)).Refusal!.Code.ShouldBe("draining");

        var refused = status.DecideOn(new WorkerCommand.Unregister(T0));
        refused.Refusal!.Code.ShouldBe("worker_has_sessions");
        status = WorkerMachine.ApplyEvents(status, refused.Events)
            .AfterCommands(new WorkerCommand.ReleaseSlot(FirstAssignment, false, T0.AddSeconds(9)));

        status.Registered.ShouldBeFalse();
        status.State.ShouldBe(WorkerState.Offline);
    }

    [Theory]
    [InlineData(false, WorkerState.Draining)]
    [InlineData(true, WorkerState.Idle)]
    public void KeptDrain_WorkerAndServerRestart_EndsOnlyWithARemoval(bool isRemoval, WorkerState expected)
    {
        var stopped = CreateConnectedWorker()
            .AfterCommands(new WorkerCommand.Drain("disk", T0, IsKept: true), new WorkerCommand.Unregister(T0, IsRemoval: isRemoval));

        var restored = WorkerProjection.RestoreStatus(WorkerProjection.ToRecord(new("w"), stopped, 1, T0), [], new(), T0);

        restored.AfterCommands(new WorkerCommand.Register(CreateRegistration(), T0)).State.ShouldBe(expected);
    }

    [Fact]
    public void Undrain_UnregisterPending_KeepsWorkerRegistered()
    {
        var status = CreateAssignedWorker().AfterCommands(new WorkerCommand.Drain("maintenance", T0));
        status = WorkerMachine.ApplyEvents(status, status.DecideOn(new WorkerCommand.Unregister(T0)).Events);

        status.AfterCommands(new WorkerCommand.Undrain(T0), new WorkerCommand.ReleaseSlot(FirstAssignment, false, T0)).State.ShouldBe(
            WorkerState.Idle);
    }

    [Fact]
    public void ReserveSlot_WorkerFull_IsRefusedUntilSlotReleased()
    {
        var full = CreateAssignedWorker(maxConcurrency: 1);
        full.DecideOn(new WorkerCommand.ReserveSlot(CreateReservation(SecondAssignment, 2), T0)).Refusal!.Code.ShouldBe("full");

        full.AfterCommands(new WorkerCommand.ReleaseSlot(FirstAssignment, false, T0),
            new WorkerCommand.ReserveSlot(CreateReservation(SecondAssignment, 2), T0)).Slots.Keys.ShouldBe(
            [SecondAssignment]);
    }

    [Fact]
    public void ReserveSlot_WaitingSessions_FreeSlotsUpToMaxWaiting()
    {
        var third = new WorkerCommand.ReserveSlot(CreateReservation(AssignmentId.ForSession(new(3), 1), 3), T0);
        var waiting = CreateAssignedWorker(maxConcurrency: 1)
            .AfterCommands(
                new WorkerCommand.MarkWaiting(FirstAssignment, true, T0), new WorkerCommand.ReserveSlot(CreateReservation(SecondAssignment, 2), T0));
        waiting.DecideOn(third).Refusal!.Code.ShouldBe("full");

        waiting
            .AfterCommands(new WorkerCommand.MarkWaiting(SecondAssignment, true, T0))
            .DecideOn(third)
            .Refusal!.Code.ShouldBe("full", "one is kept aside, as the worker said");
        waiting
            .AfterCommands(new WorkerCommand.ReleaseSlot(SecondAssignment, false, T0), new WorkerCommand.MarkRunning(FirstAssignment, true, T0))
            .DecideOn(third)
            .Refusal!.Code.ShouldBe("full", "who runs waits no more");
    }

    [Fact]
    public void ReserveSlot_NewFenceOfSameSession_ReplacesSlot()
    {
        var second = AssignmentId.ForSession(new SessionId(1), 2);

        CreateAssignedWorker(maxConcurrency: 1)
            .AfterCommands(new WorkerCommand.ReserveSlot(CreateReservation(second, 1), T0)).Slots.Keys.ShouldBe([second]);
    }

    /// <summary>
    /// A frozen worker can send a heartbeat just before its session fails over. The reply must not let it start commands that it received
    /// earlier.
    /// </summary>
    [Fact]
    public void B05_CanStartCommands_NoChannel_IsFalseUntilChannelReopens()
    {
        ImmutableArray<HeldSession> heldSessions = [new(new(1), FirstAssignment)];
        var lost = CreateAssignedWorker()
            .AfterCommands(new WorkerCommand.CloseChannel("c1", T0), new WorkerCommand.Heartbeat(CreateHeartbeat(), T0.AddSeconds(1)));

        WorkerMachine.CanStartCommands(CreateAssignedWorker(), heldSessions).ShouldBeTrue();
        WorkerMachine.CanStartCommands(lost, heldSessions).ShouldBeFalse();
        WorkerMachine.CanStartCommands(
            lost.AfterCommands(new WorkerCommand.OpenChannel("c2", TransportChannel.Websocket, T0.AddSeconds(2))), heldSessions)
            .ShouldBeTrue();
        WorkerMachine.CanStartCommands(CreateConnectedWorker().AfterCommands(new WorkerCommand.CloseChannel("c1", T0)), []).ShouldBeTrue("nobody counts on it");
    }

    [Fact]
    public void B05_CanStartCommands_LossAnnounced_IsFalseUntilSessionConfirms()
    {
        ImmutableArray<HeldSession> heldSessions = [new(new(1), FirstAssignment)];
        var reconnected = CreateAssignedWorker()
            .AfterCommands(
                new WorkerCommand.CloseChannel("c1", T0),
                new WorkerCommand.Tick(T0 + Timing.FailoverGrace),
                new WorkerCommand.OpenChannel("c2", TransportChannel.Websocket, T0.AddSeconds(9))
            );

        WorkerMachine.CanStartCommands(reconnected, heldSessions).ShouldBeFalse();
        WorkerMachine.CanStartCommands(
            reconnected.AfterCommands(new WorkerCommand.UseSlot(new(1), FirstAssignment, EndsAssignment: false, T0.AddSeconds(9))), heldSessions)
            .ShouldBeTrue();
        WorkerMachine
            .CanStartCommands(
                reconnected.AfterCommands(new WorkerCommand.ReleaseSlot(FirstAssignment, OnlyUnused: false, T0.AddSeconds(9))), heldSessions)
            .ShouldBeTrue("its heartbeat's answer revokes it");
    }

    [Fact]
    public void UseSlot_UnknownAssignment_CreatesSlotUnlessFinalFrame()
    {
        CreateConnectedWorker().AfterCommands(new WorkerCommand.UseSlot(new(9), FirstAssignment, EndsAssignment: false, T0)).Slots.Keys.ShouldBe(
            [FirstAssignment]);
        CreateConnectedWorker().AfterCommands(new WorkerCommand.UseSlot(new(9), FirstAssignment, EndsAssignment: true, T0)).Slots.ShouldBeEmpty();
    }

    [Fact]
    public void ReleaseSlot_OnlyUnused_KeepsUsedSlot()
    {
        CreateAssignedWorker().DecideOn(new WorkerCommand.ReleaseSlot(FirstAssignment, OnlyUnused: true, T0)).ShouldBe(WorkerDecision.NoOp);
        CreateConnectedWorker()
            .AfterCommands(new WorkerCommand.ReserveSlot(CreateReservation(FirstAssignment, 1), T0),
                new WorkerCommand.ReleaseSlot(FirstAssignment, OnlyUnused: true, T0))
            .Slots.ShouldBeEmpty();
    }

    [Fact]
    public void Register_WhileDraining_ClearsOnlySelfDrain()
    {
        CreateConnectedWorker()
            .AfterCommands(new WorkerCommand.Drain(WorkerMachine.SelfDrainReason, T0), new WorkerCommand.Register(CreateRegistration(), T0))
            .State.ShouldBe(WorkerState.Idle);
        CreateConnectedWorker()
            .AfterCommands(new WorkerCommand.Drain("maintenance", T0), new WorkerCommand.Register(CreateRegistration(), T0))
            .State.ShouldBe(WorkerState.Draining);
    }

    [Fact]
    public void RestoreStatus_FromStoredRecord_KeepsDurableFields()
    {
        foreach (var (name, status) in Situations.Where(s => s.Status.Registration is not null))
        {
            var restored = WorkerProjection.RestoreStatus(WorkerProjection.ToRecord(Id, status, 3, T0), [], Timing, T0);
            (restored.Registered, restored.DrainReason, restored.LastUnhealthyAt, restored.RegisteredAt)
                .ShouldBe((status.Registered, status.DrainReason, status.LastUnhealthyAt, status.RegisteredAt), name);
        }
    }
}
