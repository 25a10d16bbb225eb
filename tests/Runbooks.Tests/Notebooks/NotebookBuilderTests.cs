using Cavra.Actors.Investigations;
using Cavra.Actors.Policy.Pages;
using Cavra.Actors.Runbooks.Loading;
using Cavra.Actors.Runbooks.Notebooks;

namespace Cavra.Actors.Runbooks.Tests.Notebooks;

/// <summary>Tests which commands guided mode offers for a Markdown document. See docs/guides/markdown-runbooks.md.</summary>
public sealed class NotebookBuilderTests
{
    [Theory]
    [InlineData("## Rollback\n\n```bash\nrm -r /srv/new\n```", "rm -r /srv/new")]
    [InlineData("- a\n  - b\n\n    ```sh\n    cat <<EOF\n      x\n    EOF\n    ```", "cat <<EOF\n  x\nEOF")]
    [InlineData("```bash\n[[ -d /srv ]] && ls\n```", "[[ -d /srv ]] && ls")]
    [InlineData("```bash\nfunction up {\n  uptime\n}\n```", "function up {\n  uptime\n}")]
    [InlineData("```bash\nls >a\n< a xargs du\n```", "ls >a\n< a xargs du")]
    [InlineData("> ```sh\n> uptime\n> ```", "uptime")]
    [InlineData("```\nqueuectl drain orders\n```", "queuectl drain orders")]
    [InlineData("Text\n\n    df -h /data", "df -h /data")]
    [InlineData("```console\n$ ls \\\n  /srv\na b\n$ pwd\n/\n```", "ls \\\n  /srv\npwd")]
    [InlineData("```console\nceph osd lspools\n1 data\nmeta\n```", "ceph osd lspools")]
    [InlineData("```\n# lvs\n  LV    VG   Size\n# umount /mnt\n```", "lvs\numount /mnt")]
    [InlineData("```bash\n# read the key\nkeyctl show app\n```", "# read the key\nkeyctl show app")]
    [InlineData("```yaml\nkubectl get pvc data -o yaml\nspec:\n  size: 1\n```", "kubectl get pvc data -o yaml")]
    [InlineData("```sh\ndocker ps --format '{{range .Ports}}{{.}}{{end}}'\n```", "docker ps --format '{{range .Ports}}{{.}}{{end}}'")]
    [InlineData("!!! note\n\n    ```bash\n    uptime\n    ```", "uptime")]
    [InlineData("`````{tab-set}\n````{tab-item} A\n```bash\nuptime\n```\n````\n`````", "uptime")]
    [InlineData("<pre><code>ls /a &amp;&amp; ls /b</code></pre>", "ls /a && ls /b")]
    [InlineData("1. Run `queuectl drain orders`, and use `kubectl exec` to check `app.conf`.", "queuectl drain orders")]
    [InlineData("- Check the service with `systemctl status web`.", "systemctl status web")]
    [InlineData("```bash\ndf -h /data`\n```", "df -h /data")]
    [InlineData("```bash\n./clean.sh '<path>'` (Where the path is on disk)\n```", "./clean.sh '<path>'")]
    [InlineData("```bash\nrm -r /srv/`hostname\n```", "rm -r /srv/`hostname")]
    [InlineData("```bash\necho 'a`\nb'\n```", "echo 'a`\nb'")]
    [InlineData("```bash\ndb-0[123]# ceph -s\nHEALTH_OK\n```", "ceph -s")]
    [InlineData("```sh\nls -l\ntotal 80\n-rw------- 1 app app 854 key\n\nchmod 000 key\n```", "ls -l\nchmod 000 key")]
    [InlineData("```sh\n# cwd: /srv/my app\nrm -- *.tmp\n```", "cd '/srv/my app' || exit\nrm -- *.tmp")]
    [InlineData("```sh\n# hosts: web-1\n# cwd: cache\nrm -- *.tmp\n```", "cd ~/cache || exit\nrm -- *.tmp")]
    public void Build_CommandInAnyForm_IsOfferedAsTyped(string page, string expected) =>
        GetBlocks(page).ShouldHaveSingleItem().Command.ShouldBe(expected);

    [Theory]
    [InlineData("```\nNAME   READY   STATUS\nweb    1/1     Running\n```")]
    [InlineData("```\n{\n  team = \"a\"\n}\n```")]
    [InlineData("```text\nEvery 2.0s: kubectl -n web get pods\n```")]
    [InlineData("```sh\nsum by(job) (rate(errors[5m]))\n```")]
    [InlineData("```python\nfor x in y:\n    print(x)\n```")]
    [InlineData("```sh ignore\nrm -r /srv\n```")]
    [InlineData("<!--\n```sh\nrm -r /srv\n```\n-->")]
    [InlineData("```sh\n# folder: site\nrsync -a --delete . /srv/www\n```")]
    [InlineData("```sh\n# connector: host\ndf -h /\n```")]
    [InlineData("```sh\n# cwd: /srv/app\n#!/usr/bin/python3\nimport os; os.remove('lock')\n```")]
    public void Build_BlockWithoutCommands_RemainsText(string page) => Build(page).Cells.ShouldHaveSingleItem().ShouldBe(new(1, page));

