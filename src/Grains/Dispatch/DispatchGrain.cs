using Cavra.Actors.Dispatch;
using Cavra.Actors.Domain.Dispatch;
using Cavra.Actors.Domain.Workers;
using Cavra.Actors.Grains.Workers;
using Cavra.Actors.Identity;
using Cavra.Actors.Policy.Workers;
using Cavra.Actors.Wire;
using Cavra.Actors.Workers;
using Microsoft.Extensions.Logging;

namespace Cavra.Actors.Grains.Dispatch;

/// <summary>
/// Matches queued sessions to workers for one tenant and environment. The grain is reentrant, so it accepts requests while a reservation
/// call to a worker is pending. It has no durable state; a worker releases an unclaimed reservation itself.
/// </summary>
[Reentrant]
[GrainType("dispatch")]
internal sealed partial class DispatchGrain(
    TimeProvider time, WorkerTimingOptions timing, ILogger<DispatchGrain> log, DispatchMetrics? metrics = null)
    : Grain,
        IDispatch
{
    private readonly PendingDispatchQueue _queue = new();
    private readonly WorkerRoster _roster = new();
    private readonly Dictionary<SessionId, PendingDispatch> _placing = [];
    private readonly WorkerOfferCache _offers = new(timing);
    private string _key = "";

    public override async Task OnActivateAsync(CancellationToken cancellationToken)
    {
        _key = this.GetPrimaryKeyString();
        _roster.ReplaceWorkers(await Directory.WatchWorkersAsync(_key));
        this.RegisterGrainTimer(
            static (self, _) => self.RunHousekeepingAsync(),
            this,
            new GrainTimerCreationOptions(HousekeepingInterval, HousekeepingInterval) { Interleave = true }
        );
    }

    public override Task OnDeactivateAsync(DeactivationReason reason, CancellationToken cancellationToken)
    {
        metrics?.RemoveSnapshot(_key);
        return Task.CompletedTask;
    }

    public async Task<DispatchReply> RequestWorkerAsync(DispatchRequest request)
    {
        var now = time.GetUtcNow();
        if (_offers.FindOffer(request.Session, now) is { } offer)
        {
            // Skip the offer if its worker has since disconnected: trying that worker would cost the session an attempt.
            var isReachable = _roster.FindWorker(offer.Worker)?.View is { Transport: not null, State: not WorkerState.Offline };
            if (isReachable && offer.Pending.Request.Assignment == request.Assignment) return HandOutOffer(offer);
            WithdrawOffer(offer);
        }

        if (_placing.TryGetValue(request.Session, out var pending))
        {
            // This is a duplicate of a request that is still being placed. The session is notified when an offer is ready.
            if (pending.Request.Assignment == request.Assignment) return CreateQueuedReply(request.Session);
            pending.IsWithdrawn = true;
        }

        if (!_queue.TryGet(request.Session, out _) && _queue.IsFull)
            return new(null, default, _queue.Count, Refusal.Create(ApiError.QueueFull, "Too many runs are waiting for an available worker. Try again later."));
        _queue.Remove(request.Session);
        var needs = new PendingDispatch(request);
        if (CanQueuedSessionBePlaced(now))
        {
            // Sessions that are already queued get the first chance at the workers they match.
            _queue.Add(needs);
            await ProcessQueueAsync();
            return _offers.FindOffer(request.Session, now) is { } queuedOffer && ReferenceEquals(queuedOffer.Pending, needs)
                ? HandOutOffer(queuedOffer)
                : CreateQueuedReply(request.Session);
        }

        var newOffer = await PlaceSessionAsync(needs);
        if (newOffer is not null) return HandOutOffer(newOffer);
        if (needs.IsWithdrawn) return CreateQueuedReply(request.Session);
        _queue.Add(needs);

        // A slot may have been freed since the last refusal. This session was not in the queue then, so that update missed it.
        if (_roster.PeekWorker(needs, time.GetUtcNow()) is not null) _ = ProcessQueueAsync();
        return CreateQueuedReply(request.Session);
    }

    public Task WithdrawRequestAsync(SessionId session)
    {
        _queue.Remove(session);
        if (_placing.TryGetValue(session, out var needs)) needs.IsWithdrawn = true;
        if (_offers.RemoveOffer(session) is { } offer) WithdrawOffer(offer);
        return Task.CompletedTask;
    }

    public async Task<DispatchExplanation> ExplainWaitAsync(DispatchRequest request)
    {
        var now = time.GetUtcNow();
        ImmutableArray<WorkerView> workers;
        try
        {
            workers = await Directory.ListWorkersAsync();
        }
        catch (Exception e)
        {
            LogWorkerListFailed(e, _key);
            workers = [.. _roster.Workers.Select(s => s.View)];
        }

        var matches = workers
            .Select(w => (Worker: w, Unmet: WorkerMatcher.FindUnmetRuleIncludingCapacity(w, request, now)))

            // Hide other tenants' workers. Also hide the in-process engine unless the session runs in process.
            .Where(f => f.Unmet?.Rule != "tenant" && (request.InProcess || !f.Worker.InProcess))
            .OrderBy(f => f.Unmet is not null).ThenBy(f => f.Worker.WorkerId.Value, StringComparer.Ordinal)
            .Select(f => new WorkerFit(f.Worker.WorkerId, f.Worker.State, f.Unmet is null, f.Unmet?.Rule, f.Unmet?.Detail));
        return new(_queue.GetPosition(request.Session), [.. matches]);
    }

    public async Task OnWorkerChangedAsync(WorkerId worker)
    {
        if (await GrainFactory.GetGrain<IAgentWorker>(worker.Value).GetWorkerViewAsync() is { } view) await OnWorkerUpdatedAsync(view);
    }

    public Task OnWorkerUpdatedAsync(WorkerView worker)
    {
        _roster.UpdateWorker(worker);
        return ProcessQueueAsync();
    }

    public Task OnWorkerLoadChangedAsync(WorkerId worker, int currentLoad)
    {
        _roster.FindWorker(worker)?.UpdateLoad(currentLoad);
        return _queue.Count > 0 ? ProcessQueueAsync() : Task.CompletedTask;
    }

    private IWorkerDirectory Directory => GrainFactory.GetGrain<IWorkerDirectory>(WorkerDirectoryGrain.Key);

    private DispatchReply CreateQueuedReply(SessionId session) => new(null, default, _queue.GetPosition(session) ?? _queue.Count + 1);

    private DispatchReply HandOutOffer(WorkerOffer offer)
    {
        offer.IsFetched = true;
        var choice = _roster.RecordChoice(offer.Pending.Request, offer.Worker, time.GetUtcNow());
        var limits = _roster.FindWorker(offer.Worker)?.View.Labels.GetValueOrDefault(WorkerSandboxRules.ContainerLimitsLabel);
        return new(offer.Worker, offer.Transport, 0, Refusal: null, offer.StopsBetweenHosts, offer.Release, offer.CanEstimate, choice, limits);
    }
}
