using Cavra.Actors.Operations;

namespace Cavra.Actors.WorkerAgent.Channel;

/// <summary>
/// Computes retry delays using exponential backoff with full jitter, so that many workers do not reconnect at the same instant.
/// </summary>
internal sealed class Backoff(Random random)
{
    private static readonly TimeSpan First = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan Longest = TimeSpan.FromSeconds(15);
    private int _tries;

    /// <summary>Returns a random delay between zero and an upper bound that doubles with each attempt.</summary>
    internal TimeSpan Next()
    {
        var bound = RetryDelay.Calculate(++_tries, First, Longest).TotalMilliseconds;
        return TimeSpan.FromMilliseconds(random.NextDouble() * bound);
    }

    /// <summary>Resets the delay after a successful attempt.</summary>
    internal void Reset() => _tries = 0;
}
