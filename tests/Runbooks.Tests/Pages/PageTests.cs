using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.Runbooks.Loading;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.Tests.Pages;

/// <summary>Tests which parts of a Markdown runbook become steps and which remain text.</summary>
public sealed class PageTests
{
    private const string PageHeader = "---\ntitle: Of the site\nrunbook:\n  id: rb-page\n  environments: [dev]\n---\n\n# A page\n\nWhat it is for.\n\n";

    [Fact]
    public void Load_PageWithEveryConstruct_ReturnsExpectedSteps()
    {
        var runbook = LoadValidPage(PageHeader + """
            ## Look at the queue

            More than 100 is too much.

            ```sh
            queue-length <queue>
            ```

            ```console
            $ df -h /srv
            Filesystem  Size
            /dev/sda1   10G
            ```

            ## Find the owner

            ```sh
            OWNER=$(queue-owner <queue>)
            ```

            ## Is the owner awake?

            See the [list](https://list.example).

            ### Yes

            1. Call `them`. Be kind.
            2. Write it down.

            ### No

            ```sh
            # timeout: 10s
            # blast_radius: medium
            queue-stop <queue> --by "$OWNER"
            ```

            ```sh
            # rollback
            queue-start <queue>
            ```

            ## Tell everybody

            1. Write to support.

            2. Close the ticket.

               ```sh
               close-ticket
               ```
            """);

        runbook.Title.ShouldBe("A page");
        runbook.Description.ShouldBe("What it is for.");
        runbook.Steps.Select(s => (s.Name, Kind: s.Ask is null ? string.Join(' ', s.Command.Argv) : "ask", s.When)).ShouldBe([
            ("Values for the next step: queue", "ask", null),
            ("Look at the queue", "queue-length {{steps.values1.queue}}", null),
            ("Look at the queue (2)", "df -h /srv", null),
            ("Find the owner", AdHocScript.Header + "OWNER=$(queue-owner {{steps.values1.queue}})", null),
            ("Is the owner awake?", "ask", null),
            ("Yes", "ask", "steps.question4.answer == 'Yes'"),
            ("No", AdHocScript.Header + "queue-stop {{steps.values1.queue}} --by \"$OWNER\"", "steps.question4.answer == 'No'"),
            ("Write to support", "ask", null),
            ("Close the ticket", "close-ticket", null),
        ]);
        var change = runbook.Steps[6];
        (change.Timeout, change.BlastRadius).ShouldBe((TimeSpan.FromSeconds(10), BlastRadius.Medium));
        change.Rollback!.Command.Argv.ShouldBe(["queue-start", "{{steps.values1.queue}}"]);
        runbook.Steps[1].Description.ShouldBe("More than 100 is too much.");
        runbook.Steps[4].Ask!.Answers.ShouldBe(["Yes", "No"]);
        runbook.Steps[5].Ask!.Text.ShouldBe("1. Call `them`. Be kind.\n\n2. Write it down.");
    }

    [Theory]
    [InlineData("```\nls\n```")]
    [InlineData("```yaml\nls: 1\n```")]
    [InlineData("```promql\nup == 0\n```")]
    [InlineData("```console\nNAME  READY\nweb   0/1\n```")]
    [InlineData("Run `reboot` and see.")]
    [InlineData("    reboot")]
    [InlineData("> ```\n> reboot\n> ```")]
    [InlineData("<script>reboot</script>")]
    [InlineData("- reboot\n- reboot again")]
    public void Load_NonCommandText_NeverBecomesCommand(string text)
    {
        var runbook = LoadValidPage($"{PageHeader}## One\n\n{text}\n\n## Two\n\n```sh\ntrue\n```\n");

        runbook.Steps.ShouldHaveSingleItem().Command.Argv.ShouldBe(["true"]);
    }

