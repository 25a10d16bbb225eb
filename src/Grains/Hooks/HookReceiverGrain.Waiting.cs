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
    private const int MostAtOnce = 20;

    public async Task<bool> Wake()
    {
        var now = time.GetUtcNow();
        if (await store.Work(HookId, now - HookTimes.LongestSilence, MostAtOnce) is not { } work) return false;
        var received = HookCaller.Received(work.Hook, ip: null, [], "");
        var history = await History(received, work.Waiting.Select(w => w.Alert), now);
        var (runs, ended) = (new AlertRuns(history, received.StartsPerMinute, received.LiveRuns), new List<EndedWait>());
        foreach (var run in work.Silent) await EndSilent(received, run, runs, now);
        foreach (var waiting in work.Waiting)
        {
            if (await Turn(received, waiting, runs, now) is { } line) ended.Add(new(waiting, line));
        }

        if (runs.Changed.Count + ended.Count > 0) await store.Keep(HookId, new() { Runs = runs.Changed, EndedWaits = ended }, now);
        Count(received, ended);
        return ended.Count == MostAtOnce;
    }

    public async Task<int> DropWaiting(Actor actor, string? traceId)
    {
        var dropped = 0;
        while (await store.Work(HookId, DateTimeOffset.MinValue, WaitingAlert.MaxWaiting) is { Waiting.IsEmpty: false } work)
        {
            var detail = $"{actor.Subject} removed the alert from the queue";
            var ended = work.Waiting.Select(w => new EndedWait(w, GivenUp(w, WaitEnd.Dropped, detail))).ToList();
            var (now, name) = (time.GetUtcNow(), work.Hook.Name);
            var audit = new AuditEntry(now, actor.Subject, actor.Tenant, "hook.drop", name, "ok", actor.Ip, traceId, $"{ended.Count} queued alerts");
            await store.Keep(HookId, new() { EndedWaits = ended }, now, audit);
            Count(HookCaller.Received(work.Hook, actor.Ip, [], ""), ended);
            dropped += ended.Count;
        }

        return dropped;
    }

    /// <summary>Tries to start a session for a queued alert. Returns the outcome, or null if the alert stays queued.</summary>
    private async Task<DeliveredAlert?> Turn(ReceivedAlerts received, WaitingAlert waiting, AlertRuns runs, DateTimeOffset now)
    {
        var (alert, known) = (waiting.Alert, runs.Of(waiting.Alert));
        var record = DeliveryRecord.Of(alert, known?.SessionId);
        if (known is not null) return record with { Outcome = known.IsLive ? AlertOutcome.Joined : AlertOutcome.AlreadyRan };
        if (now >= waiting.WaitsUntil) return GivenUp(waiting, WaitEnd.TooLong, "the alert expired after one day in the queue");
        if (!waiting.IsRuleCurrent)
            return GivenUp(waiting, WaitEnd.RuleChanged, $"rule {alert.Rule} was changed or removed while the alert was queued");
        if (runs.Limit is not null || _attempts.Limit(received.StartsPerMinute, now) is not null) return null;
        var started = await Start(received, alert, runs, record, now);
        return MayPass(started) ? null : started;
    }

    private async Task EndSilent(ReceivedAlerts received, HookRun run, AlertRuns runs, DateTimeOffset now)
    {
        var reason =
            $"the alert has not been resent for {HookTimes.LongestSilence.TotalHours} hours: either it was silenced or its resolution was not delivered";
        if (await Cancel(received, run.SessionId, reason)) runs.Resolve(run, now);
        // A session that is already executing cannot be cancelled here. Check it again after another silence period.
        else runs.Hear(run, now);
    }

    private static DeliveredAlert GivenUp(WaitingAlert waiting, string code, string detail) =>
        DeliveryRecord.Of(waiting.Alert, session: null) with { Outcome = AlertOutcome.Refused, Code = code, Detail = detail };
}