    [Fact]
    public void Build_BlockWithDirectoryAndCondition_RollsBackThereAndShowsTheCondition()
    {
        var block = GetBlocks("```sh\n# cwd: /srv/app\n# when: inputs.wipe\nmv a b\n```\n\n```sh\n# rollback\nmv b a\n```").ShouldHaveSingleItem();

        block.Rollback.ShouldBe("cd /srv/app || exit\nmv b a");
        block.Notes.ShouldHaveSingleItem().ShouldContain("inputs.wipe");
    }

    [Theory]
    [InlineData("$ redis-cli\ndb:6379> info\n# Server\nrole:master\ndb:6379>\n$ pwd", "printf '%s\\n' 'info' | redis-cli\npwd")]
    [InlineData("mysql shop\nmysql> SELECT 'a'\n    -> FROM t;\n-> Table scan", @"printf '%s\n' 'SELECT '\''a'\''' 'FROM t;' | mysql shop")]
    [InlineData("$ sudo -u app psql\napp=# \\dt\nNo relations.\napp=# \\q", @"printf '%s\n' '\dt' '\q' | sudo -u app psql")]
    [InlineData("$ psql\napp=# DELETE FROM jobs\nWHERE id = 1;\napp=# \\q", "psql")]
    [InlineData("$ psql\napp=# DELETE FROM jobs", "psql")]
    [InlineData("$ cd /srv && redis-cli\ndb:6379> info", "cd /srv && redis-cli")]
    public void Build_DatabaseClientDialog_PipesOnlyCompleteInput(string dialog, string expected) =>
        GetBlocks($"```\n{dialog}\n```").ShouldHaveSingleItem().Command.ShouldBe(expected);

    [Fact]
    public void Build_SecretInClientDialog_IsDeliveredInVariable() =>
        GetBlocks("```\n$ redis-cli -h <host>\ndb:6379> auth <password>\n```", new("host", "db", null), new("password", null, "sealed"))[0].Command
            .ShouldBe("""printf '%s\n' 'auth '"${input_password}"'' | redis-cli -h db""");

    [Fact]
    public void Build_CommandInListItem_KeepsSurroundingTextInOrder() =>
        Build("---\ntitle: x\n---\n# Disk\n\n1.  Look:\n\n    ```sh\n    df\n    ```\n\n    Then wait.\n2.  Done.\n").Cells.Select(c => c.Text)
            .ShouldBe(["# Disk\n\n1.  Look:", "df", "Then wait.\n2.  Done."]);

    [Theory]
    [InlineData("kubectl exec -it web -- bash", "interactive shell", null)]
    [InlineData("telnet relay 25\nhelo shop.test", "run in the shell", null)]
    [InlineData("vim /etc/app.conf", "is interactive", null)]
    [InlineData("kubectl logs -f web", "does not exit", "30s")]
    [InlineData("kubectl get secret db -o yaml", "may print a secret", null)]
    [InlineData("shopt -s nullglob", "only to this block", null)]
    public void Build_CommandThatNeedsTerminal_IsOfferedWithNote(string command, string note, string? timeout)
    {
        var block = GetBlocks($"```bash\n{command}\n```").ShouldHaveSingleItem();

        (block.Command, block.Timeout).ShouldBe((command, timeout));
        block.Notes.ShouldHaveSingleItem().ShouldContain(note);
    }

    [Fact]
    public void Build_SavedValues_FillEverySpellingAndKeepSecretsOutOfCommand()
    {
        const string page = "```bash\nlogin <Pod Name> '<pod-name>' {{ $labels.pod_name }} <none> 'a:<password>' \"<password>\" <password>\n```";

        var block = GetBlocks(page, new("pod_name", "web-1", null), new("none", "", null), new("password", null, "sealed")).ShouldHaveSingleItem();

        block.Command.ShouldBe("""login web-1 'web-1' web-1 <none> 'a:'"${input_password}"'' "${input_password}" "${input_password}" """.TrimEnd());
        block.Placeholders.Select(p => (p.Name, p.Value, p.IsSecret)).ShouldBe([("pod_name", "web-1", false), ("none", "", false), ("password", null, true)]);
    }

