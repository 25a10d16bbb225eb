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
internal sealed record StoredSampleSession(SessionId Id, string Ticket, SessionSource Source, DateTimeOffset StartedAt, SessionState State);

/// <summary>Stores the data that accompanies sample sessions: the schedule and alerts that triggered them, and break-glass requests.</summary>
internal sealed class SampleRelatedDataWriter(IScheduleStore schedules, IHookStore hooks, IBreakGlassStore emergencies)
{
    /// <summary>The ID prefix of sample break-glass requests.</summary>
    public const string BreakGlassIdPrefix = "bg-demo-";

    private static readonly TenantId Tenant = SampleUsers.Tenant;

    public async Task WriteRelatedDataAsync(IReadOnlyList<StoredSampleSession> sessions, DateTimeOffset now)
    {
        await WriteScheduleAsync([.. sessions.Where(r => r.Source == SessionSource.Schedule)], now);
        await WriteAlertsAsync(sessions.Where(r => r.Source == SessionSource.Hook));
        var night = new DateTimeOffset(now.UtcDateTime.Date, TimeSpan.Zero).AddHours(2);
        for (var n = 1; n <= 4; n++) await WriteBreakGlassRequestAsync(n, night.AddDays(-19 * n), $"DEMO-{1000 + n}");
    }

    private async Task WriteScheduleAsync(List<StoredSampleSession> sessions, DateTimeOffset now)
    {
        var history = sessions.OrderBy(r => r.StartedAt)
            .Select(r =>
                new ScheduleRun { At = r.StartedAt, DueAt = r.StartedAt, Outcome = ScheduleOutcome.Started, SessionId = r.Id, State = r.State })
                    .ToList();
        var schedule = new Schedule
        {
            Name = SampleDataGenerator.ScheduleName,
            RunbookId = "rb-check-worker",
            TicketId = "DEMO-NIGHT",
            EnvironmentProfile = EnvironmentProfile.DevFlex,
            Reason = "Nightly certificate and worker check",
            Cron = "30 2 * * *",
            Owner = SampleUsers.All[0].Subject,
            UpdatedBy = SampleUsers.All[0].Subject,
            UpdatedAt = now,
            Version = 1,
            LastRun = history.LastOrDefault(),
            Paused = new(SampleUsers.All[0].Subject, now, "Sample schedule. Resume it to start real runs."),
        };
        var stored = new StoredSchedule(Tenant, schedule, now, null, [], now.UtcTicks).WithHistoryEntries(history);
        await schedules.SaveScheduleAsync(stored, 0, [CreateAuditEntry(now, "schedule.put", "schedule:" + schedule.Name)], []);
    }

    private async Task WriteAlertsAsync(IEnumerable<StoredSampleSession> sessions)
    {
        if (!(await hooks.LoadRegistryAsync(Tenant, CancellationToken.None)).Items.TryGetValue(SampleDataGenerator.HookName, out var hook))
            return;
        foreach (var session in sessions.OrderBy(r => r.StartedAt).TakeLast(200))
        {
            var alert = new DeliveredAlert
            {
                Fingerprint = $"made-up-{session.Id}",
                Status = AlertStatus.Firing,
                Summary = "Disk usage on shop-web-3 is 93%",
                Outcome = AlertOutcome.Started,
                Rule = "disk",
                TicketId = session.Ticket,
                SessionId = session.Id,
            };
            await hooks.SaveDeliveryAsync(hook.Hook.HookId, new()
            {
                DeliveryId = 0,
                ReceivedAt = session.StartedAt,
                Ip = "192.0.2.100",
                Counts = [new(AlertOutcome.Started, 1)],
                Alerts = [alert],
                Body = "{}",
            }, alert.Fingerprint, new());
        }
    }

    private async Task WriteBreakGlassRequestAsync(int number, DateTimeOffset requestedAt, string ticket)
    {
        var item = new BreakGlassItem
        {
            BreakGlassId = BreakGlassIdPrefix + number,
            TenantId = Tenant,
            State = BreakGlassState.Reviewed,
            TicketId = ticket,
            Reason = "The online shop is down and no approver is responding",
            Hours = 1,
            RequestedBy = SampleUsers.All[2].Subject,
            RequestedAt = requestedAt,
            ConfirmedBy = SampleUsers.All[5].Subject,
            ConfirmedAt = requestedAt.AddMinutes(3),
            ExpiresAt = requestedAt.AddMinutes(63),
            ReviewDueAt = requestedAt.AddMinutes(3).AddDays(1),
            ReviewedBy = "auditor",
            ReviewedAt = requestedAt.AddHours(9),
            Notes = "The access was justified. We now keep two approvers on call.",
        };
        await emergencies.SaveItemAsync(new(item, 1), [CreateAuditEntry(requestedAt, "break_glass.confirm", "break_glass:" + item.BreakGlassId)], []);
    }

    private static AuditEntry CreateAuditEntry(DateTimeOffset timestamp, string action, string target) =>
        new(timestamp, SampleUsers.All[0].Subject, Tenant, action, target, "ok", null, SampleDataGenerator.TraceId);
}
