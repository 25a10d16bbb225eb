using Microsoft.Extensions.Logging;

namespace Cavra.Actors.Silo;

/// <summary>
/// Makes an Orleans client wait for the first silo, so that silos and API hosts can start in any order. Logs one warning and gives up after
/// a timeout.
/// </summary>
internal sealed partial class SiloConnectionRetryFilter(TimeProvider time, ILogger<SiloConnectionRetryFilter> log) : IClientConnectionRetryFilter
{
    // Limit the elapsed time instead of the number of attempts, because one attempt can take seconds if Redis is unreachable.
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
