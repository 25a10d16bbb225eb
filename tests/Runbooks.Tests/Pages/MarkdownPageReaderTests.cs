using Cavra.Actors.Policy.Pages;
using Cavra.Actors.Runbooks.Loading;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.Pages;

namespace Cavra.Actors.Runbooks.Tests.Pages;

/// <summary>Every block of a Markdown runbook is a step, a manual step, or ignored with a reason.</summary>
public sealed class MarkdownPageReaderTests
{
    private const string Ls = "\n\n```sh\nls\n```\n\n";
    private const string Df = "\n\n```sh\ndf\n```\n\n";

    [Theory]
    [InlineData("```console\nkubectl get pods\n```", "kubectl get pods")]
    [InlineData("```Bash title=x\n  $ ls /\n  bin\n```", "ls /")]
    [InlineData("```shell-session\n[root@db-1 ~]# ls\nfile\nroot@db-1:/srv# df\n```", "ls\ndf")]
    [InlineData("```sh\n$ cat <<EOF\na: 1\nEOF\na: 1\n```", "cat <<EOF\na: 1\nEOF")]
    [InlineData("```sh\n$ for i in 1 2; do\n> echo $i\n> done\n1\n2\n```", "for i in 1 2; do\necho $i\ndone")]
    [InlineData("```sh\n$ ls |\n  wc -l\nit's 3\n$ echo \"a\nb\"\na\n```", "ls |\n  wc -l\necho \"a\nb\"")]
    [InlineData("```sh\ncat <<'EOF'\n$ price\nError: none\nEOF\n```", "cat <<'EOF'\n$ price\nError: none\nEOF")]
    [InlineData("```sh\ncase $1 in\n  A) ls ;;\n  *) df ;;\nesac\n```", "case $1 in\n  A) ls ;;\n  *) df ;;\nesac")]
    [InlineData("```sh\nkubectl exec -it db-1 -- \\\n  psql -c 'SELECT 1'\n```", "kubectl exec -it db-1 -- \\\n  psql -c 'SELECT 1'")]
    [InlineData("- a\n  1. b\n     - c\n\n       ```sh\n       ls\n         df\n       ```", "ls\n  df")]
    [InlineData("- a\n   ```sh\n   cat <<EOF\n   a:\n     b: 1\n   EOF\n   ```", "cat <<EOF\na:\n  b: 1\nEOF")]
    [InlineData("## Examples\n\nNever run this:\n\n```sh run\nVBoxManage list VM_NAME\n```", "VBoxManage list VM_NAME")]
    public void Read_Command_IsExactlyWhatAPersonWouldType(string markdown, string command)
    {
        var block = ReadCodeBlocks(markdown).ShouldHaveSingleItem();

        (block.Kind, block.Command).ShouldBe((MarkdownBlockKind.Command, command), block.Reason);
    }

    [Theory]
    [InlineData("```bash\nError: the release is locked\n```", "sample output")]
    [InlineData("```console\nNAME  READY\nweb   0/1\n```", "sample output")]
    [InlineData("Example output:\n\n```sh\nexport KEY=1\n```", "sample output")]
    [InlineData("```bash\n{\n  \"ipv6\": true\n}\n```", "sample output")]
    [InlineData("```sh\nlevel=error msg=\"no such zone\"\n```", "sample output")]
    [InlineData("```sh\n# TODO\n```", "no commands")]
    [InlineData("```yaml\na: 1\n```", "marked yaml")]
    [InlineData("```sh ignore\nreboot\n```", "marked `ignore`")]
    [InlineData("    reboot", "mark its code block")]
    [InlineData("<pre>reboot</pre>", "not marked")]
    [InlineData("> ```sh run\n> reboot\n> ```", "block quote")]
    [InlineData("## Rollback ##" + Df, "rollback section")]
    [InlineData("Rollback plan\n---" + Df, "rollback section")]
    [InlineData("<h2 id=\"undo\">Undo</h2>" + Df, "rollback section")]
    [InlineData("**Rollback:**" + Df, "rollback section")]
    [InlineData("## 3. Examples {#examples}\n\n### Purge" + Df, "example section")]
    public void Load_BlockThatIsNotAStep_IsIgnoredWithAReason(string markdown, string reason)
    {
        Plan("## Look" + Ls + markdown).ShouldBe("ls");

        var finding = MarkdownCommandScanner.Scan(CreatePage("## Look" + Ls + markdown))[^1];
        finding.Kind.ShouldBe(PageFindingKind.Text);
        finding.Why.ShouldNotBeNull().ShouldContain(reason);
    }

