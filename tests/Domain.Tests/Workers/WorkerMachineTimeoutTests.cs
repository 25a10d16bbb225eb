using Cavra.Actors.Domain.Journal;
using Cavra.Actors.Domain.Workers;
using Cavra.Actors.Sessions;
using Cavra.Actors.Workers;
using static Cavra.Actors.Domain.Tests.Workers.WorkerTestData;

namespace Cavra.Actors.Domain.Tests.Workers;

public class WorkerMachineTimeoutTests
{
    private static readonly TimeSpan Millisecond = TimeSpan.FromMilliseconds(1);

    [Fact]
    public void B03_Tick_NoHeartbeat_GoesOfflineAtExactly45Seconds()
    {
        var status = CreateConnectedWorker().AfterCommands(new WorkerCommand.ChannelAlive("c1", 1, T0.AddSeconds(40)));

        WorkerMachine.GetNextDeadline(status, Timing).ShouldBe(T0.AddSeconds(45));
        status.DecideOn(new WorkerCommand.Tick(T0.AddSeconds(45) - Millisecond)).Events.ShouldBeEmpty();
        status.AfterCommands(new WorkerCommand.Tick(T0.AddSeconds(45))).State.ShouldBe(WorkerState.Offline);
    }

    [Fact]
    public void B03_Tick_HeartbeatJustBeforeTimeout_StaysOnline()
    {
        var status = CreateAssignedWorker().AfterCommands(
            new WorkerCommand.ChannelAlive("c1", 1, T0.AddSeconds(44)),
            new WorkerCommand.Heartbeat(CreateHeartbeat(), T0.AddSeconds(45) - Millisecond),
            new WorkerCommand.Tick(T0.AddSeconds(45)));

        status.State.ShouldBe(WorkerState.Assigned);
        status.LastUnhealthyAt.ShouldBeNull();
        status.IsLossAnnounced.ShouldBeFalse();
    }

    [Fact]
    public void B03_Tick_OfflineWithSessions_AnnouncesLossAndReconnectOnce()
    {
        var offline = CreateAssignedWorker().AfterCommands(new WorkerCommand.ChannelAlive("c1", 1, T0.AddSeconds(44)));
        var decision = offline.DecideOn(new WorkerCommand.Tick(T0.AddSeconds(45)));
        decision.Events.OfType<WorkerEvent.LossAnnounced>().Count().ShouldBe(1);
        offline = WorkerMachine.ApplyEvents(offline, decision.Events);
        offline.DecideOn(new WorkerCommand.Tick(T0.AddSeconds(46))).Events.OfType<WorkerEvent.LossAnnounced>().ShouldBeEmpty();

        var reconnect = offline.DecideOn(new WorkerCommand.Heartbeat(CreateHeartbeat(), T0.AddSeconds(47)));
        reconnect.Events.OfType<WorkerEvent.ReconnectAnnounced>().Count().ShouldBe(1);
        WorkerMachine.ApplyEvents(offline, reconnect.Events).State.ShouldBe(WorkerState.Assigned);
    }

    [Fact]
    public void B04_RestoreStatus_SilentWorker_GetsFullGracePeriod()
    {
        var record = WorkerProjection.ToRecord(Id, CreateAssignedWorker(), 1, T0);
        var start = T0.AddMinutes(10);
        var status = WorkerProjection.RestoreStatus(record, [new OpenAssignment(FirstAssignment, new(1), new("demo"))], Timing, start);

        status.State.ShouldBe(WorkerState.Assigned);
        WorkerMachine.GetNextDeadline(status, Timing).ShouldBe(start.AddSeconds(45));
        status.DecideOn(new WorkerCommand.Tick(start.AddSeconds(20))).Events.ShouldBeEmpty();
        status.DecideOn(new WorkerCommand.Tick(start.AddSeconds(45))).Events.Select(e => e.GetType())
            .ShouldBe([typeof(WorkerEvent.WentOffline), typeof(WorkerEvent.LossAnnounced)]);
    }

