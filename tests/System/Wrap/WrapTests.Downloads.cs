namespace Cavra.Actors.SystemTests.Wrap;

public sealed partial class WrapTests
{
    [Fact]
    public async Task Agent_DownloadsOnlyFilesWithoutCredentials_AndNobodyIsAskedAboutOthers()
    {
        var name = _program.Name;
        await _program.ReadHostAsync($"mkdir {name}; cd {name}; echo PASSWORD=Xk29fjq0Lm3zPw81 >.env; ln -s .env link; ln .env hard; echo plain >log");

        var result = await _program.RunAgentAsync("""
            for file in .env link hard log; do scp web-1:$N/$file copy; cat copy 2>/dev/null || echo refused; done
            ssh web-1 cat $N/link
            """);

        result.Lines[..4].ShouldBe(["refused", "refused", "refused", "plain"], result.Error);
        result.Error.ShouldContain("An AI agent cannot download");
        result.Error.ShouldNotContain("use scp");
        _program.Requests.ShouldHaveSingleItem().ToJsonString().ShouldContain($"{name}/log");
    }

    [Fact]
    public async Task Agent_CannotFetchWhatItsPersonDownloaded()
    {
        await _program.ReadHostAsync($"echo PASSWORD=Xk29fjq0Lm3zPw81 >{_program.Name}.env");
        (await _program.RunScriptAsync("scp web-1:$N.env own")).ExitCode.ShouldBe(0);
        var run = _program.Requests.ShouldHaveSingleItem()["session_id"];

        var result = await _program.RunAgentAsync($"dotnet {WrappedProgram.Cli} cp --run {run} copy");

        result.Error.ShouldContain("person_required");
    }
}
