using Cavra.Actors.Investigations;
using Cavra.Actors.Policy.Pages;
using Cavra.Actors.Policy.Plans;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Runbooks.AdHoc;
using Cavra.Actors.Runbooks.Loading;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.Notebooks;
using Cavra.Actors.Sessions;
using Cavra.Actors.Targets;
using Cavra.Actors.Testing.Hosts;

namespace Cavra.Actors.Policy.Tests.Pages;

/// <summary>Tests that a drafted runbook does what the investigation did, under the same conditions and on the same targets.</summary>
public sealed class GuidedDraftTests
{
    private const string Delete = "\n\n```bash\nrm -f /srv/old\n```\n\n";

    [Fact]
    public void Draft_BlockEditedIntoSeveralCommands_KeepsAllInOrder()
    {
        const string page = "# Data\n\n## Verify the copy\n\nVerify that it exists:\n\n```bash\nls /work\n```";
        var block = GetBlocks(page)[0];
        string[] commands = ["mkdir /work/copy", "touch /work/switched", "touch /work/switched", "rm /work/old"];

        var draft = Generate(page, [.. commands.Select(text => Run(block, text)), Run(block, "rm /work/typo") with { Succeeded = false }]);

        Load(draft).Steps.Select(s => string.Join(' ', s.Command.Argv)).ShouldBe(commands);
        draft.ShouldNotContain("Verify");
        draft.ShouldContain("> rm /work/typo");
    }

    [Fact]
    public void Draft_SameCommandOnOtherTargets_KeepsEach()
    {
        var command = new DraftCommand("kubectl get pods", []) { Cluster = "eu-1", Namespace = "a" };

        Load(Generate("", command, command with { Namespace = "b" }, command with { Cluster = "eu-2" }, command)).Steps.Length.ShouldBe(4);
    }

    [Theory]
    [InlineData("If that was not enough, delete the old data:" + Delete, "not enough")]
    [InlineData("Delete the old data if the disk is still full:" + Delete, "still full")]
    [InlineData("As a last resort, delete it.\n\nThis cannot be reversed:" + Delete, "last resort")]
    [InlineData("## Last resort" + Delete, "Last resort")]
    [InlineData("## If the disk is full\n\n### Delete" + Delete, "disk is full")]
    [InlineData("## Rollback" + Delete, "Rollback")]
    [InlineData("## Which disk is full?\n\n### Data" + Delete + "### Root\n\nCall us.", "Which disk is full? Data")]
    [InlineData("1. If it is full:\n\n   Delete it.\n\n   ```bash\n   rm -f /srv/old\n   ```", "it is full")]
    [InlineData("If it is full:\n\n```\nrm -f /srv/old\n```", "it is full")]
    [InlineData("Otherwise, run `rm -f /srv/old`.", "Otherwise")]
    [InlineData("1. Unless it is needed, run `rm -f /srv/old`.", "Unless it is needed")]
    [InlineData("If `{{ $labels.disk }}` is full, do not use the <cache>:\n\n```bash\nrm -f /srv/old YOUR_FILE\n```", "is full")]
    [InlineData("In the event that this fails:" + Delete, "this fails")]
    [InlineData("On the primary only:" + Delete, "primary only")]
    [InlineData("Not enough? Then:" + Delete, "Not enough")]
    [InlineData("Delete it:" + Delete + "Only do this if the replica is down.", "replica is down")]
    [InlineData("Delete it:\n\n```bash\n# only if the replica is down\nrm -f /srv/old\n```", "replica is down")]
    public void Draft_ConditionalCommand_RunsOnlyAfterQuestion(string markdown, string condition)
    {
        var page = $"# Disk\n\n## Look\n\n```bash\ndf -h\n```\n\n{markdown}\n\n## Verify\n\nCheck if it helped:\n\n```bash\nuptime\n```";

        var draft = Generate(page, [.. GetBlocks(page).Select(block => Run(block, block.Command))]);

        var steps = Load(draft).Steps;
        steps.Select(s => s.When).ShouldBe([null, null, $"steps.{steps[1].StepId}.answer == 'Yes'", null], draft);
        steps[1].Ask.ShouldNotBeNull(draft).Text.ShouldContain(condition);
        string.Join(' ', steps[2].Command.Argv).ShouldContain("/srv/old");
    }

    [Fact]
    public void Draft_CommandsUnderOneCondition_ShareOneQuestion()
    {
        const string page = "# Disk\n\nIf it is full:" + Delete + "```bash\nsync\n```";

        var steps = Load(Generate(page, [.. GetBlocks(page).Select(block => Run(block, block.Command))])).Steps;

        steps.Select(s => (s.Ask is not null, s.When is not null)).ShouldBe([(true, false), (false, true), (false, true)]);
    }

