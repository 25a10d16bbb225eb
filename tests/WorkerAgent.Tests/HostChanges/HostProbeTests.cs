using Cavra.Actors.Sessions;
using Cavra.Actors.Testing.Ssh;
using Cavra.Actors.WorkerAgent.Tests.Sandbox;

namespace Cavra.Actors.WorkerAgent.Tests.HostChanges;

/// <summary>Tests lists of matches on a real host, which changes between the preview and the step.</summary>
[Trait("Tier", "Slow")]
public sealed class HostProbeTests(SandboxFixture sandbox, ChangeHostsFixture fixture)
    : IClassFixture<SandboxFixture>, IClassFixture<ChangeHostsFixture>, IAsyncDisposable
{
    private const string ListFiles = "find . -mindepth 1 -printf '%P\\0' | LC_ALL=C sort -z | tr '\\0' ' ' | cat -v";

    private const string OddTree = """
        mkdir -p d/sub/deep d/empty/a/b "d/it's a dir" other; echo 12345 > d/a.gz; touch d/b.log d/.hidden d/sub/deep/c.gz other/keep.gz
        ln -s ../other d/link; ln -s gone d/dangling.gz; ln d/a.gz d/hard.gz; mkfifo d/pipe; cd "d/it's a dir"
        for name in 'x\ny' 'tab\there' '\377\033[2J' '$(touch ran)' "q'; touch ran; '" 'back\\n' '*' ' ' 'größe'; do touch "$(printf "$name").gz"; done
        touch ./-delete; cd ../..; touch -d 2020-01-01 d/a.gz d/b.log
        """;

    private readonly List<HostChangeRig> _rigs = [];

    /// <summary>.NET cannot delete a file whose name is not UTF-8.</summary>
    public async ValueTask DisposeAsync()
    {
        foreach (var rig in _rigs)
            await rig.ShellAsync("find . -delete");
    }

    [SshHostsTheory]
    [InlineData("rm -r @/d/*.gz @/d/sub @/d/link")]
    [InlineData("cd @/d && rm -r ./* 2>/dev/null; rm -f nothing*")]
    [InlineData("rm @/d/*")]
    [InlineData("rm @/d/[!b].* @/d/missing*")]
    [InlineData("cd @/d/sub; rm -rf . .. deep/ nothing*")]
    [InlineData("#!/bin/bash -e\ndir=@/d; sudo rm -f \"$dir\"/*/*.gz")]
    [InlineData("sudo sh -c 'cd @/d && rm -f *.gz'")]
    [InlineData("cd @/d; find . -delete")]
    [InlineData("sudo find @/d -name '*.gz' -o -mtime +7 -delete")]
    [InlineData("find @/d -name sub -delete")]
    [InlineData("find @/d -type f -name '*.gz' -exec rm -f {} \\;")]
    [InlineData("find @/d -mindepth 1 -type d -exec rm -rf {} +")]
    [InlineData("find @/d -name sub -exec rm -rf {} \\;")]
    [InlineData("find @/d -exec rm {} +")]
    [InlineData("find @/d -type d -empty -delete")]
    [InlineData("find @/d -maxdepth 3 -empty ! -name b.log -delete")]
    public async Task Deletion_NothingChanges_HasTheEffectOfTheRealCommand(string command)
    {
        await using var plain = await StartAsync(OddTree, command, fields: "");
        var expected = await plain.RunAsync(1);
        await using var rig = await PreviewAsync(OddTree, command);
        rig.Matches.Lists[0].Enforcement.ShouldBe(MatchEnforcement.Limited);

        var result = await rig.RunAsync(2);

        (await rig.ShellAsync(ListFiles)).ShouldBe(await plain.ShellAsync(ListFiles), rig.Output);
        result.ExitCode.ShouldBe(expected.ExitCode, rig.Output);
    }

    [SshHostsTheory]
    [InlineData("echo 1 >l.1; echo 2 >l.2; echo 3 >l.3", "rm @/l.[2-9]", "mv l.3 l.4; mv l.2 l.3; mv l.1 l.2", "l.2", true)]
    [InlineData("touch -d 2020-01-01 a b", "find @ -mtime +7 -delete", "touch b; touch -d 2020-01-01 c", "b c", true)]
    [InlineData("mkdir d safe; touch d/a safe/a", "sudo rm -f @/d/*", "mv d e; ln -s safe d", "d e e/a safe safe/a", true)]
    [InlineData("touch a a.1 a.2 b", "rm @/a.* @/a @/b", "echo grown | tee -a a a.1 b", "a.1", true)]
    [InlineData("mkdir -p d/e; touch d/e/a", "rm -rf @/d/*", "touch d/e/new", "d d/e d/e/new", false)]
    [InlineData("mkdir d; touch d/a a.1", "rm -r @/a.* @/d", "touch d/new a.2", "a.2", true)]
    [InlineData("touch a.1 b.1", "rm @/a.* && rm @/b.* && df @", "touch a.2", "a.2", true)]
    [InlineData("touch a", "find @ -type f -exec rm {} \\;", "touch b", "b", true)]
    [InlineData("touch a.tmp", "cd @; touch x.conf; rm *.tmp; mkfifo pipe", "touch b.tmp", "b.tmp pipe x.conf", true)]
    [InlineData("mkdir d; touch d/a", "rm @/d/* && touch @/next", "touch d/b", "d d/b next", true)]
    [InlineData("mkdir -p a/b/c d/e", "find @ -type d -empty -delete", "mkdir d/new", "d d/new", true)]
    public async Task Deletion_HostChanges_KeepsAndReportsTheRest(string setup, string command, string change, string left, bool succeeds)
    {
        await using var rig = await PreviewAsync(setup, command);
        await rig.ShellAsync(change);

        var result = await rig.RunAsync(2);

        (await rig.ShellAsync(ListFiles)).Trim().ShouldBe(left, rig.Output);
        rig.Output.ShouldContain("kept: ");
        (result.Outcome == StepOutcome.Succeeded).ShouldBe(succeeds, rig.Output);
    }

    [SshHostsTheory]
    [InlineData("chmod -R go-r @/d", 3, "echo grown >>d/a", false)]
    [InlineData("sudo chmod -R go-r @/d", 3, "touch d/c", false)]
    [InlineData("sudo chown -R nobody @/d", 3, "mv d e; mkdir d", true)]
    [InlineData("rm -rf @/d", 3, "rm -r d; mkdir d", true)]
    [InlineData("rm -rf @/e", 0, "mv d e", true)]
    [InlineData("mkfifo @/pipe; rm -rf @/d", 3, "mv d e; mv out d", true)]
    [InlineData("rm @/d/* && touch @/next", 2, "rm d/a", false)]
    [InlineData("cp -r @/d @/out", 3, "touch d/c", false)]
    [InlineData("cp -r @/d/. @", 3, "touch d/a.tgz", false)]
    [InlineData("cp -r @/d/* @/out", 2, "touch d/c", false)]
    [InlineData("cp -r @/d/* @/out", 2, "mv out other; ln -s other out", true)]
    [InlineData("tar xzf @/a.tgz -C @/out", 3, "true", false)]
    [InlineData("tar xzf @/a.tgz -C @/out", 3, "echo other >d/a; tar czf a.tgz d", true)]
    public async Task OtherCommand_StartsOnlyIfItsListIsUnchanged(string command, int count, string change, bool isRefused)
    {
        await using var rig = await PreviewAsync("mkdir d out; touch d/a d/b; tar czf a.tgz d", command);
        rig.Matches.Lists.ShouldHaveSingleItem().Count.ShouldBe(count);
        await rig.ShellAsync(change);

        (await rig.RunAsync(2)).Reason.ShouldBe(isRefused ? StepReason.DigestMismatch : null, rig.Output);
    }

    [SshHostsTheory]
    [InlineData("gzip @/d/*", "rm d/a; touch d/c", "ls d", "b.gz c")]
    [InlineData("sudo truncate -s 0 @/d/*", "echo kept >k; ln -sf ../k d/a", "cat k d/b", "kept")]
    [InlineData("sudo sh -c 'cd @/d && chmod 600 *'", "touch d/c", "find d -perm 600 | sort", "d/a d/b")]
    [InlineData("sudo chmod -R 700 @/d/*", "mkdir -m 755 d/c", "find d/* -perm 700 | sort", "d/a d/b")]
    [InlineData("find @/d -type f -exec chmod 600 {} +", "mv d/a d/c; touch d/a", "find d -perm 600", "d/b")]
    [InlineData("cp @/d/* @/out", "touch d/c", "ls out", "a b")]
    [InlineData("cd @; cp -p -t out d/*", "touch d/c", "ls out", "a b")]
    [InlineData("cd @; mv d/* out/", "touch d/c", "ls d", "c")]
    [InlineData("cd @; mv d/* out/", "mv out other; ln -s other out", "ls d", "a b")]
    public async Task PerFileCommand_ListHasChanged_ActsOnTheListedFilesAndReportsTheRest(string command, string change, string query, string state)
    {
        await using var rig = await PreviewAsync("mkdir d out; echo a >d/a; echo b >d/b", command);
        await rig.ShellAsync(change);

        (await rig.RunAsync(2)).Outcome.ShouldBe(StepOutcome.Succeeded, rig.Output);

        rig.Output.ShouldContain("skipped");
        (await rig.ShellAsync(query)).ReplaceLineEndings(" ").Trim().ShouldBe(state);
    }

    [SshHostsTheory]
    [InlineData("cp @/d/* @/out && rm -r @/d", "a late")]
    [InlineData("mv @/d/* @/out && rm -r @/d", "a late")]
    [InlineData("gzip @/d/* && cp @/d/*.gz @/out && rm -r @/d", "a.gz late.gz")]
    [InlineData("rm @/d/* && rmdir @/d && touch @/out/new", "new")]
    public async Task LaterCommandNeedsEveryFile_ListSaysSo_AndALateFileIsIncluded(string command, string kept)
    {
        await using var rig = await PreviewAsync("mkdir d out; touch d/a", command);
        rig.Matches.Lists[0].Summary.ShouldContain("includes the files that arrive");
        await rig.ShellAsync("touch d/late");

        (await rig.RunAsync(2)).Outcome.ShouldBe(StepOutcome.Succeeded, rig.Output);

        (await rig.ShellAsync("ls out")).ReplaceLineEndings(" ").Trim().ShouldBe(kept);
    }

    [SshHostsTheory]
    [InlineData("sudo chown -R nobody @/d", "change the owner of 2 entries to nobody, 1 byte (")]
    [InlineData("sudo chgrp nogroup @/d/*", "change the group of 1 entry to nogroup")]
    [InlineData("chmod -w @/d/*", "change the mode of 1 entry to -w")]
    public async Task PermissionChange_Summary_NamesTheNewValue(string command, string summary)
    {
        await using var rig = await PreviewAsync("mkdir d; echo >d/a", command);

        rig.Matches.Lists.ShouldHaveSingleItem().Summary.ShouldStartWith(summary);
    }

    [SshHostsFact]
    public async Task Preview_OddNames_StayText()
    {
        await using var rig = await PreviewAsync(OddTree, "find @/d/it* -type f -delete");

        rig.Matches.Lists[0].Entries.Select(entry => Path.GetFileName(entry.Name).Replace(".gz", "", StringComparison.Ordinal)).ShouldBe(
            [@"x\ny", @"tab\x09here", @"\xff\x1b[2J", "$(touch ran)", "q'; touch ran; '", @"back\\n", "*", " ", "größe", "-delete"],
            ignoreOrder: true);
    }

    [SshHostsTheory]
    [InlineData("sudo rm -f @/private/*", 0)]
    [InlineData("sudo sh -c 'rm -f @/private/*'", 1)]
    public async Task Preview_WithSudo_ExpandsAsTheShellAndPrintsNothing(string command, int count)
    {
        await using var rig = await PreviewAsync("mkdir private; touch private/payroll; chmod 0 private", command);

        rig.Matches.Lists[0].Count.ShouldBe(count);
        rig.Output.ShouldNotContain("payroll");
    }

    [SshHostsFact]
    public async Task Deletion_WithoutGnuTools_RunsWithoutList()
    {
        await using var rig = await PreviewAsync("touch a b", "rm @/*", "busybox");
        rig.Matches.Lists.ShouldBeEmpty();

        (await rig.RunAsync(2)).Detail.ShouldBeNull();

        (await rig.ShellAsync(ListFiles)).ShouldBeEmpty();
    }

    [SshHostsFact]
    public async Task LiteralEdit_PrintsNoShellError()
    {
        await using var rig = await PreviewAsync("echo a >file", "echo b >>@/file");

        (await rig.RunAsync(2)).Detail.ShouldBeNull();

        rig.Output.ShouldNotContain("not found");
    }

    [SshHostsFact]
    public async Task UnknownCommand_WarnsAndRunsAsTyped()
    {
        await using var rig = await PreviewAsync("true", "mkfifo @/pipe");
        rig.Output.ShouldContain("cannot preview this command");

        (await rig.RunAsync(2)).Detail.ShouldBeNull();

        (await rig.ShellAsync(ListFiles)).Trim().ShouldBe("pipe");
    }

    [SshHostsFact]
    public async Task Deletion_LongList_PassesThroughSeveralPages()
    {
        await using var rig = await PreviewAsync("seq -f %0200g 4000 | xargs touch", "sudo find @ -type f -delete");
        rig.Matches.LastPage.ShouldBeGreaterThan(1);
        await rig.ShellAsync("touch new");

        (await rig.RunAsync(2)).Detail.ShouldBeNull();

        (await rig.ShellAsync(ListFiles)).Trim().ShouldBe("new");
    }

    private async Task<HostChangeRig> PreviewAsync(string setup, string command, string host = "gnu")
    {
        var rig = await StartAsync(setup, command, "preview: auto", host);
        var before = await rig.ShellAsync(ListFiles);
        (await rig.RunAsync(1)).Detail.ShouldBeNull();
        TestContext.Current.TestOutputHelper!.WriteLine(rig.Output);
        (await rig.ShellAsync(ListFiles)).ShouldBe(before);
        return rig;
    }

    private async Task<HostChangeRig> StartAsync(string setup, string command, string fields, string host = "gnu")
    {
        var rig = new HostChangeRig(sandbox, await fixture.GetHostsAsync(), host);
        _rigs.Add(rig);
        await rig.ShellAsync($"{setup}\nchown -R {ChangeHostsFixture.DeployId} .");
        rig.Plan(null, $"{{command: {JsonSerializer.Serialize(command)}, irreversible: true, {fields}}}");
        return rig;
    }
}
