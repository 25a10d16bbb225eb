using Microsoft.Extensions.Logging;

namespace Cavra.Actors.Silo;

/// <summary>
/// Makes an Orleans client wait for the first silo, so that silos and API hosts can start in any order. Logs one warning and gives up after
/// a timeout.
/// </summary>
internal sealed partial class SiloConnectionRetryFilter(TimeProvider time, ILogger<SiloConnectionRetryFilter> log) : IClientConnectionRetryFilter
{
    // Limit the elapsed time instead of the number of attempts, because one attempt can take seconds if Redis is unreachable.
    private static readonly TimeSpan ConnectTimeout = TimeSpan.FromMinutes(2);
    private static readonly TimeSpan RetryInterval = TimeSpan.FromSeconds(1);
    private long? _firstFailureTimestamp;

    public async Task<bool> ShouldRetryConnectionAttempt(Exception exception, CancellationToken cancellationToken)
    {
        if (_firstFailureTimestamp is null)
        {
            _firstFailureTimestamp = time.GetTimestamp();
            LogWaitingForSilo(exception.Message, ConnectTimeout.TotalSeconds);
        }

        if (time.GetElapsedTime(_firstFailureTimestamp.Value) > ConnectTimeout) return false;
        await Task.Delay(RetryInterval, time, cancellationToken);
        return true;
    }

    [LoggerMessage(2505, LogLevel.Warning, "No silo found yet; retrying for up to {Seconds} s: {Problem}")]
    private partial void LogWaitingForSilo(string problem, double seconds);
}
