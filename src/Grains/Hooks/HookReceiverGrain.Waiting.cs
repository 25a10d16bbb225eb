using Cavra.Actors.Application.Hooks;
using Cavra.Actors.Domain.Hooks;
using Cavra.Actors.Hooks;
using Cavra.Actors.Identity;
using Cavra.Actors.Queries;

namespace Cavra.Actors.Grains.Hooks;

/// <summary>
/// Background work that needs no delivery: starts queued alerts in order, and cancels sessions whose alert is no longer being sent.
/// </summary>
internal sealed partial class HookReceiverGrain
{
    /// <summary>The maximum number of queued alerts processed in one call. Incoming deliveries are blocked during the call.</summary>
    private const int MaxAlertsPerBatch = 20;

    public async Task<bool> ProcessPendingWorkAsync()
    {
        var now = time.GetUtcNow();
        var work = await store.GetPendingWorkAsync(HookId, now - HookTimeouts.AlertSilenceTimeout, MaxAlertsPerBatch);
        if (work is null) return false;
        var received = HookRequestFactory.CreateReceivedAlerts(work.Hook, ip: null, [], "");
        var history = await LoadHistoryAsync(received, work.Waiting.Select(w => w.Alert), now);
        var (sessions, ended) = (new AlertSessionTracker(history, received.StartsPerMinute, received.LiveRuns), new List<DequeuedAlert>());
        foreach (var run in work.SilentSessions) await CancelSilentAlertSessionAsync(received, run, sessions, now);
        foreach (var waiting in work.Waiting)
        {
            if (await ProcessQueuedAlertAsync(received, waiting, sessions, now) is { } outcome) ended.Add(new(waiting, outcome));
        }

        if (sessions.Changed.Count + ended.Count > 0)
            await store.SaveAlertOutcomesAsync(HookId, new() { Sessions = sessions.Changed, DequeuedAlerts = ended }, now);
        RecordWaitMetrics(received, ended);
        return ended.Count == MaxAlertsPerBatch;
    }

    public async Task<int> DropWaitingAlertsAsync(Actor actor, string? traceId)
    {
        var dropped = 0;
        while (await store.GetPendingWorkAsync(HookId, DateTimeOffset.MinValue, WaitingAlert.MaxWaitingPerHook) is { Waiting.IsEmpty: false } work)
        {
            var detail = $"{actor.Subject} removed the alert from the queue";
            var ended = work.Waiting.Select(w => new DequeuedAlert(w, CreateAbandonedRecord(w, AlertQueueErrorCodes.Dropped, detail))).ToList();
            var (now, name) = (time.GetUtcNow(), work.Hook.Name);
            var audit = new AuditEntry(now, actor.Subject, actor.Tenant, "hook.drop", name, "ok", actor.Ip, traceId, $"{ended.Count} queued alerts");
            await store.SaveAlertOutcomesAsync(HookId, new() { DequeuedAlerts = ended }, now, audit);
            RecordWaitMetrics(HookRequestFactory.CreateReceivedAlerts(work.Hook, actor.Ip, [], ""), ended);
            dropped += ended.Count;
        }

        return dropped;
    }

    /// <summary>Tries to start a session for a queued alert. Returns the outcome, or null if the alert stays queued.</summary>
    private async Task<DeliveredAlert?> ProcessQueuedAlertAsync(
        ReceivedAlerts received, WaitingAlert waiting, AlertSessionTracker sessions, DateTimeOffset now)
    {
        var (alert, existing) = (waiting.Alert, sessions.FindSession(waiting.Alert));
        var record = HookDeliveryBuilder.CreateAlertEntry(alert, existing?.SessionId);
        if (existing is not null) return record with { Outcome = existing.IsActive ? AlertOutcome.Joined : AlertOutcome.AlreadyRan };
        if (now >= waiting.WaitsUntil)
            return CreateAbandonedRecord(waiting, AlertQueueErrorCodes.Expired, "the alert expired after one day in the queue");
        if (!waiting.IsRuleCurrent)
            return CreateAbandonedRecord(
                waiting, AlertQueueErrorCodes.RuleChanged, $"rule {alert.Rule} was changed or removed while the alert was queued");
        if (sessions.BlockingReason is not null || _attempts.RecordAttemptAndCheckLimit(received.StartsPerMinute, now) is not null) return null;
        var started = await StartSessionAsync(received, alert, sessions, record, now);
        return IsTransientRefusal(started) ? null : started;
    }

    private async Task CancelSilentAlertSessionAsync(ReceivedAlerts received, AlertSession session, AlertSessionTracker sessions, DateTimeOffset now)
    {
        var reason =
            $"the alert was not updated for {HookTimeouts.AlertSilenceTimeout.TotalHours} hours; either it was silenced or its 'resolved' notification was lost";
        if (await TryCancelSessionAsync(received, session.SessionId, reason)) sessions.MarkResolved(session, now);
        // A session that is already executing cannot be cancelled here. Check it again after another silence period.
        else sessions.RecordAlertReceived(session, now);
    }

    private static DeliveredAlert CreateAbandonedRecord(WaitingAlert waiting, string code, string detail) =>
        HookDeliveryBuilder.CreateAlertEntry(waiting.Alert, session: null) with { Outcome = AlertOutcome.Refused, Code = code, Detail = detail };
}
