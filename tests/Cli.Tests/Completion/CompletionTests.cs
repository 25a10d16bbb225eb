using System.Diagnostics;
using Cavra.Actors.Cli.Tests.StandIn;

namespace Cavra.Actors.Cli.Tests.Completion;

/// <summary>Tests shell tab completion.</summary>
public sealed class CompletionTests
{
    private const string RunsJson = """
        {"items":[{"session_id":42,"runbook_id":"rb-disk-pressure","ticket_id":"INC-1","state":"completed"},
                  {"session_id":41,"runbook_id":"rb-host-health","ticket_id":"INC-1; reboot","state":"failed"}]}
        """;

    [Theory]
    [InlineData("run sta", "start")]
    [InlineData("run sho", "show")]
    [InlineData("run list --sta", "--state")]
    [InlineData("run list --state x --sta", "")]
    [InlineData("approvals --state ", "all decided open")]
    [InlineData("approvals --state=d", "--state=decided")]
    [InlineData("on-call check x ", "--tenant --help")]
    [InlineData("run directive 7 re", "resume retry")]
    [InlineData("completion ", "bash fish zsh")]
    [InlineData("do -- cat ", "")]
    [InlineData("nothing like this ", "")]
    public async Task Completion_OffersMatchingCommandsOptionsAndValues(string typed, string expected)
    {
        using var cli = new CliTestHarness();

        (await GetCompletionsAsync(cli, typed)).ShouldBe(expected.Split(' ', StringSplitOptions.RemoveEmptyEntries), ignoreOrder: true);
    }

    [Theory]
    [InlineData("run show ", "42 41")]
    [InlineData("run compare 42 ", "42 41")]
    [InlineData("run list --ticket ", "INC-1")]
    [InlineData("run start rb-h", "rb-host-health")]
    [InlineData("schedule add nightly --runbook ", "rb-disk-pressure rb-host-health")]
    [InlineData("host show we", "web-1")]
    [InlineData("worker drain ", "local-1")]
    public async Task Completion_NamesFromApi_OmitsShellUnsafeValues(string typed, string expected)
    {
        await using var api = (await StandInApi.StartAsync())
            .AddResponse("GET /api/v1/executions", RunsJson)
            .AddResponse("GET /api/v1/runbooks", """{"items":[{"runbook_id":"rb-disk-pressure","title":"Free a disk"},{"runbook_id":"rb-host-health"}]}""")
            .AddResponse("GET /api/v1/hosts", """{"items":[{"name":"web-1","environment":"dev","address":"192.0.2.1"},{"name":"db-1"}]}""")
            .AddResponse("GET /api/v1/workers", """{"items":[{"worker_id":"local-1","state":"online","environments":["dev"]}]}""");
        using var cli = new CliTestHarness(api);

        (await GetCompletionsAsync(cli, typed)).ShouldBe(expected.Split(' '));
    }

    [Fact]
    public async Task Completion_ApiErrorOrUnreachable_SilentlyOffersNothing()
    {
        await using var api = await StandInApi.StartAsync();
        using var refused = new CliTestHarness(api);
        using var unreachable = new CliTestHarness().WithVariable("CAVRA_API", "http://127.0.0.1:1").WithVariable("CAVRA_TOKEN", "x");

        (await GetCompletionsAsync(refused, "run show ")).ShouldBeEmpty();
        (await GetCompletionsAsync(unreachable, "run show ")).ShouldBeEmpty();
    }

    [Fact]
    public async Task BashScript_PassesTypedWordsAndShowsDescriptions()
    {
        using var cli = new CliTestHarness();
        (await cli.RunAsync("completion", "bash")).ShouldBe(0);
        var script = cli.WriteFile("cavra.bash", cli.Out);
        cli.WriteFile("cavra", "printf '%s|' \"$@\" >asked\nprintf '41\\tone\\n42\\ttwo\\n'\n");
        const string pressTabScript = """
            set -eu
            source "$1"; complete -p cavra >/dev/null
            chmod +x cavra
            COMP_WORDS=(./cavra run list --state = "") COMP_CWORD=5 COMP_TYPE=9
            _cavra ./cavra; cat asked; printf '\n%s' "${COMPREPLY[@]}"
            COMP_TYPE=37; _cavra ./cavra; printf '\n%s' "${COMPREPLY[@]}"
            """;

        using var bash = Process.Start(
            new ProcessStartInfo("bash", ["-c", pressTabScript, "bash", script])
            {
                WorkingDirectory = cli.Folder,
                UseShellExecute = false,
                RedirectStandardOutput = true,
            })!;
        var output = await bash.StandardOutput.ReadToEndAsync(TestContext.Current.CancellationToken);

        output.ShouldBe("completion|words|--|run|list|--state||\n41  (one)\n42  (two)\n41\n42");
    }

    private static async Task<IEnumerable<string>> GetCompletionsAsync(CliTestHarness cli, string typed)
    {
        (await cli.RunAsync(["completion", "words", "--", .. typed.Split(' ')])).ShouldBe(0);
        cli.Error.ShouldBeEmpty();
        return cli.Out.Split('\n', StringSplitOptions.RemoveEmptyEntries).Select(line => line.Split('\t')[0]);
    }
}
