using System.CommandLine;

namespace Cavra.Actors.Bench.Features;

/// <summary>The command-line options of the <c>features</c> scenario.</summary>
internal static class FeatureOptions
{
    internal static Option<string[]> Rows { get; } = new("--rows")
    {
        Description = "run only these rows of the features scenario, such as postgres-query/wrap, 'memory-*' or '*/cli/small'",
        AllowMultipleArgumentsPerToken = true,
    };

    internal static Option<bool> List { get; } = new("--list") { Description = "print the rows of features, and run nothing" };

    internal static Option<int> Seed { get; } = new("--seed") { Description = "seed of the inputs of features", DefaultValueFactory = _ => 1 };

    internal static Option<int> Rounds { get; } = new("--rounds")
    {
        Description = "minimum number of timed rounds for each row of features",
        DefaultValueFactory = _ => 3,
    };

    internal static Option<double> Scale { get; } = new("--scale")
    {
        Description = "multiply the sizes of features by this factor, such as 0.01 to try a row",
        DefaultValueFactory = _ => 1,
    };

    internal static Option[] All => [Rows, List, Seed, Rounds, Scale];

    internal static FeatureSettings Read(ParseResult arguments) =>
        new(arguments.GetValue(Rows) ?? [], arguments.GetValue(Seed), arguments.GetValue(Rounds), arguments.GetValue(Scale));
}

/// <param name="Patterns">The names of the rows to run. Without any, all rows run.</param>
internal sealed record FeatureSettings(string[] Patterns, int Seed, int MinRounds, double Scale)
{
    internal IEnumerable<FeatureRow> Rows => FeatureRow.All.Where(row => Patterns.Length == 0 || Patterns.Any(row.Matches));

    internal int GetSize(Feature feature, int index) => Math.Max(1, (int)(feature.Sizes[index] * Scale));

    /// <summary>Returns what is wrong with the options, or null.</summary>
    internal string? Validate()
    {
        if (MinRounds < 1)
            return $"--rounds {MinRounds}: must be at least 1";
        if (Scale is not (> 0 and <= 100))
            return $"--scale {Scale}: must be above 0, and at most 100";

        var unknown = Array.Find(Patterns, pattern => !FeatureRow.All.Any(row => row.Matches(pattern)));
        return unknown is null ? null : $"--rows {unknown}: no such row; --list prints them";
    }
}
