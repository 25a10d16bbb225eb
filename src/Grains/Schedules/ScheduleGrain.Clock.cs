using Cavra.Actors.Application.Sessions;
using Cavra.Actors.Domain.Schedules;
using Cavra.Actors.Identity;
using Cavra.Actors.Policy.Standing;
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
    private static readonly TimeSpan MaxReminderDelay = TimeSpan.FromHours(1);
    private static readonly TimeSpan MinReminderDelay = TimeSpan.FromSeconds(1);

    // Allows for drift between timers and the wall clock. A tick that fires just before the due time would need a second tick.
    private static readonly TimeSpan ClockDriftMargin = TimeSpan.FromMilliseconds(20);

    public async Task ReceiveReminder(string reminderName, TickStatus status)
    {
        if (_stored is null) await CancelReminderAsync();
        else await ProcessDueTimesAsync();
    }

    /// <summary>Processes the scheduled times that have passed, and starts the run that is due.</summary>
    private async Task ProcessDueTimesAsync()
    {
        if (trial is not null || !await RewindIfAheadAsync() || !await CompletePendingStartAsync() || !await PauseIfUnableToRunAsync()) return;
        var stored = _stored!;
        if (stored.Schedule.Paused is null && ScheduleCalculator.ForSchedule(stored.Tenant, stored.Schedule) is { } times)
        {
            var now = GetTruncatedUtcNow();
            var evaluation = ScheduleEvaluation.EvaluateAt(times, stored.ProcessedThrough, now, ScheduleRules.GetAllowedLateness(stored.Schedule));
            var entries = ScheduleRecordFactory.CreateSkippedEntries(evaluation.Skipped, now).ToList();
            if (evaluation.Due is { } repeated && await HasAlreadyRunAsync(stored, evaluation, now - times.GetStartTime(repeated)))
            {
                entries.Add(CreateHeldBackEntry(repeated, ScheduleSkipReasons.AlreadyRan, now));
                evaluation = evaluation with { Due = null };
            }

            var activeSession = evaluation.Due is null ? null : await FindOverlapAsync(stored);
            if (evaluation.Due is { } overlappedTime && activeSession is { } other)
                entries.Add(ScheduleRecordFactory.CreateOverlapEntry(overlappedTime, other, now));
            var next = stored with { ProcessedThrough = evaluation.ProcessedThrough };
            if (evaluation.Due is { } due && activeSession is null)
            {
                var audit = entries.Select(CreateHistoryAuditEntry)
                    .Append(ScheduleRecordFactory.CreateDueAuditEntry(stored.Tenant, stored.Schedule.Name, due, now));
                if (!await TrySaveWithHistoryAsync(next with { StartingOccurrence = due }, entries, [.. audit]) || !await CompletePendingStartAsync())
                    return;
            }
            else if (entries.Count > 0 && !await TrySaveWithHistoryAsync(next, entries, [.. entries.Select(CreateHistoryAuditEntry)]))
            {
                return;
            }
        }

        await UpdateReminderAsync();
    }

    /// <summary>
    /// Pauses an active schedule and sends a notification if its owner is no longer allowed to start runs, or its run times cannot be
    /// calculated. Returns false if the pause could not be stored.
    /// </summary>
    private async Task<bool> PauseIfUnableToRunAsync()
    {
        if (_stored is not { Schedule: { Paused: null } schedule } stored)
            return true;
        var ownerProblem = await owners.GetDenialReasonAsync(stored.Tenant, schedule.Owner);
        var objection = ownerProblem ?? ScheduleRules.FindTimingProblem(stored.Tenant, schedule);
        if (objection is null) return true;
        var (now, system) = (GetTruncatedUtcNow(), Actor.ForSystem(stored.Tenant));
        var reason = ScheduleRecordFactory.FormatPauseReason(objection, needsNewOwner: ownerProblem is not null);
        var paused = WithUpdateMetadata(schedule with { Paused = new(system.Subject, now, reason) }, system, now, stored.RowVersion + 1);
        LogSchedulePaused(schedule.Name, objection);
        var audit = CreateAuditEntry(system, "schedule.pause", reason, null, now);
        var next = stored with { Schedule = paused };
        return await TrySaveStateAsync(next, [audit], ScheduleNotificationBuilder.CreatePausedRow(next, objection));
    }

    /// <summary>
    /// Completes the pending start, which was stored either by this turn or by a server that has since died. Returns false if the outcome
    /// is unknown; the next reminder tick then retries.
    /// </summary>
    private async Task<bool> CompletePendingStartAsync()
    {
        if (_stored is not { StartingOccurrence: { } due } stored)
            return true;
        var (schedule, now) = (stored.Schedule, GetTruncatedUtcNow());
        var entry = new ScheduleRun { At = now, Outcome = ScheduleOutcome.Started, DueAt = due };
        if (await store.FindSessionByIdempotencyKeyAsync(stored.Tenant, schedule.Name, FormatIdempotencyKey(due)) is { } existingSession)
            entry = entry with { SessionId = existingSession };
        else if (schedule.Paused is not null) entry = CreateHeldBackEntry(due, ScheduleSkipReasons.Paused, now);
        else if (now - GetStartTime(due) > ScheduleRules.GetAllowedLateness(schedule))
            entry = CreateHeldBackEntry(due, ScheduleSkipReasons.Late, now);
        else if (await StartScheduledSessionAsync(schedule, due, entry) is { } result) entry = result;
        else return false;

        var updated = entry.Outcome switch
        {
            ScheduleOutcome.Started => schedule with { LastRun = entry, RefusedInARow = 0 },
            ScheduleOutcome.Refused => schedule with { LastRun = entry, RefusedInARow = schedule.RefusedInARow + 1 },
            _ => schedule,
        };
        return await TrySaveWithHistoryAsync(
            stored with { StartingOccurrence = null, Schedule = updated }, [entry], [CreateHistoryAuditEntry(entry)]);
    }

    private async Task<ScheduleRun?> StartScheduledSessionAsync(Schedule schedule, DateTimeOffset due, ScheduleRun entry)
    {
        SessionStartResult result;
        try
        {
            result = await starter.StartSessionAsync(new(ScheduleRecordFactory.CreatePlanRequest(Key.Tenant, schedule))
            {
                Origin = new(SessionSource.Schedule, schedule.Name, schedule.Reason),
                TriggerDigest = GrantBinding.ComputeTriggerDigest(schedule),
                Idempotency = new(FormatIdempotencyKey(due), Route, Route),
            });
        }
        catch (Exception e)
        {
            // The run may have started even though the response was lost. The next tick looks for it before retrying.
            LogStartFailed(e, schedule.Name, "could not determine whether the run was started");
            return null;
        }

        if ((result.View?.SessionId ?? result.ExistingSessionId) is { } session)
            return entry with { SessionId = session };
        if (!ApiError.IsAnyOf(result.Refusal!.Code, ApiError.Unavailable, ApiError.Overloaded))
            return ScheduleRecordFactory.CreateRefusedEntry(due, result.Refusal, entry.At);
        LogStartFailed(null, schedule.Name, result.Refusal.Detail);
        return null;
    }

    private async Task<bool> TrySaveWithHistoryAsync(StoredSchedule next, List<ScheduleRun> entries, IReadOnlyList<AuditEntry> audit)
    {
        if (!await TrySaveStateAsync(next.WithHistoryEntries(entries), audit)) return false;
        entries.ForEach(line => metrics?.RecordOutcome(line));
        return true;
    }

    private AuditEntry CreateHistoryAuditEntry(ScheduleRun entry) => ScheduleRecordFactory.CreateOutcomeAuditEntry(Key.Tenant, Key.Name, entry);

    private DateTimeOffset GetStartTime(DateTimeOffset due) =>
        ScheduleCalculator.ForSchedule(Key.Tenant, _stored!.Schedule)?.GetStartTime(due) ?? due;

    private static ScheduleRun CreateHeldBackEntry(DateTimeOffset due, string reason, DateTimeOffset now) =>
        ScheduleRecordFactory.CreateSkippedEntries([new(reason, due, due, 1)], now).Single();

    /// <summary>Sets the reminder for the next start. Removes it if the schedule is paused or has no more run times.</summary>
    private async Task UpdateReminderAsync()
    {
        if (_stored is { StartingOccurrence: not null })
        {
            await TrySetReminderAsync(RetryInterval);
            return;
        }

        if (_stored is not { Schedule.Paused: null } stored)
        {
            await CancelReminderAsync();
            return;
        }

        if (ScheduleCalculator.ForSchedule(stored.Tenant, stored.Schedule) is not { } times)
        {
            // The next tick pauses the schedule and sends a notification.
            LogRunTimesUnavailable(Key.Name);
            await TrySetReminderAsync(MinReminderDelay);
            return;
        }

        if (times.GetNextOccurrence(stored.ProcessedThrough) is { } next)
            await TrySetReminderAsync(times.GetNextCheckTime(next, GetTruncatedUtcNow()) - GetTruncatedUtcNow() + ClockDriftMargin);
        else await CancelReminderAsync();
    }

    private async Task<bool> TrySetReminderAsync(TimeSpan delay)
    {
        try
        {
            delay = delay < MinReminderDelay ? MinReminderDelay : delay > MaxReminderDelay ? MaxReminderDelay : delay;
            await this.RegisterOrUpdateReminder(ReminderName, delay, RetryInterval);
            return true;
        }
        catch (Exception e)
        {
            LogReminderFailed(e, Key.Name);
            return false;
        }
    }

    // Failing to remove the reminder is harmless: its next tick tries to remove it again.
    private async Task CancelReminderAsync()
    {
        try
        {
            if (await this.GetReminder(ReminderName) is { } reminder) await this.UnregisterReminder(reminder);
        }
        catch (Exception e)
        {
            LogReminderFailed(e, Key.Name);
        }
    }

    [LoggerMessage(2542, LogLevel.Warning, "Schedule {Name}: could not update its reminder")]
    private partial void LogReminderFailed(Exception error, string name);

    [LoggerMessage(2543, LogLevel.Warning, "Schedule {Name}: could not start a run and will retry: {Reason}")]
    private partial void LogStartFailed(Exception? error, string name, string reason);

    [LoggerMessage(5573, LogLevel.Warning, "Schedule {Name} was paused: {Reason}")]
    private partial void LogSchedulePaused(string name, string reason);

    [LoggerMessage(
        2544,
        LogLevel.Error,
        "Schedule {Name}: cannot calculate start times, so no runs will start. Check that the schedule's time zone is installed on this server"
    )]
    private partial void LogRunTimesUnavailable(string name);
}
