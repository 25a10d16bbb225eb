using Cavra.Actors.Domain.Dispatch;
using Cavra.Actors.Sessions;
using Cavra.Actors.Workers;
using Microsoft.Extensions.Logging;

namespace Cavra.Actors.Grains.Dispatch;

/// <summary>Reserves worker slots: immediately for a new request, or later for queued sessions, oldest matching session first.</summary>
internal sealed partial class DispatchGrain
{
    /// <summary>The maximum number of reservation attempts each time a session is placed.</summary>
    private const int AskLimit = 1_000;

    /// <summary>After this many offers expire unfetched, the session is dropped from the queue and must request a worker again.</summary>
    private const int UnfetchedLimit = 3;

    private static readonly TimeSpan HousekeepingPeriod = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan KeepAlive = TimeSpan.FromMinutes(5);
    private static readonly TimeSpan RefreshPeriod = TimeSpan.FromSeconds(30);

    private readonly HashSet<string> _blocked = new(StringComparer.Ordinal);
    private DateTimeOffset _refreshAt;
    private bool _pumping;
    private bool _pumpAgain;

    /// <summary>Tries matching workers until one reserves a slot. Returns null if none can right now.</summary>
    private async ValueTask<Offer?> Place(SessionNeeds needs)
    {
        needs.Placing = true;
        _placing[needs.Session] = needs;
        try
        {
            for (var asked = 0; asked < AskLimit && !needs.Withdrawn; asked++)
            {
                var approved = asked == 0 ? _roster.Approved(needs, time.GetUtcNow()) : null;
                if ((approved ?? _roster.Choose(needs, time.GetUtcNow())) is not { } slot) return null;
                if (await Reserve(slot, needs) is not { Reserved: true } reply) continue;
                if (!needs.Withdrawn) return _offers.Add(needs, slot.Id, reply, time.GetUtcNow());
                GiveBack(slot.Id, needs, reply.Reservation);
            }

            return null;
        }
        finally
        {
            needs.Placing = false;
            if (_placing.TryGetValue(needs.Session, out var current) && ReferenceEquals(current, needs)) _placing.Remove(needs.Session);
        }
    }

    private async ValueTask<ReserveReply?> Reserve(WorkerSlot slot, SessionNeeds needs)
    {
        var request = needs.Request;
        var epoch = slot.Epoch;
        slot.Load++;
        try
        {
            var reply = await GrainFactory
                .GetGrain<IAgentWorker>(slot.Id.Value)
                .Reserve(new Reservation(request.Session, request.Tenant, request.Assignment, _key, Returns: slot.Id == request.ApprovedFor));

            // Ignore the load in this reply if a newer update from the worker arrived during the call.
            if (slot.Epoch == epoch)
            {
                slot.Load = reply.CurrentLoad;
                slot.Refusing = !reply.Reserved;
            }

            return reply;
        }
        catch (Exception e)
        {
            LogWorkerNotAsked(e, slot.Id);
            slot.Refusing = true;
            return null;
        }
    }

    private async Task Pump()
    {
        if (_pumping)
        {
            _pumpAgain = true;
            return;
        }

        _pumping = true;
        try
        {
            do
            {
                _pumpAgain = false;
                _blocked.Clear();
                while (_queue.Oldest(_blocked) is { } needs)
                {
                    if (await Place(needs) is not { } offer)
                    {
                        // No worker matches this kind of session, or all matching workers are full, so skip newer sessions of the same
                        // kind.
                        if (!needs.Withdrawn) _blocked.Add(needs.Kind);
                        continue;
                    }

                    _queue.Remove(needs.Session);
                    Nudge(offer);
                }
            }
            while (_pumpAgain);
        }
        finally
        {
            _pumping = false;
        }
    }

    private async Task Sweep()
    {
        var now = time.GetUtcNow();
        foreach (var offer in _offers.Expire(now))
        {
            GiveBack(offer.Worker, offer.Needs, offer.Reservation);
            if (++offer.Needs.Unfetched < UnfetchedLimit && !_queue.TryGet(offer.Needs.Session, out _)) _queue.Add(offer.Needs);
        }

        if (now >= _refreshAt)
        {
            _refreshAt = now + RefreshPeriod;
            await Refresh();
            _roster.ForgetRefusals();
        }

        metrics?.Put(_key, QueueSnapshot.Of(_queue, _roster, now));
        if (_queue.Count == 0) return;

        // The queue exists only in memory, so an idle activation must stay alive while sessions are waiting.
        DelayDeactivation(KeepAlive);
        await Pump();
    }

    /// <summary>
    /// Reloads the worker list from the directory. This runs periodically because updates can be lost and the directory may have restarted.
    /// </summary>
    private async Task Refresh()
    {
        try
        {
            _roster.Replace(await Directory.Watch(_key));
        }
        catch (Exception e)
        {
            LogListFailed(e, _key);
        }
    }

    private void Nudge(Offer offer) => _ = Quietly(GrainFactory.GetGrain<IExecutionSession>(offer.Needs.Session.Value).Nudge());

    private void Withdrawn(Offer offer)
    {
        _offers.Take(offer.Needs.Session);
        GiveBack(offer.Worker, offer.Needs, offer.Reservation);
    }

    private void GiveBack(Cavra.Actors.Identity.WorkerId worker, SessionNeeds needs, long reservation) =>
        _ = Quietly(GrainFactory.GetGrain<IAgentWorker>(worker.Value).GiveBack(needs.Request.Assignment, reservation));

    private async Task Quietly(Task call)
    {
        try
        {
            await call;
        }
        catch (Exception e)
        {
            LogTellFailed(e, _key);
        }
    }

    [LoggerMessage(2121, LogLevel.Warning, "Could not reserve a slot on worker {WorkerId}")]
    private partial void LogWorkerNotAsked(Exception error, Cavra.Actors.Identity.WorkerId workerId);

    [LoggerMessage(2122, LogLevel.Warning, "Dispatcher {Key}: the worker directory did not respond; using the cached worker list")]
    private partial void LogListFailed(Exception error, string key);

    [LoggerMessage(2123, LogLevel.Debug, "Dispatcher {Key}: could not notify another grain")]
    private partial void LogTellFailed(Exception error, string key);
}
