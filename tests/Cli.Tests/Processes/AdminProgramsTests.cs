using Cavra.Actors.Cli.Processes;
using Cavra.Actors.Installation.Processes;

namespace Cavra.Actors.Cli.Tests.Processes;

public sealed class AdminProgramsTests
{
    private static ProgramRunner Runner => AdminPrograms.CreateRunner(TestContext.Current.CancellationToken, TimeSpan.FromMinutes(1));

    [Fact]
    public async Task RunOrFail_ExplicitConnectionVariable_ReachesTheProgram()
    {
        var variables = new Dictionary<string, string?> { ["PGHOST"] = "db" };

        var output = await Runner.RunOrFailAsync(["sh", "-c", "echo $PGHOST $LC_ALL $PWD"], variables: variables);

        output.ShouldBe("db C.UTF-8 /");
    }

    [Theory]
    [InlineData("PGHOST", false)]
    [InlineData("CAVRA_TOKEN", false)]
    [InlineData("PATH", true)]
    public void CreateRunner_CallersVariable_IsInheritedUnlessItSelectsAConnection(string name, bool isInherited) =>
        Runner.ShouldInherit(name).ShouldBe(isInherited);

    [Theory]
    [InlineData("cavra-no-such-program", "cavra-no-such-program")]
    [InlineData("pg_no_such_program", "postgresql")]
    public async Task RunOrFail_MissingProgram_FailsWithCode(string program, string mention)
    {
        var failure = await Should.ThrowAsync<CliFailureException>(() => Runner.RunOrFailAsync([program]));

        failure.Code.ShouldBe("program_failed");
        failure.Message.ShouldContain(mention);
    }
}
