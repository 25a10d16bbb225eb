namespace Cavra.Actors.Simulation;

/// <summary>Tests the output and exit codes of <c>./cavra simulate</c>.</summary>
public class CommandLineTests
{
    [Theory]
    [InlineData("--faults", "store,weather", "'weather' is not a kind of fault; there are none, store, network, ")]
    [InlineData("--seeds", "0", "--seeds: at least 1")]
    [InlineData("--minutes", "-1", "--minutes: more than zero")]
    [InlineData("--scope", "workers=1", "--scope: needs --seed")]
    [InlineData("--sees", "3", "--sees")]
    public async Task ArgumentsThatAreWrong_AreNamed_AndExitWith2(string option, string value, string words)
    {
        var (code, output) = await SimulatorProcess.Run(option, value);

        code.ShouldBe(2, output);
        output.ShouldContain(words);
    }

    [Fact]
    public async Task AFewSeeds_TellSpeedAndCoverage_AndExitWith3WhenASituationIsAskedForAndMissing()
    {
        var (code, output) = await SimulatorProcess.Run("--seeds", "2", "--faults", "none", "--every-situation");

        code.ShouldBe(3, output);
        output.ShouldContain(" seeds/s");
        output.ShouldContain("situations reached: ");
    }
}
