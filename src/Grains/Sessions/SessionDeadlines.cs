using Cavra.Actors.Domain.Sessions.Machine;

namespace Cavra.Actors.Grains.Sessions;

/// <summary>
/// Manages the activation's timer and durable reminder, which are set to the next time at which the session may change without any input.
/// </summary>
/// <param name="tick">Compares the current time with the session's deadlines.</param>
/// <param name="stay">Keeps the activation in memory for the given duration.</param>
internal sealed class SessionDeadlines(
    SessionContext context,
    StoredSession stored,
    ExecutionSession grain,
    Func<Task> tick,
    Action<TimeSpan> stay
)
{
    private const string WakeReminder = "wake";
    private static readonly TimeSpan ReminderPeriod = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan ReminderTolerance = TimeSpan.FromSeconds(5);

    /// <summary>
    /// How long a session with pending work stays in memory after its timer was last updated. Other sessions use the grain's shorter
    /// collection age, because a busy server finishes thousands per minute.
    /// </summary>
    private static readonly TimeSpan BusyStays = TimeSpan.FromMinutes(15);

    private IGrainTimer? _timer;
    private DateTimeOffset _timerDue = DateTimeOffset.MaxValue;
    private DateTimeOffset _lastCommitAt;
    private DateTimeOffset _graceUntil;
    private (int Fence, DateTimeOffset At)? _acked;
    private IGrainReminder? _reminder;
    private DateTimeOffset _reminderDue;

    /// <summary>
    /// The earliest time at which the reminder may be written again. Prevents a tight retry loop when the reminder table is unavailable.
    /// </summary>
    private DateTimeOffset _reminderTryAt;

    /// <summary>Records the time of the latest commit.</summary>
    public void NoteCommit() => _lastCommitAt = context.UtcNow;

    /// <summary>
    /// Records that the current assignment was acknowledged. Only the first ACK counts, so a repeated ACK does not extend the worker's
    /// deadline.
    /// </summary>
    public void NoteAck(int fence)
    {
        if (_acked?.Fence != fence) _acked = (fence, context.UtcNow);
    }

    /// <summary>
    /// Returns when the current assignment was acknowledged, or null if it was not. ACKs are not stored as events, so this is also null
    /// after a reload.
    /// </summary>
    public DateTimeOffset? AckedAt(Session session) => _acked is { } ack && ack.Fence == session.Placement.Fence ? ack.At : null;

    /// <summary>Clears the recorded ACK and starts the worker's grace period after the session is loaded.</summary>
    public void Restart()
    {
        _acked = null;
        if (stored.Current is not null) GiveGrace();
    }

    /// <summary>Postpones the worker's deadlines after a restart or an outage, during which the worker could not report.</summary>
    public void GiveGrace() => _graceUntil = context.UtcNow + context.Options.RestartGrace;

    public bool IsDue(Session session) => DueAt(session) <= context.UtcNow;

    public void ArmAtOnce() => Set(context.UtcNow);

    public void Fired() => _timerDue = DateTimeOffset.MaxValue;

    /// <summary>
    /// Sets the timer to the earliest of the next deadline, the next retry, and the time at which a long wait needs a durable reminder.
    /// </summary>
    public void Arm()
    {
        if (stored.Current is not { Ended: false } session)
        {
            if (stored.IsStale || context.RetryDue) Set(context.UtcNow + context.Options.EffectRetry);
            else if (_reminder is not null) ArmAtOnce();
            else Disarm();
            stay(_timer is null ? TimeSpan.Zero : BusyStays);
            return;
        }

        stay(BusyStays);
        var now = context.UtcNow;
        if (stored.IsStale)
        {
            // The state is stale and must be reloaded first, so ignore its deadlines and use the retry delay.
            if (now + context.Options.EffectRetry < _timerDue) Set(now + context.Options.EffectRetry);
            return;
        }

        if (NextLook(session, now) is var due && due < _timerDue) Set(due);
    }

    /// <summary>
    /// Registers a durable reminder only for a long wait (docs/adr/0003), so that short sessions never write one. A late or lost write is
    /// harmless: the recovery sweep finds sessions that missed their deadline.
    /// </summary>
    public async Task KeepReminder()
    {
        if (stored.Current is not { Ended: false } session)
        {
            await DropReminder();
            return;
        }

        var now = context.UtcNow;
        if (DueAt(session) is not { } deadline || HasReminder(deadline)) return;
        if (now < _lastCommitAt + context.Options.ReminderAfter || now < _reminderTryAt) return;
        _reminderTryAt = now + context.Options.EffectRetry;
        await context.Attempt(async () =>
        {
            var wait = deadline - context.UtcNow;
            var dueTime = wait > TimeSpan.FromSeconds(1) ? wait : TimeSpan.FromSeconds(1);
            _reminder = await grain.RegisterOrUpdateReminder(WakeReminder, dueTime, ReminderPeriod);
            _reminderDue = deadline;
        });
        Arm();
    }

    public async Task DropReminder()
    {
        // Clear the cached handle first. If the reminder was already removed or replaced, the next attempt looks it up by name.
        var known = _reminder;
        _reminder = null;
        var dropped = await context.Attempt(async () =>
        {
            if ((known ?? await grain.GetReminder(WakeReminder)) is { } reminder) await grain.UnregisterReminder(reminder);
        });
        if (!dropped) Arm();
    }

    private DateTimeOffset NextLook(Session session, DateTimeOffset now)
    {
        var due = context.RetryDue ? now + context.Options.EffectRetry : DateTimeOffset.MaxValue;
        var asks = session.Placement.Kind == PlacementKind.Seeking || session.TargetsWaitSince is not null;
        if (asks && context.AskAgainAt > now && context.AskAgainAt < due) due = context.AskAgainAt;
        if (DueAt(session) is not { } deadline) return due;

        // A deadline can pass without effect, for example when an approval task has not expired yet. Check it again after the retry delay
        // instead of immediately.
        if (deadline <= now) deadline = now + context.Options.EffectRetry;
        if (deadline < due) due = deadline;
        var reminder = _lastCommitAt + context.Options.ReminderAfter;
        if (reminder < _reminderTryAt) reminder = _reminderTryAt;
        return reminder < due && !HasReminder(deadline) ? reminder : due;
    }

    /// <summary>
    /// Returns the session's next deadline. Worker deadlines are postponed until the grace period after a restart or an outage has ended.
    /// </summary>
    private DateTimeOffset? DueAt(Session session)
    {
        if (SessionMachine.NextDeadline(session) is not { } deadline) return null;
        var at = deadline.At;
        if (session.Placement.Kind == PlacementKind.Offered && AckedAt(session) is { } acked) at = acked + context.Options.PreflightTimeout;
        if (deadline.OfWorker) return at > _graceUntil ? at : _graceUntil;
        return at <= context.UtcNow && deadline.Later is { } later ? later : at;
    }

    private void Set(DateTimeOffset due)
    {
        var wait = due - context.UtcNow;
        if (wait < TimeSpan.FromMilliseconds(1)) wait = TimeSpan.FromMilliseconds(1);
        _timerDue = due;
        if (_timer is null)
            _timer = grain.RegisterGrainTimer(static (run, _) => run(), tick, new GrainTimerCreationOptions(wait, Timeout.InfiniteTimeSpan));
        else
            _timer.Change(wait, Timeout.InfiniteTimeSpan);
    }

    private void Disarm()
    {
        _timer?.Dispose();
        _timer = null;
        _timerDue = DateTimeOffset.MaxValue;
    }

    private bool HasReminder(DateTimeOffset deadline) => _reminder is not null && (_reminderDue - deadline).Duration() <= ReminderTolerance;
}
