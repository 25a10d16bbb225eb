namespace Cavra.Actors.Simulation.Silos;

/// <summary>
/// Fires durable reminders. Keeps the reminders that are due soon in memory and polls the store for the others. Writes the next due time
/// only after calling the grain, so a crash in between repeats a tick but never loses one. Its state is accessed only in turns of its
/// queue.
/// </summary>
internal sealed partial class ReminderService
{
    // Limits concurrent ticks: after a long downtime, thousands of reminders are due, and each one activates a grain.
    private const int MostFiring = 256;

    private readonly VirtualSilo _host;
    private readonly IReminderStore? _table;
    private readonly LocalQueue _queue;
    private readonly ITimer _timer;

    internal ReminderService(VirtualSilo host, IReminderStore? table)
    {
        (_host, _table) = (host, table);
        _queue = new LocalQueue(host, "the reminder service", reentrant: true);
        _timer = Timers.Create(host.Time, static self => ((ReminderService)self!).Wake(), this);
    }

    private IReminderStore Table => _table ?? throw new ReminderException("No reminder table is registered with this host.");

    internal async Task StartAsync()
    {
        if (_table is not null)
            await _queue.Run("the start of reminders", PollAsync);
    }

    /// <summary>Stops firing reminders. Ticks in progress finish like any other call.</summary>
    internal Task StopAsync()
    {
        _timer.Dispose();
        return _queue.Run("the end of reminders", () =>
        {
            _stopped = true;
            return Task.CompletedTask;
        });
    }

    /// <summary>Returns a task that completes when the service has no work in progress.</summary>
    internal Task WhenQuiet() => _queue.WhenQuiet();

    internal void Abandon()
    {
        _timer.Dispose();
        _queue.Kill(new GrainHostUnavailableException("The grain host crashed."));
    }

    internal async Task<IGrainReminder> RegisterAsync(GrainId grain, string name, TimeSpan dueTime, TimeSpan period)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(dueTime, TimeSpan.Zero);
        if (period < _host.Options.MinimumReminderPeriod)
            throw new ArgumentException(
                $"Cannot register reminder {name} as requested period ({period}) is less than minimum allowed reminder period ({_host.Options.MinimumReminderPeriod})",
                nameof(period)
            );
        var due = _host.Time.GetUtcNow() + dueTime;
        var entry = new StoredReminder(grain, name, due, period, due, "");
        entry = entry with { ETag = await Table.UpsertRow(entry) };
        await _queue.Run("a reminder's registration", () =>
        {
            Changed(entry.GrainId, name);
            Keep(entry);
            return Task.CompletedTask;
        });
        return new Registered(name, entry.ETag);
    }

    internal async Task UnregisterAsync(GrainId grain, IGrainReminder reminder)
    {
        if (reminder is not Registered registered)
            throw new ArgumentException("The reminder is not one of this host's.", nameof(reminder));
        if (!await Table.RemoveRow(grain, registered.ReminderName, registered.ETag))
            throw new ReminderException($"Could not unregister reminder {registered.ReminderName} of {grain}: it is gone or was set anew.");
        await _queue.Run("a reminder's end", () =>
        {
            Changed(grain, registered.ReminderName);
            _soon.Remove((grain, registered.ReminderName));
            return Task.CompletedTask;
        });
    }

    internal async Task<IGrainReminder?> FindAsync(GrainId grain, string name) =>
        await Table.ReadRow(grain, name) is { } row ? new Registered(name, row.ETag) : null;

    internal async Task<List<IGrainReminder>> AllAsync(GrainId grain) =>
        [.. (await Table.ReadRows(grain)).Select(row => new Registered(row.ReminderName, row.ETag))];

    private void Wake() => _ = _queue.Run("reminders that are due", () => _host.Time.GetUtcNow() >= _nextPoll ? PollAsync() : FireDueAsync());

    private sealed record Registered(string ReminderName, string ETag) : IGrainReminder;
}
