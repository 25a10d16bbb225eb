using Cavra.Actors.Application.Operations;
using Cavra.Actors.Queries;

namespace Cavra.Actors.ApiHost.Endpoints.Statistics;

/// <summary>Records worker utilization once a minute. Every API server takes samples, and the database keeps one sample per minute.</summary>
internal sealed partial class WorkerCapacitySampler(ICapacityHistoryStore history, TimeProvider time, ILogger<WorkerCapacitySampler> logger)
    : PeriodicService(TimeSpan.FromMinutes(1), time)
{
    /// <inheritdoc/>
    public override Task RunOnceAsync(CancellationToken cancellationToken) => history.RecordSampleAsync(Time.GetUtcNow(), cancellationToken);

    /// <inheritdoc/>
    protected override void OnIterationFailed(Exception error, bool isFirstFailure)
    {
        if (isFirstFailure) LogSampleSaveFailed(error);
    }

    [LoggerMessage(5561, LogLevel.Warning, "Failed to save worker load samples; the capacity history will have a gap until saving succeeds")]
    private partial void LogSampleSaveFailed(Exception error);
}
