using System.Text.Json.Nodes;
using Cavra.Actors.Application.Assurance;
using Cavra.Actors.Assurance;
using Cavra.Actors.Identity;
using Cavra.Actors.Journal;
using Microsoft.Extensions.Logging;

namespace Cavra.Actors.Grains.Assurance.Drills;

/// <summary>
/// Hosts one drill schedule: stores it, notifies its routes, and uses a durable reminder to notify them when a drill is nearly due.
/// <see cref="DrillRules"/> makes the decisions.
/// </summary>
[GrainType("drillschedule")]
internal sealed partial class DrillScheduleGrain(
    IAssuranceStore store,
    IAssuranceReader reader,
    IAssuranceConnectors connectors,
    TimeProvider time,
    ILogger<DrillScheduleGrain> log
) : Grain, IDrillSchedule, IRemindable
{
    private readonly AssuranceService _assurance = new(store, reader, connectors, time);

    private const string ReminderName = "drill-schedule";
    private static readonly TimeSpan ReminderPeriod = TimeSpan.FromHours(1);
    private static readonly DeliveryOrder ByItself = new([], 2, TimeSpan.FromSeconds(5));

    private DrillSchedule? _schedule;
    private long _version;

    private (TenantId Tenant, string Name) Key => AssuranceKey.Read(this.GetPrimaryKeyString());

    public override async Task OnActivateAsync(CancellationToken cancellationToken)
    {
        if (await _assurance.Store.Load(Key.Tenant, StoredState.DrillSchedule, Key.Name) is not { } stored) return;
        using var json = JsonDocument.Parse(stored.Json);
        (_schedule, _version) = (AssuranceJson.Read<DrillSchedule>(json.RootElement), stored.Version);
    }

    public async Task<AssuranceReply> Put(Actor actor, DrillSchedule schedule, string? traceId)
    {
        var now = _assurance.Now();
        var state = new StoredState(StoredState.DrillSchedule, schedule.ScheduleId, _version + 1, IsLive: true, AssuranceJson.Text(schedule));
        var audit = AssuranceService.Audit(actor, now, "assurance.schedule", $"drill_schedule:{schedule.ScheduleId}", traceId);
        if (await _assurance.Store.Save(state, [], audit) != AppendOutcome.Committed)
        {
            // The write may or may not have committed. Deactivate so that the next activation reloads the stored state.
            DeactivateOnIdle();
            return AssuranceService.Unavailable;
        }

        (_schedule, _version) = (schedule, state.Version);
        await Arm(notified: false, now);
        return new(AssuranceJson.Text(DrillRules.View(schedule, now)));
    }

    public async Task<AssuranceReply> Notify(NotifyDrill command)
    {
        var (configured, no) = _assurance.Eligible(command.Order);
        if (no is not null) return no;
        // A tenant with no schedule may still notify under the default name. Any other unknown name is a caller error and must not send an
        // alert.
        if (_schedule is null && Key.Name != DrillRules.DefaultSchedule) return AssuranceService.NoSchedule(Key.Name);
        var now = _assurance.Now();
        var schedule = _schedule ?? DrillRules.Unplanned(Key.Name);
        var plan = DrillRules.Plan(schedule, command, configured, now);
        var notice = new Notice(
            AssuranceNames.FromNotification,
            plan.PlanId,
            plan.GeneratedBy,
            EvidenceRows.Of(plan),
            plan.SelectedProviders,
            AssuranceEvents.Of(schedule, plan),
            ("schedule_id", schedule.ScheduleId)
        )
        {
            RecoversItsOwn = true,
        };
        var audit = AssuranceService.Audit(
            command.Request.Actor,
            now,
            "assurance.notify",
            $"drill_schedule:{schedule.ScheduleId}",
            command.Request.TraceId,
            $"{plan.PlanId} to {string.Join(", ", plan.SelectedProviders)}"
        );
        var answer = new JsonObject { ["schedule"] = AssuranceJson.Node(DrillRules.View(schedule, now)), ["plan"] = AssuranceJson.Node(plan) };
        var reply = await notice.Send(_assurance, Key.Tenant, command.Order, audit, answer);
        if (reply.Refusal is null && _schedule is not null) await Arm(notified: true, now);
        return reply;
    }

    public async Task ReceiveReminder(string reminderName, TickStatus status)
    {
        if (_schedule is null) return;
        var now = _assurance.Now();
        if (DrillRules.Status(_schedule, now) != "healthy")
        {
            var request = new AssuranceRequest(Actor.System(Key.Tenant), "schedule", null);
            var planId = AssuranceNames.Fingerprint("gordn-", this.GetPrimaryKeyString(), $"{now.UtcTicks}");
            var reply = await Notify(new(request, planId, ByItself, Force: false, ImmutableSortedDictionary<string, OwnerRoute>.Empty));
            if (reply.Refusal is null) return;
            LogNotNotified(Key.Name, reply.Refusal.Detail);
        }

        await Arm(notified: false, now);
    }

    /// <summary>
    /// Sets the single reminder to the next notification time. A late tick is harmless, and an early tick is detected by checking the
    /// clock.
    /// </summary>
    private async Task Arm(bool notified, DateTimeOffset now)
    {
        try
        {
            await this.RegisterOrUpdateReminder(ReminderName, DrillRules.NextLook(_schedule!, notified, now), ReminderPeriod);
        }
        catch (Exception e)
        {
            LogNoReminder(e, Key.Name);
        }
    }

    [LoggerMessage(2501, LogLevel.Warning, "Drill schedule {Name}: no notification was sent: {Reason}")]
    private partial void LogNotNotified(string name, string reason);

    [LoggerMessage(
        2502,
        LogLevel.Warning,
        "Drill schedule {Name}: could not set its reminder. Automatic notifications will resume the next time the schedule is saved or a notification is sent"
    )]
    private partial void LogNoReminder(Exception error, string name);
}
