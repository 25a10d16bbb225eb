using Cavra.Actors.Wire;
using Cavra.Actors.Workers;

namespace Cavra.Actors.Domain.Workers;

/// <summary>
/// The pure state machine for workers, with no clock or I/O. Tests explore it to generate the table in
/// tests/Domain.Tests/Snapshots/worker-states.md.
/// </summary>
internal static partial class WorkerMachine
{
    /// <summary>The reason recorded when a worker drains itself. Such a drain ends when the worker registers again.</summary>
    public const string SelfDrainReason = "the worker requested a drain";

    public static WorkerDecision HandleCommand(WorkerStatus status, WorkerCommand command, WorkerTimingOptions timing) => command switch
    {
        WorkerCommand.Register register => HandleRegister(status, register),
        WorkerCommand.Heartbeat heartbeat => HandleHeartbeat(status, heartbeat),
        WorkerCommand.Tick tick => HandleTick(status, tick, timing),
        WorkerCommand.OpenChannel open => HandleOpenChannel(status, open),
        WorkerCommand.ChannelAlive alive => status.Channel?.ChannelId == alive.ChannelId
            ? WorkerDecision.FromEvents(new WorkerEvent.PongReceived(alive.RoundTripMs, alive.Now))
            : WorkerDecision.NoOp,
        WorkerCommand.CloseChannel close => status.Channel?.ChannelId == close.ChannelId
            ? WorkerDecision.FromEvents(CreateChannelLostEvent(status, close.Now, timing))
            : WorkerDecision.NoOp,
        WorkerCommand.ReserveSlot reserve => HandleReserveSlot(status, reserve),
        WorkerCommand.UseSlot use => HandleUseSlot(status, use, timing),
        WorkerCommand.ReleaseSlot release => HandleReleaseSlot(status, release),
        WorkerCommand.MarkRunning mark => status.Slots.TryGetValue(mark.Assignment, out var slot) && slot.IsRunning != mark.Running
            ? WorkerDecision.FromEvents(new WorkerEvent.RunningChanged(mark.Assignment, mark.Running))
            : WorkerDecision.NoOp,
        WorkerCommand.MarkWaiting mark => status.Slots.TryGetValue(mark.Assignment, out var slot) && slot.IsWaiting != mark.Waiting && !slot.IsRunning
            ? WorkerDecision.FromEvents(new WorkerEvent.WaitingChanged(mark.Assignment, mark.Waiting, mark.HasFiles))
            : WorkerDecision.NoOp,
        WorkerCommand.Drain drain => HandleDrain(status, drain),
        WorkerCommand.Undrain => HandleUndrain(status),
        WorkerCommand.Unregister unregister => HandleUnregister(status, unregister),
        _ => throw new InvalidOperationException($"Unsupported command type: {command.GetType().Name}."),
    };

    private static WorkerDecision HandleRegister(WorkerStatus status, WorkerCommand.Register command)
    {
        var existing = status.Registration;
        if (status.Registered && existing is not null && existing.CertificateKey != command.Registration.CertificateKey)
        {
            // An offline worker without sessions may return with a new key that the CA signed for its name. An active worker's registration
            // cannot be taken over (B07).
            if (!status.IsSilent || status.Slots.Count > 0)
                return WorkerDecision.FromRefusal(
                    ApiError.WorkerMismatch,
                    "This worker ID is registered with a different certificate. Stop the existing worker and unregister it (cavra worker "
                        + "unregister), or enroll under a different name."
                );
        }

        var isUnchanged = status.Registered && !status.IsSilent && !status.IsFaulted && status.DrainReason != SelfDrainReason
            && existing is not null && WorkerRegistrationComparer.AreEquivalent(existing, command.Registration);
        if (isUnchanged) return WorkerDecision.FromEvents(new WorkerEvent.RegistrationRepeated(command.Now));
        var registered = new WorkerEvent.Registered(command.Registration, command.Now);
        return status is { IsSilent: true, Channel: not null, Slots.Count: > 0 }
            ? WorkerDecision.FromEvents(registered, new WorkerEvent.ReconnectAnnounced())
            : WorkerDecision.FromEvents(registered);
    }

