using System.Text.Json.Nodes;
using Cavra.Actors.Domain.Journal;
using Cavra.Actors.Identity;
using Cavra.Actors.Queries;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Schedules;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Domain.Schedules;

/// <summary>Creates a schedule's plan requests, history entries, audit entries and notifications.</summary>
public static class ScheduleLines
{
    /// <summary>
    /// The number of consecutive refused starts that triggers a notification. It is not sent again until a start has succeeded.
    /// </summary>
    public const int NotifiedRefusals = 3;

    private const int MaxDetail = 500;

    /// <summary>
    /// Creates the plan request for a scheduled session. The actor is an operator named after the schedule, and the schedule's owner cannot
    /// approve the session.
    /// </summary>
    public static PlanRequest Request(TenantId tenant, Schedule schedule) => Request(schedule, new()
    {
        Subject = "schedule:" + schedule.Name,
        Tenant = tenant,
        Roles = ["operator"],
        Owner = schedule.Owner,
        Source = SessionSource.Schedule,
    });

    /// <summary>Creates the schedule's plan request on behalf of the given actor.</summary>
    internal static PlanRequest Request(Schedule schedule, Actor actor) => new()
    {
        Actor = actor,
        TicketId = schedule.TicketId,
        RunbookId = schedule.RunbookId,
        EnvironmentProfile = schedule.EnvironmentProfile ?? default,
        DerivesProfile = schedule.EnvironmentProfile is null,
        ValidationMode = schedule.ValidationMode,
        InputsJson = schedule.Inputs.Json,
        OnlyReads = schedule.OnlyReads,
    };

    internal static IEnumerable<ScheduleRun> Held(ImmutableArray<HeldBackDates> dates, DateTimeOffset now) => dates.Select(d => new ScheduleRun
    {
        At = now,
        Outcome = ScheduleOutcome.HeldBack,
        DueAt = d.First,
        LastDueAt = d.Count > 1 ? d.Last : null,
        Count = d.Count,
        Code = d.Reason,
        Detail = d.Reason switch
        {
            ScheduleHold.QuietHours => "The run was scheduled during quiet hours.",
            ScheduleHold.Paused => "The schedule was paused.",
            _ => "The run could not start on time because the server or the database was unavailable.",
        },
    });

    internal static ScheduleRun Overlap(DateTimeOffset due, SessionId running, DateTimeOffset now) => new()
    {
        At = now,
        Outcome = ScheduleOutcome.HeldBack,
        DueAt = due,
        Code = ScheduleHold.Overlap,
        Detail = $"Run {running} was still active.",
        SessionId = running,
    };

    internal static ScheduleRun Refused(DateTimeOffset due, Refusal refusal, DateTimeOffset now) => new()
    {
        At = now,
        Outcome = ScheduleOutcome.Refused,
        DueAt = due,
        Code = refusal.Code,
        Detail = refusal.Detail.Length <= MaxDetail ? refusal.Detail : refusal.Detail[..MaxDetail],
    };

    internal static AuditEntry Due(TenantId tenant, string name, DateTimeOffset due, DateTimeOffset now) =>
        new(now, "schedule:" + name, tenant, "schedule.due", "schedule:" + name, "ok", null, null, Shown(due));

    internal static AuditEntry Audit(TenantId tenant, string name, ScheduleRun line)
    {
        var due = Shown(line.DueAt);
        var (action, detail) = line.Outcome switch
        {
            ScheduleOutcome.Started => ("schedule.start", $"{due}: run {line.SessionId}"),
            ScheduleOutcome.Refused => ("schedule.start", $"{due}: {line.Detail}"),
            _ => ("schedule.hold", $"{due}: {line.Detail}"),
        };
        return new(line.At, "schedule:" + name, tenant, action, "schedule:" + name, line.Code ?? "ok", null, null, detail);
    }

    internal static OutboxRow Notice(TenantId tenant, Schedule schedule, ScheduleRun refused) => new(
        NoticeTypes.ScheduleRefused,
        $"{NoticeTypes.ScheduleRefused}:{tenant.Value}:{schedule.Name}:{refused.At.ToUnixTimeMilliseconds()}",
        new JsonObject
        {
            ["event"] = NoticeTypes.ScheduleRefused,
            ["tenant_id"] = tenant.Value,
            ["schedule"] = schedule.Name,
            ["runbook_id"] = schedule.RunbookId,
            ["refused_in_a_row"] = schedule.RefusedInARow,
            ["reason"] = refused.Code,
            ["at"] = Shown(refused.At),
            ["link"] = $"/schedules?name={schedule.Name}",
        }.ToJsonString());

    /// <summary>Formats the reason for an automatic pause, including how to resume the schedule.</summary>
    internal static string PauseReason(string objection) =>
        $"{char.ToUpperInvariant(objection[0])}{objection[1..]}. The user who resumes the schedule becomes its owner.";

    internal static OutboxRow PausedNotice(TenantId tenant, Schedule schedule, string objection) => new(
        NoticeTypes.SchedulePaused,
        $"{NoticeTypes.SchedulePaused}:{tenant.Value}:{schedule.Name}:{schedule.Paused!.At.ToUnixTimeMilliseconds()}",
        new JsonObject
        {
            ["event"] = NoticeTypes.SchedulePaused,
            ["tenant_id"] = tenant.Value,
            ["schedule"] = schedule.Name,
            ["runbook_id"] = schedule.RunbookId,
            ["owner"] = schedule.Owner,
            ["reason"] = objection,
            ["at"] = Shown(schedule.Paused.At),
            ["link"] = $"/schedules?name={schedule.Name}",
        }.ToJsonString());

    private static string? Shown(DateTimeOffset? at) => at is { } known ? WireTime.Text(known) : null;
}
