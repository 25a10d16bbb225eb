using Cavra.Actors.Cli.Processes;

namespace Cavra.Actors.Cli.Tests.Processes;

public sealed class ProgramRunnerTests
{
    private static ProgramRunner Runner => new(TestContext.Current.CancellationToken);

    [Fact]
    public async Task Run_InputAndVariables_ReachTheProgram()
    {
        var result = await Runner.RunAsync(
            ["sh", "-c", "cat; echo \"$PGHOST\" >&2; exit 3"], "in\n", new Dictionary<string, string?> { ["PGHOST"] = "db" });

        result.ShouldBe(new(3, "in", "db"));
    }

    [Fact]
    public async Task Run_ProgramNeverReadsOrEnds_IsKilledAfterTheTimeout()
    {
        var result = await (Runner with { Timeout = TimeSpan.FromMilliseconds(50) }).RunAsync(["sleep", "600"], new string('x', 1 << 20));

        result.ExitCode.ShouldBe(ProgramRunner.TimedOut);
    }

    [Fact]
    public async Task Run_Canceled_Throws()
    {
        using var stop = new CancellationTokenSource();
        var running = new ProgramRunner(stop.Token).RunAsync(["sleep", "600"]);

        await stop.CancelAsync();

        await Should.ThrowAsync<OperationCanceledException>(running);
    }

    [Fact]
    public async Task RunOrFail_MissingProgram_FailsWithCode()
    {
        var failure = await Should.ThrowAsync<CliFailureException>(() => Runner.RunOrFailAsync(["cavra-no-such-program"]));

        failure.Code.ShouldBe("program_failed");
        failure.Message.ShouldContain("cavra-no-such-program");
    }
}