    private static WorkerDecision HandleHeartbeat(WorkerStatus status, WorkerCommand.Heartbeat command)
    {
        if (!status.Registered) return RefuseAsNotRegistered();
        var events = ImmutableArray.CreateBuilder<WorkerEvent>(4);
        events.Add(new WorkerEvent.HeartbeatReceived(command.Now));
        var faulty = command.Body.State == WorkerState.Errored;
        if (faulty && !status.IsFaulted) events.Add(new WorkerEvent.Faulted(command.Now));
        if (!faulty && status.IsFaulted) events.Add(new WorkerEvent.FaultEnded(command.Now));
        if (status.IsSilent)
        {
            events.Add(new WorkerEvent.CameOnline(command.Now));
            if (status.Channel is not null && status.Slots.Count > 0) events.Add(new WorkerEvent.ReconnectAnnounced());
        }

        return new(events.DrainToImmutable(), null);
    }

    private static WorkerDecision HandleOpenChannel(WorkerStatus status, WorkerCommand.OpenChannel command)
    {
        if (!status.Registered) return RefuseAsNotRegistered();
        if (status.Channel?.ChannelId == command.ChannelId) return WorkerDecision.NoOp;
        var opened = new WorkerEvent.ChannelOpened(command.ChannelId, command.Transport, command.Now);
        return status.Slots.Count > 0 ? WorkerDecision.FromEvents(opened, new WorkerEvent.ReconnectAnnounced()) : WorkerDecision.FromEvents(opened);
    }

    private static WorkerEvent.ChannelLost CreateChannelLostEvent(WorkerStatus status, DateTimeOffset now, WorkerTimingOptions timing) =>
        new(status.Slots.Count > 0 && !status.IsLossAnnounced ? now + timing.FailoverGrace : null);

    private static WorkerDecision HandleDrain(WorkerStatus status, WorkerCommand.Drain command)
    {
        if (command.IsKept && status.Registration is not null)
            return status.IsDrainKept ? WorkerDecision.NoOp : WorkerDecision.FromEvents(new WorkerEvent.DrainStarted(command.Reason, IsKept: true));
        if (!status.Registered) return RefuseAsNotRegistered();
        return status.IsDraining ? WorkerDecision.NoOp : WorkerDecision.FromEvents(new WorkerEvent.DrainStarted(command.Reason));
    }

    private static WorkerDecision HandleUndrain(WorkerStatus status)
    {
        if (!status.Registered && !status.IsDrainKept) return RefuseAsNotRegistered();
        return status.IsDraining ? WorkerDecision.FromEvents(new WorkerEvent.DrainEnded()) : WorkerDecision.NoOp;
    }

    private static WorkerDecision HandleUnregister(WorkerStatus status, WorkerCommand.Unregister command)
    {
        // The next worker with this name must not inherit the drain.
        ImmutableArray<WorkerEvent> undrain = command.IsRemoval && status.IsDrainKept ? [new WorkerEvent.DrainEnded()] : [];
        // Removing a worker that has shut down retires its key, so it is recorded and audited too.
        if (!status.Registered)
            return command.IsRemoval && status.Registration is not null
                ? new(undrain.Add(new WorkerEvent.Unregistered(command.Now)), null)
                : WorkerDecision.NoOp;
        if (status.Slots.Keys.All(a => command.IdleAssignments?.Contains(a) == true))
            return new(undrain.Add(new WorkerEvent.Unregistered(command.Now)), null);
        var refusal = Refusal.Create(ApiError.WorkerHasSessions,
            $"The worker has {status.Slots.Count} active run(s). Drain it and wait for them to finish.");
        return new(status is { IsDraining: true, IsUnregisterPending: false } && !command.IsRemoval
            ? [new WorkerEvent.UnregisterRequested()]
            : [], refusal);
    }

    private static WorkerDecision RefuseAsNotRegistered() =>
        WorkerDecision.FromRefusal(ApiError.WorkerNotRegistered, "The worker is not registered. Register it first.");
}
