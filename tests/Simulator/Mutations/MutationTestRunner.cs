using System.Diagnostics;
using Cavra.Actors.Simulation;

namespace Cavra.Actors.Simulator;

/// <summary>
/// Tests the simulator itself by checking that it detects each mutation, and prints the check that did. With <c>CAVRA_WRITE_DOCS=1</c>,
/// each result is immediately written to tests/Simulation.Tests/Mutations/README.md.
/// </summary>
internal sealed class MutationTestRunner(string sourceRoot, int seeds, TextWriter output)
{
    /// <summary>
    /// Tests the selected mutations and returns 0 if all were detected. The selection is split round-robin into <paramref name="parts"/>
    /// shards, and only the 1-based shard <paramref name="part"/> runs.
    /// </summary>
    public int RunMutations(string? nameFilter, int part = 1, int parts = 1)
    {
        var stopwatch = Stopwatch.StartNew();
        var all = MutationPatch.LoadAll(MutationWorkspace.GetPatchDirectory(sourceRoot));
        var chosen = all.Where(m => nameFilter is null || nameFilter.Split(',').Any(o => m.Name.Contains(o, StringComparison.Ordinal)))
            .Where((_, index) => index % parts == part - 1)
            .ToArray();
        if (chosen.Length == 0)
            return PrintError($"no mutation is called {nameFilter}; there are: {string.Join(", ", all.Select(m => m.Name))}");
        using var tree = new MutationWorkspace(sourceRoot);
        tree.SyncAndApplyMutation(null);
        if (tree.BuildSimulator() is { } buildErrors) return PrintError("the tree without any mutation does not build:\n" + buildErrors);
        var failed = 0;
        var commit = MutationWorkspace.GetCommitLabel(sourceRoot);
        var shouldWriteDocs = Environment.GetEnvironmentVariable("CAVRA_WRITE_DOCS") == "1";
        foreach (var mutation in chosen)
        {
            var (check, seed) = TestMutation(tree, mutation);
            if (seed is null)
                failed++;
            output.WriteLine(
                string.Create(
                    CultureInfo.InvariantCulture,
                    $"{stopwatch.Elapsed.TotalSeconds,6:0} s  {mutation.Name,-34} {(seed is { } s ? $"seed {s}" : "NOT FOUND"),-12} {check}"
                )
            );
            if (shouldWriteDocs)
                WriteDocs(all, t => t.SetResult(mutation.Name, check.Split(':')[0], seed, seeds, commit));
        }

        tree.SyncAndApplyMutation(null);
        output.WriteLine(
            string.Create(
                CultureInfo.InvariantCulture,
                $"\n{chosen.Length - failed} of {chosen.Length} mutations found within {seeds} seeds, {stopwatch.Elapsed.TotalSeconds:0} s"
            )
        );
        return failed == 0 ? 0 : 1;
    }

    private (string Check, int? Seed) TestMutation(MutationWorkspace tree, MutationPatch mutation)
    {
        try
        {
            tree.SyncAndApplyMutation(mutation);
            if (tree.BuildSimulator() is { } errors)
                return ("does not build: " + errors.Split('\n').First(l => l.Contains("error", StringComparison.Ordinal)), null);
            return tree.FindFirstFailure(seeds) is var (seed, check, description) ? ($"{check}: {description}", seed) : ($"nothing within {seeds} seeds", null);
        }
        catch (MutationException e)
        {
            return (e.Message, null);
        }
    }

    private int PrintError(string message)
    {
        output.WriteLine(message);
        return 2;
    }

    // Reread the file for each update, because its other sections may be edited during an hour-long run.
    private void WriteDocs(IReadOnlyList<MutationPatch> all, Action<MutationResultsTable> change)
    {
        var path = Path.Combine(sourceRoot, "tests/Simulation.Tests/Mutations/README.md");
        var table = MutationResultsTable.Parse(File.ReadAllText(path));
        change(table);
        File.WriteAllText(path, table.RenderDocument(all));
    }
}