    [Theory]
    [InlineData("```sh\ncurl localhost\ncurl: (52) Empty reply\n```", "Line 8 looks like output")]
    [InlineData("```sh\n# zfs list\nNAME  USED\n```", "root prompt or a comment")]
    [InlineData("```console\nfrobnicate all\n```", "could be commands or output")]
    [InlineData("```sh\n$ cd /srv\nrm -r old\n```", "has no prompt")]
    [InlineData("```sh\n$ ls \\\n> out\n```", "prompt or a redirection")]
    [InlineData("```sh\necho 'open\n```", "incomplete")]
    [InlineData("```sh\nls", "no closing fence")]
    [InlineData("```sh\nCLUSTER=...\n```", "write <cluster>")]
    [InlineData("```sh\nkubectl delete pod POD_NAME\n```", "write <pod_name>")]
    [InlineData("!!! note\n\n    ```sh\n    ls\n    ```", "treats it as text")]
    [InlineData("Create run.sh with the following content:" + Ls, "content of a file")]
    [InlineData("```sh\nme@a:~$ ls\nme@b:~$ ls\n```", "both a and b")]
    [InlineData("Get a shell in the pod:\n\n```sh\nenter-pod web\n```", "says \"Get a shell\"")]
    [InlineData("```sh\nenter-pod web\n```" + Ls + "```sh\nexit\n```", "exits a shell")]
    [InlineData("```sh\nkubectl exec -it db-1 -- env A=1 /bin/bash\n```" + Ls, "target is unclear")]
    [InlineData("```sh\nkubectl delete pod web-0\npod \"web-0\" deleted\n```", "Line 8 looks like output")]
    [InlineData("```sh\nkubectl delete pod my-pod\n```", "write <my_pod>")]
    [InlineData("```sh\nkubectl logs web-7d9f8c6b5d-x2k4p\n```", "`web-7d9f8c6b5d-x2k4p` looks like")]
    [InlineData("```sh\ncurl 'https://api.example.com/drain'\n```", "`api.example.com` looks like")]
    [InlineData("```sh\nping 10.0.0.1\n```", "`10.0.0.1` looks like")]
    [InlineData("```sh\ncurl -H \"Authorization: Bearer YOUR_TOKEN\" api\n```", "write <your_token>")]
    [InlineData("```sh\naws ec2 stop-instances --instance-ids i-xxxx\n```", "`i-xxxx` looks like")]
    [InlineData("```sh\nkubectl logs {{ $labels.pod }}\n```", "write <labels_pod>")]
    [InlineData("```sh\nservice web reload\n# or, if that fails\nreboot\n```", "suggests alternatives")]
    [InlineData("On the database server, run:" + Df, "says \"On the database server\"")]
    [InlineData("On prod server:\n\n```sh\ntail access_log\n```", "says \"On prod server\"")]
    [InlineData("SSH to the node.\n\nThen measure:" + Df, "says \"SSH to the node\"")]
    [InlineData("(`db#`) Measure:" + Df, "says \"(db#)\"")]
    [InlineData("````{tab-set}\n~~~~{tab-item} A\n```sh\nls\n```\n~~~~\n````", "treats it as text")]
    public void Load_UnclearBlock_IsRefusedAtTheLineThatCheckReports(string markdown, string message)
    {
        var problem = RunbookLoader.Load(CreatePage(markdown), RunbookFormat.Markdown).Problems.ShouldHaveSingleItem();

        problem.Message.ShouldContain(message);
        MarkdownCommandScanner.Scan(CreatePage(markdown)).Single(f => f.Kind == PageFindingKind.Question).Line.ShouldBe(problem.Line);
    }

