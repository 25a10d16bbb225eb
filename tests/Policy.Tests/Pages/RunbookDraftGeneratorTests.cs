using Cavra.Actors.Policy.Pages;
using Cavra.Actors.Runbooks.AdHoc;
using Cavra.Actors.Runbooks.Loading;
using Cavra.Actors.Runbooks.Model;

namespace Cavra.Actors.Policy.Tests.Pages;

/// <summary>
/// Tests the Markdown runbook drafted from an investigation: it contains the commands that succeeded, with placeholders for values that
/// vary between incidents.
/// </summary>
public sealed class RunbookDraftGeneratorTests
{
    [Fact]
    public void GenerateMarkdown_Investigation_IsValidOnceOpenPointsAreResolved()
    {
        var page = GenerateDraft(
            "prod",
            new DraftCommand("df -h /data", ["web-2"]) { Output = "tmpfs 8.0M 8.0M 0 100% /data\n" },
            new DraftComment("mara", "old logs fill it\n\n```sh\nrm -rf /\n```\n1. reboot"),
            new DraftCommand("ls /data/logs", ["web-2"]) { Output = "/data/logs/app.log.1\n" },
            new DraftCommand("ls /nowhere", ["web-2"]) { Succeeded = false },
            new DraftCommand("gzip /data/logs/app.log.1", ["web-2"]),
            new DraftCommand("df -h /data", ["web-2"]));

        page.ShouldStartWith("---\nrunbook:\n  id: rb-checkout-is-slow\n  environments: [prod]\n  sequential: true\n  inputs: [{name: server, type: hosts, default: web-2}]\n---\n\n# Checkout is slow\n");
        page.ShouldContain("```sh\n# hosts: <server>\ngzip <path>\n```\n\n```sh\n# rollback\n```\n");
        page.ShouldContain("> ls /nowhere (failed or did not run)\n\n```sh\n# hosts: <server>\ngzip");
        var problems = RunbookLoader.Load(page, RunbookFormat.Markdown).Problems;
        problems.ShouldHaveSingleItem().Code.ShouldBe(ImportOpenPoints.ErrorCode, string.Join("\n", problems));

        var runbook = LoadValidMarkdown(page.Replace("# rollback\n", "# rollback\ngunzip <path>.gz\n", StringComparison.Ordinal));

        runbook.Steps.Where(s => s.Ask is null).Select(s => string.Join(' ', s.Command.Argv))
            .ShouldBe(["df -h /data", "ls /data/logs", "gzip {{steps.values1.path}}", "df -h /data"], "what people say is no command");
    }

    [Fact]
    public void GenerateMarkdown_ValueThatCouldBecomeCode_StaysLiteral()
    {
        var page = GenerateDraft(
            "dev",
            new DraftCommand("cat /etc/web.conf", ["web-2"]) { Output = "root = /var/wwww\n" },
            new DraftCommand("sed -i s#/var/wwww#/var/www# /etc/web.conf", ["web-2"]) { Rollback = "sed -i s#/var/www#/var/wwww# /etc/web.conf" });

        LoadValidMarkdown(page).Steps[^1].Command.Argv[^1].ShouldEndWith("\nsed -i s#/var/wwww#/var/www# /etc/web.conf");
        page.ShouldContain("# rollback\nsed -i s#/var/www#/var/wwww# /etc/web.conf\n");
    }

    [Fact]
    public void GenerateMarkdown_ReasonIsQuestion_AddsNoManualStep()
    {
        var source = new RunbookDraftSource("rb-a", "Slow: which host is full?", "dev", [new DraftCommand("df -h", []), new DraftCommand("ls /data", [])]);

        LoadValidMarkdown(RunbookDraftGenerator.GenerateMarkdown(source)).Steps.Select(s => (string.Join(' ', s.Command.Argv), s.When))
            .ShouldBe([("df -h", null), ("ls /data", null)]);
    }

    [Fact]
    public void GenerateMarkdown_RollbackOfParameterizedPath_IsLeftEmpty()
    {
        var listCommand = new DraftCommand("ls /data/logs", ["web-3"]) { Output = "/data/logs/app.log.8\n" };
        var moveCommand = new DraftCommand("mv /data/logs/app.log.8 /tmp/", ["web-3"]) { Rollback = "mv /tmp/app.log.8 /data/logs/" };

        var page = RunbookDraftGenerator.GenerateMarkdown(new RunbookDraftSource("rb-a", "Full", "dev", [listCommand, moveCommand]));

        page.ShouldContain("mv <path> /tmp/\n");
        page.ShouldContain("\n> Rollback used in the investigation: mv /tmp/app.log.8 /data/logs/\n\n```sh\n# rollback\n```\n");
    }

    [Fact]
    public void GenerateMarkdown_CommandFromSourcePage_KeepsPlaceholdersAndHeading()
    {
        var source = new RunbookDraftSource("rb-a", "Disk", "dev", [new DraftCommand("du -xd1 /data", ["role=web"]), new DraftCommand("ls /data", ["role=web"])])
        {
            Page = "# Disk\n\n## Which folder\n\n```sh\ndu -xd1 <folder>\n```\n",
        };

        var page = RunbookDraftGenerator.GenerateMarkdown(source);

        page.ShouldContain("## Which folder\n\n```sh\n# hosts: role=web\ndu -xd1 <folder>\n```\n");
        page.ShouldContain("ls <folder>\n");
        LoadValidMarkdown(page);
    }

    [Theory]
    [InlineData("df -h | sort")]
    [InlineData("grep 'a b' /x")]
    [InlineData("# timeout: 1h\ndf -h")]
    [InlineData("echo '```'\ndf -h")]
    [InlineData("for f in /data/*; do ls $f; done")]
    [InlineData("awk '{print $1}' /x")]
    public void GenerateMarkdown_AnyCommand_RoundTripsUnchanged(string commandText)
    {
        var runbook = LoadValidMarkdown(GenerateDraft("dev", new DraftCommand(commandText, [])));

        var (words, script) = AdHocRunbookBuilder.ParseCommandText(commandText);
        runbook.Steps.ShouldHaveSingleItem().Command.Argv.ShouldBe(words ?? [script]);
    }

    private static string GenerateDraft(string environment, params object[] entries) =>
        RunbookDraftGenerator.GenerateMarkdown(new(RunbookDraftGenerator.CreateRunbookId("Checkout is slow!"), "Checkout is slow", environment, entries));

    private static Runbook LoadValidMarkdown(string page)
    {
        var loaded = RunbookLoader.Load(page, RunbookFormat.Markdown);
        loaded.Problems.ShouldBeEmpty(string.Join("\n", loaded.Problems) + "\n" + page);
        return loaded.Runbook!;
    }
}
