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
    private DateTimeOffset? _armedFor;
    private bool _reminderSet;
    private bool _reminderBusy;

    public Task ReceiveReminder(string reminderName, TickStatus status)
    {
        _reminderSet = true;
        Now();
        AskAfterPlaces();
        KeepReminder();
        return Task.CompletedTask;
    }

    /// <summary>Processes any deadline that has passed and returns the current time.</summary>
    private DateTimeOffset Now()
    {
        var now = time.GetUtcNow();
        if (_armedFor <= now) OnDue(now);
        return now;
    }

    private Task OnTimer()
    {
        OnDue(time.GetUtcNow());
        return Task.CompletedTask;
    }

    private void OnDue(DateTimeOffset now)
    {
        _armedFor = null;
        Observe(new WorkerCommand.Tick(now));
        ArmNext();
    }

    private void ArmNext()
    {
        _armedFor = null;
        if (WorkerMachine.Due(_status, timing) is { } due) ArmBy(due);
    }

    private void ArmFor(ImmutableArray<WorkerEvent> events)
    {
        foreach (var e in events)
        {
            if (
                e
                is not (
                    WorkerEvent.PlaceReleased
                    or WorkerEvent.PlaceUsed
                    or WorkerEvent.PlaceTaken
                    or WorkerEvent.RunningChanged
                    or WorkerEvent.WaitingChanged
                    or WorkerEvent.HeartbeatTaken
                )
            )
            {
                if (WorkerMachine.Due(_status, timing) is { } due) ArmBy(due);
                return;
            }
        }
    }

    private void ArmBy(DateTimeOffset due)
    {
        if (_armedFor <= due) return;
        _armedFor = due;
        var wait = due - time.GetUtcNow();
        _timer!.Change(wait > TimeSpan.Zero ? wait : TimeSpan.Zero, Timeout.InfiniteTimeSpan);
    }

    /// <summary>Registers or removes the reminder in the background. Called on heartbeats and reminder ticks, never once per session.</summary>
    private void KeepReminder()
    {
        if (_reminderBusy || _reminderSet == (_status.Held.Count > 0)) return;
        _reminderBusy = true;
        _ = ChangeReminder(set: _status.Held.Count > 0);
    }

    private async Task ChangeReminder(bool set)
    {
        try
        {
            if (set) await this.RegisterOrUpdateReminder(ReminderName, ReminderPeriod, ReminderPeriod);
            else if (await this.GetReminder(ReminderName) is { } reminder) await this.UnregisterReminder(reminder);
            _reminderSet = set;
        }
        catch (Exception e)
        {
            LogReminderFailed(e, _id);
        }
        finally
        {
            _reminderBusy = false;
        }
    }
}
