using Cavra.Actors.Application.Operations;
using Cavra.Actors.Application.Sources;
using Cavra.Actors.Silo.Lifetime;
using Cavra.Actors.Sources;
using Microsoft.Extensions.Logging;

namespace Cavra.Actors.Silo.Sources;

/// <summary>
/// Polls each source repository at its configured interval. Every silo runs this service and the source's grain drops duplicate polls, so
/// polling continues if any silo stops.
/// </summary>
internal sealed partial class SourcePollingService(
    IGrainFactory grains, ISourceDirectory sources, ISourceRepositoryClient repository, ServerListeningSignal listening, TimeProvider time,
    ILogger<SourcePollingService> log)
    : PeriodicService(TimeSpan.FromSeconds(1), time)
{
    // The grain skips a poll if the last one is newer than this fraction of the interval. With the full interval, it would skip every
    // second poll.
    private const double MinIntervalFraction = 0.9;

    private readonly Dictionary<string, (DateTimeOffset At, Task Poll)> _lastPolls = new(StringComparer.Ordinal);

    /// <inheritdoc/>
    public override Task RunOnceAsync(CancellationToken cancellationToken)
    {
        var now = Time.GetUtcNow();
        var allSources = sources.All;
        var removedPushIds = _lastPolls.Keys.Except(allSources.Select(s => s.PushId)).ToList();
        foreach (var source in removedPushIds) _lastPolls.Remove(source);
        // Delete the cached clones of removed sources. Each server has its own copy to clean up.
        if (removedPushIds.Count > 0 || (_lastPolls.Count == 0 && allSources.Count > 0)) repository.DeleteUnusedClones(allSources);
        foreach (var source in allSources)
        {
            var isDue = !_lastPolls.TryGetValue(source.PushId, out var last)
                || (last.Poll.IsCompleted && now - last.At >= TimeSpan.FromSeconds(source.EverySeconds));
            if (isDue) _lastPolls[source.PushId] = (now, PollSourceAsync(source));
        }

        return Task.CompletedTask;
    }

    /// <inheritdoc/>
    protected override Task WaitUntilReadyAsync(CancellationToken cancellationToken) => listening.WhenListening.WaitAsync(cancellationToken);

    /// <inheritdoc/>
    protected override void OnIterationFailed(Exception error, bool isFirstFailure) => LogSyncFailed(error, "all");

    private async Task PollSourceAsync(RunbookSource source)
    {
        try
        {
            await grains.GetGrain<ISourceFollower>(SourceGrainKey.Create(source.Tenant, source.Name))
                .SyncRepositoryAsync(TimeSpan.FromSeconds(source.EverySeconds) * MinIntervalFraction);
        }
        catch (Exception e)
        {
            // This silo or another silo is stopping.
            LogSyncFailed(e, source.Name);
        }
    }

    [LoggerMessage(2614, LogLevel.Warning, "Could not sync repository {Source}; will retry")]
    private partial void LogSyncFailed(Exception error, string source);
}
