using Cavra.Actors.BreakGlass;
using Cavra.Actors.Domain.BreakGlass;
using Cavra.Actors.Domain.Schedules;
using Cavra.Actors.Hooks;
using Cavra.Actors.Identity;
using Cavra.Actors.Queries;
using Cavra.Actors.Schedules;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Application.SampleData;

/// <summary>A sample session that has been stored.</summary>
internal sealed record WrittenRun(SessionId Id, string Ticket, SessionSource Source, DateTimeOffset At, SessionState State);

/// <summary>Stores the data that accompanies sample sessions: the schedule and alerts that triggered them, and break-glass requests.</summary>
internal sealed class MadeUpSurroundings(IScheduleStore schedules, IHookStore hooks, IBreakGlassStore emergencies)
{
    /// <summary>The ID prefix of sample break-glass requests.</summary>
    public const string Emergency = "bg-demo-";

    private static readonly TenantId Tenant = MadeUpPeople.Tenant;

    public async Task Write(IReadOnlyList<WrittenRun> runs, DateTimeOffset now)
    {
        await WriteSchedule([.. runs.Where(r => r.Source == SessionSource.Schedule)], now);
        await WriteAlerts(runs.Where(r => r.Source == SessionSource.Hook));
        var night = new DateTimeOffset(now.UtcDateTime.Date, TimeSpan.Zero).AddHours(2);
        for (var n = 1; n <= 4; n++) await WriteEmergency(n, night.AddDays(-19 * n), $"DEMO-{1000 + n}");
    }

    private async Task WriteSchedule(List<WrittenRun> runs, DateTimeOffset now)
    {
        var lines = runs.OrderBy(r => r.At)
            .Select(r => new ScheduleRun { At = r.At, DueAt = r.At, Outcome = ScheduleOutcome.Started, SessionId = r.Id, State = r.State }).ToList();
        var schedule = new Schedule
        {
            Name = MadeUpHistory.Schedule,
            RunbookId = "rb-check-worker",
            TicketId = "DEMO-NIGHT",
            EnvironmentProfile = EnvironmentProfile.DevFlex,
            Reason = "Nightly certificate and worker check",
            Cron = "30 2 * * *",
            Owner = MadeUpPeople.All[0].Subject,
            UpdatedBy = MadeUpPeople.All[0].Subject,
            UpdatedAt = now,
            Version = 1,
            LastRun = lines.LastOrDefault(),
            Paused = new(MadeUpPeople.All[0].Subject, now, "Sample schedule. Resume it to start real runs."),
        };
        var stored = new StoredSchedule(Tenant, schedule, now, null, [], now.UtcTicks).With(lines);
        await schedules.Save(stored, 0, [Row(now, "schedule.put", "schedule:" + schedule.Name)], []);
    }

    private async Task WriteAlerts(IEnumerable<WrittenRun> runs)
    {
        if (!(await hooks.Load(Tenant, CancellationToken.None)).Items.TryGetValue(MadeUpHistory.Hook, out var hook)) return;
        foreach (var run in runs.OrderBy(r => r.At).TakeLast(200))
        {
            var alert = new DeliveredAlert
            {
                Fingerprint = $"made-up-{run.Id}",
                Status = AlertStatus.Firing,
                Summary = "Disk usage on shop-web-3 is 93%",
                Outcome = AlertOutcome.Started,
                Rule = "disk",
                TicketId = run.Ticket,
                SessionId = run.Id,
            };
            await hooks.Keep(hook.Hook.HookId, new()
            {
                DeliveryId = 0,
                ReceivedAt = run.At,
                Ip = "192.0.2.100",
                Counts = [new(AlertOutcome.Started, 1)],
                Alerts = [alert],
                Body = "{}",
            }, alert.Fingerprint, new());
        }
    }

    private async Task WriteEmergency(int number, DateTimeOffset at, string ticket)
    {
        var item = new BreakGlassItem
        {
            BreakGlassId = Emergency + number,
            TenantId = Tenant,
            State = BreakGlassState.Reviewed,
            TicketId = ticket,
            Reason = "Overnight shop outage, and no approver is responding",
            Hours = 1,
            RequestedBy = MadeUpPeople.All[2].Subject,
            RequestedAt = at,
            ConfirmedBy = MadeUpPeople.All[5].Subject,
            ConfirmedAt = at.AddMinutes(3),
            ExpiresAt = at.AddMinutes(63),
            ReviewDueAt = at.AddMinutes(3).AddDays(1),
            ReviewedBy = "auditor",
            ReviewedAt = at.AddHours(9),
            Notes = "The access was justified. We now keep two approvers on call.",
        };
        await emergencies.Save(new(item, 1), [Row(at, "break_glass.confirm", "break_glass:" + item.BreakGlassId)], []);
    }

    private static AuditEntry Row(DateTimeOffset at, string action, string thing) =>
        new(at, MadeUpPeople.All[0].Subject, Tenant, action, thing, "ok", null, MadeUpHistory.Trace);
}
