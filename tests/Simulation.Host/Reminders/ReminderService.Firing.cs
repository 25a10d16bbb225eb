namespace Cavra.Actors.Simulation.Silos;

internal sealed partial class ReminderService
{
    // The delay before the store is polled again after a full batch or a failure.
    private static readonly TimeSpan ShortPollDelay = TimeSpan.FromSeconds(5);

    private readonly Dictionary<(GrainId Grain, string Name), StoredReminder> _upcoming = [];
    private readonly PriorityQueue<StoredReminder, DateTimeOffset> _dueQueue = new();
    private readonly HashSet<(GrainId Grain, string Name)> _changedWhileReading = [];
    private DateTimeOffset _nextPoll;
    private int _firingCount;
    private bool _reading;
    private bool _stopped;

    private async Task PollStoreAsync()
    {
        if (_reading || _stopped)
            return;
        _reading = true;
        _changedWhileReading.Clear();
        var now = _silo.Time.GetUtcNow();
        var delay = _silo.Options.ReminderPollInterval;
        try
        {
            var rows = await _store!.ReadDueRowsAsync(PollHorizon, _silo.Options.MaxReminderBatchSize);
            // After a full batch, the store may hold more due reminders.
            if (rows.Count == _silo.Options.MaxReminderBatchSize && delay > ShortPollDelay)
                delay = ShortPollDelay;
            foreach (var row in rows)
            {
                var key = (row.GrainId, row.ReminderName);
                if (_changedWhileReading.Contains(key) || (_upcoming.TryGetValue(key, out var known) && known.ETag == row.ETag))
                    continue;
                if (_silo.HasGrainClass(row.GrainId))
                    ScheduleIfUpcoming(row);
                else
                    _silo.Log.LogReminderGrainClassMissing(row.GrainId.ToString(), row.ReminderName);
            }
        }
        catch (Exception error)
        {
            _silo.Log.LogReminderTableFailed(error);
            if (delay > ShortPollDelay)
                delay = ShortPollDelay;
        }

        _reading = false;
        _nextPoll = now + delay;
        await FireDueRemindersAsync();
    }

    private void RecordChangeDuringPoll(GrainId grain, string name)
    {
        if (_reading)
            _changedWhileReading.Add((grain, name));
    }

    /// <summary>Schedules the reminder in memory if it is due within the poll horizon. Otherwise, a later poll loads it.</summary>
    private void ScheduleIfUpcoming(StoredReminder entry)
    {
        var key = (entry.GrainId, entry.ReminderName);
        if (entry.NextDue > PollHorizon)
        {
            _upcoming.Remove(key);
            return;
        }

        _upcoming[key] = entry;
        _dueQueue.Enqueue(entry, entry.NextDue);
        ArmTimer();
    }

    private DateTimeOffset PollHorizon => _silo.Time.GetUtcNow() + (2 * _silo.Options.ReminderPollInterval);

    private Task FireDueRemindersAsync()
    {
        var now = _silo.Time.GetUtcNow();
        while (!_stopped && _firingCount < MaxConcurrentTicks && _dueQueue.TryPeek(out var entry, out var due) && due <= now)
        {
            _dueQueue.Dequeue();
            // Skip stale entries: updated or removed reminders stay in the priority queue until they are dequeued here.
            if (!_upcoming.TryGetValue((entry.GrainId, entry.ReminderName), out var current) || !ReferenceEquals(current, entry))
                continue;
            _firingCount++;
            _ = _queue.RunOnQueueAsync($"reminder {entry.ReminderName} of {entry.GrainId}", () => FireReminderAsync(entry));
        }

        ArmTimer();
        return Task.CompletedTask;
    }

    private async Task FireReminderAsync(StoredReminder entry)
    {
        var now = _silo.Time.GetUtcNow();
        try
        {
            await _silo.GetGrain<IRemindable>(entry.GrainId)
                .ReceiveReminder(entry.ReminderName, new TickStatus(entry.StartAt.UtcDateTime, entry.Period, now.UtcDateTime));
        }
        catch (Exception error)
        {
            _silo.Log.LogReminderFailed(entry.GrainId.ToString(), entry.ReminderName, error);
        }

        _firingCount--;
        await AdvanceNextDueAsync(entry);
        await FireDueRemindersAsync();
    }

    private async Task AdvanceNextDueAsync(StoredReminder entry)
    {
        var key = (entry.GrainId, entry.ReminderName);
        if (_stopped || !_upcoming.TryGetValue(key, out var current) || !ReferenceEquals(current, entry))
            return;
        // Missed ticks collapse into the one that just fired. The next tick stays aligned with the original schedule.
        var periods = ((_silo.Time.GetUtcNow() - entry.StartAt).Ticks / entry.Period.Ticks) + 1;
        var next = entry with { NextDue = entry.StartAt + (periods * entry.Period) };
        try
        {
            if (!await _store!.AdvanceRowAsync(entry.GrainId, entry.ReminderName, entry.ETag, next.NextDue))
            {
                if (_upcoming.TryGetValue(key, out current) && ReferenceEquals(current, entry))
                    _upcoming.Remove(key);
                return;
            }
        }
        catch (Exception error)
        {
            // The stored row still shows the tick as due. This process continues with the in-memory due time, but a restarted process
            // repeats the tick.
            _silo.Log.LogReminderTableFailed(error);
        }

        if (_upcoming.TryGetValue(key, out current) && ReferenceEquals(current, entry))
            ScheduleIfUpcoming(next);
    }

    private void ArmTimer()
    {
        if (_stopped)
            return;
        var now = _silo.Time.GetUtcNow();
        var next = _nextPoll;
        if (_firingCount < MaxConcurrentTicks && _dueQueue.TryPeek(out _, out var due) && due < next)
            next = due;
        var delay = next > now ? next - now : TimeSpan.Zero;
        _timer.Change(TimeSpan.FromMilliseconds(Math.Ceiling(delay.TotalMilliseconds)), Timeout.InfiniteTimeSpan);
        // On the thread pool, a test may advance the clock past the due time before the timer is set. A manual clock that no longer moves
        // would never fire the timer, so process the work now.
        if (_silo.Executor is ThreadPoolTurnExecutor && next <= _silo.Time.GetUtcNow())
            QueueDueWork();
    }
}
