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
    IHookStore store, SessionStarter starter, IIdempotencyStore marks, TimeProvider time, WaitMetrics? metrics = null) : Grain, IHookReceiver
{
    private const string Route = "hook";
    private static readonly TimeSpan Minute = TimeSpan.FromMinutes(1);
    private readonly StartAttempts _attempts = new();

    private string HookId => this.GetPrimaryKeyString();

    public async Task<HookDelivery> Receive(ReceivedAlerts received)
    {
        var now = time.GetUtcNow();
        var history = await History(received, received.Alerts, now);
        if (history.Repeated is { } first) return first with { Repeated = true, Body = null };
        var (runs, queue) = (new AlertRuns(history, received.StartsPerMinute, received.LiveRuns), new AlertQueue(history));
        var record = new DeliveryRecord();
        foreach (var alert in received.Alerts) record.Add(await Handle(received, alert, runs, queue, now));
        var delivery = record.Make(now, received.Actor.Ip) with { Body = received.Body };
        var kept = await store.Keep(HookId, delivery, received.DeliveryKey, Changes(runs, queue));
        Count(received, queue.Ended);
        return kept with { Body = null };
    }

    private Task<HookHistory> History(ReceivedAlerts received, IEnumerable<RoutedAlert> alerts, DateTimeOffset now)
    {
        var fingerprints = alerts.Select(a => a.Fingerprint).Distinct(StringComparer.Ordinal).ToList();
        return store.History(new(received.Actor.Tenant, HookId, received.HookName, received.DeliveryKey, fingerprints, now - Minute));
    }

    private async Task<DeliveredAlert> Handle(ReceivedAlerts received, RoutedAlert alert, AlertRuns runs, AlertQueue queue, DateTimeOffset now)
    {
        var known = runs.Of(alert);
        var record = DeliveryRecord.Of(alert, known?.SessionId);
        if (alert.Status == AlertStatus.Resolved) return await End(received, alert, record, runs, queue, now);
        if (known is { IsLive: true })
        {
            runs.Hear(known, now);
            record = record with { Outcome = AlertOutcome.Joined };
            queue.Remove(alert, record);
            return record;
        }

        if (alert.Status == AlertStatus.Updated) return record with { Outcome = AlertOutcome.Noted };
        if (known is not null) return record with { Outcome = AlertOutcome.AlreadyRan };
        if (queue.IsOver(alert)) return record with { Outcome = AlertOutcome.Resolved, Detail = "the alert was already reported as resolved" };
        if (alert.Run is null) return record with { Outcome = alert.Problem ?? AlertOutcome.NoRule, Detail = alert.Detail };
        if (queue.WaitsUntil(alert, now) is { } until) return record with { Outcome = AlertOutcome.HeldBack, WaitsUntil = until };
        if ((queue.Limit ?? runs.Limit ?? _attempts.Limit(received.StartsPerMinute, now)) is { } limit)
            return HoldBack(alert, record, limit, queue, now);
        var started = await Start(received, alert, runs, record, now);
        return MayPass(started) ? HoldBack(alert, record, started.Detail!, queue, now) : started;
    }

    /// <summary>
    /// Handles a resolved alert: removes it from the queue and records the resolution, so that a firing notification that arrives late
    /// starts no session.
    /// </summary>
    private async Task<DeliveredAlert> End(
        ReceivedAlerts received, RoutedAlert alert, DeliveredAlert record, AlertRuns runs, AlertQueue queue, DateTimeOffset now)
    {
        var ended = record with { Outcome = AlertOutcome.Resolved, Detail = "the alert was resolved while queued, so no run was started" };
        if (queue.Remove(alert, ended)) record = ended;
        if (runs.Of(alert) is not { } run)
        {
            queue.End(alert);
            return record with { Outcome = AlertOutcome.Resolved };
        }

        runs.Resolve(run, now);
        var isCancelled = run.IsLive && alert.OnResolved == OnResolved.Cancel && await Cancel(received, run.SessionId, "the alert was resolved");
        return record with { Outcome = isCancelled ? AlertOutcome.Cancelled : AlertOutcome.Resolved };
    }

    private static DeliveredAlert HoldBack(RoutedAlert alert, DeliveredAlert record, string reason, AlertQueue queue, DateTimeOffset now)
    {
        if (queue.IsFull)
        {
            var full = $"{reason}, and the queue is full ({WaitingAlert.MaxWaiting} alerts)";
            return record with { Outcome = AlertOutcome.Refused, Code = WaitEnd.Full, Detail = full };
        }

        queue.Add(alert);
        return record with { Outcome = AlertOutcome.HeldBack, Detail = reason, WaitsUntil = now + WaitingAlert.MaxWait };
    }

    /// <summary>
    /// Returns whether the start was refused only because the cluster is unavailable or overloaded, so that a retry may succeed.
    /// </summary>
    private static bool MayPass(DeliveredAlert alert) =>
        alert.Outcome == AlertOutcome.Refused && ApiError.IsAnyOf(alert.Code, ApiError.Unavailable, ApiError.Overloaded);

    private async Task<DeliveredAlert> Start(
        ReceivedAlerts received, RoutedAlert alert, AlertRuns runs, DeliveredAlert record, DateTimeOffset now)
    {
        var (run, mark) = (alert.Run!, MarkOf(alert));
        var start = await starter.Start(new(new PlanRequest
        {
            Actor = received.Actor,
            TicketId = run.TicketId,
            RunbookId = run.RunbookId,
            EnvironmentProfile = run.EnvironmentProfile ?? default,
            DerivesProfile = run.EnvironmentProfile is null,
            InputsJson = run.InputsJson,
        })
        {
            Origin = new(SessionSource.Hook, received.HookName, alert.Summary)
            {
                Alert = received.System is { } system ? new(system, alert.Fingerprint) : null,
            },
            Idempotency = mark,
            TraceId = received.TraceId,
            Traceparent = received.Traceparent,
        });
        // An earlier start for the same alert can itself cause a refusal. In that case, use the session from the earlier start.
        var session = start.View?.SessionId ?? start.Earlier ?? (await marks.Find(received.Actor.Tenant, mark.Key, CancellationToken.None))?.Session;
        if (session is not { } started) return Refused(record, start.Refusal!);
        runs.Add(new(alert.Fingerprint, alert.StartsAt, started, now)
        {
            HeardAt = received.Repeats && alert.OnResolved == OnResolved.Cancel ? now : null,
        });
        return record with { Outcome = AlertOutcome.Started, SessionId = started };
    }

    private static DeliveredAlert Refused(DeliveredAlert record, Refusal refusal) => record with
    {
        Outcome = AlertOutcome.Refused,
        Code = refusal.Code,
        Detail = refusal.Explained(),
        SessionId = refusal.Extra.TryGetValue("session_id", out var text) && long.TryParse(text, out var busy) ? new SessionId(busy) : null,
    };

    private async Task<bool> Cancel(ReceivedAlerts received, SessionId session, string reason)
    {
        var cancel = new CancelSession(reason) { Actor = received.Actor, TraceId = received.TraceId, OnlyWhileWaiting = true };
        return (await GrainFactory.GetGrain<IExecutionSession>(session.Value).Execute(cancel)).Refusal is null;
    }

    private static HookChanges Changes(AlertRuns runs, AlertQueue queue) => new()
    {
        Runs = runs.Changed,
        Waiting = queue.Added,
        EndedWaits = queue.Ended,
        Ends = queue.NewEnds,
    };

    private void Count(ReceivedAlerts received, IEnumerable<EndedWait> ended)
    {
        foreach (var wait in ended) metrics?.Count(received.HookName, wait.Ended);
    }

    private IdempotencyMark MarkOf(RoutedAlert alert)
    {
        var text = $"{HookId}\n{alert.Fingerprint}\n{alert.StartsAt}";
        var hash = Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(text)));
        return new("hook-" + hash, hash, Route);
    }
}
