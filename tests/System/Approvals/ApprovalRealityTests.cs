namespace Cavra.Actors.SystemTests.Approvals;

/// <summary>
/// Checks on generated jobs in prod that a preview is what happens, that "can be undone" restores the state, and that a failure does what
/// the approval said. <c>CAVRA_APPROVAL_SCENARIOS=COUNT:SEED</c> selects the jobs, and can list several ranges with commas.
/// </summary>
public sealed class ApprovalRealityTests(ScenarioTargets targets, ITestOutputHelper output) : IClassFixture<ScenarioTargets>
{
    private const string Variable = "CAVRA_APPROVAL_SCENARIOS";
    private const int NightlyCount = 200;

    // Keeps each test far below the time after which it counts as hung.
    private const int MaxSeedsPerTest = 40;

    // The first three have the named situations. The others add a success and a failure of each kind.
    private static readonly int[] DefaultSeeds = [1317, 3295, 6061, 10, 50, 6, 14, 7, 55, 11, 155, 12, 16, 20];

    // One merge for each caller, a refusal, and a dialog that unchecks the older changes.
    private static readonly int[] PartialUndoSeeds = [20, 13, 6, 3, 1, 4];

    public static TheoryData<int[]> ListBatches()
    {
        if (Environment.GetEnvironmentVariable(Variable) is not { Length: > 0 } selection)
        {
            var nightlySeeds = Enumerable.Range(1, NightlyRun.IsActive ? NightlyCount : 0).Except(DefaultSeeds);
            return new(nightlySeeds.Chunk(MaxSeedsPerTest).Prepend(DefaultSeeds));
        }

        var ranges = selection.Split(',').Select(range => Array.ConvertAll(range.Split(':'), int.Parse));
        return new(ranges.SelectMany(range => Enumerable.Range(range[1], range[0])).Distinct().Chunk(MaxSeedsPerTest));
    }

    [Theory]
    [MemberData(nameof(ListBatches))]
    public async Task Approvals_OfGeneratedJobs_ComeTrue(int[] seeds)
    {
        Assert.SkipWhen(ScenarioTargets.SkipReason is not null, ScenarioTargets.SkipReason ?? "");
        var trials = Array.ConvertAll(seeds, seed => new ScenarioTrial(targets, seed));

        var options = new ParallelOptions { MaxDegreeOfParallelism = ScenarioTargets.MaxConcurrentScenarios };
        await Parallel.ForEachAsync(trials, options, async (trial, _) => await trial.RunAsync());

        foreach (var trial in trials)
            output.WriteLine($"seed {trial.Seed}, {trial.Scenario.Kind}: compared {string.Join(", ", trial.Checks)}");
        var failures = trials.Where(trial => trial.Violations.Count > 0).ToList();
        failures.ForEach(trial => output.WriteLine($"\nseed {trial.Seed}\n{trial.Transcript}"));
        Assert.True(failures.Count == 0, $"{failures.Count} of {trials.Length} seeds failed:\n{string.Join('\n', failures.Select(FormatFailure))}");
        if (seeds.SequenceEqual(DefaultSeeds))
            AssertCoverage(trials);
    }

    [Fact]
    public async Task UndoDialogs_OfGeneratedJobsOnTwoHosts_ComeTrue()
    {
        Assert.SkipWhen(ScenarioTargets.SkipReason is not null, ScenarioTargets.SkipReason ?? "");
        var seeds = PartialUndoSeeds.Union(Enumerable.Range(1, NightlyRun.IsActive ? MaxSeedsPerTest : 0));
        var trials = seeds.Select(seed => new PartialUndoTrial(targets, seed)).ToList();

        var options = new ParallelOptions { MaxDegreeOfParallelism = ScenarioTargets.MaxConcurrentScenarios };
        await Parallel.ForEachAsync(trials, options, async (trial, _) => await trial.RunAsync());

        trials.ForEach(trial => output.WriteLine($"{trial.Caller}: {trial.Outcome}"));
        PartialUndoTrial.Callers.ShouldBeSubsetOf(trials.Where(trial => trial.Outcome == "merged").Select(trial => trial.Caller));
        trials.ShouldContain(trial => trial.Outcome == "refused");
    }

    private static string FormatFailure(ScenarioTrial trial) =>
        $"{Variable}=1:{trial.Seed} ({trial.Scenario.Kind}: {string.Join("; ", trial.Scenario.Lines)})\n  {string.Join("\n  ", trial.Violations)}";

    /// <summary>Fails if a changed generator, or a product that calls everything unknown, leaves the default seeds nothing to compare.</summary>
    private static void AssertCoverage(ScenarioTrial[] trials)
    {
        string[] required = ["preview", "undo", "failure"];
        Enum.GetValues<Situation>().ShouldBeSubsetOf(trials.SelectMany(trial => trial.Scenario.Situations));
        foreach (var kind in Enumerable.Range(0, Scenario.KindCycle).Select(seed => Scenario.Generate(seed).Kind))
            required.ShouldBeSubsetOf(trials.Where(trial => trial.Scenario.Kind == kind).SelectMany(trial => trial.Checks), kind);
    }
}
