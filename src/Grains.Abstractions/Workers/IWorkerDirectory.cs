namespace Cavra.Actors.Workers;

/// <summary>The directory of all workers: a singleton grain with the key <c>all</c>, rebuilt from storage on activation.</summary>
[Alias("cavra.IWorkerDirectory")]
public interface IWorkerDirectory : IGrainWithStringKey
{
    /// <summary>Reports that a worker registered, changed or unregistered. The directory notifies subscribed dispatchers.</summary>
    [Alias("Changed"), OneWay]
    Task ReportWorkerChangeAsync(WorkerView worker);

    /// <summary>Returns all known workers and subscribes the calling dispatcher to changes.</summary>
    [Alias("Watch")]
    Task<ImmutableArray<WorkerView>> WatchWorkersAsync(string dispatchKey);

    [Alias("List"), AlwaysInterleave]
    Task<ImmutableArray<WorkerView>> ListWorkersAsync();
}
