using System.Diagnostics;
using Cavra.Actors.Simulation;

namespace Cavra.Actors.Simulator;

/// <summary>
/// Tests the simulator itself by checking that it detects each mutation, and prints the check that did. With <c>CAVRA_WRITE_DOCS=1</c>,
/// each result is immediately written to tests/Simulation.Tests/Mutations/README.md.
/// </summary>
internal sealed class MutationRun(string home, int seeds, TextWriter output)
{
    /// <summary>
    /// Tests the selected mutations and returns 0 if all were detected. The selection is split round-robin into <paramref name="parts"/>
    /// shards, and only the 1-based shard <paramref name="part"/> runs.
    /// </summary>
    public int Run(string? only, int part = 1, int parts = 1)
    {
        var watch = Stopwatch.StartNew();
        var all = Mutation.All(MutationTree.Mutations(home));
        var chosen = all.Where(m => only is null || only.Split(',').Any(o => m.Name.Contains(o, StringComparison.Ordinal)))
            .Where((_, at) => at % parts == part - 1)
            .ToArray();
        if (chosen.Length == 0)
            return Fail($"no mutation is called {only}; there are: {string.Join(", ", all.Select(m => m.Name))}");
        using var tree = new MutationTree(home);
        tree.Take(null);
        if (tree.Build() is { } broken) return Fail("the tree without any mutation does not build:\n" + broken);
        var failed = 0;
        var commit = MutationTree.Commit(home);
        var write = Environment.GetEnvironmentVariable("CAVRA_WRITE_DOCS") == "1";
        foreach (var mutation in chosen)
        {
            var (check, seed) = Look(tree, mutation);
            if (seed is null)
                failed++;
            output.WriteLine(
                string.Create(
                    CultureInfo.InvariantCulture,
                    $"{watch.Elapsed.TotalSeconds,6:0} s  {mutation.Name,-34} {(seed is { } s ? $"seed {s}" : "NOT FOUND"),-12} {check}"
                )
            );
            if (write)
                WriteDocs(all, t => t.Set(mutation.Name, check.Split(':')[0], seed, seeds, commit));
        }

        tree.Take(null);
        output.WriteLine(
            string.Create(
                CultureInfo.InvariantCulture,
                $"\n{chosen.Length - failed} of {chosen.Length} mutations found within {seeds} seeds, {watch.Elapsed.TotalSeconds:0} s"
            )
        );
        return failed == 0 ? 0 : 1;
    }

    private (string Check, int? Seed) Look(MutationTree tree, Mutation mutation)
    {
        try
        {
            tree.Take(mutation);
            if (tree.Build() is { } errors)
                return ("does not build: " + errors.Split('\n').First(l => l.Contains("error", StringComparison.Ordinal)), null);
            return tree.FirstFailure(seeds) is var (seed, check, what) ? ($"{check}: {what}", seed) : ($"nothing within {seeds} seeds", null);
        }
        catch (MutationException e)
        {
            return (e.Message, null);
        }
    }

    private int Fail(string why)
    {
        output.WriteLine(why);
        return 2;
    }

    // Reread the file for each update, because its other sections may be edited during an hour-long run.
    private void WriteDocs(IReadOnlyList<Mutation> all, Action<MutationTable> change)
    {
        var path = Path.Combine(home, "tests/Simulation.Tests/Mutations/README.md");
        var table = MutationTable.Read(File.ReadAllText(path));
        change(table);
        File.WriteAllText(path, table.Document(all));
    }
}
