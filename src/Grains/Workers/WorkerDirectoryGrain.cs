using Cavra.Actors.Dispatch;
using Cavra.Actors.Domain.Journal;
using Cavra.Actors.Domain.Workers;
using Cavra.Actors.Identity;
using Cavra.Actors.Workers;
using Microsoft.Extensions.Logging;

namespace Cavra.Actors.Grains.Workers;

/// <summary>
/// Holds a view of every worker in memory, rebuilt from the store on activation, and forwards changes to watching dispatchers. The cached
/// load can be out of date, so user-facing lists query the workers directly.
/// </summary>
[Reentrant]
[GrainType("workerdirectory")]
internal sealed partial class WorkerDirectoryGrain(
    IWorkerStore store, WorkerTimingOptions timing, TimeProvider time, ILogger<WorkerDirectoryGrain> log)
    : Grain,
        IWorkerDirectory
{
    /// <summary>The grain key of the single directory.</summary>
    public const string Key = "all";

    /// <summary>How many workers are queried in parallel when listing.</summary>
    private const int ListConcurrency = 256;

    private readonly Dictionary<WorkerId, WorkerView> _workers = [];
    private readonly HashSet<string> _watchers = new(StringComparer.Ordinal);

    public override async Task OnActivateAsync(CancellationToken cancellationToken)
    {
        foreach (var record in await store.ListWorkersAsync())
        {
            if (!record.Registered) continue;
            var status = WorkerProjection.RestoreStatus(record, [], timing, time.GetUtcNow());
            _workers[record.WorkerId] = WorkerProjection.ToView(record.WorkerId, status, timing)!;
        }
    }

    public Task ReportWorkerChangeAsync(WorkerView worker)
    {
        if (WorkerProjection.IsStaleView(worker, _workers.GetValueOrDefault(worker.WorkerId))) return Task.CompletedTask;
        if (worker.Registered) _workers[worker.WorkerId] = worker;
        else _workers.Remove(worker.WorkerId);
        foreach (var key in _watchers) _ = AwaitAndLogFailureAsync(GrainFactory.GetGrain<IDispatch>(key).OnWorkerUpdatedAsync(worker));
        return Task.CompletedTask;
    }

    public Task<ImmutableArray<WorkerView>> WatchWorkersAsync(string dispatchKey)
    {
        _watchers.Add(dispatchKey);
        return Task.FromResult(_workers.Values.ToImmutableArray());
    }

    public async Task<ImmutableArray<WorkerView>> ListWorkersAsync()
    {
        var views = ImmutableArray.CreateBuilder<WorkerView>(_workers.Count);
        foreach (var chunk in _workers.Values.OrderBy(w => w.WorkerId.Value, StringComparer.Ordinal).Chunk(ListConcurrency))
        {
            foreach (var view in await Task.WhenAll(chunk.Select(GetLatestViewAsync)))
            {
                if (view.Registered) views.Add(view);
            }
        }

        return views.DrainToImmutable();
    }

    private async Task<WorkerView> GetLatestViewAsync(WorkerView cached)
    {
        try
        {
            return await GrainFactory.GetGrain<IAgentWorker>(cached.WorkerId.Value).GetWorkerViewAsync() ?? cached;
        }
        catch (Exception e)
        {
            LogWorkerQueryFailed(e, cached.WorkerId);
            return cached;
        }
    }

    private async Task AwaitAndLogFailureAsync(Task call)
    {
        try
        {
            await call;
        }
        catch (Exception e)
        {
            LogDispatcherNotifyFailed(e);
        }
    }

    [LoggerMessage(2020, LogLevel.Debug, "Could not query worker {WorkerId}; listing its last known state")]
    private partial void LogWorkerQueryFailed(Exception error, WorkerId workerId);

    [LoggerMessage(2021, LogLevel.Debug, "Could not notify a dispatcher of a worker change")]
    private partial void LogDispatcherNotifyFailed(Exception error);
}
