using Cavra.Actors.Domain.Workers;
using Cavra.Actors.Identity;
using Cavra.Actors.Sessions;
using Cavra.Actors.Workers;
using static Cavra.Actors.Grains.Workers.WorkerGiven;

namespace Cavra.Actors.Grains.Workers;

public class WorkerRulesTests
{
    [Fact]
    public void B07_RegistersAgainWithAnotherCertificate_RefusedAndFirstStays()
    {
        var status = Connected();
        var decision = status.Decide(new WorkerCommand.Register(Registration("key-2"), T0.AddSeconds(1)));

        decision.Refusal!.Code.ShouldBe("worker_mismatch");
        decision.Events.ShouldBeEmpty();
    }

    [Fact]
    public void B07_SilentWorkerThatHoldsSessions_StillKeepsItsName()
    {
        var offline = Holding().After(new WorkerCommand.ChannelAlive("c1", 1, T0.AddSeconds(44)), new WorkerCommand.Tick(T0.AddSeconds(45)));

        offline.Decide(new WorkerCommand.Register(Registration("key-2"), T0.AddSeconds(50))).Refusal!.Code.ShouldBe("worker_mismatch");
    }

    [Fact]
    public void SilentEmptyWorker_NewCertificateOfTheSameName_TakesOver()
    {
        var offline = Connected().After(new WorkerCommand.ChannelAlive("c1", 1, T0.AddSeconds(44)), new WorkerCommand.Tick(T0.AddSeconds(45)));

        offline.After(new WorkerCommand.Register(Registration("key-2"), T0.AddSeconds(50))).Registration!.CertificateKey.ShouldBe("key-2");
    }

    [Fact]
    public void SameRegistrationAgain_IsASignOfLifeOnly() =>
        Connected()
            .Decide(new WorkerCommand.Register(Registration(), T0.AddSeconds(1)))
            .Events.ShouldBe([new WorkerEvent.RegistrationRepeated(T0.AddSeconds(1))]);

    [Fact]
    public void B09_DrainWithOneSession_ItEndsNoNewOneComesThenItLeaves()
    {
        var status = Holding().After(new WorkerCommand.Drain("maintenance", T0));
        status.Decide(new WorkerCommand.Drain("again", T0)).ShouldBe(WorkerDecision.NoOp);
        status.Decide(new WorkerCommand.ReserveSlot(Place(Second, 2), T0)).Refusal!.Code.ShouldBe("draining");

        var refused = status.Decide(new WorkerCommand.Unregister(T0));
        refused.Refusal!.Code.ShouldBe("worker_has_sessions");
        status = WorkerMachine.ApplyEvents(status, refused.Events).After(new WorkerCommand.ReleaseSlot(First, false, T0.AddSeconds(9)));

        status.Registered.ShouldBeFalse();
        status.State.ShouldBe(WorkerState.Offline);
    }

    [Fact]
    public void Undrained_AfterAskingToLeave_Stays()
    {
        var status = Holding().After(new WorkerCommand.Drain("maintenance", T0));
        status = WorkerMachine.ApplyEvents(status, status.Decide(new WorkerCommand.Unregister(T0)).Events);

        status.After(new WorkerCommand.Undrain(T0), new WorkerCommand.ReleaseSlot(First, false, T0)).State.ShouldBe(WorkerState.Idle);
    }

    [Fact]
    public void Full_Reserve_RefusedUntilAPlaceIsFree()
    {
        var full = Holding(maxConcurrency: 1);
        full.Decide(new WorkerCommand.ReserveSlot(Place(Second, 2), T0)).Refusal!.Code.ShouldBe("full");

        full.After(new WorkerCommand.ReleaseSlot(First, false, T0), new WorkerCommand.ReserveSlot(Place(Second, 2), T0)).Slots.Keys.ShouldBe(
            [Second]);
    }

    [Fact]
    public void FullOfWhoWaitsForAPerson_Reserve_HasRoomForAsManyAsTheWorkerKeeps()
    {
        var third = new WorkerCommand.ReserveSlot(Place(AssignmentId.ForSession(new(3), 1), 3), T0);
        var waiting = Holding(maxConcurrency: 1)
            .After(new WorkerCommand.MarkWaiting(First, true, T0), new WorkerCommand.ReserveSlot(Place(Second, 2), T0));
        waiting.Decide(third).Refusal!.Code.ShouldBe("full");

        waiting
            .After(new WorkerCommand.MarkWaiting(Second, true, T0))
            .Decide(third)
            .Refusal!.Code.ShouldBe("full", "one is kept aside, as the worker said");
        waiting
            .After(new WorkerCommand.ReleaseSlot(Second, false, T0), new WorkerCommand.MarkRunning(First, true, T0))
            .Decide(third)
            .Refusal!.Code.ShouldBe("full", "who runs waits no more");
    }

