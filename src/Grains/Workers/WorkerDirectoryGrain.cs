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
internal sealed partial class WorkerDirectoryGrain(IWorkerStore store, WorkerTiming timing, TimeProvider time, ILogger<WorkerDirectoryGrain> log)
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
        foreach (var record in await store.All())
        {
            if (!record.Registered) continue;
            var status = WorkerProjection.Restore(record, [], timing, time.GetUtcNow());
            _workers[record.WorkerId] = WorkerProjection.View(record.WorkerId, status, timing)!;
        }
    }

    public Task Changed(WorkerView worker)
    {
        if (WorkerProjection.IsOvertaken(worker, _workers.GetValueOrDefault(worker.WorkerId))) return Task.CompletedTask;
        if (worker.Registered) _workers[worker.WorkerId] = worker;
        else _workers.Remove(worker.WorkerId);
        foreach (var key in _watchers) _ = Quietly(GrainFactory.GetGrain<IDispatch>(key).WorkerUpdated(worker));
        return Task.CompletedTask;
    }

    public Task<ImmutableArray<WorkerView>> Watch(string dispatchKey)
    {
        _watchers.Add(dispatchKey);
        return Task.FromResult(_workers.Values.ToImmutableArray());
    }

    public async Task<ImmutableArray<WorkerView>> List()
    {
        var views = ImmutableArray.CreateBuilder<WorkerView>(_workers.Count);
        foreach (var chunk in _workers.Values.OrderBy(w => w.WorkerId.Value, StringComparer.Ordinal).Chunk(ListConcurrency))
        {
            foreach (var view in await Task.WhenAll(chunk.Select(Fresh)))
            {
                if (view.Registered) views.Add(view);
            }
        }

        return views.DrainToImmutable();
    }

    private async Task<WorkerView> Fresh(WorkerView known)
    {
        try
        {
            return await GrainFactory.GetGrain<IAgentWorker>(known.WorkerId.Value).View() ?? known;
        }
        catch (Exception e)
        {
            LogNotAsked(e, known.WorkerId);
            return known;
        }
    }

    private async Task Quietly(Task call)
    {
        try
        {
            await call;
        }
        catch (Exception e)
        {
            LogNotTold(e);
        }
    }

    [LoggerMessage(2020, LogLevel.Debug, "Could not query worker {WorkerId}; listing its last known state")]
    private partial void LogNotAsked(Exception error, WorkerId workerId);

    [LoggerMessage(2021, LogLevel.Debug, "Could not notify a dispatcher of a worker change")]
    private partial void LogNotTold(Exception error);
}
