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
internal sealed partial class SourceClock(
    IGrainFactory grains, ISourceDirectory sources, ISourceRepository repository, HostListening listening, TimeProvider time,
    ILogger<SourceClock> log)
    : RepeatedWork(TimeSpan.FromSeconds(1), time)
{
    // The grain skips a poll if the last one is newer than this fraction of the interval. With the full interval, it would skip every
    // second poll.
    private const double Share = 0.9;

    private readonly Dictionary<string, (DateTimeOffset At, Task Look)> _last = new(StringComparer.Ordinal);

    /// <inheritdoc/>
    public override Task Look(CancellationToken cancellationToken)
    {
        var now = Time.GetUtcNow();
        var all = sources.All;
        var gone = _last.Keys.Except(all.Select(s => s.PushId)).ToList();
        foreach (var source in gone) _last.Remove(source);
        // Delete the cached clones of removed sources. Each server has its own copy to clean up.
        if (gone.Count > 0 || (_last.Count == 0 && all.Count > 0)) repository.Keep(all);
        foreach (var source in all)
        {
            var isDue = !_last.TryGetValue(source.PushId, out var last)
                || (last.Look.IsCompleted && now - last.At >= TimeSpan.FromSeconds(source.EverySeconds));
            if (isDue) _last[source.PushId] = (now, LookAt(source));
        }

        return Task.CompletedTask;
    }

    /// <inheritdoc/>
    protected override Task Begin(CancellationToken cancellationToken) => listening.Since.WaitAsync(cancellationToken);

    /// <inheritdoc/>
    protected override void Failed(Exception error, bool isFirst) => LogFailed(error, "all");

    private async Task LookAt(RunbookSource source)
    {
        try
        {
            await grains.GetGrain<ISourceFollower>(SourceKey.Of(source.Tenant, source.Name)).Look(TimeSpan.FromSeconds(source.EverySeconds) * Share);
        }
        catch (Exception e)
        {
            // This silo or another silo is stopping.
            LogFailed(e, source.Name);
        }
    }

    [LoggerMessage(2614, LogLevel.Warning, "Could not sync repository {Source}; will retry")]
    private partial void LogFailed(Exception error, string source);
}
