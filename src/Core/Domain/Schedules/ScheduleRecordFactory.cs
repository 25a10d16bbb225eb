using Cavra.Actors.Identity;
using Cavra.Actors.Queries;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Schedules;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Domain.Schedules;

/// <summary>Creates a schedule's plan requests, history entries and audit entries.</summary>
public static class ScheduleRecordFactory
{
    private const int MaxDetailLength = 500;

    /// <summary>
    /// Creates the plan request for a scheduled session. The actor is an operator named after the schedule, and the schedule's owner cannot
    /// approve the session.
    /// </summary>
    public static PlanRequest CreatePlanRequest(TenantId tenant, Schedule schedule) => CreatePlanRequest(schedule, new()
    {
        Subject = "schedule:" + schedule.Name,
        Tenant = tenant,
        Roles = ["operator"],
        Owner = schedule.Owner,
        Source = SessionSource.Schedule,
    });

    /// <summary>Creates the schedule's plan request on behalf of the given actor.</summary>
    internal static PlanRequest CreatePlanRequest(Schedule schedule, Actor actor) => new()
    {
        Actor = actor,
        TicketId = schedule.TicketId,
        IsTicketAccepted = schedule.IsTicketAccepted,
        RunbookId = schedule.RunbookId,
        EnvironmentProfile = schedule.EnvironmentProfile ?? default,
        DerivesProfile = schedule.EnvironmentProfile is null,
        KeepsCriticalDefault = true,
        ValidationMode = schedule.ValidationMode,
        InputsJson = schedule.Inputs.Json,
        SecretOwner = "schedule:" + schedule.Name,
        OnlyReads = schedule.OnlyReads,
    };

    internal static IEnumerable<ScheduleRun> CreateSkippedEntries(ImmutableArray<SkippedOccurrences> skipped, DateTimeOffset now) =>
        skipped.Select(d => new ScheduleRun
        {
            At = now,
            Outcome = ScheduleOutcome.HeldBack,
            DueAt = d.First,
            LastDueAt = d.Count > 1 ? d.Last : null,
            Count = d.Count,
            Code = d.Reason,
            Detail = d.Reason switch
            {
                ScheduleSkipReasons.QuietHours => "The run was scheduled during quiet hours.",
                ScheduleSkipReasons.Paused => "The schedule was paused.",
                ScheduleSkipReasons.AlreadyRan => "A run for this time started before the clock was set back.",
                _ => "The run could not start on time because the server or the database was unavailable.",
            },
        });

    internal static ScheduleRun CreateOverlapEntry(DateTimeOffset due, SessionId running, DateTimeOffset now) => new()
    {
        At = now,
        Outcome = ScheduleOutcome.HeldBack,
        DueAt = due,
        Code = ScheduleSkipReasons.Overlap,
        Detail = $"Run {running} was still active.",
        SessionId = running,
    };

    internal static ScheduleRun CreateRefusedEntry(DateTimeOffset due, Refusal refusal, DateTimeOffset now) => new()
    {
        At = now,
        Outcome = ScheduleOutcome.Refused,
        DueAt = due,
        Code = refusal.Code,
        Detail = refusal.Detail.Length <= MaxDetailLength ? refusal.Detail : refusal.Detail[..MaxDetailLength],
    };

    internal static AuditEntry CreateDueAuditEntry(TenantId tenant, string name, DateTimeOffset due, DateTimeOffset now) =>
        new(now, "schedule:" + name, tenant, "schedule.due", "schedule:" + name, "ok", null, null, FormatTime(due));

    internal static AuditEntry CreateRewindAuditEntry(TenantId tenant, string name, DateTimeOffset reached, DateTimeOffset now) => new(
        now, "schedule:" + name, tenant, "schedule.rewind", "schedule:" + name, "ok", null, null,
        $"The clock was set back from {FormatTime(reached)}. The schedule continues from now.");

    internal static AuditEntry CreateOutcomeAuditEntry(TenantId tenant, string name, ScheduleRun entry)
    {
        var due = FormatTime(entry.DueAt);
        var (action, detail) = entry.Outcome switch
        {
            ScheduleOutcome.Started => ("schedule.start", $"{due}: run {entry.SessionId}"),
            ScheduleOutcome.Refused => ("schedule.start", $"{due}: {entry.Detail}"),
            _ => ("schedule.hold", $"{due}: {entry.Detail}"),
        };
        return new(entry.At, "schedule:" + name, tenant, action, "schedule:" + name, entry.Code ?? "ok", null, null, detail);
    }

    /// <summary>Formats the reason for an automatic pause, including how to resume the schedule.</summary>
    internal static string FormatPauseReason(string problem, bool needsNewOwner) =>
        $"{char.ToUpperInvariant(problem[0])}{problem[1..]}. "
            + (needsNewOwner ? "The user who resumes the schedule becomes its owner." : "Then resume the schedule.");

    private static string? FormatTime(DateTimeOffset? time) => time is { } value ? WireTimeFormatter.FormatTimestamp(value) : null;
}
