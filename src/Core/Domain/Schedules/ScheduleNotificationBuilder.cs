using System.Text.Json.Nodes;
using Cavra.Actors.Domain.Journal;
using Cavra.Actors.Identity;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Schedules;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Domain.Schedules;

/// <summary>Builds the notifications about a schedule that has stopped starting runs, and resolves them when it works again.</summary>
internal static class ScheduleNotificationBuilder
{
    /// <summary>A schedule whose runs always outlast its interval keeps skipping. Streaks that are this close together are reported once.</summary>
    private static readonly TimeSpan MinStreakInterval = TimeSpan.FromHours(1);

    /// <summary>Builds the notifications for the history entries that a write adds.</summary>
    public static IEnumerable<OutboxRow> BuildHistoryRows(StoredSchedule before, StoredSchedule after)
    {
        if (after.History is not [var latest, ..] || ReferenceEquals(latest, before.History.FirstOrDefault())) return [];
        return latest.Outcome switch
        {
            ScheduleOutcome.Started when HasProblem(before) => [CreateResolvedRow(after, latest.At)],
            ScheduleOutcome.Refused when IsFirstRefusalOfDay(before.Schedule, latest) => [CreateRefusedRow(after, latest)],
            ScheduleOutcome.HeldBack when after.StartingOccurrence is null && CreateSkippingRow(after) is { } skipping => [skipping],
            _ => [],
        };
    }

    /// <summary>Returns whether a notification about the schedule may have opened an incident since its last run started.</summary>
    public static bool HasProblem(StoredSchedule stored)
    {
        var sinceLastStart = stored.History.TakeWhile(entry => entry.Outcome != ScheduleOutcome.Started).ToList();
        return IsPausedAutomatically(stored) || sinceLastStart.Exists(entry => entry.Outcome == ScheduleOutcome.Refused)
            || sinceLastStart.Exists(IsUnintendedSkip);
    }

    public static bool IsPausedAutomatically(StoredSchedule stored) => stored.Schedule.Paused?.By == Actor.ForSystem(stored.Tenant).Subject;

    public static OutboxRow CreatePausedRow(StoredSchedule stored, string denialReason) =>
        CreateRow(NotificationEventTypes.SchedulePaused, stored, stored.Schedule.Paused!.At, new()
        {
            ["owner"] = stored.Schedule.Owner,
            ["reason"] = denialReason,
            ["next_command"] = $"cavra schedule resume {stored.Schedule.Name}",
        });

    public static OutboxRow CreateResolvedRow(StoredSchedule stored, DateTimeOffset at) =>
        CreateRow(NotificationEventTypes.IncidentResolved, stored, at, []) with
        {
            Resolves = [NotificationEventTypes.ScheduleRefused, NotificationEventTypes.ScheduleSkipping, NotificationEventTypes.SchedulePaused],
        };

    private static bool IsFirstRefusalOfDay(Schedule before, ScheduleRun refused) =>
        before.RefusedInARow == 0 || before.LastRun?.At.UtcDateTime.Date != refused.At.UtcDateTime.Date;

    private static OutboxRow CreateRefusedRow(StoredSchedule stored, ScheduleRun refused) =>
        CreateRow(NotificationEventTypes.ScheduleRefused, stored, refused.At, new()
        {
            ["refused_in_a_row"] = stored.Schedule.RefusedInARow,
            ["reason"] = refused.Code,
            ["next_command"] = $"cavra schedule show {stored.Schedule.Name}",
        });

    private static OutboxRow? CreateSkippingRow(StoredSchedule stored)
    {
        var streaks = SplitIntoStreaks(stored.History);
        var skipped = streaks[0].Sum(entry => entry.Count);
        if (skipped == 0) return null;
        var latest = streaks[0][0];
        if (streaks.Skip(1).Any(streak => streak.Count > 0 && (latest.At - streak[0].At).Duration() < MinStreakInterval))
            return null;
        var row = CreateRow(NotificationEventTypes.ScheduleSkipping, stored, latest.At, new()
        {
            ["skipped_in_a_row"] = skipped,
            ["reason"] = latest.Code,
            ["detail"] = latest.Detail,
            ["next_command"] = latest.SessionId is { } active ? $"cavra run why {active}" : $"cavra schedule show {stored.Schedule.Name}",
        });
        // The skips of one streak and day have the same key, so the outbox keeps only the first.
        var key = FormatKey(row.EventType, stored, stored.Schedule.LastRun?.At ?? stored.Schedule.UpdatedAt);
        return row with { Key = $"{key}:{latest.At.UtcDateTime.DayOfYear}" };
    }

    /// <summary>Groups consecutive unintended skips, newest first. The first group is empty if the schedule is not skipping now.</summary>
    private static List<List<ScheduleRun>> SplitIntoStreaks(ImmutableArray<ScheduleRun> history)
    {
        List<List<ScheduleRun>> streaks = [[]];
        foreach (var entry in history.Where(entry => entry.Code != ScheduleSkipReasons.QuietHours))
        {
            if (IsUnintendedSkip(entry)) streaks[^1].Add(entry);
            else streaks.Add([]);
        }

        return streaks;
    }

    private static bool IsUnintendedSkip(ScheduleRun entry) =>
        entry is { Outcome: ScheduleOutcome.HeldBack, Code: ScheduleSkipReasons.Overlap or ScheduleSkipReasons.Late };

    private static OutboxRow CreateRow(string type, StoredSchedule stored, DateTimeOffset at, JsonObject fields)
    {
        var payload = new JsonObject
        {
            ["event"] = type,
            ["tenant_id"] = stored.Tenant.Value,
            ["schedule"] = stored.Schedule.Name,
            ["runbook_id"] = stored.Schedule.RunbookId,
        };
        if (stored.Schedule.EnvironmentProfile is { } profile)
            payload["environment"] = EnvironmentProfileCatalog.GetRules(profile).Environment.ToWireName();
        foreach (var (name, value) in fields) payload[name] = value?.DeepClone();
        payload["at"] = WireTimeFormatter.FormatTimestamp(at);
        payload["link"] = $"/schedules?name={stored.Schedule.Name}";
        return new(type, FormatKey(type, stored, at), payload.ToJsonString());
    }

    private static string FormatKey(string type, StoredSchedule stored, DateTimeOffset at) =>
        $"{type}:{stored.Tenant.Value}:{stored.Schedule.Name}:{at.ToUnixTimeMilliseconds()}";
}
