namespace Cavra.Actors.Simulation;

public class DeterminismTests
{
    private const int Seeds = 40;

    [Theory]
    [InlineData(1)]
    [InlineData(65)]
    [InlineData(2221)]
    public void SameSeed_SameTraceToTheByte(int seed)
    {
        var first = SimulatedCluster.Run(seed);
        var second = SimulatedCluster.Run(seed);

        second.Timeline.ShouldBe(first.Timeline);
        second.Digest.ShouldBe(first.Digest);
        second.Steps.ShouldBe(first.Steps);
    }

    /// <summary>String hash codes differ between processes, so this test detects any ordering that depends on them.</summary>
    [Fact]
    public async Task SameSeed_SameTrace_AcrossProcesses()
    {
        var (first, second) = (Traces(), Traces());

        (await first).Length.ShouldBe(Seeds + 1);
        (await second).ShouldBe(await first);
    }

    [Fact]
    public async Task SameSeed_SameTimeline_AcrossProcesses_ToTheByte()
    {
        var (first, second) = (Start("--seed", "2221"), Start("--seed", "2221"));

        (await first).Output.ShouldBe((await second).Output);
        (await first).Code.ShouldBe(0);
    }

    private static async Task<string[]> Traces()
    {
        var (_, output) = await Start("--from", "900", "--seeds", $"{Seeds}", "--traces");
        return
        [
            .. output
                .Split('\n')
                .Where(l => l.Contains(" trace ", StringComparison.Ordinal) || l.Contains("situations reached", StringComparison.Ordinal))
                .Order(StringComparer.Ordinal),
        ];
    }

    private static Task<(int Code, string Output)> Start(params string[] arguments) => SimulatorProcess.Run(arguments);

    [Fact]
    public void AnotherSeed_AnotherTrace() => SimulatedCluster.Run(1).Digest.ShouldNotBe(SimulatedCluster.Run(2).Digest);
}
