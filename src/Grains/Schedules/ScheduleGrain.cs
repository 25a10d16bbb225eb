using Cavra.Actors.Application.Clock;
using Cavra.Actors.Application.Sessions;
using Cavra.Actors.Domain.Journal;
using Cavra.Actors.Domain.Schedules;
using Cavra.Actors.Identity;
using Cavra.Actors.Journal;
using Cavra.Actors.Queries;
using Cavra.Actors.Schedules;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;
using Microsoft.Extensions.Logging;

namespace Cavra.Actors.Grains.Schedules;

/// <summary>
/// Hosts one schedule: stores user changes and uses a durable reminder to activate at the next run time. <see cref="ScheduleLook"/> decides
/// what is due. Run times follow the wall clock.
/// </summary>
[GrainType("schedule")]
internal sealed partial class ScheduleGrain(
    IScheduleStore store,
    SessionStarter starter,
    WallClock clock,
    ILogger<ScheduleGrain> log,
    IScheduleOwners owners,
    ScheduleMetrics? metrics = null)
    : Grain, ISchedule, IRemindable
{
    private const string Route = "schedule";
    private StoredSchedule? _stored;

    private (TenantId Tenant, string Name) Key => ScheduleKey.Read(this.GetPrimaryKeyString());

    public override async Task OnActivateAsync(CancellationToken cancellationToken) => _stored = await store.Load(Key.Tenant, Key.Name);

    public async Task<ScheduleReply> Put(Actor actor, Schedule schedule, long? version, string? traceId)
    {
        // Start any run that is due under the old definition before replacing it.
        if (_stored is not null) await Look();
        var (now, before) = (Now(), _stored);
        if (Conflict(before, version) is { } conflict) return conflict;
        if (before is null && await store.Count(Key.Tenant) >= Schedule.MaxPerTenant)
            return No(ApiError.SchedulesFull, $"Schedule limit reached ({Schedule.MaxPerTenant}). Delete a schedule before you add another.");
        var row = (before?.RowVersion ?? now.ToUnixTimeMilliseconds()) + 1;
        var sameInterval = schedule.Every is not null && schedule.Every == before?.Schedule.Every;
        var saved = schedule with
        {
            Anchor = schedule.Every is null ? null : sameInterval ? before!.Schedule.Anchor : WholeSecond(now),
            Owner = actor.Person,
            Paused = before?.Schedule.Paused,
            LastRun = before?.Schedule.LastRun,
        };
        var decided = before is not null && ScheduleRules.HaveSameDates(before.Schedule, saved) ? before.Decided : now;
        var next = new StoredSchedule(Key.Tenant, Changed(saved, actor, now, row), decided, before?.Starting, before?.Runs ?? [], row);
        var entry = Audit(actor, "schedule.put", $"{saved.RunbookId}, {saved.Cron ?? "every " + saved.Every} {saved.TimeZone}", traceId, now);
        return await Change(next, entry) ?? new(next.Schedule, IsNew: before is null);
    }

    public async Task<ScheduleReply> Remove(Actor actor, string? traceId, long? version = null)
    {
        if (_stored is not { } stored) return NotFound;
        if (Conflict(stored, version) is { } conflict) return conflict;
        var entry = Audit(actor, "schedule.remove", stored.Schedule.RunbookId, traceId, Now());
        if (await store.Remove(stored, entry) != AppendOutcome.Committed) return NotStored();
        _stored = null;
        await Disarm();
        return new(stored.Schedule);
    }

    public async Task<ScheduleReply> Pause(Actor actor, string reason, string? traceId, long? version = null)
    {
        if (_stored is not { } stored) return NotFound;
        if (Conflict(stored, version) is { } conflict) return conflict;
        if (stored.Schedule.Paused is not null) return new(stored.Schedule);
        var now = Now();
        var paused = Changed(stored.Schedule with { Paused = new(actor.Subject, now, reason) }, actor, now, stored.RowVersion + 1);
        return await Change(stored with { Schedule = paused }, Audit(actor, "schedule.pause", reason, traceId, now)) ?? new(paused);
    }

    public async Task<ScheduleReply> Resume(Actor actor, string? traceId, long? version = null)
    {
        if (_stored is not { } stored) return NotFound;
        if (Conflict(stored, version) is { } conflict) return conflict;
        if (stored.Schedule.Paused is null) return new(stored.Schedule);
        var now = Now();
        // If the owner may no longer run it, the person who resumes it becomes the owner.
        var owner = await owners.Objection(stored.Tenant, stored.Schedule.Owner) is null ? stored.Schedule.Owner : actor.Person;
        var times = ScheduleTimes.Of(stored.Tenant, stored.Schedule);
        var missed = times is null ? [] : ScheduleLines.Held(ScheduleLook.Paused(times, stored.Decided, now), now).ToList();
        var resumed = Changed(stored.Schedule with { Paused = null, RefusedInARow = 0, Owner = owner }, actor, now, stored.RowVersion + 1);
        var next = stored.With(missed) with { Schedule = resumed, Decided = now };
        var newOwner = owner == stored.Schedule.Owner ? null : $"new owner: {owner}";
        if (await Change(next, Audit(actor, "schedule.resume", newOwner, traceId, now)) is { } no)
            return no;
        missed.ForEach(line => metrics?.Count(line));
        return new(resumed);
    }

    public async Task Wake()
    {
        if (_stored is not null) await Look();
    }

    public async Task<ScheduleReply> Run(Actor actor, string key, string? traceId)
    {
        if (_stored is not { } stored) return NotFound;
        var (schedule, now) = (stored.Schedule, Now());
        var line = new ScheduleRun { At = now, Outcome = ScheduleOutcome.Started, By = actor.Subject };
        var mark = new IdempotencyMark($"schedule {schedule.Name} by hand {key}", Route, Route);
        if (await store.RunOf(stored.Tenant, schedule.Name, mark.Key) is { } earlier) return new(schedule, Run: line with { SessionId = earlier });
        if (await store.LiveRun(stored.Tenant, schedule.Name) is { } running)
            return new(
                null, Refusal.Of(ApiError.ScheduleRunning,
                    $"Run {running} from this schedule is still active.").With("session_id", running.ToString()));

        // Start as the caller, not as the schedule's owner, so that the caller cannot approve a run that they started.
        var start = await starter.Start(new(ScheduleLines.Request(schedule, actor))
        {
            Origin = new(SessionSource.Schedule, schedule.Name, schedule.Reason),
            Idempotency = mark,
            TraceId = traceId,
        });
        if ((start.View?.SessionId ?? start.Earlier) is not { } session) return new(null, start.Refusal);
        line = line with { SessionId = session };
        var next = stored.With(line) with { Schedule = schedule with { LastRun = line, RefusedInARow = 0 } };
        // The run has already started. If this save fails, the run is only missing from the schedule's history.
        if (await Save(next, [Audit(actor, "schedule.run", $"run {session}", traceId, now)])) metrics?.Count(line);
        return new(schedule, Run: line);
    }

    /// <summary>
    /// Saves a user's change. Returns null on success, or the failure reply. The reminder is set first, so that run times are evaluated
    /// even if the outcome of the write is unknown.
    /// </summary>
    private async Task<ScheduleReply?> Change(StoredSchedule next, AuditEntry audit)
    {
        if (!await Arm(RetryInterval)) return NotStored();
        if (!await Save(next, [audit])) return NotStored();
        await ArmForNext();
        return null;
    }

    private async Task<bool> Save(StoredSchedule next, IReadOnlyList<AuditEntry> audit, params IReadOnlyList<OutboxRow> outbox)
    {
        var before = _stored?.RowVersion ?? 0;
        next = next with { RowVersion = before == 0 ? next.RowVersion : before + 1 };
        var outcome = await store.Save(next, before, audit, outbox);
        if (outcome == AppendOutcome.Committed)
        {
            _stored = next;
            return true;
        }

        // The write may or may not have committed. Deactivate so that the next activation reloads the row.
        LogNotSaved(Key.Name, outcome);
        DeactivateOnIdle();
        return false;
    }

    private static Schedule Changed(Schedule schedule, Actor by, DateTimeOffset now, long version) =>
        schedule with { Version = version, UpdatedAt = now, UpdatedBy = by.Subject };

    private AuditEntry Audit(Actor actor, string action, string? detail, string? traceId, DateTimeOffset now) =>
        new(now, actor.Subject, Key.Tenant, action, "schedule:" + Key.Name, "ok", actor.Ip, traceId, detail);

    private static ScheduleReply NotFound => No(ApiError.NotFound, "The schedule does not exist or belongs to another user.");

    private static ScheduleReply NotStored() => No(ApiError.Unavailable, "Could not save the schedule. Try again.");

    private static ScheduleReply No(ApiError code, string detail) => new(null, Refusal.Of(code, detail));

    private static ScheduleReply? Conflict(StoredSchedule? before, long? wanted) => wanted is null || wanted == (before?.Schedule.Version ?? 0)
        ? null
        : No(ApiError.VersionConflict, (wanted, before) switch
        {
            (0, _) => "A schedule with this name already exists.",
            (_, null) => "The schedule was deleted.",
            _ => $"The schedule was changed by {before.Schedule.UpdatedBy}. Reload it and try again.",
        });

    private DateTimeOffset Now() => DateTimeOffset.FromUnixTimeMilliseconds(clock.Time.GetUtcNow().ToUnixTimeMilliseconds());

    private static DateTimeOffset WholeSecond(DateTimeOffset now) => DateTimeOffset.FromUnixTimeSeconds(now.ToUnixTimeSeconds());

    [LoggerMessage(2541, LogLevel.Warning, "Schedule {Name}: save failed with outcome {Outcome}")]
    private partial void LogNotSaved(string name, AppendOutcome outcome);
}