    [Fact]
    public void NewFenceOfOneSession_ReplacesItsPlace()
    {
        var second = AssignmentId.ForSession(new SessionId(1), 2);

        Holding(maxConcurrency: 1).After(new WorkerCommand.ReserveSlot(Place(second, 1), T0)).Slots.Keys.ShouldBe([second]);
    }

    /// <summary>
    /// A frozen worker can send a heartbeat just before its session fails over. The reply must not let it start commands that it received
    /// earlier.
    /// </summary>
    [Fact]
    public void B05_HeardWithoutAChannel_MayStartNothing_UntilTheChannelIsBack()
    {
        ImmutableArray<HeldSession> named = [new(new(1), First)];
        var lost = Holding().After(new WorkerCommand.CloseChannel("c1", T0), new WorkerCommand.Heartbeat(Beat(), T0.AddSeconds(1)));

        WorkerMachine.CanStartCommands(Holding(), named).ShouldBeTrue();
        WorkerMachine.CanStartCommands(lost, named).ShouldBeFalse();
        WorkerMachine.CanStartCommands(lost.After(new WorkerCommand.OpenChannel("c2", TransportChannel.Websocket, T0.AddSeconds(2))), named)
            .ShouldBeTrue();
        WorkerMachine.CanStartCommands(Connected().After(new WorkerCommand.CloseChannel("c1", T0)), []).ShouldBeTrue("nobody counts on it");
    }

    [Fact]
    public void B05_SessionWasToldThatTheWorkerIsLost_MayStartNothing_UntilTheSessionCountsOnIt()
    {
        ImmutableArray<HeldSession> named = [new(new(1), First)];
        var back = Holding()
            .After(
                new WorkerCommand.CloseChannel("c1", T0),
                new WorkerCommand.Tick(T0 + Timing.FailoverGrace),
                new WorkerCommand.OpenChannel("c2", TransportChannel.Websocket, T0.AddSeconds(9))
            );

        WorkerMachine.CanStartCommands(back, named).ShouldBeFalse();
        WorkerMachine.CanStartCommands(back.After(new WorkerCommand.UseSlot(new(1), First, EndsAssignment: false, T0.AddSeconds(9))), named)
            .ShouldBeTrue();
        WorkerMachine
            .CanStartCommands(back.After(new WorkerCommand.ReleaseSlot(First, OnlyUnused: false, T0.AddSeconds(9))), named)
            .ShouldBeTrue("its heartbeat's answer revokes it");
    }

    [Fact]
    public void FrameOfAnUnknownAssignment_KeepsThePlace_ButNotACancel()
    {
        Connected().After(new WorkerCommand.UseSlot(new(9), First, EndsAssignment: false, T0)).Slots.Keys.ShouldBe([First]);
        Connected().After(new WorkerCommand.UseSlot(new(9), First, EndsAssignment: true, T0)).Slots.ShouldBeEmpty();
    }

    [Fact]
    public void GiveBack_OnceAFrameWentDown_ChangesNothing()
    {
        Holding().Decide(new WorkerCommand.ReleaseSlot(First, OnlyUnused: true, T0)).ShouldBe(WorkerDecision.NoOp);
        Connected()
            .After(new WorkerCommand.ReserveSlot(Place(First, 1), T0), new WorkerCommand.ReleaseSlot(First, OnlyUnused: true, T0))
            .Slots.ShouldBeEmpty();
    }

    [Fact]
    public void OwnDrain_EndsWhenTheProcessRegistersAgain_AnAdminsDoesNot()
    {
        Connected()
            .After(new WorkerCommand.Drain(WorkerMachine.SelfDrainReason, T0), new WorkerCommand.Register(Registration(), T0))
            .State.ShouldBe(WorkerState.Idle);
        Connected()
            .After(new WorkerCommand.Drain("maintenance", T0), new WorkerCommand.Register(Registration(), T0))
            .State.ShouldBe(WorkerState.Draining);
    }

    [Fact]
    public void StoredAndRestored_WhatIsDurableIsTheSame()
    {
        foreach (var (name, status) in Situations.Where(s => s.Status.Registration is not null))
        {
            var restored = WorkerProjection.RestoreStatus(WorkerProjection.ToRecord(Id, status, 3, T0), [], Timing, T0);
            (restored.Registered, restored.DrainReason, restored.LastUnhealthyAt, restored.RegisteredAt)
                .ShouldBe((status.Registered, status.DrainReason, status.LastUnhealthyAt, status.RegisteredAt), name);
        }
    }
}
