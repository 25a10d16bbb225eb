using Cavra.Actors.Application.Sessions;
using Cavra.Actors.Domain.Journal;
using Cavra.Actors.Domain.Schedules;
using Cavra.Actors.Identity;
using Cavra.Actors.Queries;
using Cavra.Actors.Schedules;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;
using Microsoft.Extensions.Logging;

namespace Cavra.Actors.Grains.Schedules;

/// <summary>
/// Automatic starts. A start is first stored as pending, then performed with its own idempotency key, then stored as finished.
/// </summary>
internal sealed partial class ScheduleGrain
{
    private const string ReminderName = "schedule";

    // The reminder repeats at this interval until it is rescheduled, so any failure is retried.
    private static readonly TimeSpan RetryInterval = TimeSpan.FromMinutes(1);

    // Caps the reminder delay so that a wall-clock change or a system suspend is detected within this time.
    private static readonly TimeSpan LongestWait = TimeSpan.FromHours(1);
    private static readonly TimeSpan ShortestWait = TimeSpan.FromSeconds(1);

    // Allows for drift between timers and the wall clock. A tick that fires just before the due time would need a second tick.
    private static readonly TimeSpan Margin = TimeSpan.FromMilliseconds(20);

    public async Task ReceiveReminder(string reminderName, TickStatus status)
    {
        if (_stored is null) await Disarm();
        else await Look();
    }

    /// <summary>Processes the scheduled times that have passed, and starts the run that is due.</summary>
    private async Task Look()
    {
        if (!await EndStart() || !await PauseWithoutOwner()) return;
        var stored = _stored!;
        if (stored.Schedule.Paused is null && ScheduleTimes.Of(stored.Tenant, stored.Schedule) is { } times)
        {
            var now = Now();
            var look = ScheduleLook.At(times, stored.Decided, now, ScheduleRules.LatenessOf(stored.Schedule));
            var lines = ScheduleLines.Held(look.HeldBack, now).ToList();
            var running = look.Due is null ? null : await store.LiveRun(stored.Tenant, stored.Schedule.Name);
            if (look.Due is { } late && running is { } other) lines.Add(ScheduleLines.Overlap(late, other, now));
            var next = stored with { Decided = look.Decided };
            if (look.Due is { } due && running is null)
            {
                var audit = lines.Select(Audited).Append(ScheduleLines.Due(stored.Tenant, stored.Schedule.Name, due, now));
                if (!await Keep(next with { Starting = due }, lines, [.. audit]) || !await EndStart()) return;
            }
            else if (lines.Count > 0 && !await Keep(next, lines, [.. lines.Select(Audited)]))
            {
                return;
            }
        }

        await ArmForNext();
    }

    /// <summary>
    /// Pauses an active schedule and sends a notification if its owner is no longer allowed to start runs. Returns false if the pause could
    /// not be stored.
    /// </summary>
    private async Task<bool> PauseWithoutOwner()
    {
        if (_stored is not { Schedule: { Paused: null } schedule } stored) return true;
        if (await owners.Objection(stored.Tenant, schedule.Owner) is not { } objection) return true;
        var (now, system) = (Now(), Actor.System(stored.Tenant));
        var reason = ScheduleLines.PauseReason(objection);
        var paused = Changed(schedule with { Paused = new(system.Subject, now, reason) }, system, now, stored.RowVersion + 1);
        LogPaused(schedule.Name, objection);
        var audit = Audit(system, "schedule.pause", reason, null, now);
        return await Save(stored with { Schedule = paused }, [audit], ScheduleLines.PausedNotice(stored.Tenant, paused, objection));
    }

    /// <summary>
    /// Completes the pending start, which was stored either by this turn or by a server that has since died. Returns false if the outcome
    /// is unknown; the next reminder tick then retries.
    /// </summary>
    private async Task<bool> EndStart()
    {
        if (_stored is not { Starting: { } due } stored) return true;
        var (schedule, now) = (stored.Schedule, Now());
        var line = new ScheduleRun { At = now, Outcome = ScheduleOutcome.Started, DueAt = due };
        if (await store.RunOf(stored.Tenant, schedule.Name, KeyOf(due)) is { } begun) line = line with { SessionId = begun };
        else if (schedule.Paused is not null) line = Held(due, ScheduleHold.Paused, now);
        else if (now - StartOf(due) > ScheduleRules.LatenessOf(schedule)) line = Held(due, ScheduleHold.Late, now);
        else if (await Start(schedule, due, line) is { } ended) line = ended;
        else return false;

        var after = line.Outcome switch
        {
            ScheduleOutcome.Started => schedule with { LastRun = line, RefusedInARow = 0 },
            ScheduleOutcome.Refused => schedule with { LastRun = line, RefusedInARow = schedule.RefusedInARow + 1 },
            _ => schedule,
        };
        // A read-only schedule exists to detect problems, so it notifies on the first refusal.
        var isTold = line.Outcome == ScheduleOutcome.Refused && after.RefusedInARow == (schedule.OnlyReads ? 1 : ScheduleLines.NotifiedRefusals);
        OutboxRow[] notices = isTold ? [ScheduleLines.Notice(stored.Tenant, after, line)] : [];
        return await Keep(stored with { Starting = null, Schedule = after }, [line], [Audited(line)], notices);
    }

