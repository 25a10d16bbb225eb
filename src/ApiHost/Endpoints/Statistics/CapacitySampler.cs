using Cavra.Actors.Application.Operations;
using Cavra.Actors.Queries;

namespace Cavra.Actors.ApiHost.Endpoints.Statistics;

/// <summary>Records worker utilization once a minute. Every API server takes samples, and the database keeps one sample per minute.</summary>
internal sealed partial class CapacitySampler(ICapacityHistory history, TimeProvider time, ILogger<CapacitySampler> log)
    : RepeatedWork(TimeSpan.FromMinutes(1), time)
{
    /// <inheritdoc/>
    public override Task Look(CancellationToken cancellationToken) => history.Sample(Time.GetUtcNow(), cancellationToken);

    /// <inheritdoc/>
    protected override void Failed(Exception error, bool isFirst)
    {
        if (isFirst) LogNotSampled(error);
    }

    [LoggerMessage(5561, LogLevel.Warning, "Failed to save worker load samples; the capacity history will have a gap until saving succeeds")]
    private partial void LogNotSampled(Exception error);
}
