using Cavra.Actors.Domain.Sessions.Machine;

namespace Cavra.Actors.Grains.Sessions;

/// <summary>The activation's timer and its durable reminder: set to the next moment at which time alone may change something.</summary>
/// <param name="tick">Compares now with the deadlines in the session's state.</param>
/// <param name="stay">Keeps the activation in memory so long.</param>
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
    /// A session for which something is left to do stays in memory so long after that was last looked at. Any other goes by the age of its class:
    /// thousands end in a minute on a busy host.
    /// </summary>
    private static readonly TimeSpan BusyStays = TimeSpan.FromMinutes(15);

    private IGrainTimer? _timer;
    private DateTimeOffset _timerDue = DateTimeOffset.MaxValue;
    private DateTimeOffset _lastCommitAt;
    private DateTimeOffset _graceUntil;
    private (int Fence, DateTimeOffset At)? _acked;
    private IGrainReminder? _reminder;
    private DateTimeOffset _reminderDue;

    /// <summary>Not before this is the reminder written again: a table that cannot be reached is not asked in a loop.</summary>
    private DateTimeOffset _reminderTryAt;

    /// <summary>A turn became durable.</summary>
    public void NoteCommit() => _lastCommitAt = context.UtcNow;

    /// <summary>The present assignment was acknowledged. The first ACK counts: a repeated one buys the worker no time.</summary>
    public void NoteAck(int fence)
    {
        if (_acked?.Fence != fence) _acked = (fence, context.UtcNow);
    }

    /// <summary>When the assignment's ACK came; null when it did not, or before a restart: an ACK is not an event.</summary>
    public DateTimeOffset? AckedAt(Session session) => _acked is { } ack && ack.Fence == session.Placement.Fence ? ack.At : null;

    /// <summary>The session was loaded: what its worker has to meet is put off.</summary>
    public void Restart()
    {
        _acked = null;
        if (stored.Current is not null) GiveGrace();
    }

    /// <summary>Puts off what a worker has to meet, after a restart or an outage, when it could reach nobody.</summary>
    public void GiveGrace() => _graceUntil = context.UtcNow + context.Options.RestartGrace;

    /// <summary>Whether a deadline of the session has passed.</summary>
    public bool IsDue(Session session) => DueAt(session) <= context.UtcNow;

    /// <summary>Lets the timer fire at once.</summary>
    public void ArmAtOnce() => Set(context.UtcNow);

    /// <summary>The timer has fired.</summary>
    public void Fired() => _timerDue = DateTimeOffset.MaxValue;

    /// <summary>
    /// Sets the timer to the earliest of: a deadline, another try of what failed, the moment from which a wait gets a durable reminder.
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
            // The store is read again first; no deadline of a state that may be old makes that more urgent.
            if (now + context.Options.EffectRetry < _timerDue) Set(now + context.Options.EffectRetry);
            return;
        }

        if (NextLook(session, now) is var due && due < _timerDue) Set(due);
    }

    /// <summary>
    /// Only a wait that lasts gets a durable reminder (docs/adr/0003): a session of milliseconds never writes one. A late or lost write does no harm,
    /// the recovery sweep finds sessions that slept past their deadline.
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

    /// <summary>Ends the durable reminder.</summary>
    public async Task DropReminder()
    {
        // Forgotten first: one that is gone already, or was set anew, is looked up by the next try.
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

        // One that has passed and changed nothing (a task that has not expired yet) is looked at again, not at once.
        if (deadline <= now) deadline = now + context.Options.EffectRetry;
        if (deadline < due) due = deadline;
        var reminder = _lastCommitAt + context.Options.ReminderAfter;
        if (reminder < _reminderTryAt) reminder = _reminderTryAt;
        return reminder < due && !HasReminder(deadline) ? reminder : due;
    }

    /// <summary>
    /// When time may next change something. What a worker has to meet is put off after a restart or an outage, when nobody could have met it.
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