    [Theory]
    [InlineData("- Look:\n\n  ```sh\n  ls\n  ```\n\n1. Clean up.\n   1. Call them.\n   2. Measure:\n      ```sh\n      df\n      ```", "ls; ask; df")]
    [InlineData("1. Send the invoices:" + Ls + "2. Check the disk." + Df, "ls; df")]
    [InlineData("1. Call them.\n2. List the files:" + Ls, "ask; ls")]
    [InlineData("1. [Look](#look)\n\n## Look" + Ls + "## Check the disk" + Df, "ls; df")]
    [InlineData("## Look" + Ls + "## Rollback\n\n1. Call them.", "ls")]
    [InlineData("## Look" + Ls + "## If it is full" + Df, "ls; ask; df if 2=yes")]
    [InlineData("## Look" + Ls + "## Roll back the deployment" + Df, "ls; ask; df if 2=yes")]
    [InlineData("## AWS" + Ls + "## GCP" + Df, "ask; ls if 1=yes; ask; df if 3=yes")]
    [InlineData("## Fail all jobs" + Ls + "## Cores" + Df + "## Memory" + Df + "## Disks" + Df,
        "ask; ls if 1=yes; ask; df if 3=yes; ask; df if 5=yes; ask; df if 7=yes")]
    [InlineData("## Create a user" + Ls + "## Delete a user" + Df, "ask; ls if 1=yes; ask; df if 3=yes")]
    [InlineData("## Useful commands\n\nFiles:" + Ls + "Disks:" + Df, "ask; ls if 1=yes; ask; df if 3=yes")]
    [InlineData("Do one of the following:\n\n- A\n  ```sh\n  ls\n  ```\n- B\n  ```sh\n  df\n  ```", "ask; ls if 1=yes; ask; df if 3=yes")]
    [InlineData("1. If it is full:\n   1. Look.\n      ```sh\n      ls\n      ```\n2. Measure.\n   ```sh\n   df\n   ```", "ask; ls if 1=yes; df")]
    [InlineData("Look." + Ls + "To undo this:" + Df, "ls; ask; df if 2=yes")]
    [InlineData("```sh\nkubectl exec -it db-1 -- psql -U admin\n```" + Ls, "ask; ls")]
    [InlineData("- Option 1: list\n  ```sh\n  ls\n  ```\n- Option 2: measure\n  ```sh\n  df\n  ```", "ask; ls if 1=yes; ask; df if 3=yes")]
    [InlineData("(`all`) If it is full:" + Ls + "Measure it. On Debian, skip this step." + Df, "ask; ls if 1=yes; ask; df if 3=yes")]
    [InlineData("**Stale lock**: If the holder is gone, remove it:" + Ls + "Check if it is full:" + Df, "ask; ls if 1=yes; df")]
    [InlineData("Purge it. For example:" + Ls, "ask; ls if 1=yes")]
    [InlineData("Is it full?\n---\n\n### Yes" + Ls + "### Rollback" + Df, "ask; ls if 1=Yes; df if 1=Rollback")]
    [InlineData("## Full?\n### Old?\n#### Yes" + Ls + "### No" + Df, "ask; ask if 1=Old?; ls if 1=Old? && 2=Yes; df if 1=No")]
    [InlineData("## Why?\n### History\n### Design\n## How do I fix it?\n### Step 1" + Ls + "### Step 2" + Df, "ls; df")]
    public void Load_Structure_RunsWhatAReaderWould(string markdown, string plan) => Plan(markdown).ShouldBe(plan);

    [Fact]
    public void Load_DefaultHostsButTextNamesTwoMachines_IsRefused() => RunbookLoader.Load(
            CreatePage("On the primary:" + Ls + "On the replica:" + Df, ", hosts: db-1"), RunbookFormat.Markdown)
        .Problems.ShouldHaveSingleItem().Message.ShouldContain("different machines");

