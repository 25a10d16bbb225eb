namespace Cavra.Actors.Simulation.Silos;

/// <summary>
/// Fires durable reminders. Keeps the reminders that are due soon in memory and polls the store for the others. Writes the next due time
/// only after calling the grain, so a crash in between repeats a tick but never loses one. Its state is accessed only in turns of its
/// queue.
/// </summary>
internal sealed partial class ReminderService
{
    // Limits concurrent ticks: after a long downtime, thousands of reminders are due, and each one activates a grain.
    private const int MaxConcurrentTicks = 256;

    private readonly VirtualSilo _silo;
    private readonly IReminderStore? _store;
    private readonly StandaloneTurnQueue _queue;
    private readonly ITimer _timer;

    internal ReminderService(VirtualSilo silo, IReminderStore? store)
    {
        (_silo, _store) = (silo, store);
        _queue = new StandaloneTurnQueue(silo, "the reminder service", reentrant: true);
        _timer = NonCapturingTimerFactory.CreateStoppedTimer(silo.Time, static self => ((ReminderService)self!).QueueDueWork(), this);
    }

    private IReminderStore RequiredStore => _store ?? throw new ReminderException("No reminder table is registered with this host.");

    internal async Task StartAsync()
    {
        if (_store is not null)
            await _queue.RunOnQueueAsync("the start of reminders", PollStoreAsync);
    }

    /// <summary>Stops firing reminders. Ticks in progress finish like any other call.</summary>
    internal Task StopAsync()
    {
        _timer.Dispose();
        return _queue.RunOnQueueAsync("the end of reminders", () =>
        {
            _stopped = true;
            return Task.CompletedTask;
        });
    }

    /// <summary>Returns a task that completes when the service has no work in progress.</summary>
    internal Task WaitUntilIdleAsync() => _queue.WaitUntilIdleAsync();

    internal void StopImmediately()
    {
        _timer.Dispose();
        _queue.Kill(new GrainHostUnavailableException("The grain host crashed."));
    }

    internal async Task<IGrainReminder> RegisterReminderAsync(GrainId grain, string name, TimeSpan dueTime, TimeSpan period)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(dueTime, TimeSpan.Zero);
        if (period < _silo.Options.MinimumReminderPeriod)
            throw new ArgumentException(
                $"Cannot register reminder {name} as requested period ({period}) is less than minimum allowed reminder period ({_silo.Options.MinimumReminderPeriod})",
                nameof(period)
            );
        var due = _silo.Time.GetUtcNow() + dueTime;
        var entry = new StoredReminder(grain, name, due, period, due, "");
        entry = entry with { ETag = await RequiredStore.UpsertRowAsync(entry) };
        await _queue.RunOnQueueAsync("a reminder's registration", () =>
        {
            RecordChangeDuringPoll(entry.GrainId, name);
            ScheduleIfUpcoming(entry);
            return Task.CompletedTask;
        });
        return new RegisteredReminder(name, entry.ETag);
    }

    internal async Task UnregisterReminderAsync(GrainId grain, IGrainReminder reminder)
    {
        if (reminder is not RegisteredReminder registered)
            throw new ArgumentException("The reminder is not one of this host's.", nameof(reminder));
        if (!await RequiredStore.RemoveRowAsync(grain, registered.ReminderName, registered.ETag))
            throw new ReminderException($"Could not unregister reminder {registered.ReminderName} of {grain}: it is gone or was set anew.");
        await _queue.RunOnQueueAsync("a reminder's end", () =>
        {
            RecordChangeDuringPoll(grain, registered.ReminderName);
            _upcoming.Remove((grain, registered.ReminderName));
            return Task.CompletedTask;
        });
    }

    internal async Task<IGrainReminder?> FindReminderAsync(GrainId grain, string name) =>
        await RequiredStore.ReadRowAsync(grain, name) is { } row ? new RegisteredReminder(name, row.ETag) : null;

    internal async Task<List<IGrainReminder>> GetRemindersAsync(GrainId grain) =>
        [.. (await RequiredStore.ReadRowsAsync(grain)).Select(row => new RegisteredReminder(row.ReminderName, row.ETag))];

    private void QueueDueWork() =>
        _ = _queue.RunOnQueueAsync("reminders that are due", () => _silo.Time.GetUtcNow() >= _nextPoll ? PollStoreAsync() : FireDueRemindersAsync());

    private sealed record RegisteredReminder(string ReminderName, string ETag) : IGrainReminder;
}