    [Theory]
    [InlineData("export PGPASSWORD=<value>", "pgpassword")]
    [InlineData("curl -u root:*** https://db.test", "masked_root")]
    [InlineData("curl -H \"Authorization: $API_TOKEN\" https://db.test", "$API_TOKEN")]
    public void Build_PlaceholderForSecret_IsMarkedSecret(string command, string name) =>
        GetBlocks($"```bash\n{command}\n```")[0].Placeholders.Select(p => (p.Name, p.IsSecret)).ShouldBe([(name, true)]);

    [Fact]
    public void Build_UnsetVariable_IsRequestedUntilBlockSetsIt()
    {
        const string page = "```bash\nDIR=/srv/a\n```\n\n```bash\nfor f in $DIR/* ${OPT:-x} $HOME; do echo $f '$NO'; done\n```";
        var setter = new BlockRun(new(7), GetBlocks(page)[0].Id, CommandBlockState.Succeeded)
        {
            ShellChanges = [new() { Variables = [new("DIR") { Value = "/srv/a" }] }],
        };

        GetBlocks(page)[1].Placeholders.ShouldHaveSingleItem().ShouldBe(new("$DIR", "$DIR") { SetByBlock = 1 });
        NotebookBuilder.Build(page, new(), new([setter])).Cells[1].Block!.Placeholders.ShouldBeEmpty();
        NotebookBuilder.Build(page, new() { ResetAfterSessionId = 7 }, new([setter])).Cells[1].Block!.Placeholders.ShouldHaveSingleItem();
    }

    [Fact]
    public void Build_FunctionFromEarlierBlock_IsCopiedIntoCaller() =>
        GetBlocks("```bash\nlog() { echo \"$1\"; }\ndrain() {\n  log go\n}\nuptime\n```\n\n```bash\ndrain\n```")[1].Command
            .ShouldBe("drain() {\n  log go\n}\nlog() { echo \"$1\"; }\ndrain");

    [Fact]
    public void Build_DocumentChanged_KeepsProgressOfUnchangedBlocks()
    {
        const string block = "```sh\nuptime\n```\n\n";
        var ids = GetBlocks(block + block).ConvertAll(b => b.Id);
        var progress = new NotebookProgress { Skipped = [new(ids[0], 3), new(ids[1], 3)] };

        var notebook = NotebookBuilder.Build("```sh\ndf\n```\n\n" + block + block, progress, new([new(new(4), ids[1], CommandBlockState.Failed)]));

        notebook.Cells.Select(c => c.Block!.State).ShouldBe([CommandBlockState.Pending, CommandBlockState.Skipped, CommandBlockState.Failed]);
    }

    [Fact]
    public void Build_RollbackBlockAfterCommand_IsShownOnlyWithCommand()
    {
        var cells = Build("```sh\nmv a b\n```\n\n```sh\n# rollback\nmv b a\n```\n\nDone.").Cells;

        cells.Select(c => c.Block?.Rollback ?? c.Text).ShouldBe(["mv b a", "Done."]);
    }

    [Fact]
    public void Build_TooManyBlocks_ReportsProblem() => Build(string.Concat(Enumerable.Repeat("# a\n", 1001))).Problem.ShouldNotBeNull();

    [Fact]
    public void Draft_BlocksThatRan_IsValidRunbookWithPlaceholdersAndCredentials()
    {
        const string page = "## Zone?\n\nFor example:\n\n```bash\n[[ -d /srv/<app> ]] && echo $ZONE\n```\n\n```sh\necho <token> | wc -c\n```";
        var commands = GetBlocks(page, new("app", "shop", null), new("$ZONE", "fra", null), new("token", null, "sealed")).Select(block =>
            new DraftCommand(block.Command, []) { Block = new(block.Id, block.Shell, NotebookBuilder.CreateDraftTemplate(block, block.Command)) });

        var draft = RunbookDraftGenerator.GenerateMarkdown(new("rb-a", "Disk", "dev", [.. commands]) { Page = page, SecretVariables = ["input_token"] });

        draft.ShouldContain("## Zone\n\n> For example:\n\n```bash\nZONE=\"<zone>\"\n[[ -d /srv/<app> ]] && echo $ZONE\n```");
        draft.ShouldContain("# credentials: [{id: cred-token, env: input_token}]\necho \"${input_token}\" | wc -c\n");
        var loaded = RunbookLoader.Load(draft, RunbookFormat.Markdown);
        loaded.Problems.ShouldBeEmpty(draft);
        loaded.Runbook!.Steps.Count(s => s.Ask is null).ShouldBe(2, draft);
    }

    private static Notebook Build(string page, params SavedValue[] values) =>
        NotebookBuilder.Build(page, new() { Values = [.. values] }, new(ImmutableArray<BlockRun>.Empty));

    private static List<CommandBlock> GetBlocks(string page, params SavedValue[] values) =>
        [.. Build(page, values).Cells.Select(c => c.Block).OfType<CommandBlock>()];
}