    [Fact]
    public void CloseChannel_NoReconnect_AnnouncesLossAfterFiveSeconds()
    {
        var status = CreateAssignedWorker().AfterCommands(new WorkerCommand.CloseChannel("c1", T0.AddSeconds(1)));

        WorkerMachine.GetNextDeadline(status, Timing).ShouldBe(T0.AddSeconds(6));
        status.DecideOn(new WorkerCommand.Tick(T0.AddSeconds(6) - Millisecond)).Events.ShouldBeEmpty();
        status.DecideOn(new WorkerCommand.Tick(T0.AddSeconds(6))).Events.ShouldBe([new WorkerEvent.LossAnnounced()]);
    }

    [Fact]
    public void CloseChannel_ReconnectWithinGrace_AnnouncesOnlyReconnect()
    {
        var status = CreateAssignedWorker().AfterCommands(new WorkerCommand.CloseChannel("c1", T0));
        var reconnect = status.DecideOn(new WorkerCommand.OpenChannel("c2", TransportChannel.Websocket, T0.AddSeconds(4)));

        reconnect.Events.OfType<WorkerEvent.ReconnectAnnounced>().Count().ShouldBe(1);
        WorkerMachine.ApplyEvents(status, reconnect.Events).DecideOn(new WorkerCommand.Tick(T0.AddSeconds(5))).Events.ShouldBeEmpty();
    }

    [Fact]
    public void Tick_PongsStopWithoutClose_AnnouncesLossWithin30Seconds()
    {
        var status = CreateAssignedWorker()
            .AfterCommands(new WorkerCommand.ChannelAlive("c1", 1, T0.AddSeconds(1)), new WorkerCommand.Heartbeat(CreateHeartbeat(), T0.AddSeconds(15)));
        var lostAt = T0.AddSeconds(1) + Timing.ChannelTimeout;

        status = status.AfterCommands(new WorkerCommand.Tick(lostAt));
        status.Channel.ShouldBeNull();
        status = status.AfterCommands(new WorkerCommand.Tick(lostAt + Timing.FailoverGrace));
        status.IsLossAnnounced.ShouldBeTrue();
        (lostAt + Timing.FailoverGrace - T0.AddSeconds(1)).ShouldBeLessThan(TimeSpan.FromSeconds(30));
    }

    [Fact]
    public void CloseChannel_AlreadyReplaced_IsIgnored() =>
        CreateAssignedWorker()
            .AfterCommands(new WorkerCommand.OpenChannel("c2", TransportChannel.Websocket, T0))
            .DecideOn(new WorkerCommand.CloseChannel("c1", T0))
            .Events.ShouldBeEmpty();

    [Fact]
    public void ReserveSlot_NeverUsed_ExpiresAfter30Seconds()
    {
        var status = CreateConnectedWorker().AfterCommands(
            new WorkerCommand.ChannelAlive("c1", 1, T0.AddSeconds(20)), new WorkerCommand.ReserveSlot(CreateReservation(FirstAssignment, 1), T0));

        status.DecideOn(new WorkerCommand.Tick(T0.AddSeconds(30) - Millisecond)).Events.ShouldBeEmpty();
        status.AfterCommands(new WorkerCommand.Tick(T0.AddSeconds(30))).Slots.ShouldBeEmpty();
    }

    [Fact]
    public void ReserveSlot_RepeatedBeforeUse_ExtendsExpiry()
    {
        var status = CreateConnectedWorker().AfterCommands(
            new WorkerCommand.ChannelAlive("c1", 1, T0.AddSeconds(35)),
            new WorkerCommand.ReserveSlot(CreateReservation(FirstAssignment, 1), T0),
            new WorkerCommand.ReserveSlot(CreateReservation(FirstAssignment, 1), T0.AddSeconds(29)));

        status.AfterCommands(new WorkerCommand.Tick(T0.AddSeconds(30))).Slots.Keys.ShouldBe([FirstAssignment]);
        status.AfterCommands(
            new WorkerCommand.Heartbeat(CreateHeartbeat(), T0.AddSeconds(40)), new WorkerCommand.Tick(T0.AddSeconds(59))).Slots.ShouldBeEmpty();
    }
}
