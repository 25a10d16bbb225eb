
namespace Cavra.Actors.Simulation;

public class SweepTests(ITestOutputHelper output)
{
    /// <summary>
    /// The seeds are fixed, so the situations that they reach do not depend on the machine. The sweep takes about 10 seconds on two cores.
    /// </summary>
    private const int Seeds = 1000;

    [Fact]
    public void ThousandSeeds_EveryRuleHolds_AndEverySituationIsReached()
    {
        var sweep = new SeedSweep(RunScope.Whole, Environment.ProcessorCount);
        sweep.Run(1, Seeds, null);

        using var text = new StringWriter();
        SweepReport.Summary(text, sweep);
        foreach (var failed in sweep.Failures.Take(3))
            SweepReport.Failure(text, failed, new((seed, scope) => SimulatedCluster.Run(seed, scope), 400));
        output.WriteLine(text.ToString());
        sweep.Failed.ShouldBe(0, text.ToString());
        sweep.Situations.Missing().ShouldBeEmpty(text.ToString());
    }

    [Fact]
    public void NothingGoesWrong_EverySessionEnds_AndNothingIsLost()
    {
        var sweep = new SeedSweep(RunScope.Whole with { Allowed = Faults.None }, 1);
        sweep.Run(1, 20, null);

        sweep.Failures.ShouldBeEmpty();
        sweep.Situations.Counts.ContainsKey(Situation.WorkerLostInStep).ShouldBeFalse();
        sweep.Situations.Counts.ContainsKey(Situation.Conflict).ShouldBeFalse();
        sweep.Situations.Counts[Situation.Completed].ShouldBeGreaterThan(0);
    }

    [Fact]
    public void EverySituation_StandsInTheDocument()
    {
        var folder = new DirectoryInfo(AppContext.BaseDirectory);
        while (folder is not null && !File.Exists(Path.Combine(folder.FullName, "Cavra.Actors.sln"))) folder = folder.Parent;
        var text = File.ReadAllText(Path.Combine(folder!.FullName, "tests/Simulation.Tests/situations.md"));

        Situation.All.Length.ShouldBeGreaterThan(40);
        Situation.All.Where(s => !text.Contains(s, StringComparison.Ordinal)).ShouldBeEmpty();
    }
}
