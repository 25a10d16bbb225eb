using Cavra.Actors.Domain.Journal;
using Cavra.Actors.Domain.Workers;

namespace Cavra.Actors.Grains.Workers;

/// <summary>Owns the worker's status. It applies events, and then triggers their side effects, their storage and the next deadline.</summary>
internal sealed class WorkerStatusTracker : IDisposable
{
    private readonly WorkerGrainServices _services;
    private readonly WorkerEventEffects _effects;
    private readonly WorkerDirectoryReporter _directory;
    private readonly WorkerDeadlineTimer _timer;

    public WorkerStatusTracker(
        Grain grain, WorkerGrainServices services, IWorkerStore store, WorkerEventEffects effects, WorkerDirectoryReporter directory,
        Action onConflict)
    {
        _services = services;
        _effects = effects;
        _directory = directory;
        _timer = new WorkerDeadlineTimer(grain, services, ProcessDeadlines);
        Writer = new WorkerStateWriter(services, store, this, onConflict);
    }

    public WorkerStatus Status { get; private set; } = WorkerStatus.None;

    public WorkerStateWriter Writer { get; }

    private DateTimeOffset? NextDeadline => WorkerMachine.GetNextDeadline(Status, _services.Timing);

    /// <summary>Continues from the status that an earlier activation stored.</summary>
    public void Restore(WorkerStatus stored)
    {
        Status = stored;
        _timer.Reset(NextDeadline);
        _directory.Report(Status);
    }

    /// <inheritdoc cref="WorkerDeadlineTimer.AdvanceToCurrentTime"/>
    public DateTimeOffset AdvanceToCurrentTime() => _timer.AdvanceToCurrentTime();

    public void AddDeadline(DateTimeOffset due) => _timer.SetIfEarlier(due);

    /// <summary>Decides a command and applies its events immediately. Events that must be stored first are handled in the background.</summary>
    public WorkerDecision ApplyObservation(WorkerCommand command)
    {
        var decision = WorkerMachine.HandleCommand(Status, command, _services.Timing);
        if (decision.Events.Any(e => e.RequiresSaveBeforeApply))
        {
            ApplyEvents(decision.Events.RemoveAll(e => e.RequiresSaveBeforeApply));
            _ = Writer.CompleteUnregistrationAsync();
        }
        else if (decision.Events.Length > 0)
        {
            ApplyEvents(decision.Events);
        }

        return decision;
    }

    public void ApplyEvents(ImmutableArray<WorkerEvent> events)
    {
        var before = Status;
        var shouldReport = false;
        foreach (var e in events)
        {
            var held = e is WorkerEvent.SlotReleased released ? Status.Slots.GetValueOrDefault(released.Assignment) : null;
            Status = WorkerMachine.ApplyEvent(Status, e);
            shouldReport |= _effects.HandleEvent(e, Status, held);
        }

        if (shouldReport) _directory.Report(Status);
        if (events.Any(e => e.IsPersisted && !e.RequiresSaveBeforeApply)) _ = Writer.SaveObservedStateAsync();
        _effects.ServeWaitingDispatchers(Status);
        if (!ReferenceEquals(before, Status) && events.Any(RequiresDeadlineCheck)) _timer.SetIfEarlier(NextDeadline);
    }

    public void Dispose() => Writer.Dispose();

    private void ProcessDeadlines(DateTimeOffset now)
    {
        ApplyObservation(new WorkerCommand.Tick(now));
        _timer.Reset(NextDeadline);
    }

    private static bool RequiresDeadlineCheck(WorkerEvent e) =>
        e is not (WorkerEvent.SlotReleased or WorkerEvent.SlotUsed or WorkerEvent.SlotReserved
            or WorkerEvent.RunningChanged or WorkerEvent.WaitingChanged or WorkerEvent.HeartbeatReceived);
}
