using Cavra.Actors.Operations;

namespace Cavra.Actors.WorkerAgent.Channel;

/// <summary>
/// Computes retry delays using exponential backoff with full jitter, so that many workers do not reconnect at the same instant.
/// </summary>
internal sealed class JitteredBackoff(Random random)
{
    private static readonly TimeSpan InitialDelay = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan MaxDelay = TimeSpan.FromSeconds(15);
    private int _attempts;

    /// <summary>Returns a random delay between zero and an upper bound that doubles with each attempt.</summary>
    internal TimeSpan GetNextDelay()
    {
        var bound = RetryDelay.CalculateBackoff(++_attempts, InitialDelay, MaxDelay).TotalMilliseconds;
        return TimeSpan.FromMilliseconds(random.NextDouble() * bound);
    }

    /// <summary>Resets the delay after a successful attempt.</summary>
    internal void Reset() => _attempts = 0;
}
