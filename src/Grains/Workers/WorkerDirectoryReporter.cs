using Cavra.Actors.Domain.Workers;
using Cavra.Actors.Workers;

namespace Cavra.Actors.Grains.Workers;

/// <summary>Creates views of the worker with increasing timestamps, and sends them to the worker directory.</summary>
internal sealed class WorkerDirectoryReporter(WorkerGrainServices services)
{
    /// <summary>Every fourth heartbeat is reported to the directory, to compensate for lost one-way messages.</summary>
    private const int HeartbeatsPerReport = 4;

    private DateTimeOffset _lastViewAt;
    private int _heartbeats;

    public WorkerView? CreateView(WorkerStatus status)
    {
        var now = services.Now;
        _lastViewAt = now > _lastViewAt ? now : _lastViewAt.AddTicks(1);
        return WorkerProjection.ToView(services.Id, status, services.Timing) is { } view ? view with { AsOf = _lastViewAt } : null;
    }

    public void Report(WorkerStatus status)
    {
        if (CreateView(status) is { } view)
            services.ObserveInBackground(services.Grains.GetGrain<IWorkerDirectory>(WorkerDirectoryGrain.Key).ReportWorkerChangeAsync(view));
    }

    public void CountHeartbeat(WorkerStatus status)
    {
        if (++_heartbeats % HeartbeatsPerReport == 0) Report(status);
    }
}
