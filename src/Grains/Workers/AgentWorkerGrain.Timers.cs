using Cavra.Actors.Domain.Workers;

namespace Cavra.Actors.Grains.Workers;

/// <summary>
/// Deadlines. One grain timer is set to the earliest deadline, and hot paths only compare the current time with it. A durable reminder
/// exists while sessions are held, so that they fail over even if this process dies.
/// </summary>
internal sealed partial class AgentWorkerGrain
{
    private const string ReminderName = "worker";
    private static readonly TimeSpan ReminderPeriod = TimeSpan.FromMinutes(1);

    private IGrainTimer? _timer;
    private DateTimeOffset? _timerDueAt;
    private bool _reminderSet;
    private bool _isUpdatingReminder;

    public Task ReceiveReminder(string reminderName, TickStatus status)
    {
        _reminderSet = true;
        AdvanceToCurrentTime();
        VerifyReservations();
        UpdateReminderInBackground();
        return Task.CompletedTask;
    }

    /// <summary>Processes any deadline that has passed and returns the current time.</summary>
    private DateTimeOffset AdvanceToCurrentTime()
    {
        var now = time.GetUtcNow();
        if (_timerDueAt <= now) ProcessDeadlines(now);
        return now;
    }

    private Task OnTimerTickAsync()
    {
        ProcessDeadlines(time.GetUtcNow());
        return Task.CompletedTask;
    }

    private void ProcessDeadlines(DateTimeOffset now)
    {
        _timerDueAt = null;
        ApplyObservation(new WorkerCommand.Tick(now));
        ScheduleNextDeadline();
    }

    private void ScheduleNextDeadline()
    {
        _timerDueAt = null;
        if (WorkerMachine.GetNextDeadline(_status, timing) is { } due) SetTimerIfEarlier(due);
    }

    private void UpdateTimerAfterEvents(ImmutableArray<WorkerEvent> events)
    {
        foreach (var e in events)
        {
            if (
                e
                is not (
                    WorkerEvent.SlotReleased
                    or WorkerEvent.SlotUsed
                    or WorkerEvent.SlotReserved
                    or WorkerEvent.RunningChanged
                    or WorkerEvent.WaitingChanged
                    or WorkerEvent.HeartbeatReceived
                )
            )
            {
                if (WorkerMachine.GetNextDeadline(_status, timing) is { } due) SetTimerIfEarlier(due);
                return;
            }
        }
    }

    private void SetTimerIfEarlier(DateTimeOffset due)
    {
        if (_timerDueAt <= due) return;
        _timerDueAt = due;
        var delay = due - time.GetUtcNow();
        _timer!.Change(delay > TimeSpan.Zero ? delay : TimeSpan.Zero, Timeout.InfiniteTimeSpan);
    }

    /// <summary>Registers or removes the reminder in the background. Called on heartbeats and reminder ticks, never once per session.</summary>
    private void UpdateReminderInBackground()
    {
        if (_isUpdatingReminder || _reminderSet == (_status.Slots.Count > 0)) return;
        _isUpdatingReminder = true;
        _ = SetReminderEnabledAsync(enabled: _status.Slots.Count > 0);
    }

    private async Task SetReminderEnabledAsync(bool enabled)
    {
        try
        {
            if (enabled) await this.RegisterOrUpdateReminder(ReminderName, ReminderPeriod, ReminderPeriod);
            else if (await this.GetReminder(ReminderName) is { } reminder) await this.UnregisterReminder(reminder);
            _reminderSet = enabled;
        }
        catch (Exception e)
        {
            LogReminderFailed(e, _id);
        }
        finally
        {
            _isUpdatingReminder = false;
        }
    }
}