    [Theory]
    [InlineData("# Only text\n", 1, "Add `runbook:` to its front matter")]
    [InlineData("---\ntitle: x\n---\n# A\n", 1, "Add `runbook:` to its front matter")]
    [InlineData("---\nrunbook:\n  id: rb-a\n  ownr: me\n---\n# A\n```sh\nls\n```\n", 4, "Did you mean owner?")]
    [InlineData("---\nrunbook:\n  id: rb-a\n---\n# A\nNothing to do.\n", 3, "The Markdown runbook has no steps")]
    [InlineData("---\nrunbook:\n  id: rb-a\n---\n# A\n```sh\n# host: web-1\nls\n```\n", 7, "Did you mean hosts?")]
    [InlineData("---\nrunbook:\n  id: rb-a\n---\n# A\n```sh\n# timeout: soon\nls\n```\n", 7, "")]
    [InlineData("---\nrunbook:\n  id: rb-a\n---\n# A\n```sh\nrm -r $DIR/*\n```\n", 7, "$DIR is not set before this block")]
    [InlineData("---\nrunbook:\n  id: rb-a\n---\n# A\n```sh\n# rollback\nls\n```\n", 8, "there is no previous block")]
    public void Load_InvalidPage_ReportsLine(string text, int line, string message)
    {
        var problems = RunbookLoader.Load(text, RunbookFormat.Markdown).Problems;
        problems.ShouldContain(p => p.Line == line && p.Message.Contains(message, StringComparison.Ordinal), string.Join("\n", problems));
    }

    [Fact]
    public void Load_PlaceholderMatchesInput_UsesInput()
    {
        var runbook = LoadValidPage("---\nrunbook:\n  id: rb-a\n  inputs: [{name: pod, pattern: '[a-z-]+'}]\n---\n# A\n```sh\nkubectl logs <pod> < input\n```\n");

        runbook.Steps.ShouldHaveSingleItem().Command.Argv[0].ShouldBe(AdHocScript.Header + "kubectl logs {{inputs.pod}} < input");
    }

    [Fact]
    public void Load_PlaceholderInHosts_BecomesRunbookInput()
    {
        var runbook = LoadValidPage(PageHeader + "```sh\n# hosts: <server>\nservice <unit> restart\necho <server>\n```\n");

        runbook.Inputs.ShouldHaveSingleItem().Name.ShouldBe("server");
        runbook.Steps[1].Hosts.ShouldBe(["{{inputs.server}}"]);
        runbook.Steps[1].Command.Argv[0].ShouldBe(AdHocScript.Header + "service {{steps.values1.unit}} restart\necho {{inputs.server}}");
    }

    [Fact]
    public void Load_OversizedOrDeeplyNestedPage_ReportsProblem()
    {
        RunbookLoader.Load(PageHeader + string.Concat(Enumerable.Repeat("> ", 20_000)) + "x", RunbookFormat.Markdown).IsValid.ShouldBeFalse();
        RunbookLoader.Load(PageHeader + string.Concat(Enumerable.Repeat("```sh\nls\n```\n", 500)), RunbookFormat.Markdown).Problems
            .ShouldContain(p => p.Message.Contains("at most 200", StringComparison.Ordinal));
        RunbookLoader.Load(PageHeader + string.Concat(Enumerable.Repeat("# a?\n## b?\n### c?\n", 10_000)), RunbookFormat.Markdown).Problems
            .ShouldHaveSingleItem().Message.ShouldContain("more than 1000 headings");
    }

    [Fact]
    public void Load_RollbackAfterManualStep_BecomesManualRollback()
    {
        var runbook = LoadValidPage(PageHeader + """
            ## Flush the pipe

            1. Tell the plant.
            2. Close the valve.

               ```text
               # rollback
               Open the valve again.
               ```

            3. Write it down.

            ```
            # rollback
            Cross it out.
            ```

            ## Look

            ```
            # rollback
            This stands behind nothing that a person does.
            ```

            ```sh
            df -h
            ```
            """);

        runbook.Steps.Select(s => (s.Ask?.Text.ReplaceLineEndings(" "), s.Rollback?.Ask?.Text)).ShouldBe([
            ("1. Tell the plant.", null),
            ("2. Close the valve.", "Open the valve again."),
            ("3. Write it down.", "Cross it out."),
            (null, null),
        ]);
    }

    private static Runbook LoadValidPage(string page)
    {
        var loaded = RunbookLoader.Load(page, RunbookFormat.Markdown);
        loaded.Problems.ShouldBeEmpty(string.Join("\n", loaded.Problems));
        return loaded.Runbook!;
    }
}
