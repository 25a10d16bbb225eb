using Cavra.Actors.Sessions;
using Cavra.Actors.Testing.Ssh;
using Cavra.Actors.WorkerAgent.Tests.Sandbox;
using static Cavra.Actors.WorkerAgent.Tests.HostChanges.GitSite;

namespace Cavra.Actors.WorkerAgent.Tests.HostChanges;

/// <summary>Checks on a real host that the rollback of git returns the local files and submodules too.</summary>
[Trait("Tier", "Slow")]
public sealed class GitLocalFileTests(SandboxFixture sandbox, ChangeHostsFixture fixture)
    : IClassFixture<SandboxFixture>, IClassFixture<ChangeHostsFixture>
{
    private const string PrivateFiles = "echo production >.env; chmod 600 .env; mkdir -m 700 keys; echo production >keys/api";

    /// <summary>The clone has the first theme, and the remote's next commit wants the second, which the clone has fetched.</summary>
    private const string Submodule = """
        git init -qb main ../theme; echo 1 >../theme/style; git -C ../theme add .; git -C ../theme commit -qm One
        git -C ../source submodule -q add "$PWD/../theme"; git -C ../source commit -qm Theme; git pull -q; git submodule -q update --init
        echo 2 | tee ../theme/style >../theme/colors; git -C ../theme add .; git -C ../theme commit -qm Two
        git -C ../source/theme pull -q; git -C ../source commit -qam 'Theme 2'; git -C theme fetch -q
        echo colors >>.git/modules/theme/info/exclude; echo mine >theme/colors
        """;

    private readonly GitSite _site = new(sandbox, fixture);

    [SshHostsTheory]
    [InlineData(PrivateFiles, "git pull")]
    [InlineData(PrivateFiles, "git pull && sudo touch /var/lib/restarted")]
    [InlineData("mkdir -m 770 keys", "git pull")]
    [InlineData("mkdir -p uploads/a; echo mine >uploads/a/b", "git fetch && git checkout next")]
    [InlineData("echo staged >version; git add version; echo mine >version; rm settings", "git fetch && git reset --hard origin/main")]
    [InlineData("echo mine >version", "git pull --autostash")]
    [InlineData("echo mine >version; git commit -qam Mine; echo mine >settings", "git pull --rebase --autostash")]
    [InlineData("echo mine >version; git commit -qam Mine; echo mine >settings", "git pull --no-rebase --autostash")]
    [InlineData(Submodule, "git pull && git submodule update --init")]
    public async Task Rollback_OfACommandThatReplacesLocalFiles_RestoresThem(string preparation, string command)
    {
        await using var rig = await _site.StartAsync(preparation, command);
        var original = await RunAsync(rig, DescribeState);
        await rig.RunAsync(1);
        (await RunAsync(rig, DescribeState)).ShouldNotBe(original, rig.Output);

        var rollback = await rig.RollBackAsync(1);

        rollback.Detail.ShouldBeNull(rig.Output);
        (await RunAsync(rig, DescribeState)).ShouldBe(original, rig.Output);
    }

    [SshHostsFact]
    public async Task Rollback_SubmoduleThatAnotherCommandUpdated_ReturnsWithItsParent()
    {
        await using var rig = await _site.StartAsync(Submodule + "; rm theme/colors", "git pull");
        var original = await RunAsync(rig, DescribeState);
        await rig.RunAsync(1);
        await EditAsync(rig, "git submodule -q update");

        (await rig.RollBackAsync(1)).Detail.ShouldBeNull(rig.Output);

        (await RunAsync(rig, DescribeState)).ShouldBe(original);
    }

    [SshHostsFact]
    public async Task Rollback_OfAnEditAndTheResetAfterIt_HasNoConflict()
    {
        await using var rig = await _site.StartAsync("true", "git pull");
        var original = await RunAsync(rig, DescribeState);
        rig.Plan(null, HostChangeRig.FormatStep("sed -i s/1/9/ @/app/version"), HostChangeRig.FormatStep("umask 022; git -C @/app reset --hard"));
        await rig.RunAsync(1);
        await rig.RunAsync(2);

        (await rig.RollBackAsync(2)).Detail.ShouldBeNull(rig.Output);
        (await RunAsync(rig, "cat app/version")).ShouldBe("9\n");
        (await rig.RollBackAsync(1)).Detail.ShouldBeNull(rig.Output);

        (await RunAsync(rig, DescribeState)).ShouldBe(original);
    }

    [SshHostsFact]
    public async Task Rollback_FileEditedAfterThePull_IsAConflictThatShowsNoPrivateContentAndKeepsTheEdit()
    {
        await using var rig = await _site.StartAsync(PrivateFiles, "git pull");
        var original = await RunAsync(rig, DescribeState);
        await rig.RunAsync(1);
        await EditAsync(rig, "echo repaired >keys/api");

        var conflict = await rig.RollBackAsync(1);
        conflict.Detail.ShouldMention("keys/api was changed");
        rig.Output.ShouldNotContain("production");
        await rig.RollBackAsync(1, conflict.Outputs[0].Value);

        (await RunAsync(rig, DescribeState)).ShouldBe(original);
        var kept = rig.Output.Split('\n').Single(line => line.Contains("kept the replaced version", StringComparison.Ordinal)).Split(' ')[^1];
        (await RunAsync(rig, $"cat ../..{kept}")).ShouldBe("repaired\n");
    }

    [SshHostsFact]
    public async Task Save_LargeIgnoredDirectoryAndUnrelatedEdits_CopiesOnlyWhatGitReplaces()
    {
        const string Untidy = "mkdir vendor; seq 600 | sed s,^,vendor/, | xargs touch; echo mine | tee .env notes >settings";
        await using var rig = await _site.StartAsync(Untidy, "git pull");

        (await rig.RunAsync(1)).Outcome.ShouldBe(StepOutcome.Succeeded, rig.Output);

        (await RunAsync(rig, $"cat ../../var/tmp/cavra-saved-*/{rig.RunKey}-*/1/local.1/before/names")).ShouldBe(".env\n");
    }

    [SshHostsFact]
    public async Task Rollback_UnexpectedCommitReplacedAFile_LeavesThatFileAndSaysSo()
    {
        await using var rig = await _site.StartAsync("echo mine >.env; git -C ../source reset -q --hard v1", "git pull");
        rig.Plan(null, HostChangeRig.FormatStep("umask 022; git -C @/source reset --hard v2 && git -C @/app pull"));
        await rig.RunAsync(1);

        (await rig.RollBackAsync(1)).Detail.ShouldBeNull(rig.Output);

        (await RunAsync(rig, "cd app; cat version .env; git status -s --ignored")).ShouldBe("1\nsample\n!! .env\n");
        rig.Output.ShouldMention(".env stays ... not saved");
    }

    [SshHostsTheory]
    [InlineData("git pull --autostash && touch @/restarted", "rollback: auto")]
    [InlineData("sudo -u deploy git -C @/app pull --autostash && touch @/restarted", "irreversible: true")]
    public async Task Pull_ThatLeavesUnmergedFiles_FailsBeforeTheNextCommand(string command, string fields)
    {
        await using var rig = await _site.StartAsync("echo mine >version", command, fields);

        var result = await rig.RunAsync(1);

        result.Outcome.ShouldBe(StepOutcome.Failed, rig.Output);
        rig.Output.ShouldMention("conflict markers");
        (await RunAsync(rig, "ls")).ShouldNotContain("restarted");
    }

    [SshHostsTheory]
    [InlineData("irreversible: true")]
    [InlineData("rollback: auto")]
    public async Task PullAsArgumentList_ThatLeavesUnmergedFiles_Fails(string fields)
    {
        await using var rig = await _site.StartAsync("echo mine >version", "git pull");
        rig.Plan(null, $"{{command: [git, -C, '@/app', pull, --autostash], {fields}}}").ShouldBeNull();

        (await rig.RunAsync(1)).Outcome.ShouldBe(StepOutcome.Failed, rig.Output);

        rig.Output.ShouldMention("conflict markers");
    }
}
