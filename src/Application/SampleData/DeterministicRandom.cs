namespace Cavra.Actors.Application.SampleData;

/// <summary>A seeded pseudorandom generator (SplitMix64). The same seed gives the same sequence in every process and release.</summary>
internal sealed class DeterministicRandom(ulong seed, ulong streamId)
{
    private ulong _state = MixBits(seed) ^ streamId;

    /// <summary>Returns an integer from 0 (inclusive) to <paramref name="maxValue"/> (exclusive).</summary>
    public int Next(int maxValue) => (int)(NextUInt64() % (ulong)maxValue);

    /// <summary>Returns an integer from <paramref name="minValue"/> (inclusive) to <paramref name="maxValue"/> (exclusive).</summary>
    public int Next(int minValue, int maxValue) => minValue + Next(maxValue - minValue);

    /// <summary>Returns a number from 0 (inclusive) to 1 (exclusive).</summary>
    public double NextDouble() => (NextUInt64() >> 11) * (1.0 / (1UL << 53));

    private ulong NextUInt64() => MixBits(_state = unchecked(_state + 0x9E3779B97F4A7C15));

    private static ulong MixBits(ulong value)
    {
        value = unchecked((value ^ (value >> 30)) * 0xBF58476D1CE4E5B9);
        value = unchecked((value ^ (value >> 27)) * 0x94D049BB133111EB);
        return value ^ (value >> 31);
    }
}
