using System.Text.Json.Nodes;
using Cavra.Actors.Application.Assurance;
using Cavra.Actors.Assurance;
using Cavra.Actors.Identity;
using Cavra.Actors.Journal;
using Microsoft.Extensions.Logging;

namespace Cavra.Actors.Grains.Assurance.Workers;

/// <summary>
/// A tenant's audit retry worker. Runs on request and from a durable reminder, evaluates its own health, and sends health alerts.
/// <see cref="WorkerRules"/> makes the decisions.
/// </summary>
[GrainType("auditworker")]
internal sealed partial class AuditWorkerGrain(
    IAssuranceStore store,
    IAssuranceReader reader,
    IAssuranceConnectors connectors,
    AssuranceOptions options,
    TimeProvider time,
    ILogger<AuditWorkerGrain> log
) : Grain, IAuditWorker, IRemindable
{
    private readonly AssuranceService _assurance = new(store, reader, connectors, time);

    private const string ReminderName = "audit-worker";

    private TenantId Tenant => new(this.GetPrimaryKeyString());

    private IAuditSchedule Schedule => GrainFactory.GetGrain<IAuditSchedule>(AuditSchedule.GetKey(Tenant));

    public async Task<AssuranceReply> PlanRetries(AssuranceRequest request, RetryPolicy policy)
    {
        var now = _assurance.Now();
        var plan = Plan(await Deliveries(now), request.GeneratedBy, policy, now);
        var row = EvidenceRows.Of(plan);
        var audit = AssuranceService.Audit(request.Actor, now, "assurance.plan_retries", $"retry_plan:{plan.RetryPlanId}", request.TraceId);
        return await _assurance.Keep(audit, row)
            ?? new(AssuranceJson.Text(new JsonObject { ["plan"] = AssuranceJson.Node(plan), ["metadata"] = AssuranceService.Row(row) }));
    }

    public async Task<AssuranceReply> Run(RunAuditWorker command)
    {
        var now = _assurance.Now();
        var deliveries = await Deliveries(WorkerRules.WindowStart(command.IntervalMinutes, now));
        var plan = Plan(deliveries, command.Request.GeneratedBy, command.Policy, now);
        var run = WorkerRules.Decide(command, plan, deliveries, now, await Newest());
        if (await Stored(run.RunId) is { } first) return first;
        var results = new JsonArray();
        try
        {
            foreach (
                var result in await Task.WhenAll(
                    run.RetryPlan.RetryDecisions.Where(d => d.Action == "retry" && command.Enabled).Select(d => Carry(command, run, d))
                )
            )
                results.Add((JsonNode)result);
        }
        catch (Exception e)
        {
            // Store the run as failed so that it shows in the health report. Deliveries that were already sent have their own evidence.
            LogRunFailed(e, run.RunId);
            run = run with { Status = "failed" };
        }

        var (planRow, runRow) = (EvidenceRows.Of(plan), EvidenceRows.Of(run, results));
        var audit = AssuranceService.Audit(
            command.Request.Actor,
            now,
            "assurance.run_worker",
            $"audit_worker:{run.RunId}",
            command.Request.TraceId,
            $"{(run.DryRun ? "dry" : "live")}, {run.SelectedRetries.Length} selected"
        );
        var outcome = await _assurance.Store.Add([runRow, planRow], audit);
        if (outcome == AppendOutcome.Unavailable) return AssuranceService.Unavailable;
        if (outcome == AppendOutcome.Conflict && await Stored(run.RunId) is { } other) return other;
        await Arm(command);
        return Answer(runRow.Json, planRow.Json, replayed: false);
    }

    public async Task<AssuranceReply> DeliverHealthAlert(DeliverHealthAlert command)
    {
        var (eligible, no) = _assurance.Eligible(command.Order);
        if (no is not null) return no;
        var now = _assurance.Now();
        var health = WorkerHealthRules.Judge(await HealthFacts.Of(_assurance, Tenant), command.Thresholds, now);
        var plan = HealthAlertRules.Plan(health, command, eligible, await HealthFacts.Told(_assurance.Reader, Tenant, health.HealthId), now);
        var notice = new Notice(
            AssuranceNames.FromHealthAlert,
            plan.PlanId,
            plan.GeneratedBy,
            EvidenceRows.Of(plan),
            plan.SelectedProviders,
            AssuranceEvents.Of(health, plan, command.MaxAlerts),
            ("health_id", health.HealthId)
        );
        var audit = AssuranceService.Audit(
            command.Request.Actor,
            now,
            "assurance.health_alert",
            $"worker_health:{health.HealthId}",
            command.Request.TraceId,
            $"{plan.PlanId} to {string.Join(", ", plan.SelectedProviders)}"
        );
        var answer = new JsonObject { ["health"] = AssuranceJson.Node(health), ["plan"] = AssuranceJson.Node(plan) };
        return await notice.Send(_assurance, Tenant, command.Order, audit, answer);
    }

    public async Task<AssuranceReply> Health(HealthThresholds thresholds) =>
        new(AssuranceJson.Text(WorkerHealthRules.Judge(await HealthFacts.Of(_assurance, Tenant), thresholds, _assurance.Now())));

    public async Task<AssuranceReply> ExportAudit(AssuranceRequest request, string auditId, AuditFilter filter)
    {
        if (await _assurance.WithoutSchedule(Tenant, filter.ScheduleId) is { } unknown) return unknown;
        var now = _assurance.Now();
        var package = await AuditExport.Package(_assurance.Reader, Tenant, auditId, request.GeneratedBy, filter, now);
        var row = EvidenceRows.Of(package);
        var audit = AssuranceService.Audit(request.Actor, now, "assurance.audit_export", $"audit_package:{package.AuditId}", request.TraceId);
        return await _assurance.Keep(audit, row)
            ?? new(AssuranceJson.Text(new JsonObject { ["audit_package"] = AssuranceJson.Node(package), ["metadata"] = AssuranceService.Row(row) }));
    }

    public Task<AssuranceReply> AcknowledgeRoutes(Actor actor, ImmutableArray<Acknowledge> acknowledgements, bool bulk, string? traceId) =>
        Acknowledgements.Routes(_assurance, actor, acknowledgements, bulk, traceId);

    public Task<AssuranceReply> AcknowledgeHealth(Actor actor, Acknowledge acknowledgement, string? traceId) =>
        Acknowledgements.Health(_assurance, actor, acknowledgement, traceId);

    public Task<AssuranceReply> AcknowledgeRetry(Actor actor, Acknowledge acknowledgement, string? traceId) =>
        Acknowledgements.Retry(_assurance, GrainFactory, actor, acknowledgement, traceId);

    /// <summary>Performs the scheduled run. It is a dry run unless the installation enables live retries of accepted deliveries.</summary>
    public async Task ReceiveReminder(string reminderName, TickStatus status)
    {
        var minutes = Math.Clamp((int)status.Period.TotalMinutes, 1, WorkerRules.MostMinutes);
        // Older servers set the reminder without storing settings, so stored settings for another interval are out of date.
        var schedule = await Schedule.GetAsync() is { } stored && stored.IntervalMinutes == minutes ? stored : CreateDefaultSchedule(minutes);
        var request = new AssuranceRequest(Actor.System(Tenant), "schedule", null);
        var reply = await Run(
            new(request, !options.LiveRetries, schedule.MaxRetries, schedule.Policy, minutes, Enabled: true, schedule.Cadence, schedule.Order));
        if (reply.Refusal is { } refusal)
            LogTickRefused(Tenant.Value, refusal.Detail);
    }

    private static AuditSchedule CreateDefaultSchedule(int minutes) =>
        new(minutes, MaxRetries: 25, new RetryPolicy(), $"every_{minutes}_minutes", new([], Retries: 2, TimeSpan.FromSeconds(5)));

    private async Task<JsonObject> Carry(RunAuditWorker command, WorkerRun run, RetryDecision decision)
    {
        if (run.DryRun) return WorkerRules.Skipped(decision, "dry_run");
        if (!run.SelectedRetries.Contains(decision)) return WorkerRules.Skipped(decision, "approval_pending");
        var delivery = GrainFactory.GetGrain<IAuditDelivery>(AssuranceKey.Of(Tenant, decision.DeliveryId));
        var reply = await delivery.Retry(command.Request, decision.Provider, decision.RetryCount, command.Order);
        if (reply.Json is null) throw new InvalidOperationException($"Could not save the retry of {decision.DeliveryId}.");
        var result = JsonNode.Parse(reply.Json)!.AsObject();
        result["decision"] = AssuranceJson.Node(decision);
        return result;
    }

    private static RetryPlan Plan(ImmutableArray<AuditDeliveryState> deliveries, string generatedBy, RetryPolicy policy, DateTimeOffset now) =>
        RetryRules.Plan(
            AssuranceNames.Fingerprint("gordackretry-", [$"{now.UtcTicks}", .. deliveries.Select(d => d.DeliveryId)]),
            generatedBy,
            deliveries,
            policy,
            now
        );

    private async Task<ImmutableArray<AuditDeliveryState>> Deliveries(DateTimeOffset since) =>
        HealthFacts.States(await _assurance.Store.Live(Tenant, StoredState.AuditDelivery, since));

    private async Task<WorkerRun?> Newest()
    {
        var page = await _assurance.Reader.List(
            Tenant,
            new() { Kinds = [AssuranceNames.Metadata(AssuranceNames.WorkerRun)] },
            1,
            0,
            CancellationToken.None
        );
        return page.Rows is [var run] ? EvidenceRows.Document<WorkerRun>(AssuranceNames.WorkerRun, run) : null;
    }

    private async Task<AssuranceReply?> Stored(string runId)
    {
        var page = await _assurance.Reader.List(
            Tenant,
            new() { Kinds = [AssuranceNames.Metadata(AssuranceNames.WorkerRun)], Ids = [runId] },
            1,
            0,
            CancellationToken.None
        );
        if (page.Rows is not [var run])
            return null;
        var planId = EvidenceRows.Document<WorkerRun>(AssuranceNames.WorkerRun, run).RetryPlan.RetryPlanId;
        var plans = await _assurance.Reader.List(
            Tenant,
            new() { Kinds = [AssuranceNames.Metadata(AssuranceNames.RetryPlan)], Ids = [planId] },
            1,
            0,
            CancellationToken.None
        );
        return Answer(run, plans.Rows is [var plan] ? plan : null, replayed: true);
    }

    private static AssuranceReply Answer(string runRow, string? planRow, bool replayed)
    {
        var row = JsonNode.Parse(runRow)!;
        return new(
            AssuranceJson.Text(new JsonObject
            {
                ["run"] = row["acknowledgement_audit_delivery_worker_run"]!.DeepClone(),
                ["metadata"] = row,
                ["retry_metadata"] = planRow is null ? null : JsonNode.Parse(planRow),
                ["retry_results"] = row["retry_results"]!.DeepClone(),
            }),
            Replayed: replayed);
    }

    /// <summary>
    /// Updates the schedule to the settings of the latest manual run. The next tick is one interval away, so it falls in the next window.
    /// Late or missed ticks show in the health report.
    /// </summary>
    private async Task Arm(RunAuditWorker command)
    {
        if (command.Request.Actor.Subject == Actor.System(Tenant).Subject) return;
        try
        {
            var interval = TimeSpan.FromMinutes(command.IntervalMinutes);
            if (command.Enabled)
            {
                await Schedule.SetAsync(new(command.IntervalMinutes, command.MaxRetries, command.Policy, command.Cadence, command.Order));
                await this.RegisterOrUpdateReminder(ReminderName, interval, interval);
                return;
            }

            if (await this.GetReminder(ReminderName) is { } reminder) await this.UnregisterReminder(reminder);
            await Schedule.ClearAsync();
        }
        catch (Exception e)
        {
            LogNoReminder(e, Tenant.Value);
        }
    }

    [LoggerMessage(2511, LogLevel.Error, "Audit worker run {RunId} failed")]
    private partial void LogRunFailed(Exception error, string runId);

    [LoggerMessage(2512, LogLevel.Warning, "Audit worker for tenant {TenantId}: the scheduled run was rejected: {Reason}")]
    private partial void LogTickRefused(string tenantId, string reason);

    [LoggerMessage(2513, LogLevel.Warning, "Audit worker for tenant {TenantId}: could not update its reminder")]
    private partial void LogNoReminder(Exception error, string tenantId);
}
