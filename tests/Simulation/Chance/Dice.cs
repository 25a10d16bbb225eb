namespace Cavra.Actors.Simulation;

/// <summary>Seeded source of randomness for one aspect of a simulation run. The same seed produces the same sequence.</summary>
internal sealed class Dice(int seed)
{
    private readonly Random _random = new(seed);

    /// <summary>
    /// Creates an independent random stream for one aspect of a run, so that draws from other streams do not affect it. The sequence is the
    /// same in every process.
    /// </summary>
    public static Dice Of(int seed, string concern)
    {
        var mixed = 2166136261u ^ (uint)seed;
        foreach (var unit in Encoding.UTF8.GetBytes(concern)) mixed = (mixed ^ unit) * 16777619u;
        return new((int)(mixed ^ (mixed >> 15)));
    }

    public bool Chance(double probability) => probability > 0 && _random.NextDouble() < probability;

    /// <summary>Returns a random integer. Both bounds are inclusive.</summary>
    public int Between(int least, int most) => _random.Next(least, most + 1);

    public TimeSpan Seconds(double least, double most) =>
        TimeSpan.FromMilliseconds(Math.Round((least + (_random.NextDouble() * (most - least))) * 1000));

    public T Pick<T>(params ReadOnlySpan<T> from) => from[_random.Next(from.Length)];

    public void Shuffle<T>(T[] items) => _random.Shuffle(items);

    /// <summary>Returns a log-uniform rate between 10^-3 and <paramref name="most"/>, or zero with a probability of one third.</summary>
    public double Rate(double most) => Chance(1.0 / 3) ? 0 : most * Math.Pow(10, -_random.NextDouble() * (3 + Math.Log10(most)));
}
