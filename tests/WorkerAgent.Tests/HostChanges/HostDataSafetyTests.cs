using Cavra.Actors.Sessions;
using Cavra.Actors.Testing;
using Cavra.Actors.Testing.Ssh;
using Cavra.Actors.WorkerAgent.Tests.Sandbox;
using static Cavra.Actors.WorkerAgent.Tests.HostChanges.HostChangeRig;

namespace Cavra.Actors.WorkerAgent.Tests.HostChanges;

/// <summary>Tests that a restore destroys no data, and that a preview shows what a step would lose or be refused.</summary>
[Trait("Tier", "Slow")]
public sealed class HostDataSafetyTests(SandboxFixture sandbox, ChangeHostsFixture fixture)
    : IClassFixture<SandboxFixture>, IClassFixture<ChangeHostsFixture>
{
    [SshHostsTheory]
    [InlineData("sed -i s/old/new/ @/a; mkdir @/logs", "echo theirs >logs/log", "cat a logs/log", "old theirs")]
    [InlineData("sed -i s/old/new/ @/a; touch @/log", "echo theirs >>log", "cat a log", "old theirs")]
    [InlineData("chmod 600 @/a", "echo theirs >>a; chown 5 a", "cat a; stat -c '%a %u' a", "old theirs 644 5")]
    [InlineData("mv @/a @/b; touch @/a", "echo theirs >>b", "ls; cat a", "a old theirs")]
    [InlineData("echo ours > @/a; echo made > @/b", "true", "ls; cat a KEPT/*/a KEPT/*/b", "a old ours made")]
    public async Task Rollback_PathsUsedSince_KeepsAllData(string command, string meanwhile, string query, string expected)
    {
        foreach (var host in (string[])["gnu", "busybox"])
        {
            await using var rig = await StartAsync("true", FormatStep(command), host);
            (await rig.RunAsync(1)).Detail.ShouldBeNull();
            await rig.ShellAsync(meanwhile);

            (await rig.RollBackAsync(1)).Detail.ShouldBeNull(rig.Output);

            var found = await rig.ShellAsync(query.Replace("KEPT", $"../../var/lib/cavra-saved/kept-{rig.RunKey}-{host}", StringComparison.Ordinal));
            found.Trim().ReplaceLineEndings(" ").ShouldBe(expected, host);
        }
    }

    [SshHostsTheory]
    [InlineData("mv @/big @/big.old")]
    [InlineData("mv @/big @/t; mv @/a @/big; mv @/t @/a; chmod 600 @/a")]
    public async Task Rollback_RenamedFileAboveTheLimit_ReturnsWithItsInode(string command)
    {
        const string Show = "stat -c '%n %i %s %a' *";
        await using var rig = await StartAsync("truncate -s 640M big", FormatStep(command, "preview: auto"));
        var start = await rig.ShellAsync(Show);
        (await rig.RunAsync(1)).Detail.ShouldBeNull();
        (await rig.RunAsync(2)).Detail.ShouldBeNull();

        (await rig.RollBackAsync(2)).Detail.ShouldBeNull(rig.Output);

        (await rig.ShellAsync(Show)).ShouldBe(start);
    }

    [SshHostsTheory]
    [InlineData("truncate -s 65M big", "rm @/big", "64 MiB")]
    [InlineData("ln -s /etc/passwd s", "echo x >> @/s", "/etc/passwd")]
    [InlineData("true", "ln -s @/a @/l && echo more >> @/l", "two steps")]
    [InlineData("true", "systemctl enable web", "systemd")]
    public async Task Preview_StepWouldBeRefused_Fails(string setup, string command, string reason)
    {
        await using var rig = await StartAsync(setup, FormatStep(command, "preview: auto"));

        var result = await rig.RunAsync(1);

        result.Outcome.ShouldBe(StepOutcome.Failed);
        result.Detail.ShouldMention(reason);
    }

    [SshHostsTheory]
    [InlineData("cp a b; setfacl -m u:5:r a", "install -m 644 @/b @/a", "ACL")]
    [InlineData("setfattr -n user.note -v x a", "sed -i s/old/new/ @/a", "extended attributes")]
    public async Task Preview_StepDropsAnAttribute_ShowsTheLoss(string setup, string command, string loss)
    {
        await using var rig = await StartAsync(setup, FormatStep(command, "preview: auto"));
        var start = await TreeSnapshot.TakeAsync(rig);

        await rig.RunAsync(1);

        rig.Output.ShouldContain($"loses its {loss}");
        (await rig.RunAsync(2)).Detail.ShouldBeNull();
        (await rig.ShellAsync("getfattr -m - a")).ShouldBeEmpty();
        (await rig.RollBackAsync(2)).Detail.ShouldBeNull();
        start.ListDifferences(await TreeSnapshot.TakeAsync(rig)).ShouldBeEmpty();
    }

    [SshHostsTheory]
    [InlineData("mv @/a @/a.old", "rename @/a to @/a.old", true)]
    [InlineData("mv @/a @/a.1; touch @/a; chmod 600 @/a.1", "create @/a ... update @/a.1 ... 0600 ... rename @/a to @/a.1", true)]
    [InlineData("mv @/a @/live", "create @/live ... +old", false)]
    [InlineData("mv @/a @/a.1; cp @/a.1 @/b", "create @/b ... +old", false)]
    public async Task Step_RenamedFileGrowsAfterThePreview_RunsOnlyIfTheFileIsSetAside(string command, string preview, bool runs)
    {
        await using var rig = await StartAsync("true", FormatStep(command, "preview: auto"));
        await rig.RunAsync(1);
        rig.Output.ReplaceLineEndings(" ").ShouldMention(preview.Replace("@", rig.Folder, StringComparison.Ordinal));
        await rig.ShellAsync("echo more >>a");

        var result = await rig.RunAsync(2);

        result.Outcome.ShouldBe(runs ? StepOutcome.Succeeded : StepOutcome.NotRun, result.Detail);
    }

    [SshHostsFact]
    public async Task Preview_StepSplitsAHardLink_SaysSo()
    {
        await using var rig = await StartAsync("ln a hard", FormatStep("sed -i s/old/new/ @/a", "preview: auto"));

        await rig.RunAsync(1);

        rig.Output.ShouldMention("hard links ... separate");
        (await rig.RunAsync(2)).Detail.ShouldBeNull();
        (await rig.ShellAsync("cat hard")).ShouldBe("old\n");
    }

    [SshHostsTheory]
    [InlineData("cp @/d/new @/a", "touch d/other", "new")]
    [InlineData("cp @/d/new @/a", "echo late >d/new; touch -d 2001-01-01 d/new", "old")]
    [InlineData("cd @; install d/new a", "mv e/new d/new", "old")]
    [InlineData("cat @/link > @/a", "ln -sf e/new link", "old")]
    [InlineData("mv @/d/new @/a", "mv d gone; mv e d", "old")]
    [InlineData("cp @/a @/a.bak; cp @/d/new @/a", "echo late >>a", "new")]
    [InlineData("cp @/app.log @/a", "echo late >app.log", "late")]
    public async Task ApprovedCommand_FilesChangedWhileItWaited_InstallsOnlyUnchangedSources(string command, string meanwhile, string expected)
    {
        foreach (var host in (string[])["gnu", "busybox"])
        {
            await using var rig = await StartAsync("mkdir d e; echo new >d/new; echo late >e/new; ln -s d/new link", FormatStep(command), host);
            var requestedAt = DateTimeOffset.UtcNow;
            // BusyBox reports whole seconds.
            await new Poller(TimeSpan.FromMinutes(1), TimeSpan.FromMilliseconds(100)).UntilAsync(async () =>
                long.Parse(await rig.ShellAsync("touch clock; stat -c %Z clock"), CultureInfo.InvariantCulture) > requestedAt.ToUnixTimeSeconds());
            await rig.ShellAsync(meanwhile);

            var result = await rig.RunAsync(
                1, step => step with { ApprovalRequestedAt = requestedAt, GetServerTime = TimeProvider.System.GetUtcNow });

            result.Reason.ShouldBe(expected == "old" ? StepReason.DigestMismatch : null, $"{host}: {result.Detail}");
            (await rig.ShellAsync("cat a")).Trim().ShouldBe(expected, host);
        }
    }

    private async Task<HostChangeRig> StartAsync(string setup, string step, string host = "gnu")
    {
        var rig = new HostChangeRig(sandbox, await fixture.GetHostsAsync(), host);
        await rig.ShellAsync($"echo old >a; {setup}");
        rig.Plan("root", step).ShouldBeNull();
        return rig;
    }
}
