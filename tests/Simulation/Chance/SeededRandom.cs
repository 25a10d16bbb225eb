namespace Cavra.Actors.Simulation;

/// <summary>Seeded source of randomness for one aspect of a simulation run. The same seed produces the same sequence.</summary>
internal sealed class SeededRandom(int seed)
{
    private readonly Random _random = new(seed);

    /// <summary>
    /// Creates an independent random stream for one aspect of a run, so that draws from other streams do not affect it. The sequence is the
    /// same in every process.
    /// </summary>
    public static SeededRandom ForStream(int seed, string streamName)
    {
        var hash = 2166136261u ^ (uint)seed;
        foreach (var nameByte in Encoding.UTF8.GetBytes(streamName)) hash = (hash ^ nameByte) * 16777619u;
        return new((int)(hash ^ (hash >> 15)));
    }

    public bool NextBool(double probability) => probability > 0 && _random.NextDouble() < probability;

    /// <summary>Returns a random integer. Both bounds are inclusive.</summary>
    public int NextInt(int min, int max) => _random.Next(min, max + 1);

    public TimeSpan NextSeconds(double min, double max) =>
        TimeSpan.FromMilliseconds(Math.Round((min + (_random.NextDouble() * (max - min))) * 1000));

    public T PickOne<T>(params ReadOnlySpan<T> choices) => choices[_random.Next(choices.Length)];

    public void Shuffle<T>(T[] items) => _random.Shuffle(items);

    /// <summary>Returns a log-uniform rate between 10^-3 and <paramref name="max"/>, or zero with a probability of one third.</summary>
    public double NextRate(double max) => NextBool(1.0 / 3) ? 0 : max * Math.Pow(10, -_random.NextDouble() * (3 + Math.Log10(max)));
}
