namespace Cavra.Actors.Application.SampleData;

/// <summary>Numbers that look like chance and are the same for the same seed, in each process and release (SplitMix64).</summary>
internal sealed class Dice(ulong seed, ulong number)
{
    private ulong _state = Mix(seed) ^ number;

    /// <summary>A number from 0, below a bound.</summary>
    public int Next(int below) => (int)(Roll() % (ulong)below);

    /// <summary>A number from one to below another.</summary>
    public int Next(int from, int below) => from + Next(below - from);

    /// <summary>A number from 0, below 1.</summary>
    public double NextDouble() => (Roll() >> 11) * (1.0 / (1UL << 53));

    private ulong Roll() => Mix(_state = unchecked(_state + 0x9E3779B97F4A7C15));

    private static ulong Mix(ulong value)
    {
        value = unchecked((value ^ (value >> 30)) * 0xBF58476D1CE4E5B9);
        value = unchecked((value ^ (value >> 27)) * 0x94D049BB133111EB);
        return value ^ (value >> 31);
    }
}