    private async Task<ScheduleRun?> Start(Schedule schedule, DateTimeOffset due, ScheduleRun line)
    {
        SessionStart result;
        try
        {
            result = await starter.Start(new(ScheduleLines.Request(Key.Tenant, schedule))
            {
                Origin = new(SessionSource.Schedule, schedule.Name, schedule.Reason),
                Idempotency = new(KeyOf(due), Route, Route),
            });
        }
        catch (Exception e)
        {
            // The run may have started even though the response was lost. The next tick looks for it before retrying.
            LogNotStarted(e, schedule.Name, "could not determine whether the run was started");
            return null;
        }

        if ((result.View?.SessionId ?? result.Earlier) is { } session) return line with { SessionId = session };
        if (!ApiError.IsAnyOf(result.Refusal!.Code, ApiError.Unavailable, ApiError.Overloaded))
            return ScheduleLines.Refused(due, result.Refusal, line.At);
        LogNotStarted(null, schedule.Name, result.Refusal.Detail);
        return null;
    }

    private async Task<bool> Keep(
        StoredSchedule next, List<ScheduleRun> lines, IReadOnlyList<AuditEntry> audit, params IReadOnlyList<OutboxRow> outbox)
    {
        if (!await Save(next.With(lines), audit, outbox)) return false;
        lines.ForEach(line => metrics?.Count(line));
        return true;
    }

    private AuditEntry Audited(ScheduleRun line) => ScheduleLines.Audit(Key.Tenant, Key.Name, line);

    // User-supplied idempotency keys cannot contain spaces, so they never collide with this key.
    private string KeyOf(DateTimeOffset due) => $"schedule {Key.Name} {due.UtcDateTime:O}";

    private DateTimeOffset StartOf(DateTimeOffset due) => ScheduleTimes.Of(Key.Tenant, _stored!.Schedule)?.StartOf(due) ?? due;

    private static ScheduleRun Held(DateTimeOffset due, string reason, DateTimeOffset now) =>
        ScheduleLines.Held([new(reason, due, due, 1)], now).Single();

    /// <summary>Sets the reminder for the next start. Removes it if the schedule is paused or has no more run times.</summary>
    private async Task ArmForNext()
    {
        if (_stored is { Starting: not null })
        {
            await Arm(RetryInterval);
            return;
        }

        if (_stored is not { Schedule.Paused: null } stored || ScheduleTimes.Of(stored.Tenant, stored.Schedule) is not { } times)
        {
            if (_stored is { Schedule.Paused: null }) LogNoDates(Key.Name);
            await Disarm();
            return;
        }

        if (times.Next(stored.Decided) is { } next) await Arm(times.LookFor(next, Now()) - Now() + Margin);
        else await Disarm();
    }

    private async Task<bool> Arm(TimeSpan wait)
    {
        try
        {
            wait = wait < ShortestWait ? ShortestWait : wait > LongestWait ? LongestWait : wait;
            await this.RegisterOrUpdateReminder(ReminderName, wait, RetryInterval);
            return true;
        }
        catch (Exception e)
        {
            LogNoReminder(e, Key.Name);
            return false;
        }
    }

    // Failing to remove the reminder is harmless: its next tick tries to remove it again.
    private async Task Disarm()
    {
        try
        {
            if (await this.GetReminder(ReminderName) is { } reminder) await this.UnregisterReminder(reminder);
        }
        catch (Exception e)
        {
            LogNoReminder(e, Key.Name);
        }
    }

    [LoggerMessage(2542, LogLevel.Warning, "Schedule {Name}: could not update its reminder")]
    private partial void LogNoReminder(Exception error, string name);

    [LoggerMessage(2543, LogLevel.Warning, "Schedule {Name}: could not start a run and will retry: {Reason}")]
    private partial void LogNotStarted(Exception? error, string name, string reason);

    [LoggerMessage(5573, LogLevel.Warning, "Schedule {Name} was paused: {Reason}")]
    private partial void LogPaused(string name, string reason);

    [LoggerMessage(
        2544,
        LogLevel.Error,
        "Schedule {Name}: cannot calculate run times, so no runs will start. Check that its time zone is installed on this server"
    )]
    private partial void LogNoDates(string name);
}
