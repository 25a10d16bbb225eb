using Cavra.Actors.Domain.Schedules;
using Cavra.Actors.Schedules;
using Microsoft.Extensions.Logging;

namespace Cavra.Actors.Grains.Schedules;

/// <summary>Continues after the clock was set back, without starting an occurrence twice by accident.</summary>
internal sealed partial class ScheduleGrain
{
    /// <summary>Returns false if the schedule is ahead of the clock, and the correction could not be stored.</summary>
    private async Task<bool> RewindIfAheadAsync()
    {
        var stored = _stored!;
        var now = GetTruncatedUtcNow();
        if (ScheduleClockRules.Rewind(stored, now) is not { } rewound)
            return true;
        LogRewound(Key.Name, stored.ProcessedThrough);
        var audit = ScheduleRecordFactory.CreateRewindAuditEntry(Key.Tenant, Key.Name, stored.ProcessedThrough, now);
        // The reminder comes first, because nothing wakes a rewound schedule whose reminder still waits for the wrong date.
        return await TrySetReminderAsync(RetryInterval) && await TrySaveStateAsync(rewound, [audit]);
    }

    private async Task<bool> HasAlreadyRunAsync(StoredSchedule stored, ScheduleEvaluation evaluation, TimeSpan lateness)
    {
        var due = evaluation.Due!.Value;
        if (await store.FindSessionByIdempotencyKeyAsync(Key.Tenant, Key.Name, FormatIdempotencyKey(due)) is not null)
            return true;
        if (!(due <= stored.RepeatThrough) || ScheduleClockRules.CanRepeat(stored, evaluation, lateness))
            return false;
        return stored.History.Any(entry => entry.Outcome == ScheduleOutcome.Started && entry.DueAt == due)
            || await store.FindSessionByIdempotencyKeyAsync(Key.Tenant, Key.Name, FormatFirstIdempotencyKey(due)) is not null;
    }

    private string FormatIdempotencyKey(DateTimeOffset due) => _stored!.RepeatThrough is { } through && due <= through
        ? $"{FormatFirstIdempotencyKey(due)} after {through.ToUnixTimeSeconds()}"
        : FormatFirstIdempotencyKey(due);

    // User-supplied idempotency keys cannot contain spaces, so they never collide with this key.
    private string FormatFirstIdempotencyKey(DateTimeOffset due) => $"schedule {Key.Name} {due.UtcDateTime:O}";

    [LoggerMessage(5574, LogLevel.Warning, "Schedule {Name} had reached {Reached:o}, so the clock was set back. It continues from now")]
    private partial void LogRewound(string name, DateTimeOffset reached);
}
