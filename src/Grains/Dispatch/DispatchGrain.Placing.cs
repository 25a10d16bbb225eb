using Cavra.Actors.Domain.Dispatch;
using Cavra.Actors.Sessions;
using Cavra.Actors.Workers;
using Microsoft.Extensions.Logging;

namespace Cavra.Actors.Grains.Dispatch;

/// <summary>Reserves worker slots: immediately for a new request, or later for queued sessions, oldest matching session first.</summary>
internal sealed partial class DispatchGrain
{
    /// <summary>The maximum number of reservation attempts each time a session is placed.</summary>
    private const int MaxReserveAttempts = 1_000;

    /// <summary>The maximum number of queued sessions whose slots are reserved concurrently.</summary>
    private const int MaxBatchSize = 32;

    /// <summary>After this many offers expire unfetched, the session is dropped from the queue and must request a worker again.</summary>
    private const int MaxUnfetchedOffers = 3;

    private static readonly TimeSpan HousekeepingInterval = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan DeactivationDelay = TimeSpan.FromMinutes(5);
    private static readonly TimeSpan RosterRefreshInterval = TimeSpan.FromSeconds(30);

    private readonly HashSet<string> _blockedKinds = new(StringComparer.Ordinal);
    private DateTimeOffset _nextRefreshAt;
    private bool _isProcessingQueue;
    private bool _reprocessQueue;

    /// <summary>Tries matching workers until one reserves a slot. Returns null if none can right now.</summary>
    private async ValueTask<WorkerOffer?> PlaceSessionAsync(PendingDispatch needs)
    {
        needs.IsReserving = true;
        _placing[needs.Session] = needs;
        try
        {
            for (var attempt = 0; attempt < MaxReserveAttempts && !needs.IsWithdrawn; attempt++)
            {
                var approved = attempt == 0 ? _roster.FindApprovedWorker(needs, time.GetUtcNow()) : null;
                if ((approved ?? _roster.SelectWorker(needs, time.GetUtcNow())) is not { } slot)
                    return null;
                if (await ReserveSlotAsync(slot, needs) is not { Reserved: true } reply)
                    continue;
                if (!needs.IsWithdrawn) return _offers.Add(needs, slot.Id, reply, time.GetUtcNow());
                ReleaseReservation(slot.Id, needs, reply.Reservation);
            }

            return null;
        }
        finally
        {
            needs.IsReserving = false;
            if (_placing.TryGetValue(needs.Session, out var current) && ReferenceEquals(current, needs)) _placing.Remove(needs.Session);
        }
    }

    private async ValueTask<ReserveReply?> ReserveSlotAsync(TrackedWorker slot, PendingDispatch needs)
    {
        var request = needs.Request;
        var epoch = slot.Epoch;
        slot.Load++;
        try
        {
            var reply = await GrainFactory
                .GetGrain<IAgentWorker>(slot.Id.Value)
                .ReserveSlotAsync(
                    new Reservation(request.Session, request.Tenant, request.Assignment, _key, Returns: slot.Id == request.ApprovedFor));

            // Ignore the load in this reply if a newer update from the worker arrived during the call.
            if (slot.Epoch == epoch)
            {
                slot.Load = reply.CurrentLoad;
                slot.IsRefusing = !reply.Reserved;
            }

            return reply;
        }
        catch (Exception e)
        {
            LogReserveFailed(e, slot.Id);
            slot.IsRefusing = true;
            return null;
        }
    }

    private async Task ProcessQueueAsync()
    {
        if (_isProcessingQueue)
        {
            _reprocessQueue = true;
            return;
        }

        _isProcessingQueue = true;
        try
        {
            do
            {
                _reprocessQueue = false;
                _blockedKinds.Clear();
                for (var size = MaxBatchSize; StartBatch(size) is { Count: > 0 } batch;)
                {
                    // The roster overstated the free slots, so place one session at a time for the rest of this pass.
                    if (!await FinishBatchAsync(batch)) size = 1;
                }
            }
            while (_reprocessQueue);
        }
        finally
        {
            _isProcessingQueue = false;
        }
    }

    /// <summary>
    /// Returns whether a new request must wait for its turn. Queued sessions for which no worker is available do not delay other sessions.
    /// </summary>
    private bool CanQueuedSessionBePlaced(DateTimeOffset now) =>
        _queue.Count > 0 && (_isProcessingQueue || _queue.Groups.Any(group => _roster.PeekWorker(group.Head, now) is not null));