    [Theory]
    [InlineData("kubectl get pods -o go-template='{{range .items}}{{.metadata.name}}{{else}}none{{end}}'", "{{range .items}}{{.metadata.name}}{{else}}none{{end}}")]
    [InlineData("docker inspect -f '{{json .Config}}' <name> | wc", "'{{json .Config}}' {{steps.values1.name}}")]
    [InlineData("n=`kubectl get pod <pod> | wc -l`; echo '`<pod>`'", "n=$( kubectl get pod {{steps.values1.pod}} | wc -l ); echo '`'")]
    public void Load_GoTemplateOrPlaceholderInBackquotes_BecomesAStep(string command, string expected) =>
        string.Join(' ', Load(CreatePage($"If needed:\n\n```sh\n{command}\n```")).Steps[^1].Command.Argv).ShouldContain(expected);

    [Fact]
    public void Scan_VariableFromCredentialOrEarlierBlock_IsSetAndStaysReadOnly()
    {
        var findings = MarkdownCommandScanner.Scan(CreatePage(
            "```sh\nCDI_NAMESPACE=shop\n```\n\n```sh\nkubectl -n $CDI_NAMESPACE get pods\n```\n\n```sh\necho \"$API_KEY\" | wc\n```", ", credentials: [{id: cred-api, env: API_KEY}]"));

        findings.Select(f => f.Why).ShouldAllBe(why => why == null);
        findings[1].Kind.ShouldBe(PageFindingKind.Reads);
    }

    [Fact]
    public void Load_Sequential_ChainsTopicsButNotTheRollback() =>
        Plan("## Files" + Ls + "## Disks" + Df + "## Rollback" + Ls, ", sequential: true").ShouldBe("ls; df");

    [Fact]
    public void Load_EntryPoints_RunOnlyTheirSections()
    {
        var markdown = "## Prepare\n\n```sh\nid\n```\n\n## Option A" + Ls + "## Option B" + Ls + "## Rollback" + Df;
        const string Fields = ", entry_points: {deploy: [Prepare, Option A], undo: [prepare, Rollback]}";

        Plan(markdown, Fields).ShouldBe("id if entry_point=deploy; ls if entry_point=deploy; id if entry_point=undo; df if entry_point=undo");
        var input = Load(CreatePage(markdown, Fields)).Inputs.ShouldHaveSingleItem();
        (input.Name, input.Required, string.Join(' ', input.Enum)).ShouldBe(("entry_point", true, "deploy undo"));
    }

    [Theory]
    [InlineData("entry_points: [Missing]", "has no heading \"Missing\"")]
    [InlineData("entry_points: [Twice]", "appears on lines")]
    [InlineData("entry_points: [Page, Look]", "is part of \"Page\"")]
    [InlineData("entry_points: [Look, Look]", "listed twice")]
    [InlineData("entry_points: [Look, Empty]", "\"Empty\" has no steps")]
    [InlineData("entry_points: []", "1 to 20 entry points")]
    [InlineData("entry_points: [[Look]]", "Expected the text of a heading")]
    [InlineData("reviewed: soon", "Expected true or false")]
    [InlineData("sequential: maybe", "Expected true or false")]
    public void Load_InvalidFrontMatter_IsRefused(string field, string message) =>
        RunbookLoader.Load(CreatePage("## Look" + Ls + "## Empty\n## Twice\n## Twice", ", " + field), RunbookFormat.Markdown).Problems
            .ShouldContain(p => p.Line == 2 && p.Message.Contains(message, StringComparison.Ordinal));

    [Theory]
    [InlineData("echo <name of the queue>", "name_of_the_queue")]
    [InlineData("N='<value from alert>'; ls <path/to/file>", "value_from_alert path_to_file")]
    [InlineData("sort <in >out; sort <in 2>/dev/null; sort <in.txt>out.txt", "")]
    [InlineData("# replace <x>\necho '<b>bold</b>' | grep POD_NAME", "")]
    public void Load_Placeholders_AreAskedFor(string command, string names)
    {
        var steps = Load(CreatePage($"```sh\n{command}\n```")).Steps;

        string.Join(' ', steps[0].Ask?.Values.Select(v => v.Name) ?? []).ShouldBe(names);
    }

