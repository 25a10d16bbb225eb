using Microsoft.Extensions.Logging;

namespace Cavra.Actors.Silo;

/// <summary>Silos and API hosts may be started in any order: a client waits for the first silo, says so, and not for ever.</summary>
internal sealed partial class SiloConnectionRetryFilter(TimeProvider time, ILogger<SiloConnectionRetryFilter> log) : IClientConnectionRetryFilter
{
    // By the clock: a try at a Redis that is away takes seconds of its own.
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(2);
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);
    private long? _began;

    public async Task<bool> ShouldRetryConnectionAttempt(Exception exception, CancellationToken cancellationToken)
    {
        if (_began is null)
        {
            _began = time.GetTimestamp();
            LogWaits(exception.Message, Patience.TotalSeconds);
        }

        if (time.GetElapsedTime(_began.Value) > Patience) return false;
        await Task.Delay(Pause, time, cancellationToken);
        return true;
    }

    [LoggerMessage(2505, LogLevel.Warning, "No silo found after {Seconds} s; still trying: {Problem}")]
    private partial void LogWaits(string problem, double seconds);
}