    /// <summary>Starts placing the oldest queued session, and the sessions after it for as long as their workers have free slots.</summary>
    private List<(PendingDispatch Needs, Task<WorkerOffer?> Placing)> StartBatch(int maxSize)
    {
        List<(PendingDispatch, Task<WorkerOffer?>)> batch = [];
        while (batch.Count < maxSize && _queue.FindOldest(_blockedKinds) is { } needs)
        {
            var hasFreeSlot = _roster.PeekWorker(needs, time.GetUtcNow()) is { HasCapacity: true };
            if (hasFreeSlot || batch.Count == 0) batch.Add((needs, PlaceSessionAsync(needs).AsTask()));
            if (!hasFreeSlot || !needs.IsReserving) break;
        }

        return batch;
    }

    /// <summary>
    /// Hands out a batch's offers, oldest session first. If a session gets no slot, the newer sessions return theirs and stay queued, because
    /// one of them may have taken the slot that it needs. Returns false if that happened.
    /// </summary>
    private async Task<bool> FinishBatchAsync(List<(PendingDispatch Needs, Task<WorkerOffer?> Placing)> batch)
    {
        var isInOrder = true;
        foreach (var (needs, placing) in batch)
        {
            if (await placing is not { } offer)
            {
                if (needs.IsWithdrawn) continue;
                // No worker matches this kind of session, or all matching workers are full, so skip newer sessions of the same kind.
                if (batch.Count == 1) _blockedKinds.Add(needs.MatchKey);
                else isInOrder = false;
            }
            else if (_queue.TryGet(needs.Session, out var queued) && ReferenceEquals(queued, needs))
            {
                if (isInOrder || offer.IsFetched)
                {
                    _queue.Remove(needs.Session);
                    NotifySessionOfOffer(offer);
                    continue;
                }

                WithdrawOffer(offer);
                _roster.FindWorker(offer.Worker)?.IsRefusing = false;
            }
        }

        return isInOrder;
    }

    private async Task RunHousekeepingAsync()
    {
        var now = time.GetUtcNow();
        foreach (var offer in _offers.RemoveExpired(now))
        {
            ReleaseReservation(offer.Worker, offer.Pending, offer.Reservation);
            if (++offer.Pending.UnfetchedOffers < MaxUnfetchedOffers && !_queue.TryGet(offer.Pending.Session, out _)) _queue.Add(offer.Pending);
        }

        if (now >= _nextRefreshAt)
        {
            _nextRefreshAt = now + RosterRefreshInterval;
            await RefreshRosterAsync();
            _roster.ClearRefusals();
        }

        metrics?.SetSnapshot(_key, QueueSnapshot.Capture(_queue, _roster, now));

        // The queue and the routes exist only in memory, so an idle activation must stay alive for them.
        if (_queue.Count > 0 || !_roster.Routes.IsEmpty) DelayDeactivation(DeactivationDelay);
        if (_queue.Count > 0) await ProcessQueueAsync();
    }

    /// <summary>
    /// Reloads the worker list from the directory. This runs periodically because updates can be lost and the directory may have restarted.
    /// </summary>
    private async Task RefreshRosterAsync()
    {
        try
        {
            _roster.ReplaceWorkers(await Directory.WatchWorkersAsync(_key));
        }
        catch (Exception e)
        {
            LogWorkerListFailed(e, _key);
        }
    }

    private void NotifySessionOfOffer(WorkerOffer offer) =>
        _ = AwaitAndLogFailureAsync(GrainFactory.GetGrain<IExecutionSession>(offer.Pending.Session.Value).RequestReconcileAsync());

    private void WithdrawOffer(WorkerOffer offer)
    {
        _offers.RemoveOffer(offer.Pending.Session);
        ReleaseReservation(offer.Worker, offer.Pending, offer.Reservation);
    }

    private void ReleaseReservation(Cavra.Actors.Identity.WorkerId worker, PendingDispatch needs, long reservation) =>
        _ = AwaitAndLogFailureAsync(GrainFactory.GetGrain<IAgentWorker>(worker.Value).CancelReservationAsync(needs.Request.Assignment, reservation));

    private async Task AwaitAndLogFailureAsync(Task call)
    {
        try
        {
            await call;
        }
        catch (Exception e)
        {
            LogNotifyFailed(e, _key);
        }
    }

    [LoggerMessage(2121, LogLevel.Warning, "Could not reserve a slot on worker {WorkerId}")]
    private partial void LogReserveFailed(Exception error, Cavra.Actors.Identity.WorkerId workerId);

    [LoggerMessage(2122, LogLevel.Warning, "Dispatcher {Key}: the worker directory did not respond; using the cached worker list")]
    private partial void LogWorkerListFailed(Exception error, string key);

    [LoggerMessage(2123, LogLevel.Debug, "Dispatcher {Key}: could not send an internal notification")]
    private partial void LogNotifyFailed(Exception error, string key);
}
