namespace Cavra.Actors.Operations;

/// <summary>Calculates exponential backoff. Callers supply the clock and any randomness.</summary>
public static class RetryDelay
{
    /// <summary>Returns <paramref name="initial"/> after the first failure and doubles it after each further failure, up to a maximum.</summary>
    public static TimeSpan CalculateBackoff(int failures, TimeSpan initial, TimeSpan max) =>
        TimeSpan.FromTicks((long)CalculateBackoff(failures, initial.Ticks, max.Ticks, multiplier: 2));

    /// <summary>Returns the delay for any multiplier, in the unit of <paramref name="initial"/> and <paramref name="max"/>.</summary>
    public static double CalculateBackoff(int failures, double initial, double max, double multiplier)
    {
        // The factor can overflow to infinity, and zero times infinity is NaN.
        if (initial <= 0) return 0;
        return Math.Min(max, initial * Math.Pow(multiplier, failures - 1));
    }

    /// <summary>Scales a delay to between 50% and 100%, so that clients that failed together do not retry together.</summary>
    /// <param name="sample">A random number from 0 to 1.</param>
    public static TimeSpan ApplyJitter(TimeSpan delay, double sample) => delay * (0.5 + (sample / 2));
}
