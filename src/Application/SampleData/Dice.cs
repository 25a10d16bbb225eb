namespace Cavra.Actors.Application.SampleData;

/// <summary>A seeded pseudorandom generator (SplitMix64). The same seed gives the same sequence in every process and release.</summary>
internal sealed class Dice(ulong seed, ulong number)
{
    private ulong _state = Mix(seed) ^ number;

    /// <summary>Returns an integer from 0 (inclusive) to <paramref name="below"/> (exclusive).</summary>
    public int Next(int below) => (int)(Roll() % (ulong)below);

    /// <summary>Returns an integer from <paramref name="from"/> (inclusive) to <paramref name="below"/> (exclusive).</summary>
    public int Next(int from, int below) => from + Next(below - from);

    /// <summary>Returns a number from 0 (inclusive) to 1 (exclusive).</summary>
    public double NextDouble() => (Roll() >> 11) * (1.0 / (1UL << 53));

    private ulong Roll() => Mix(_state = unchecked(_state + 0x9E3779B97F4A7C15));

    private static ulong Mix(ulong value)
    {
        value = unchecked((value ^ (value >> 30)) * 0xBF58476D1CE4E5B9);
        value = unchecked((value ^ (value >> 27)) * 0x94D049BB133111EB);
        return value ^ (value >> 31);
    }
}
