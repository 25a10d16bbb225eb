using System.Security.Cryptography;
using Cavra.Actors.Application.Sessions;
using Cavra.Actors.Domain.Hooks;
using Cavra.Actors.Hooks;
using Cavra.Actors.Identity;
using Cavra.Actors.Queries;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Grains.Hooks;

/// <summary>
/// Processes a webhook's deliveries one at a time so that its limits are enforced. Sessions are started before they are recorded: a sender
/// that gets no response redelivers, and the alert's idempotency key prevents a second start. Alerts that exceed the limits are queued in
/// the database.
/// </summary>
[GrainType("hookreceiver")]
internal sealed partial class HookReceiverGrain(
    IHookStore store, SessionStarter starter, IIdempotencyStore idempotency, TimeProvider time, AlertQueueMetrics? metrics = null)
        : Grain, IHookReceiver
{
    private const string Route = "hook";
    private static readonly TimeSpan RateLimitWindow = TimeSpan.FromMinutes(1);
    private readonly StartAttemptLimiter _attempts = new();

    private string HookId => this.GetPrimaryKeyString();

    public async Task<HookDelivery> ReceiveDeliveryAsync(ReceivedAlerts received)
    {
        var now = time.GetUtcNow();
        var history = await LoadHistoryAsync(received, received.Alerts, now);
        if (history.OriginalDelivery is { } original)
            return original with { Repeated = true, Body = null };
        var (sessions, queue) = (new AlertSessionTracker(history, received.StartsPerMinute, received.LiveRuns), new AlertQueue(history));
        var record = new HookDeliveryBuilder();
        foreach (var alert in received.Alerts) record.Add(await HandleAlertAsync(received, alert, sessions, queue, now));
        var delivery = record.Build(now, received.Actor.Ip) with { Body = received.Body };
        var stored = await store.SaveDeliveryAsync(HookId, delivery, received.DeliveryKey, CollectChanges(sessions, queue));
        RecordWaitMetrics(received, queue.Ended);
        return stored with { Body = null };
    }

    private Task<HookHistory> LoadHistoryAsync(ReceivedAlerts received, IEnumerable<RoutedAlert> alerts, DateTimeOffset now)
    {
        var fingerprints = alerts.Select(a => a.Fingerprint).Distinct(StringComparer.Ordinal).ToList();
        return store.GetHistoryAsync(
            new(received.Actor.Tenant, HookId, received.HookName, received.DeliveryKey, fingerprints, now - RateLimitWindow));
    }

    private async Task<DeliveredAlert> HandleAlertAsync(
        ReceivedAlerts received, RoutedAlert alert, AlertSessionTracker sessions, AlertQueue queue, DateTimeOffset now)
    {
        var existing = sessions.FindSession(alert);
        var record = HookDeliveryBuilder.CreateAlertEntry(alert, existing?.SessionId);
        if (alert.Status == AlertStatus.Resolved) return await HandleResolvedAlertAsync(received, alert, record, sessions, queue, now);
        if (existing is { IsActive: true })
        {
            sessions.RecordAlertReceived(existing, now);
            record = record with { Outcome = AlertOutcome.Joined };
            queue.Remove(alert, record);
            return record;
        }

        if (alert.Status == AlertStatus.Updated) return record with { Outcome = AlertOutcome.Noted };
        if (existing is not null) return record with { Outcome = AlertOutcome.AlreadyRan };
        if (queue.IsAlreadyResolved(alert))
            return record with { Outcome = AlertOutcome.Resolved, Detail = "the alert was already reported as resolved" };
        if (alert.Run is null) return record with { Outcome = alert.Problem ?? AlertOutcome.NoRule, Detail = alert.Detail };
        if (queue.GetExpiryTime(alert, now) is { } until)
            return record with { Outcome = AlertOutcome.HeldBack, WaitsUntil = until };
        if ((queue.BlockingReason ?? sessions.BlockingReason ?? _attempts.RecordAttemptAndCheckLimit(received.StartsPerMinute, now)) is { } limit)
            return EnqueueAlert(alert, record, limit, queue, now);
        var started = await StartSessionAsync(received, alert, sessions, record, now);
        return IsTransientRefusal(started) ? EnqueueAlert(alert, record, started.Detail!, queue, now) : started;
    }

    /// <summary>
    /// Handles a resolved alert: removes it from the queue and records the resolution, so that a firing notification that arrives late
    /// starts no session.
    /// </summary>
    private async Task<DeliveredAlert> HandleResolvedAlertAsync(
        ReceivedAlerts received, RoutedAlert alert, DeliveredAlert record, AlertSessionTracker sessions, AlertQueue queue, DateTimeOffset now)
    {
        var ended = record with { Outcome = AlertOutcome.Resolved, Detail = "the alert was resolved while queued, so no run was started" };
        if (queue.Remove(alert, ended)) record = ended;
        if (sessions.FindSession(alert) is not { } session)
        {
            queue.RecordResolution(alert);
            return record with { Outcome = AlertOutcome.Resolved };
        }

        sessions.MarkResolved(session, now);
        var isCancelled = session.IsActive && alert.OnResolved == OnResolved.Cancel
            && await TryCancelSessionAsync(received, session.SessionId, "the alert was resolved");
        return record with { Outcome = isCancelled ? AlertOutcome.Cancelled : AlertOutcome.Resolved };
    }

    private static DeliveredAlert EnqueueAlert(RoutedAlert alert, DeliveredAlert record, string reason, AlertQueue queue, DateTimeOffset now)
    {
        if (queue.IsFull)
        {
            var detail = $"{reason}, and the queue is full ({WaitingAlert.MaxWaitingPerHook} alerts)";
            return record with { Outcome = AlertOutcome.Refused, Code = AlertQueueErrorCodes.QueueFull, Detail = detail };
        }

        queue.Add(alert);
        return record with { Outcome = AlertOutcome.HeldBack, Detail = reason, WaitsUntil = now + WaitingAlert.MaxWait };
    }

    /// <summary>
    /// Returns whether the start was refused only because the cluster is unavailable or overloaded, so that a retry may succeed.
    /// </summary>
    private static bool IsTransientRefusal(DeliveredAlert alert) =>
        alert.Outcome == AlertOutcome.Refused && ApiError.IsAnyOf(alert.Code, ApiError.Unavailable, ApiError.Overloaded);

    private async Task<DeliveredAlert> StartSessionAsync(
        ReceivedAlerts received, RoutedAlert alert, AlertSessionTracker sessions, DeliveredAlert record, DateTimeOffset now)
    {
        var (run, mark) = (alert.Run!, CreateIdempotencyMark(alert));
        var result = await starter.StartSessionAsync(new(new PlanRequest
        {
            Actor = received.Actor,
            TicketId = run.TicketId,
            RunbookId = run.RunbookId,
            EnvironmentProfile = run.EnvironmentProfile ?? default,
            DerivesProfile = run.EnvironmentProfile is null,
            InputsJson = run.InputsJson,
            SecretOwner = received.Actor.Subject,
        })
        {
            Origin = new(SessionSource.Hook, received.HookName, alert.Summary)
            {
                Alert = received.System is { } system ? new(system, alert.Fingerprint) : null,
            },
            TriggerDigest = received.TriggerDigest,
            Rule = alert.Rule,
            Idempotency = mark,
            TraceId = received.TraceId,
            Traceparent = received.Traceparent,
        });
        // An earlier start for the same alert can itself cause a refusal. In that case, use the session from the earlier start.
        var session = result.View?.SessionId ?? result.ExistingSessionId
            ?? (await idempotency.FindByKeyAsync(received.Actor.Tenant, mark.Key, CancellationToken.None))?.Session;
        if (session is not { } started)
        {
            var refused = WithRefusal(record, result.Refusal!);
            if (!IsTransientRefusal(refused)) await store.ReportRefusalAsync(received, alert, refused.Code!, now);
            return refused;
        }

        sessions.Add(new(alert.Fingerprint, alert.StartsAt, started, now)
        {
            LastReportedAt = received.Repeats && alert.OnResolved == OnResolved.Cancel ? now : null,
        });
        return record with { Outcome = AlertOutcome.Started, SessionId = started };
    }

    private static DeliveredAlert WithRefusal(DeliveredAlert record, Refusal refusal) => record with
    {
        Outcome = AlertOutcome.Refused,
        Code = refusal.Code,
        Detail = refusal.FormatWithFieldErrors(),
        SessionId = refusal.Extra.TryGetValue("session_id", out var text) && long.TryParse(text, out var activeSessionId)
            ? new SessionId(activeSessionId)
            : null,
    };

    private async Task<bool> TryCancelSessionAsync(ReceivedAlerts received, SessionId session, string reason)
    {
        var command = new CancelSession(reason) { Actor = received.Actor, TraceId = received.TraceId, OnlyWhileWaiting = true };
        return (await GrainFactory.GetGrain<IExecutionSession>(session.Value).ExecuteCommandAsync(command)).Refusal is null;
    }

    private static HookChanges CollectChanges(AlertSessionTracker sessions, AlertQueue queue) => new()
    {
        Sessions = sessions.Changed,
        Waiting = queue.NewlyQueued,
        DequeuedAlerts = queue.Ended,
        Resolutions = queue.NewEnds,
    };

    private void RecordWaitMetrics(ReceivedAlerts received, IEnumerable<DequeuedAlert> ended)
    {
        foreach (var wait in ended) metrics?.RecordOutcome(received.HookName, wait.FinalEntry);
    }

    private IdempotencyMark CreateIdempotencyMark(RoutedAlert alert)
    {
        var text = $"{HookId}\n{alert.Fingerprint}\n{alert.StartsAt}";
        var hash = Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(text)));
        return new("hook-" + hash, hash, Route);
    }
}