    [Fact]
    public void Draft_TypedCommandThatDocumentMakesConditional_RunsOnlyAfterQuestion() =>
        Load(Generate("# Disk\n\nIf it is full:" + Delete, new DraftCommand("rm -f /srv/old", []))).Steps[^1].When.ShouldNotBeNull();

    [Theory]
    [InlineData("web-1,web-2")]
    [InlineData("web-1", "web-2")]
    [InlineData("role=web")]
    public void Draft_HostSelectors_TargetTheSameHosts(params string[] hosts)
    {
        var original = AdHocRunbookBuilder.BuildRunbook(new("uptime") { Hosts = [.. hosts] }, out _)!;

        ListHosts(Load(Generate("", new DraftCommand("uptime", [.. hosts])))).ShouldBe(ListHosts(original));
    }

    [Theory]
    [InlineData("123")]
    [InlineData("null")]
    [InlineData("a: b #c")]
    [InlineData("*a, {b}'")]
    public void Draft_ValueThatYamlWouldInterpret_StaysText(string value)
    {
        var draft = Generate("", new DraftCommand("uptime", ["role=web", value]) { Namespace = value, Become = value, Timeout = "30m" });

        var block = GetBlocks(draft).ShouldHaveSingleItem();
        (block.Hosts[1], block.Namespace, block.Become, block.Timeout).ShouldBe((value, value, value, "30m"));
    }

    [Fact]
    public void Draft_FailedCommandWithCarriageReturns_StaysQuoted() =>
        Load(Generate("", new DraftCommand("uptime", []), new DraftCommand("x\r\r```sh\rreboot\r```", []) { Succeeded = false })).Steps.Length.ShouldBe(1);

    [Theory]
    [InlineData("grep -c 'a|b' /var/log/app.log", true)]
    [InlineData("zpool status | sudo egrep -i resilver 2>&1", true)]
    [InlineData("pid=$(pgrep java)\necho $pid", true)]
    [InlineData("grep a log || true", false)]
    [InlineData("grep a log | wc -l", false)]
    [InlineData("grep a log &>/dev/null", true)]
    [InlineData("grep a >&>>&>>&>>&>>&>>&>>&>>&>>&>>&>>&>>&>>&>>&>>&>>&>>&>>&>>&>>&>>&>>&>>&>>&>>&>>&>>&>>&>>&>>&> | wc", false)]
    [InlineData("if ps ax | grep -q a; then uptime; fi", false)]
    [InlineData("echo 'use | grep a'", false)]
    public void Draft_SearchThatDecidesExitCode_IsFlagged(string command, bool isFlagged) =>
        Generate("", new DraftCommand(command, [])).Contains("no match", StringComparison.Ordinal).ShouldBe(isFlagged);

    [Theory]
    [InlineData("sudo du -sh /var/log", false)]
    [InlineData("sudo -u app ls /srv | head", false)]
    [InlineData("sudo rm /var/log/a", true)]
    public void Draft_SudoCommand_NeedsRollbackOnlyIfItMakesChanges(string command, bool needsRollback) =>
        Generate("", new DraftCommand(command, ["web-1"])).Contains("# rollback", StringComparison.Ordinal).ShouldBe(needsRollback);

    [Fact]
    public void Draft_VeryLongBlock_IsKept()
    {
        var page = $"```bash\necho <name> {new string('a', 15_000)}\n```";

        Generate(page, Run(GetBlocks(page)[0], GetBlocks(page)[0].Command)).ShouldContain(new string('a', 15_000));
    }

    private static List<string> ListHosts(Runbook runbook)
    {
        var compiled = PlanCompiler.Compile(new()
        {
            Runbook = runbook,
            Version = 1,
            RunbookDigest = "digest",
            Profile = EnvironmentProfile.DevFlex,
            Policy = PolicyData.Default,
            Inventory = TargetInventory.From(SampleInventory.ForEnvironment(TargetEnvironment.Dev)),
        });
        compiled.Problems.ShouldBeEmpty();
        return [.. compiled.Plan!.Steps.SelectMany(s => s.Hosts).Select(h => h.Name)];
    }

    private static DraftCommand Run(CommandBlock block, string text) =>
        new(text, []) { Block = new(block.Id, block.Shell, NotebookBuilder.CreateDraftTemplate(block, text)) };

    private static List<CommandBlock> GetBlocks(string page) =>
        [.. NotebookBuilder.Build(page, new(), new([])).Cells.Select(c => c.Block).OfType<CommandBlock>()];

    private static string Generate(string page, params DraftCommand[] commands) =>
        RunbookDraftGenerator.GenerateMarkdown(new("rb-a", "Disk", "dev", commands) { Page = page });

    private static Runbook Load(string draft)
    {
        var loaded = RunbookLoader.Load(draft, RunbookFormat.Markdown);
        loaded.Problems.ShouldBeEmpty(draft);
        return loaded.Runbook!;
    }
}
