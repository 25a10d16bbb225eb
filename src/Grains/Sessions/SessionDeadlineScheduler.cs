using Cavra.Actors.Domain.Sessions.Machine;

namespace Cavra.Actors.Grains.Sessions;

/// <summary>
/// Manages the activation's timer and durable reminder, which are set to the next time at which the session may change without any input.
/// </summary>
/// <param name="onTick">Compares the current time with the session's deadlines.</param>
/// <param name="delayDeactivation">Keeps the activation in memory for the given duration.</param>
internal sealed class SessionDeadlineScheduler(
    SessionContext context,
    StoredSession stored,
    ExecutionSession grain,
    Func<Task> onTick,
    Action<TimeSpan> delayDeactivation
)
{
    private const string ReminderName = "wake";
    private static readonly TimeSpan ReminderPeriod = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan ReminderTolerance = TimeSpan.FromSeconds(5);

    /// <summary>
    /// How long a session with pending work stays in memory after its timer was last updated. Other sessions use the grain's shorter
    /// collection age, because a busy server finishes thousands per minute.
    /// </summary>
    private static readonly TimeSpan BusyActivationLifetime = TimeSpan.FromMinutes(15);

    private IGrainTimer? _timer;
    private DateTimeOffset _timerDue = DateTimeOffset.MaxValue;
    private DateTimeOffset _lastCommitAt;
    private DateTimeOffset _graceUntil;
    private (int Fence, DateTimeOffset At)? _lastAck;
    private IGrainReminder? _reminder;
    private DateTimeOffset _reminderDue;

    /// <summary>
    /// The earliest time at which the reminder may be written again. Prevents a tight retry loop when the reminder table is unavailable.
    /// </summary>
    private DateTimeOffset _reminderRetryAt;

    /// <summary>Records the time of the latest commit.</summary>
    public void RecordCommit() => _lastCommitAt = context.UtcNow;

    /// <summary>
    /// Records that the current assignment was acknowledged. Only the first ACK counts, so a repeated ACK does not extend the worker's
    /// deadline.
    /// </summary>
    public void RecordAck(int fence)
    {
        if (_lastAck?.Fence != fence) _lastAck = (fence, context.UtcNow);
    }

    /// <summary>
    /// Returns when the current assignment was acknowledged, or null if it was not. ACKs are not stored as events, so this is also null
    /// after a reload.
    /// </summary>
    public DateTimeOffset? GetAckTime(Session session) => _lastAck is { } ack && ack.Fence == session.Placement.Fence ? ack.At : null;

    /// <summary>Clears the recorded ACK and starts the worker's grace period after the session is loaded.</summary>
    public void ResetAfterLoad()
    {
        _lastAck = null;
        if (stored.Current is not null) StartGracePeriod();
    }

    /// <summary>Postpones the worker's deadlines after a restart or an outage, during which the worker could not report.</summary>
    public void StartGracePeriod() => _graceUntil = context.UtcNow + context.Options.RestartGrace;

    public bool HasDeadlinePassed(Session session) => GetNextDeadline(session) <= context.UtcNow;

    public void ScheduleImmediateTick() => SetTimer(context.UtcNow);

    public void MarkTimerFired() => _timerDue = DateTimeOffset.MaxValue;

    /// <summary>
    /// Sets the timer to the earliest of the next deadline, the next retry, and the time at which a long wait needs a durable reminder.
    /// </summary>
    public void ScheduleNextTick()
    {
        if (stored.Current is not { Ended: false } session)
        {
            if (stored.IsStale || context.IsRetryDue) SetTimer(context.UtcNow + context.Options.EffectRetryDelay);
            else if (_reminder is not null) ScheduleImmediateTick();
            else StopTimer();
            delayDeactivation(_timer is null ? TimeSpan.Zero : BusyActivationLifetime);
            return;
        }

        delayDeactivation(BusyActivationLifetime);
        var now = context.UtcNow;
        if (stored.IsStale)
        {
            // The state is stale and must be reloaded first, so ignore its deadlines and use the retry delay.
            if (now + context.Options.EffectRetryDelay < _timerDue) SetTimer(now + context.Options.EffectRetryDelay);
            return;
        }

        if (GetNextTickTime(session, now) is var due && due < _timerDue) SetTimer(due);
    }

    /// <summary>
    /// Registers a durable reminder only for a long wait (docs/adr/0003), so that short sessions never write one. A late or lost write is
    /// harmless: the recovery sweep finds sessions that missed their deadline.
    /// </summary>
    public async Task EnsureReminderAsync()
    {
        if (stored.Current is not { Ended: false } session)
        {
            await CancelReminderAsync();
            return;
        }

        var now = context.UtcNow;
        if (GetNextDeadline(session) is not { } deadline || HasReminder(deadline))
            return;
        if (now < _lastCommitAt + context.Options.DurableReminderThreshold || now < _reminderRetryAt) return;
        _reminderRetryAt = now + context.Options.EffectRetryDelay;
        await context.TryApplyEffectAsync(async () =>
        {
            var wait = deadline - context.UtcNow;
            var dueTime = wait > TimeSpan.FromSeconds(1) ? wait : TimeSpan.FromSeconds(1);
            _reminder = await grain.RegisterOrUpdateReminder(ReminderName, dueTime, ReminderPeriod);
            _reminderDue = deadline;
        });
        ScheduleNextTick();
    }

    public async Task CancelReminderAsync()
    {
        // Clear the cached handle first. If the reminder was already removed or replaced, the next attempt looks it up by name.
        var cached = _reminder;
        _reminder = null;
        var isCancelled = await context.TryApplyEffectAsync(async () =>
        {
            if ((cached ?? await grain.GetReminder(ReminderName)) is { } reminder) await grain.UnregisterReminder(reminder);
        });
        if (!isCancelled) ScheduleNextTick();
    }

    private DateTimeOffset GetNextTickTime(Session session, DateTimeOffset now)
    {
        var due = context.IsRetryDue ? now + context.Options.EffectRetryDelay : DateTimeOffset.MaxValue;
        var isWaiting = session.Placement.Kind == PlacementKind.Seeking || session.TargetsWaitSince is not null;
        if (isWaiting && context.NextRequestAt > now && context.NextRequestAt < due) due = context.NextRequestAt;
        if (GetNextDeadline(session) is not { } deadline)
            return due;

        // A deadline can pass without effect, for example when an approval task has not expired yet. Check it again after the retry delay
        // instead of immediately.
        var checkAt = deadline <= now ? now + context.Options.EffectRetryDelay : deadline;
        if (checkAt < due) due = checkAt;
        var reminderAt = _lastCommitAt + context.Options.DurableReminderThreshold;
        if (reminderAt < _reminderRetryAt) reminderAt = _reminderRetryAt;
        return reminderAt < due && !HasReminder(deadline) ? reminderAt : due;
    }

    /// <summary>
    /// Returns the session's next deadline. Worker deadlines are postponed until the grace period after a restart or an outage has ended.
    /// </summary>
    private DateTimeOffset? GetNextDeadline(Session session)
    {
        if (DeadlineRules.GetNextDeadline(session) is not { } deadline)
            return null;
        var dueAt = deadline.At;
        if (session.Placement.Kind == PlacementKind.Offered && GetAckTime(session) is { } acked) dueAt = acked + context.Options.PreflightTimeout;
        if (deadline.IsWorkerDeadline) return dueAt > _graceUntil ? dueAt : _graceUntil;
        return dueAt <= context.UtcNow && deadline.QueueDeadline is { } later ? later : dueAt;
    }

    private void SetTimer(DateTimeOffset due)
    {
        var wait = due - context.UtcNow;
        if (wait < TimeSpan.FromMilliseconds(1)) wait = TimeSpan.FromMilliseconds(1);
        _timerDue = due;
        if (_timer is null)
            _timer = grain.RegisterGrainTimer(static (run, _) => run(), onTick, new GrainTimerCreationOptions(wait, Timeout.InfiniteTimeSpan));
        else
            _timer.Change(wait, Timeout.InfiniteTimeSpan);
    }

    private void StopTimer()
    {
        _timer?.Dispose();
        _timer = null;
        _timerDue = DateTimeOffset.MaxValue;
    }

    private bool HasReminder(DateTimeOffset deadline) => _reminder is not null && (_reminderDue - deadline).Duration() <= ReminderTolerance;
}
