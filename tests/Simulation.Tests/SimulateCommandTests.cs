namespace Cavra.Actors.Simulation;

/// <summary>Tests the output and exit codes of <c>./cavra simulate</c>.</summary>
public class SimulateCommandTests
{
    [Theory]
    [InlineData("--faults", "store,weather", "'weather' ... none, store, network")]
    [InlineData("--seeds", "0", "--seeds: at least 1")]
    [InlineData("--minutes", "-1", "--minutes: more than zero")]
    [InlineData("--scope", "workers=1", "--scope: needs --seed")]
    [InlineData("--sees", "3", "--sees")]
    public async Task Simulate_InvalidArgument_PrintsErrorAndExitsWith2(string option, string value, string message)
    {
        var (exitCode, output) = await SimulatorProcess.RunSimulatorAsync(option, value);

        exitCode.ShouldBe(2, output);
        output.ShouldMention(message);
    }

    [Fact]
    public async Task Simulate_RequiredSituationNotReached_ExitsWith3()
    {
        var (exitCode, output) = await SimulatorProcess.RunSimulatorAsync("--seeds", "2", "--faults", "none", "--every-situation");

        exitCode.ShouldBe(3, output);
        output.ShouldContain(" seeds/s");
        output.ShouldContain("situations reached: ");
    }
}
