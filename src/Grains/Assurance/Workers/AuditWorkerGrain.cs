using System.Text.Json.Nodes;
using Cavra.Actors.Application.Assurance;
using Cavra.Actors.Assurance;
using Cavra.Actors.Identity;
using Cavra.Actors.Journal;
using Microsoft.Extensions.Logging;

namespace Cavra.Actors.Grains.Assurance.Workers;

/// <summary>
/// A tenant's audit retry worker. Runs on request and from a durable reminder, evaluates its own health, and sends health alerts.
/// <see cref="RetryWorkerPlanner"/> makes the decisions.
/// </summary>
[GrainType("auditworker")]
internal sealed partial class AuditWorkerGrain(
    IAssuranceStore store,
    IAssuranceReader reader,
    IAssuranceNotifier connectors,
    AssuranceOptions options,
    TimeProvider time,
    ILogger<AuditWorkerGrain> log
) : Grain, IAuditWorker, IRemindable
{
    private readonly AssuranceService _assurance = new(store, reader, connectors, time);

    private const string ReminderName = "audit-worker";

    private TenantId Tenant => new(this.GetPrimaryKeyString());

    private IAuditSchedule Schedule => GrainFactory.GetGrain<IAuditSchedule>(AuditSchedule.GetKey(Tenant));

    public async Task<AssuranceReply> PlanRetriesAsync(AssuranceRequest request, RetryPolicy policy)
    {
        var now = _assurance.GetTruncatedUtcNow();
        var plan = BuildRetryPlan(await LoadDeliveriesAsync(now), request.GeneratedBy, policy, now);
        var row = EvidenceRowMapper.FromRetryPlan(plan);
        var audit = AssuranceService.CreateAuditEntry(
            request.Actor, now, "assurance.plan_retries", $"retry_plan:{plan.RetryPlanId}", request.TraceId);
        return await _assurance.SaveEvidenceAsync(audit, row)
            ?? new(AssuranceJsonSerializer.Serialize(
                new JsonObject { ["plan"] = AssuranceJsonSerializer.SerializeToNode(plan), ["metadata"] = AssuranceService.ToJsonNode(row) }));
    }

    public async Task<AssuranceReply> RunOnceAsync(RunAuditWorker command)
    {
        var now = _assurance.GetTruncatedUtcNow();
        var deliveries = await LoadDeliveriesAsync(RetryWorkerPlanner.GetWindowStart(command.IntervalMinutes, now));
        var plan = BuildRetryPlan(deliveries, command.Request.GeneratedBy, command.Policy, now);
        var lastRun = await FindLatestWorkerRunAsync();
        var run = RetryWorkerPlanner.PlanRun(command, plan, deliveries, now, lastRun);
        if (await FindStoredReplyAsync(run.RunId) is { } replay)
        {
            // A retry that has started is never selected again, so a live run that still selects one is no repetition.
            if (run.DryRun || run.SelectedRetries.IsEmpty) return replay;
            run = RetryWorkerPlanner.PlanRun(command, plan, deliveries, now, lastRun, isRenewal: true);
        }

        var results = new JsonArray();
        try
        {
            foreach (
                var result in await Task.WhenAll(
                    run.RetryPlan.RetryDecisions.Where(d => d.Action == "retry" && command.Enabled).Select(d => ExecuteRetryAsync(command, run, d))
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

        var (planRow, runRow) = (EvidenceRowMapper.FromRetryPlan(plan), EvidenceRowMapper.FromWorkerRun(run, results));
        var audit = AssuranceService.CreateAuditEntry(
            command.Request.Actor,
            now,
            "assurance.run_worker",
            $"audit_worker:{run.RunId}",
            command.Request.TraceId,
            $"{(run.DryRun ? "dry" : "live")}, {run.SelectedRetries.Length} selected"
        );
        var outcome = await _assurance.Store.AppendEvidenceAsync([runRow, planRow], audit);
        if (outcome == AppendOutcome.Unavailable) return AssuranceService.UnavailableReply;
        if (outcome == AppendOutcome.Conflict && await FindStoredReplyAsync(run.RunId) is { } concurrentReply)
            return concurrentReply;
        await UpdateScheduleAsync(command);
        return CreateWorkerRunReply(runRow.Json, planRow.Json, replayed: false);
    }

    public async Task<AssuranceReply> DeliverHealthAlertAsync(DeliverHealthAlert command)
    {
        var (eligible, refusal) = await _assurance.SelectProvidersAsync(Tenant, command.Order);
        if (refusal is not null) return refusal;
        var now = _assurance.GetTruncatedUtcNow();
        var health = RetryWorkerHealthEvaluator.Evaluate(await AuditWorkerHealthReader.LoadFactsAsync(_assurance, Tenant), command.Thresholds, now);
        var plan = HealthAlertPlanner.BuildAlertPlan(
            health, command, eligible, await AuditWorkerHealthReader.ListNotifiedProvidersAsync(_assurance.Reader, Tenant, health.HealthId), now);
        var notice = new AssuranceNotification(
            AssuranceNames.HealthAlertSource,
            plan.PlanId,
            plan.GeneratedBy,
            EvidenceRowMapper.FromHealthAlertPlan(plan),
            plan.SelectedProviders,
            AssuranceEventFactory.ForHealthAlert(health, plan, command.MaxAlerts),
            ("health_id", health.HealthId)
        );
        var audit = AssuranceService.CreateAuditEntry(
            command.Request.Actor,
            now,
            "assurance.health_alert",
            $"worker_health:{health.HealthId}",
            command.Request.TraceId,
            $"{plan.PlanId} to {string.Join(", ", plan.SelectedProviders)}"
        );
        var response =
            new JsonObject { ["health"] = AssuranceJsonSerializer.SerializeToNode(health), ["plan"] = AssuranceJsonSerializer.SerializeToNode(plan) };
        return await notice.SendAndRecordAsync(_assurance, Tenant, command.Order, audit, response);
    }

    public async Task<AssuranceReply> GetHealthAsync(HealthThresholds thresholds) =>
        new(AssuranceJsonSerializer.Serialize(RetryWorkerHealthEvaluator.Evaluate(
            await AuditWorkerHealthReader.LoadFactsAsync(_assurance, Tenant), thresholds, _assurance.GetTruncatedUtcNow())));

    public async Task<AssuranceReply> ExportAuditAsync(AssuranceRequest request, string auditId, AuditFilter filter)
    {
        var refusal = await _assurance.CheckScheduleExistsAsync(Tenant, filter.ScheduleId);
        if (refusal is not null) return refusal;
        var now = _assurance.GetTruncatedUtcNow();
        var package = await AuditPackageExporter.ExportPackageAsync(_assurance.Reader, Tenant, auditId, request.GeneratedBy, filter, now);
        var row = EvidenceRowMapper.FromAuditPackage(package);
        var audit = AssuranceService.CreateAuditEntry(
            request.Actor, now, "assurance.audit_export", $"audit_package:{package.AuditId}", request.TraceId);
        return await _assurance.SaveEvidenceAsync(audit, row)
            ?? new(AssuranceJsonSerializer.Serialize(new JsonObject
            {
                ["audit_package"] = AssuranceJsonSerializer.SerializeToNode(
                package),
                ["metadata"] = AssuranceService.ToJsonNode(row)
            }));
    }

    public Task<AssuranceReply> AcknowledgeRoutesAsync(Actor actor, ImmutableArray<Acknowledge> acknowledgements, bool bulk, string? traceId) =>
        AcknowledgementRecorder.AcknowledgeRoutesAsync(_assurance, actor, acknowledgements, bulk, traceId);

    public Task<AssuranceReply> AcknowledgeHealthAsync(Actor actor, Acknowledge acknowledgement, string? traceId) =>
        AcknowledgementRecorder.AcknowledgeHealthAlertAsync(_assurance, actor, acknowledgement, traceId);

    public Task<AssuranceReply> AcknowledgeRetryAsync(Actor actor, Acknowledge acknowledgement, string? traceId) =>
        AcknowledgementRecorder.AcknowledgeRetryPlanAsync(_assurance, GrainFactory, actor, acknowledgement, traceId);

    /// <summary>Performs the scheduled run. It is a dry run unless the installation enables live retries of accepted deliveries.</summary>
    public async Task ReceiveReminder(string reminderName, TickStatus status)
    {
        var minutes = Math.Clamp((int)status.Period.TotalMinutes, 1, RetryWorkerPlanner.MaxIntervalMinutes);
        // A reminder can lack stored settings, and settings for another interval are out of date.
        var schedule = await Schedule.GetAsync() is { } stored && stored.IntervalMinutes == minutes ? stored : CreateDefaultSchedule(minutes);
        var request = new AssuranceRequest(Actor.ForSystem(Tenant), "schedule", null);
        var reply = await RunOnceAsync(
            new(request, !options.LiveRetries, schedule.MaxRetries, schedule.Policy, minutes, Enabled: true, schedule.Cadence, schedule.Order));
        if (reply.Refusal is { } refusal)
            LogScheduledRunRefused(Tenant.Value, refusal.Detail);
    }

    private static AuditSchedule CreateDefaultSchedule(int minutes) =>
        new(minutes, MaxRetries: 25, new RetryPolicy(), $"every_{minutes}_minutes", new([], Retries: 2, TimeSpan.FromSeconds(5)));

    private async Task<JsonObject> ExecuteRetryAsync(RunAuditWorker command, WorkerRun run, RetryDecision decision)
    {
        if (run.DryRun) return RetryWorkerPlanner.CreateSkippedResult(decision, "dry_run");
        if (!run.SelectedRetries.Contains(decision)) return RetryWorkerPlanner.CreateSkippedResult(decision, "approval_pending");
        var delivery = GrainFactory.GetGrain<IAuditDelivery>(AssuranceGrainKey.Create(Tenant, decision.DeliveryId));
        var reply = await delivery.RetryDeliveryAsync(command.Request, decision.Provider, decision.RetryCount, command.Order);
        if (reply.Json is null) throw new InvalidOperationException($"Could not record the retry attempt for delivery {decision.DeliveryId}.");
        var result = JsonNode.Parse(reply.Json)!.AsObject();
        result["decision"] = AssuranceJsonSerializer.SerializeToNode(decision);
        return result;
    }

    private static RetryPlan BuildRetryPlan(
        ImmutableArray<AuditDeliveryState> deliveries, string generatedBy, RetryPolicy policy, DateTimeOffset now) =>
        AuditRetryPlanner.BuildRetryPlan(
            AssuranceNames.CreateDeterministicId("gordackretry-", [$"{now.UtcTicks}", .. deliveries.Select(d => d.DeliveryId)]),
            generatedBy,
            deliveries,
            policy,
            now
        );

    private async Task<ImmutableArray<AuditDeliveryState>> LoadDeliveriesAsync(DateTimeOffset since) =>
        AuditWorkerHealthReader.ParseDeliveryStates(
            await _assurance.Store.ListActiveOrChangedStatesAsync(Tenant, StoredAssuranceState.AuditDelivery, since));

    private async Task<WorkerRun?> FindLatestWorkerRunAsync()
    {
        var page = await _assurance.Reader.ListEvidenceAsync(
            Tenant,
            new() { Kinds = [AssuranceNames.GetMetadataKind(AssuranceNames.WorkerRun)] },
            1,
            0,
            CancellationToken.None
        );
        return page.Rows is [var run] ? EvidenceRowMapper.ReadDocument<WorkerRun>(AssuranceNames.WorkerRun, run) : null;
    }

    private async Task<AssuranceReply?> FindStoredReplyAsync(string runId)
    {
        var page = await _assurance.Reader.ListEvidenceAsync(
            Tenant,
            new() { Kinds = [AssuranceNames.GetMetadataKind(AssuranceNames.WorkerRun)], Ids = [runId] },
            1,
            0,
            CancellationToken.None
        );
        if (page.Rows is not [var run])
            return null;
        var planId = EvidenceRowMapper.ReadDocument<WorkerRun>(AssuranceNames.WorkerRun, run).RetryPlan.RetryPlanId;
        var plans = await _assurance.Reader.ListEvidenceAsync(
            Tenant,
            new() { Kinds = [AssuranceNames.GetMetadataKind(AssuranceNames.RetryPlan)], Ids = [planId] },
            1,
            0,
            CancellationToken.None
        );
        return CreateWorkerRunReply(run, plans.Rows is [var plan] ? plan : null, replayed: true);
    }

    private static AssuranceReply CreateWorkerRunReply(string runRow, string? planRow, bool replayed)
    {
        var row = JsonNode.Parse(runRow)!;
        return new(
            AssuranceJsonSerializer.Serialize(new JsonObject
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
    private async Task UpdateScheduleAsync(RunAuditWorker command)
    {
        if (command.Request.Actor.Subject == Actor.ForSystem(Tenant).Subject) return;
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
            LogReminderFailed(e, Tenant.Value);
        }
    }

    [LoggerMessage(2511, LogLevel.Error, "Audit worker run {RunId} failed")]
    private partial void LogRunFailed(Exception error, string runId);

    [LoggerMessage(2512, LogLevel.Warning, "Audit worker for tenant {TenantId}: the scheduled run was rejected: {Reason}")]
    private partial void LogScheduledRunRefused(string tenantId, string reason);

    [LoggerMessage(2513, LogLevel.Warning, "Audit worker for tenant {TenantId}: could not update its reminder")]
    private partial void LogReminderFailed(Exception error, string tenantId);
}
