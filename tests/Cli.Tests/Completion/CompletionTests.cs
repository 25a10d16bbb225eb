using System.Diagnostics;
using Cavra.Actors.Cli.Tests.StandIn;

namespace Cavra.Actors.Cli.Tests.Completion;

/// <summary>Tests shell tab completion.</summary>
public sealed class CompletionTests
{
    private const string Runs = """
        {"items":[{"session_id":42,"runbook_id":"rb-disk-pressure","ticket_id":"INC-1","state":"completed"},
                  {"session_id":41,"runbook_id":"rb-host-health","ticket_id":"INC-1; reboot","state":"failed"}]}
        """;

    [Theory]
    [InlineData("run st", "start")]
    [InlineData("run sho", "show")]
    [InlineData("run list --sta", "--state")]
    [InlineData("run list --state x --sta", "")]
    [InlineData("approvals --state ", "all decided open")]
    [InlineData("approvals --state=d", "--state=decided")]
    [InlineData("approvals ", "--state --output --as --api --token --help")]
    [InlineData("run directive 7 re", "resume retry")]
    [InlineData("completion ", "bash fish zsh")]
    [InlineData("do -- cat ", "")]
    [InlineData("nothing like this ", "")]
    public async Task WordsOfTheCommandLine_AreThoseThatItUnderstands(string typed, string offered)
    {
        using var cli = new CliRun();

        (await Offered(cli, typed)).ShouldBe(offered.Split(' ', StringSplitOptions.RemoveEmptyEntries), ignoreOrder: true);
    }

    [Theory]
    [InlineData("run show ", "42 41")]
    [InlineData("run compare 42 ", "42 41")]
    [InlineData("run list --ticket ", "INC-1")]
    [InlineData("run start rb-h", "rb-host-health")]
    [InlineData("schedule add nightly --runbook ", "rb-disk-pressure rb-host-health")]
    [InlineData("host show we", "web-1")]
    [InlineData("worker drain ", "local-1")]
    public async Task Names_ComeFromTheApi_ButForThoseThatAShellWouldReadAsMore(string typed, string offered)
    {
        await using var api = (await StandInApi.StartAsync())
            .On("GET /api/v1/executions", Runs)
            .On("GET /api/v1/runbooks", """{"items":[{"runbook_id":"rb-disk-pressure","title":"Free a disk"},{"runbook_id":"rb-host-health"}]}""")
            .On("GET /api/v1/hosts", """{"items":[{"name":"web-1","environment":"dev","address":"192.0.2.1"},{"name":"db-1"}]}""")
            .On("GET /api/v1/workers", """{"items":[{"worker_id":"local-1","state":"online","environments":["dev"]}]}""");
        using var cli = new CliRun(api);

        (await Offered(cli, typed)).ShouldBe(offered.Split(' '));
    }

    [Fact]
    public async Task ApiThatRefusesOrIsNotThere_OffersNothing_AndNobodyIsTold()
    {
        await using var api = await StandInApi.StartAsync();
        using var refused = new CliRun(api);
        using var away = new CliRun().With("CAVRA_API", "http://127.0.0.1:1").With("CAVRA_TOKEN", "x");

        (await Offered(refused, "run show ")).ShouldBeEmpty();
        (await Offered(away, "run show ")).ShouldBeEmpty();
    }

    [Fact]
    public async Task Bash_AsksWithItsWords_AndTellsWhatEachChoiceIs()
    {
        using var cli = new CliRun();
        (await cli.RunAsync("completion", "bash")).ShouldBe(0);
        var script = cli.File("cavra.bash", cli.Out);
        cli.File("cavra", "printf '%s|' \"$@\" >asked\nprintf '41\\tone\\n42\\ttwo\\n'\n");
        const string press = """
            set -eu
            source "$1"; complete -p cavra >/dev/null
            chmod +x cavra
            COMP_WORDS=(./cavra run list --state = "") COMP_CWORD=5 COMP_TYPE=9
            _cavra ./cavra; cat asked; printf '\n%s' "${COMPREPLY[@]}"
            COMP_TYPE=37; _cavra ./cavra; printf '\n%s' "${COMPREPLY[@]}"
            """;

        using var bash = Process.Start(
            new ProcessStartInfo("bash", ["-c", press, "bash", script])
            {
                WorkingDirectory = cli.Folder,
                UseShellExecute = false,
                RedirectStandardOutput = true,
            })!;
        var output = await bash.StandardOutput.ReadToEndAsync(TestContext.Current.CancellationToken);

        output.ShouldBe("completion|words|--|run|list|--state||\n41  (one)\n42  (two)\n41\n42");
    }

    private static async Task<IEnumerable<string>> Offered(CliRun cli, string typed)
    {
        (await cli.RunAsync(["completion", "words", "--", .. typed.Split(' ')])).ShouldBe(0);
        cli.Error.ShouldBeEmpty();
        return cli.Out.Split('\n', StringSplitOptions.RemoveEmptyEntries).Select(line => line.Split('\t')[0]);
    }
}