    [Fact]
    public void Read_PageWithoutFrontMatter_DescribesEachCommandForAPerson()
    {
        var block = MarkdownPageReader.Read("# Page\n\nRollback\n---\n```bash\n$ rm <old file> FILE_NAME\ngone\n```\n")!.Blocks[^1];

        (block.Kind, block.Line, block.Section.Name, block.Shell).ShouldBe((MarkdownBlockKind.Ignored, 6, "Rollback", "bash"));
        block.Section.Line.ShouldBe(3);
        block.Command.ShouldBe("rm <old file> FILE_NAME");
        block.Placeholders.ShouldBe([new("old_file", 3, "<old file>"), new("file_name", 14, "FILE_NAME")]);
    }

    [Theory]
    [InlineData("## Look" + Ls + "## Check" + Df, null)]
    [InlineData("## Look" + Ls + "## Rollback" + Df, "would omit step 2 and all later steps")]
    [InlineData("## Look" + Ls + "## If it is full" + Df, "would plan step 2 (line 12) differently")]
    [InlineData("## Look" + Ls + "## Appendix" + Df, "would reject line 15")]
    public void ForStoredRunbook_StepsFromAnEarlierReader_AreFlaggedIfTheyDiffer(string markdown, string? warning)
    {
        var stored = CanonicalRunbookSerializer.ToJson(Load(CreatePage(Ls + Df)));

        var warnings = MarkdownRunbookWarnings.ForStoredRunbook(new("rb-page", 1, "", CreatePage(markdown), "text/markdown", stored, default, ""));

        if (warning is null) warnings.ShouldBeEmpty();
        else warnings.ShouldHaveSingleItem().ShouldContain(warning);
    }

    [Theory]
    [InlineData("<h2>a</h2>\n")]
    [InlineData("    ```sh\n    ls\n    ```\n")]
    public void Load_TooManyEmbeddedBlocks_IsRefused(string block) =>
        RunbookLoader.Load(CreatePage(string.Concat(Enumerable.Repeat(block, 1001))), RunbookFormat.Markdown).Problems
            .ShouldHaveSingleItem().Message.ShouldContain("more than 1000");

    [Fact]
    public void GenerateMarkdown_CommandsThatLookUnclear_StaySteps()
    {
        DraftCommand[] commands = [new("frobnicate POD_NAME", []), new("Xvfb start", [])];

        var draft = RunbookDraftGenerator.GenerateMarkdown(new("rb-draft", "Draft", "dev", commands));

        Load(draft).Steps.Select(s => (string.Join(' ', s.Command.Argv), s.When)).ShouldBe([("frobnicate POD_NAME", null), ("Xvfb start", null)]);
    }

    private static string CreatePage(string markdown, string fields = "") =>
        $"---\nrunbook: {{id: rb-page, environments: [dev]{fields}}}\n---\n# Page\n\n{markdown}\n";

    private static IEnumerable<MarkdownBlock> ReadCodeBlocks(string markdown) =>
        MarkdownPageReader.Read(CreatePage(markdown))!.Blocks.Where(b => b.CodeBlockLine is not null);

    private static Runbook Load(string page)
    {
        var loaded = RunbookLoader.Load(page, RunbookFormat.Markdown);
        loaded.Problems.ShouldBeEmpty();
        return loaded.Runbook!;
    }

    /// <summary>Formats the steps on one line. "df if 2=yes" means that df runs if the answer to step 2 is yes.</summary>
    private static string Plan(string markdown, string fields = "")
    {
        var steps = Load(CreatePage(markdown, fields)).Steps;
        var plan = new StringBuilder().AppendJoin(
            "; ", steps.Select(s => (s.Ask is null ? string.Join(' ', s.Command.Argv) : "ask") + (s.When is null ? "" : " if " + s.When)));
        foreach (var (index, step) in steps.Index())
            plan.Replace($"steps.{step.StepId}.answer", $"{index + 1}");
        return plan.Replace("inputs.", "").Replace(" == '", "=").Replace("'", "").ToString();
    }
}
