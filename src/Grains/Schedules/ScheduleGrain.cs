using Cavra.Actors.Application.Clock;
using Cavra.Actors.Application.Operations;
using Cavra.Actors.Application.Sessions;
using Cavra.Actors.Domain.Journal;
using Cavra.Actors.Domain.Schedules;
using Cavra.Actors.Grants;
using Cavra.Actors.Identity;
using Cavra.Actors.Journal;
using Cavra.Actors.Queries;
using Cavra.Actors.Schedules;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;
using Microsoft.Extensions.Logging;

namespace Cavra.Actors.Grains.Schedules;

/// <summary>
/// Hosts one schedule: stores user changes and uses a durable reminder to activate at the next run time. <see cref="ScheduleEvaluation"/> decides
/// what is due. Run times follow the wall clock.
/// </summary>
[GrainType("schedule")]
internal sealed partial class ScheduleGrain(
    IScheduleStore store,
    SessionStarter starter,
    WallClock clock,
    ILogger<ScheduleGrain> log,
    IScheduleOwnerValidator owners,
    IGrantStore grants,
    ScheduleMetrics? metrics = null,
    TrialMode? trial = null)
    : Grain, ISchedule, IRemindable
{
    private const string Route = "schedule";
    private StoredSchedule? _stored;

    private (TenantId Tenant, string Name) Key => ScheduleGrainKey.Parse(this.GetPrimaryKeyString());

    public override async Task OnActivateAsync(CancellationToken cancellationToken) => _stored = await store.LoadScheduleAsync(Key.Tenant, Key.Name);

    public async Task<ScheduleReply> SaveScheduleAsync(Actor actor, Schedule schedule, long? version, string? traceId)
    {
        // Start any run that is due under the old definition before replacing it.
        if (_stored is not null) await ProcessDueTimesAsync();
        var (now, before) = (GetTruncatedUtcNow(), _stored);
        var conflict = CheckVersionConflict(before, version);
        if (conflict is not null) return conflict;
        if (before is null && await store.CountSchedulesAsync(Key.Tenant) >= Schedule.MaxPerTenant)
            return CreateRefusedReply(
                ApiError.SchedulesFull, $"Schedule limit reached ({Schedule.MaxPerTenant}). Delete a schedule before you add another.");
        var rowVersion = (before?.RowVersion ?? now.ToUnixTimeMilliseconds()) + 1;
        var sameInterval = schedule.Every is not null && schedule.Every == before?.Schedule.Every;
        var saved = schedule with
        {
            Anchor = schedule.Every is null ? null : sameInterval ? before!.Schedule.Anchor : TruncateToSeconds(now),
            Owner = actor.Person,
            Paused = before?.Schedule.Paused,
            LastRun = before?.Schedule.LastRun,
            IsTicketAccepted = before?.Schedule is { IsTicketAccepted: true } early && early.RunbookId == schedule.RunbookId,
        };
        var decided = before is not null && ScheduleRules.HaveSameTiming(before.Schedule, saved) ? before.ProcessedThrough : now;
        var next = new StoredSchedule(
            Key.Tenant, WithUpdateMetadata(saved, actor, now, rowVersion), decided, before?.StartingOccurrence, before?.History ?? [], rowVersion)
        {
            RepeatThrough = before?.RepeatThrough,
        };
        var entry = CreateAuditEntry(
            actor, "schedule.put", $"{saved.RunbookId}, {saved.Cron ?? "every " + saved.Every} {saved.TimeZone}", traceId, now);
        return await SaveUserChangeAsync(next, entry) ?? new(next.Schedule, IsNew: before is null);
    }

    public async Task<ScheduleReply> DeleteScheduleAsync(Actor actor, string? traceId, long? version = null)
    {
        if (_stored is not { } stored)
            return NotFoundReply;
        var conflict = CheckVersionConflict(stored, version);
        if (conflict is not null) return conflict;
        var entry = CreateAuditEntry(actor, "schedule.remove", stored.Schedule.RunbookId, traceId, GetTruncatedUtcNow());
        var notices = ResolveIncidentIf(ScheduleNotificationBuilder.HasProblem(stored), stored, entry.At);
        if (await store.DeleteScheduleAsync(stored, entry, notices) != AppendOutcome.Committed) return CreateSaveFailedReply();
        _stored = null;
        await CancelReminderAsync();
        return new(stored.Schedule);
    }

    public async Task<ScheduleReply> PauseAsync(Actor actor, string reason, string? traceId, long? version = null)
    {
        if (_stored is not { } stored)
            return NotFoundReply;
        var conflict = CheckVersionConflict(stored, version);
        if (conflict is not null) return conflict;
        if (stored.Schedule.Paused is not null) return new(stored.Schedule);
        var now = GetTruncatedUtcNow();
        var paused = WithUpdateMetadata(stored.Schedule with { Paused = new(actor.Subject, now, reason) }, actor, now, stored.RowVersion + 1);
        return await SaveUserChangeAsync(stored with { Schedule = paused }, CreateAuditEntry(actor, "schedule.pause", reason, traceId, now))
            ?? new(paused);
    }

    public async Task<ScheduleReply> ResumeAsync(Actor actor, string? traceId, long? version = null)
    {
        if (_stored is not { } stored)
            return NotFoundReply;
        var conflict = CheckVersionConflict(stored, version);
        if (conflict is not null) return conflict;
        if (stored.Schedule.Paused is null) return new(stored.Schedule);
        var now = GetTruncatedUtcNow();
        stored = ScheduleClockRules.Rewind(stored, now) ?? stored;
        // If the owner may no longer run it, the person who resumes it becomes the owner.
        var owner = await owners.GetDenialReasonAsync(stored.Tenant, stored.Schedule.Owner) is null ? stored.Schedule.Owner : actor.Person;
        var times = ScheduleCalculator.ForSchedule(stored.Tenant, stored.Schedule);
        var missed = times is null
            ? []
            : ScheduleRecordFactory.CreateSkippedEntries(ScheduleEvaluation.GetSkippedWhilePaused(times, stored.ProcessedThrough, now), now).ToList();
        var resumed = WithUpdateMetadata(stored.Schedule with { Paused = null, RefusedInARow = 0, Owner = owner }, actor, now, stored.RowVersion + 1);
        var next = stored.WithHistoryEntries(missed) with { Schedule = resumed, ProcessedThrough = now };
        var newOwner = owner == stored.Schedule.Owner ? null : $"new owner: {owner}";
        var notices = ResolveIncidentIf(ScheduleNotificationBuilder.IsPausedAutomatically(stored), stored, now);
        if (await SaveUserChangeAsync(next, CreateAuditEntry(actor, "schedule.resume", newOwner, traceId, now), notices) is { } failure)
            return failure;
        missed.ForEach(line => metrics?.RecordOutcome(line));
        return new(resumed);
    }

    public async Task CheckDueAsync()
    {
        if (_stored is not null) await ProcessDueTimesAsync();
    }

    public async Task<ScheduleReply> RunNowAsync(Actor actor, string key, string? traceId)
    {
        if (_stored is not { } stored)
            return NotFoundReply;
        var (schedule, now) = (stored.Schedule, GetTruncatedUtcNow());
        var entry = new ScheduleRun { At = now, Outcome = ScheduleOutcome.Started, By = actor.Subject };
        var mark = new IdempotencyMark($"schedule {schedule.Name} by hand {key}", Route, Route);
        if (await store.FindSessionByIdempotencyKeyAsync(stored.Tenant, schedule.Name, mark.Key) is { } earlier)
            return new(schedule, Run: entry with { SessionId = earlier });
        if (await store.FindActiveSessionAsync(stored.Tenant, schedule.Name) is { } running)
            return new(
                null, Refusal.Create(ApiError.ScheduleRunning,
                    $"Run {running} from this schedule is still active.").WithExtra("session_id", running.ToString()));

        // Start as the caller, not as the schedule's owner, so that the caller cannot approve a run that they started.
        var result = await starter.StartSessionAsync(new(ScheduleRecordFactory.CreatePlanRequest(schedule, actor))
        {
            Origin = new(SessionSource.Schedule, schedule.Name, schedule.Reason),
            Idempotency = mark,
            TraceId = traceId,
        });
        if ((result.View?.SessionId ?? result.ExistingSessionId) is not { } session)
            return new(null, result.Refusal);
        entry = entry with { SessionId = session };
        var next = stored.WithHistoryEntries(entry) with { Schedule = schedule with { LastRun = entry, RefusedInARow = 0 } };
        // The run has already started. If this save fails, the run is only missing from the schedule's history.
        if (await TrySaveStateAsync(next, [CreateAuditEntry(actor, "schedule.run", $"run {session}", traceId, now)])) metrics?.RecordOutcome(entry);
        return new(schedule, Run: entry);
    }

    /// <summary>
    /// Saves a user's change. Returns null on success, or the failure reply. The reminder is set first, so that run times are evaluated
    /// even if the outcome of the write is unknown.
    /// </summary>
    private async Task<ScheduleReply?> SaveUserChangeAsync(StoredSchedule next, AuditEntry audit, params IReadOnlyList<OutboxRow> outbox)
    {
        // After a database restart, the first attempt can get a dead connection from the pool.
        if (!await TrySetReminderAsync(RetryInterval) && !await TrySetReminderAsync(RetryInterval)) return CreateSaveFailedReply();
        if (!await TrySaveStateAsync(next, [audit], outbox)) return CreateSaveFailedReply();
        await UpdateReminderAsync();
        return null;
    }

    private async Task<bool> TrySaveStateAsync(StoredSchedule next, IReadOnlyList<AuditEntry> audit, params IReadOnlyList<OutboxRow> outbox)
    {
        var expectedVersion = _stored?.RowVersion ?? 0;
        next = next with { RowVersion = expectedVersion == 0 ? next.RowVersion : expectedVersion + 1 };
        if (_stored is not null) outbox = [.. outbox, .. ScheduleNotificationBuilder.BuildHistoryRows(_stored, next)];
        var outcome = await store.SaveScheduleAsync(next, expectedVersion, audit, outbox);
        if (outcome == AppendOutcome.Committed)
        {
            _stored = next;
            return true;
        }

        // The write may or may not have committed. Deactivate so that the next activation reloads the row.
        LogSaveFailed(Key.Name, outcome);
        DeactivateOnIdle();
        return false;
    }

    private OutboxRow[] ResolveIncidentIf(bool isOpen, StoredSchedule stored, DateTimeOffset now) =>
        isOpen ? [ScheduleNotificationBuilder.CreateResolvedRow(stored, now)] : [];

    private static Schedule WithUpdateMetadata(Schedule schedule, Actor actor, DateTimeOffset now, long version) =>
        schedule with { Version = version, UpdatedAt = now, UpdatedBy = actor.Subject };

    private AuditEntry CreateAuditEntry(Actor actor, string action, string? detail, string? traceId, DateTimeOffset now) =>
        new(now, actor.Subject, Key.Tenant, action, "schedule:" + Key.Name, "ok", actor.Ip, traceId, detail);

    private static ScheduleReply NotFoundReply => CreateRefusedReply(ApiError.NotFound, "The schedule does not exist or belongs to another user.");

    private static ScheduleReply CreateSaveFailedReply() => CreateRefusedReply(ApiError.Unavailable, "Could not save the schedule. Try again.");

    private static ScheduleReply CreateRefusedReply(ApiError code, string detail) => new(null, Refusal.Create(code, detail));

    private static ScheduleReply? CheckVersionConflict(StoredSchedule? current, long? expectedVersion) =>
        expectedVersion is null || expectedVersion == (current?.Schedule.Version ?? 0)
            ? null
            : CreateRefusedReply(ApiError.VersionConflict, (expectedVersion, current) switch
            {
                (0, _) => "A schedule with this name already exists.",
                (_, null) => "The schedule was deleted.",
                _ => $"The schedule was changed by {current.Schedule.UpdatedBy}. Reload it and try again.",
            });

    private DateTimeOffset GetTruncatedUtcNow() => DateTimeOffset.FromUnixTimeMilliseconds(clock.Time.GetUtcNow().ToUnixTimeMilliseconds());

    private static DateTimeOffset TruncateToSeconds(DateTimeOffset now) => DateTimeOffset.FromUnixTimeSeconds(now.ToUnixTimeSeconds());

    [LoggerMessage(2541, LogLevel.Warning, "Schedule {Name}: save failed with outcome {Outcome}")]
    private partial void LogSaveFailed(string name, AppendOutcome outcome);
}
