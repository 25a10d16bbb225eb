namespace Cavra.Actors.Simulation;

public class SimulatorDeterminismTests
{
    private static readonly int SeedCount = NightlyRun.IsActive ? 200 : 10;

    [Theory]
    [InlineData(1)]
    [InlineData(65)]
    [InlineData(2221)]
    public void Simulate_SameSeed_ProducesIdenticalTrace(int seed)
    {
        var first = SimulatedCluster.RunSeed(seed);
        var second = SimulatedCluster.RunSeed(seed);

        second.Timeline.ShouldBe(first.Timeline);
        second.Digest.ShouldBe(first.Digest);
        second.Steps.ShouldBe(first.Steps);
    }

    /// <summary>String hash codes differ between processes, so this test detects any ordering that depends on them.</summary>
    [Fact]
    [Trait("Tier", "Slow")]
    public async Task Simulate_SameSeedsInTwoProcesses_ProducesSameTraces()
    {
        var (first, second) = (CollectTracesAsync(), CollectTracesAsync());

        (await first).Length.ShouldBe(SeedCount + 1);
        (await second).ShouldBe(await first);
    }

    [Fact]
    [Trait("Tier", "Slow")]
    public async Task Simulate_SameSeedInTwoProcesses_PrintsIdenticalTimeline()
    {
        var (first, second) = (RunSimulatorAsync("--seed", "2221"), RunSimulatorAsync("--seed", "2221"));

        (await first).Output.ShouldBe((await second).Output);
        (await first).Code.ShouldBe(0);
    }

    private static async Task<string[]> CollectTracesAsync()
    {
        var (_, output) = await RunSimulatorAsync("--from", "900", "--seeds", $"{SeedCount}", "--traces");
        return
        [
            .. output
                .Split('\n')
                .Where(l => l.Contains(" trace ", StringComparison.Ordinal) || l.Contains("situations reached", StringComparison.Ordinal))
                .Order(StringComparer.Ordinal),
        ];
    }

    private static Task<(int Code, string Output)> RunSimulatorAsync(params string[] arguments) => SimulatorProcess.RunSimulatorAsync(arguments);

    [Fact]
    public void Simulate_DifferentSeeds_ProduceDifferentTraces() =>
        SimulatedCluster.RunSeed(1).Digest.ShouldNotBe(SimulatedCluster.RunSeed(2).Digest);
}
