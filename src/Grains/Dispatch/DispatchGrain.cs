using Cavra.Actors.Dispatch;
using Cavra.Actors.Domain.Dispatch;
using Cavra.Actors.Domain.Workers;
using Cavra.Actors.Grains.Workers;
using Cavra.Actors.Identity;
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
internal sealed partial class DispatchGrain(TimeProvider time, WorkerTiming timing, ILogger<DispatchGrain> log, DispatchMetrics? metrics = null)
    : Grain,
        IDispatch
{
    private readonly SessionQueue _queue = new();
    private readonly WorkerRoster _roster = new();
    private readonly Dictionary<SessionId, SessionNeeds> _placing = [];
    private readonly PendingOffers _offers = new(timing);
    private string _key = "";

    public override async Task OnActivateAsync(CancellationToken cancellationToken)
    {
        _key = this.GetPrimaryKeyString();
        _roster.Replace(await Directory.Watch(_key));
        this.RegisterGrainTimer(
            static (self, _) => self.Sweep(),
            this,
            new GrainTimerCreationOptions(HousekeepingPeriod, HousekeepingPeriod) { Interleave = true }
        );
    }

    public override Task OnDeactivateAsync(DeactivationReason reason, CancellationToken cancellationToken)
    {
        metrics?.Remove(_key);
        return Task.CompletedTask;
    }

    public async Task<DispatchReply> Request(DispatchRequest request)
    {
        var now = time.GetUtcNow();
        if (_offers.Find(request.Session, now) is { } offer)
        {
            // Skip the offer if its worker has since disconnected: trying that worker would cost the session an attempt.
            var reachable = _roster.Find(offer.Worker)?.View is { Transport: not null, State: not WorkerState.Offline };
            if (reachable && offer.Needs.Request.Assignment == request.Assignment) return Given(offer);
            Withdrawn(offer);
        }

        if (_placing.TryGetValue(request.Session, out var running))
        {
            // This is a duplicate of a request that is still being placed. The session is notified when an offer is ready.
            if (running.Request.Assignment == request.Assignment) return Waiting(request.Session);
            running.Withdrawn = true;
        }

        if (!_queue.TryGet(request.Session, out _) && _queue.IsFull)
            return new(null, default, _queue.Count, Refusal.Of(ApiError.QueueFull, "Too many runs are queued for a worker. Try again later."));
        _queue.Remove(request.Session);
        var needs = new SessionNeeds(request);
        if (_queue.Count > 0)
        {
            // Sessions that are already queued get the first chance at the workers they match.
            _queue.Add(needs);
            await Pump();
            return _offers.Find(request.Session, now) is { } pumped && ReferenceEquals(pumped.Needs, needs)
                ? Given(pumped)
                : Waiting(request.Session);
        }

        if (await Place(needs) is { } made) return Given(made);
        if (needs.Withdrawn) return Waiting(request.Session);
        _queue.Add(needs);

        // A slot may have been freed since the last refusal. The queue was empty then, so that update placed no session.
        if (_roster.Choose(needs, time.GetUtcNow()) is not null) _ = Pump();
        return Waiting(request.Session);
    }

    public Task Withdraw(SessionId session)
    {
        _queue.Remove(session);
        if (_placing.TryGetValue(session, out var needs)) needs.Withdrawn = true;
        if (_offers.Take(session) is { } offer) Withdrawn(offer);
        return Task.CompletedTask;
    }

    public async Task<DispatchExplanation> Explain(DispatchRequest request)
    {
        var now = time.GetUtcNow();
        ImmutableArray<WorkerView> workers;
        try
        {
            workers = await Directory.List();
        }
        catch (Exception e)
        {
            LogListFailed(e, _key);
            workers = [.. _roster.Seats.Select(s => s.View)];
        }

        var fits = workers
            .Select(w => (Worker: w, Unmet: WorkerMatching.FirstUnmetOrFull(w, request, now)))

            // Hide other tenants' workers. Also hide the in-process engine unless the session runs in process.
            .Where(f => f.Unmet?.Rule != "tenant" && (request.InProcess || !f.Worker.InProcess))
            .OrderBy(f => f.Unmet is not null).ThenBy(f => f.Worker.WorkerId.Value, StringComparer.Ordinal)
            .Select(f => new WorkerFit(f.Worker.WorkerId, f.Worker.State, f.Unmet is null, f.Unmet?.Rule, f.Unmet?.Detail));
        return new(_queue.Position(request.Session), [.. fits]);
    }

    public async Task WorkerChanged(WorkerId worker)
    {
        if (await GrainFactory.GetGrain<IAgentWorker>(worker.Value).View() is { } view) await WorkerUpdated(view);
    }

    public Task WorkerUpdated(WorkerView worker)
    {
        _roster.Update(worker);
        return Pump();
    }

    public Task WorkerLoad(WorkerId worker, int currentLoad)
    {
        _roster.Find(worker)?.Heard(currentLoad);
        return _queue.Count > 0 ? Pump() : Task.CompletedTask;
    }

    private IWorkerDirectory Directory => GrainFactory.GetGrain<IWorkerDirectory>(WorkerDirectoryGrain.Key);

    private DispatchReply Waiting(SessionId session) => new(null, default, _queue.Position(session) ?? _queue.Count + 1);

    private static DispatchReply Given(Offer offer)
    {
        offer.Fetched = true;
        return new(offer.Worker, offer.Transport, 0, StopsBetweenHosts: offer.StopsBetweenHosts);
    }
}
