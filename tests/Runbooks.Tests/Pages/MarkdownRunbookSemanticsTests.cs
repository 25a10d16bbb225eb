using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.Policy.Pages;
using Cavra.Actors.Runbooks.Loading;
using Cavra.Actors.Runbooks.Model;

namespace Cavra.Actors.Runbooks.Tests.Pages;

/// <summary>A Markdown runbook must do what a person following the page would do, or report what is ambiguous.</summary>
public sealed class MarkdownRunbookSemanticsTests
{
    private const string PageHeader = "---\nrunbook: {id: rb-page, environments: [dev], hosts: web-1}\n---\n\n# A page\n\n";

    [Fact]
    public void Load_ConditionalBlocks_AddsManualQuestion()
    {
        var runbook = LoadValidPage("""
            ```sh
            service web restart
            ```

            If it does not help, kill it hard:

            ```sh
            pkill -9 web
            ```

            ```sh
            service web start
            ```

            Look at it again.

            ```sh
            service web status
            ```
            """);

        runbook.Steps.Select(s => (s.Ask is not null, s.When)).ShouldBe(
        [
            (false, null), (true, null), (false, "steps.question2.answer == 'yes'"), (false, "steps.question2.answer == 'yes'"), (false, null),
        ]);
        runbook.Steps[1].Ask!.Text.ShouldContain("pkill -9 web");
    }

    [Theory]
    [InlineData("tail -f /var/log/web.log")]
    [InlineData("kubectl exec -it web-0 -- bash")]
    [InlineData("sudo vi /etc/web.conf")]
    [InlineData("cat /etc/web/tls.key")]
    public void Load_InteractiveOrSensitiveCommand_BecomesManualStep(string command) =>
        LoadValidPage($"```sh\n{command}\n```\n").Steps.ShouldHaveSingleItem().Ask!.Text.ShouldContain(command);

    [Theory]
    [InlineData("su -c 'service web restart' deploy")]
    [InlineData("timeout 30 tail -f /var/log/web.log")]
    [InlineData("tar -C /var/logs -czf /tmp/logs.tgz .")]
    [InlineData("systemctl restart web-console")]
    [InlineData("cat > /etc/web.env < new")]
    [InlineData("docker exec -i db psql < dump.sql")]
    public void Load_NonInteractiveCommand_BecomesCommandStep(string command) => LoadValidPage($"```sh\n{command}\n```\n").Steps.ShouldHaveSingleItem().Ask.ShouldBeNull();

    [Theory]
    [InlineData("**Never** run this on db hosts:\n\n```sh\nrm -rf /data\n```\n", "says \"Never run\"")]
    [InlineData("Example of a bad command:\n\n```sh\nrm -rf /data\n```\n", "\"bad command\"")]
    [InlineData("## Staging\n\n```sh\nls a\n```\n\n## Production\n\n```sh\nls b\n```\n",
        "\"Staging\" ... would all run")]
    [InlineData("## Mend it\n\n### Option A: soft\n\n```sh\nls a\n```\n\n### Option B\n\n```sh\nls b\n```\n", "\"Option A: soft\"")]
    [InlineData("## Appendix: how to uninstall\n\n```sh\nls a\n```\n", "This block is under \"Appendix: how to uninstall\"")]
    [InlineData("```sh\nssh web-2\n```\n\n```sh\nls\n```\n", "target ... `ssh web-2`")]
    public void Load_AmbiguousBlock_ReportsOpenPoint(string page, string reason)
    {
        var problems = RunbookLoader.Load(PageHeader + page, RunbookFormat.Markdown).Problems;
        problems.ShouldAllBe(p => p.Code == ImportOpenPoints.ErrorCode);
        problems[0].Message.ShouldMention(reason);
        MarkdownCommandScanner.Scan(PageHeader + page).ShouldContain(f => f.Kind == PageFindingKind.Question);
    }

    [Theory]
    [InlineData("Do not forget to restart it:\n\n```sh\nservice web restart\n```\n")]
    [InlineData("## Production\n\n```sh\nls a\n```\n\n## Look again\n\n```sh\nls b\n```\n")]
    [InlineData("## Which one is it?\n\n### Staging\n\n```sh\nls a\n```\n\n### Production\n\n```sh\nls b\n```\n")]
    [InlineData("```sh\nsudo -i\n```\n\n```sh\n# become: root\nls\n```\n")]
    [InlineData("1. Never run this:\n\n   ```text\n   rm -rf /\n   ```\n\n```sh\nls\n```\n")]
    public void Load_UnambiguousBlock_ReportsNoProblems(string page) => LoadValidPage(page);

    [Fact]
    public void Load_DirectoryChangeInManualStep_CarriesOverOnSameHost()
    {
        var runbook = LoadValidPage("""
            ```sh
            cd /data
            less app.log
            ```

            ```sh
            rm -rf ./old
            ```

            ```sh
            # hosts: db-1
            touch /tmp/a
            ```

            ```sh
            # rollback
            rm /tmp/a
            ```
            """);

        GetCommandTexts(runbook)[1..3].ShouldBe([AdHocScript.Header + "cd /data", "./old"]);
        runbook.Steps[2].Terminal.ShouldNotBeNull().ShouldBe(runbook.Steps[1].Terminal);
        string.Join(' ', runbook.Steps[3].Rollback!.Command.Argv).ShouldBe("rm /tmp/a", "it undoes what was done on db-1");
    }

    [Fact]
    public void Load_GoTemplateInConditionalBlock_StaysLiteral() =>
        LoadValidPage("If it hangs:\n\n```sh\ndocker ps --format '{{.Names}}'\n```\n").Steps.Length.ShouldBe(2);

    [Fact]
    public void Load_VeryLongLineOrPath_FailsFast()
    {
        RunbookLoader.Load(PageHeader + "```sh\n" + string.Concat(Enumerable.Repeat("docker logs tail ", 14_000)) + "\n```\n", RunbookFormat.Markdown)
            .ShouldNotBeNull();
        var longPathPage = PageHeader + "```sh\ncd /" + new string('a', 200_000) + "\n```\n" + string.Concat(Enumerable.Repeat("```sh\nls\n```\n", 900));
        RunbookLoader.Load(longPathPage, RunbookFormat.Markdown).Problems[0].Message.ShouldContain("at most 200 entries");
    }

    private static List<string> GetCommandTexts(Runbook runbook) =>
        [.. runbook.Steps.Select(s => s.Command.Argv is [_, .., var text] && s.Command.Argv.Length > 1 ? text : string.Join(' ', s.Command.Argv))];

    private static Runbook LoadValidPage(string page)
    {
        var loaded = RunbookLoader.Load(PageHeader + page, RunbookFormat.Markdown);
        loaded.Problems.ShouldBeEmpty();
        return loaded.Runbook!;
    }
}
