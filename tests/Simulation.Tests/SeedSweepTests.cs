namespace Cavra.Actors.Simulation;

public class SeedSweepTests(ITestOutputHelper output)
{
    /// <summary>
    /// The seeds are fixed, so the situations that they reach do not depend on the machine.
    /// </summary>
    private const int SeedCount = 1000;

    [Fact]
    [Trait("Tier", "Slow")]
    public void Sweep_ThousandSeeds_HoldsInvariantsAndReachesEverySituation()
    {
        var sweep = new ParallelSeedRunner(SimulationScope.Full, Environment.ProcessorCount);
        sweep.RunSeeds(1, SeedCount, null);

        using var text = new StringWriter();
        SimulationReportPrinter.PrintSummary(text, sweep);
        foreach (var failed in sweep.Failures.Take(3))
            SimulationReportPrinter.PrintShrunkFailure(text, failed, new((seed, scope) => SimulatedCluster.RunSeed(seed, scope), 400));
        output.WriteLine(text.ToString());
        sweep.FailureCount.ShouldBe(0, text.ToString());
        sweep.Situations.GetUnreachedSituations().ShouldBeEmpty(text.ToString());
    }

    [Theory]
    [InlineData(766387471, "tickets=4;workers=1;calm=13;stretch=0.0313;only=People:2+People:3")]
    [InlineData(766389593, "tickets=2+3;workers=1;calm=59;stretch=0.0313;only=Cut:1+Cut:2+Cut:3+Cut:4+Cut:5+Rejects:1+StepFails:1+StepFails:2")]
    public void Seed_RarePauseOrRetry_HoldsInvariants(int seed, string scope) =>
        SimulatedCluster.RunSeed(seed, SimulationScope.TryParse(scope, out _)!).Violations.ShouldBeEmpty();

    [Theory]
    [InlineData(812404624)] // A percent-encoded secret is followed by a hex digit.
    [InlineData(812405519)] // A paused run gets its locks, but its resume is not stored.
    [InlineData(812420117)] // In a split brain, a run's stale activation is asked whether the run still needs its locks.
    [InlineData(919315230)] // A run gets its locks during a rollback that needs none, and then loses its worker.
    [InlineData(1230907499)] // A run with an unsent frame loses its worker, and cannot store that.
    [InlineData(1230913773)] // A preflight times out, but that is not stored, so the offer is repeated.
    [InlineData(27015961)] // A second failover loses the record of the first.
    [InlineData(27018414)] // A failover invalidates an approval that the step no longer needs.
    [InlineData(29012208)] // An approval task is stored after a failover has lost its request.
    [InlineData(29013392)] // A run stores a decision after a failover has lost it from the task.
    [InlineData(29014991)] // A new request gets the ID of a task whose request was lost.
    [InlineData(29015932)] // A worker is assigned again while the run refuses its old result.
    [InlineData(842004545)] // A retry gives a step new values, and the next step was approved together with the old ones.
    [InlineData(82321893)] // A frozen worker wakes with a command that another worker ran in commits that a failover has lost.
    [InlineData(82323094)] // The same, with a step that needs no approval.
    [InlineData(82332216)] // A conflict restarts the grace period of a dead worker.
    [InlineData(82334668)] // A worker reconnects while it is unregistering, and its run is approved at that moment.
    [InlineData(82339893)] // A rollback goes on to further hosts after a failover has lost its attempt.
    public void Seed_RareFault_HoldsInvariants(int seed) => SimulatedCluster.RunSeed(seed).Violations.ShouldBeEmpty();

    [Fact]
    public void Sweep_FiftyFurtherSeeds_HoldsInvariants()
    {
        var sweep = new ParallelSeedRunner(SimulationScope.Full, Environment.ProcessorCount);
        sweep.RunSeeds(SeedCount + 1, 50, null);

        sweep.Failures.ShouldBeEmpty();
    }

    [Fact]
    [Trait("Tier", "Slow")]
    public void Sweep_CleanupsAndLoops_HoldsInvariantsWithLostWorkers()
    {
        var sweep = new ParallelSeedRunner(SimulationScope.Full with { HasFlowSteps = true }, Environment.ProcessorCount);
        sweep.RunSeeds(1, 200, null);

        using var text = new StringWriter();
        foreach (var failed in sweep.Failures.Take(3))
            SimulationReportPrinter.PrintShrunkFailure(text, failed, new((seed, scope) => SimulatedCluster.RunSeed(seed, scope), 100));
        sweep.FailureCount.ShouldBe(0, text.ToString());
        FlowChecker.Situations.Except(sweep.Situations.Counts.Keys).ShouldBeEmpty();
    }

    [Fact]
    public void Sweep_NoFaults_CompletesSessionsWithoutWorkerLossOrConflict()
    {
        var sweep = new ParallelSeedRunner(SimulationScope.Full with { Allowed = FaultKinds.None }, 1);
        sweep.RunSeeds(1, 20, null);

        sweep.Failures.ShouldBeEmpty();
        sweep.Situations.Counts.ContainsKey(CoverageSituation.WorkerLostInStep).ShouldBeFalse();
        sweep.Situations.Counts.ContainsKey(CoverageSituation.Conflict).ShouldBeFalse();
        sweep.Situations.Counts[CoverageSituation.Completed].ShouldBeGreaterThan(0);
    }

    [Fact]
    public void Situations_All_AreDocumented()
    {
        var folder = new DirectoryInfo(AppContext.BaseDirectory);
        while (folder is not null && !File.Exists(Path.Combine(folder.FullName, "Cavra.Actors.sln"))) folder = folder.Parent;
        var text = File.ReadAllText(Path.Combine(folder!.FullName, "tests/Simulation.Tests/situations.md"));

        CoverageSituation.All.Length.ShouldBeGreaterThan(40);
        CoverageSituation.All.Where(s => !text.Contains(s, StringComparison.Ordinal)).ShouldBeEmpty();
    }
}
