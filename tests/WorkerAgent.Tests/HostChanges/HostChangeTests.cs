using Cavra.Actors.Sessions;
using Cavra.Actors.Testing.Facts;
using Cavra.Actors.Testing.Ssh;
using Cavra.Actors.WorkerAgent.Tests.Execution;
using Cavra.Actors.WorkerAgent.Tests.Sandbox;
using static Cavra.Actors.WorkerAgent.Tests.HostChanges.HostChangeRig;

namespace Cavra.Actors.WorkerAgent.Tests.HostChanges;

/// <summary>Tests the conflicts, refusals and faults of automatic previews and rollbacks on real SSH hosts.</summary>
[Trait("Tier", "Slow")]
public sealed class HostChangeTests(SandboxFixture sandbox, ChangeHostsFixture fixture)
    : IClassFixture<SandboxFixture>, IClassFixture<ChangeHostsFixture>
{
    private const string Edit = "sed -i s/old/new/ @/a";

    [SshHostsFact]
    public async Task Rollback_FileChangedSince_ShowsDifferenceAndOverwritesOnlyTheAcceptedVersion()
    {
        await using var rig = await StartAsync(FormatStep(Edit));
        await rig.RunAsync(1);
        await rig.ShellAsync("echo theirs >>a");

        var first = (await rig.RollBackAsync(1)).Outputs[0].Value;
        rig.Output.ShouldContain("-new\n-theirs\n+old\n");
        await rig.ShellAsync("setfacl -m u:65534:r a");
        var second = (await rig.RollBackAsync(1, first)).Outputs[0].Value;
        (await rig.ShellAsync("cat a")).ShouldContain("theirs");
        (await rig.RollBackAsync(1, second)).Outcome.ShouldBe(StepOutcome.Succeeded, rig.Output);

        (await rig.ShellAsync("cat a; getfacl -s a")).Trim().ShouldBe("old");
        (await rig.ShellAsync($"cat ../../var/lib/cavra-saved/kept-{rig.RunKey}-gnu/1/a")).ShouldContain("theirs");
        (await rig.ShellAsync("stat -c %a ../../var/lib/cavra-saved")).Trim().ShouldBe("700");
    }

    [SshHostsTheory]
    [InlineData("gnu", "mkfifo p", "echo x > @/p", "pipe")]
    [InlineData("gnu", "truncate -s 65M big", "rm @/big", "64 MiB")]
    [InlineData("busybox", "mkdir d", "mv @/d @/e", "directory")]
    [InlineData("gnu", "ln -s /etc/sudoers s", "echo x >> @/s", "/etc/sudoers")]
    [InlineData("gnu", "mkdir d; ln -s ../a d/x; chown 59213 d", "echo x > @/d/x", "other than root")]
    [InlineData("gnu", "mkdir -m 1777 d; touch d/x; chown 59213 d/x", "rm @/d/x", "other than root")]
    [InlineData("gnu", "true", "ln -s a @/l; echo x > @/l", "two steps")]
    [InlineData("busybox", "chmod +x a", "echo x >> @/a", "BusyBox")]
    public async Task Step_CannotBeRestored_IsRefusedBeforeTheChange(string host, string setup, string command, string reason)
    {
        await using var rig = await StartAsync(FormatStep(command), host);
        await rig.ShellAsync(setup);
        var start = await TreeSnapshot.TakeAsync(rig);

        var result = await rig.RunAsync(1);

        result.Outcome.ShouldBe(StepOutcome.NotRun, result.Detail);
        result.Detail!.ShouldContain(reason);
        start.ListDifferences(await TreeSnapshot.TakeAsync(rig)).ShouldBeEmpty();
    }

    [SshHostsFact]
    public async Task Step_FullDisk_IsRefusedBeforeTheChange()
    {
        var large = (await (await fixture.GetHostsAsync()).RunCommandAsync("busybox", "find /data -type f -size +100k | head -n 1")).Output.Trim();
        await using var rig = await StartAsync(FormatStep("true"), "busybox");
        rig.Plan(null, FormatStep($"echo x > {large}"));

        var result = await rig.RunAsync(1);

        result.Outcome.ShouldBe(StepOutcome.NotRun, result.Detail);
        result.Detail!.ShouldContain("space");
    }

    [SshHostsFact]
    public async Task Rollback_DirectorySwappedForLink_LeavesTheLinkedFileAlone()
    {
        await using var rig = await StartAsync(FormatStep("echo new > @/d/a"));
        await rig.ShellAsync("mkdir d; echo saved >d/a");
        await rig.RunAsync(1);
        await rig.ShellAsync("mv d moved; ln -s . d");

        var conflict = (await rig.RollBackAsync(1)).Outputs[0].Value;

        (await rig.RollBackAsync(1, conflict)).Outcome.ShouldBe(StepOutcome.Failed);
        (await rig.ShellAsync("cat a")).Trim().ShouldBe("old");
    }

    [SshHostsTheory]
    [InlineData("rm -r RUN")]
    [InlineData("echo other >RUN/1/1.copy")]
    [InlineData(": >RUN/1/1")]
    [InlineData(": >RUN/1/step")]
    [InlineData("rm RUN/1/ended")]
    public async Task Rollback_SavedStateIsIncomplete_DoesNotSucceed(string damage)
    {
        await using var rig = await StartAsync(FormatStep(Edit));
        await rig.RunAsync(1);
        await rig.ShellAsync(damage.Replace("RUN", $"../../var/lib/cavra-saved/{rig.RunKey}-gnu", StringComparison.Ordinal));

        (await rig.RollBackAsync(1)).Outcome.ShouldBe(StepOutcome.Failed, rig.Output);

        (await rig.ShellAsync("cat a")).Trim().ShouldBe("new");
    }

    [SshHostsFact]
    public async Task Step_HostAllowsOneSessionPerConnection_IsRecordedAndRestored()
    {
        await using var hosts = await SshHostFixture.StartAsync(new SshHostOptions("single") { ExtraSshdConfig = "MaxSessions 1" });
        await using var rig = new HostChangeRig(sandbox, hosts, "single");
        await rig.ShellAsync($"echo old >a; chown -R {ChangeHostsFixture.DeployId}:{ChangeHostsFixture.DeployId} .");
        rig.Plan(null, FormatStep(Edit)).ShouldBeNull();

        (await rig.RunAsync(1)).Detail.ShouldBeNull();
        rig.Observer.Chunks.Count(chunk => chunk.FileChange is not null).ShouldBe(1);
        (await rig.RollBackAsync(1)).Detail.ShouldBeNull();

        (await rig.ShellAsync("cat a")).Trim().ShouldBe("old");
    }

    [SshHostsFact]
    public async Task Rollback_StepNeverReachedTheHost_Succeeds()
    {
        await using var rig = await StartAsync(FormatStep(Edit));

        (await rig.RollBackAsync(1, isConfirmed: false)).Outcome.ShouldBe(StepOutcome.Succeeded, rig.Output);
    }

    /// <summary>A wrapper around the host's tools kills the whole SSH session at the Nth call, for every third N, or nightly for each.</summary>
    [SshHostsFact]
    public async Task SessionKilledAtEachStage_EndsInExactRestoreOrPause()
    {
        var step = FormatStep($"{Edit} && echo more >> @/b");
        await using var rig = await StartAsync(step);
        await rig.ShellAsync("""
            echo old >b
            for tool in cp mv mkdir sed sha256sum cat touch; do
              printf '%s\n' '#!/bin/sh' 'read n </fuse; echo $((n - 1)) >/fuse; [ "$n" != 0 ] || kill -KILL 0' "exec /usr/bin/$tool \"\$$(printf '\100')\"" >../../etc/power/$tool
              chmod +x ../../etc/power/$tool
            done
            """);
        var start = await TreeSnapshot.TakeAsync(rig);
        var calls = 0;
        try
        {
            do
            {
                rig.Plan("root", step);
                await rig.ShellAsync($"echo {calls} >../../fuse");
                calls += NightlyRun.IsActive ? 1 : 3;
                var ran = await rig.RunAsync(1);
                var result = await rig.RollBackAsync(1, isConfirmed: ran.Outcome == StepOutcome.Succeeded);
                for (var retries = 0; result.Outcome != StepOutcome.Succeeded && retries < 2; retries++)
                    result = await rig.RollBackAsync(1, result.Outputs.IsDefault ? null : result.Outputs[0].Value);
                result.Outcome.ShouldBe(StepOutcome.Succeeded, $"call {calls}: {result.Detail}");
                start.ListDifferences(await TreeSnapshot.TakeAsync(rig)).ShouldBeEmpty($"call {calls}");
            }
            while ((await rig.ShellAsync("cat ../../fuse")).StartsWith('-') && calls < 100);
        }
        finally
        {
            await rig.ShellAsync("cd ../../etc/power; rm cp mv mkdir sed sha256sum cat touch");
        }

        calls.ShouldBeInRange(15, 99);
    }

    [SshHostsFact]
    public async Task Preview_SecretsAndPrivateFiles_AreNotShownAndNothingIsWritten()
    {
        await using var rig = await StartAsync(FormatStep("sed -i s/old/new/ @/a @/private", "preview: auto"));
        await rig.ShellAsync("echo 'password=old-Xk29sPq7' >>a; echo 'old confidential' >private; chmod 600 private; touch mark");

        (await rig.RunAsync(1)).Outcome.ShouldBe(StepOutcome.Succeeded);

        rig.Output.ShouldContain("-old\n+new\n");
        rig.Output.ShouldContain($"update {rig.Folder}/private");
        rig.Output.ShouldNotContain("Xk29sPq7");
        rig.Output.ShouldNotContain("confidential");
        (await rig.ShellAsync("find ../../srv ../../tmp ../../var/tmp ../../home -cnewer mark")).ShouldBeEmpty();
    }

    [SshHostsFact]
    public async Task Step_FileChangedAfterPreview_DoesNotStart()
    {
        await using var rig = await StartAsync(FormatStep(Edit, "preview: auto"));
        await rig.RunAsync(1);
        await rig.ShellAsync("echo old too >>a");

        var result = await rig.RunAsync(2);

        (result.Outcome, result.Reason).ShouldBe((StepOutcome.NotRun, StepReason.DigestMismatch));
        (await rig.ShellAsync("cat a")).ShouldNotContain("new");
    }

    [SshHostsTheory]
    [InlineData("echo password=Approved111 >b", "echo password=Swapped222 >b")]
    [InlineData("truncate -s 1M b", "echo more >>b")]
    [InlineData("echo Approved111 >b; chown 59213 a; chmod 600 a", "echo Swapped222 >b")]
    public async Task Step_HiddenContentChangedAfterPreview_DoesNotStart(string setup, string swap)
    {
        await using var rig = await StartAsync(FormatStep("cp @/b @/a", "preview: auto"));
        await rig.ShellAsync(setup);
        await rig.RunAsync(1);
        rig.Output.ShouldNotContain("Approved111");
        await rig.ShellAsync(swap);

        (await rig.RunAsync(2)).Reason.ShouldBe(StepReason.DigestMismatch);

        (await rig.ShellAsync("cat a")).Trim().ShouldBe("old");
    }

    [SshHostsTheory]
    [InlineData("gnu", "echo new >b; chmod 444 a", "cp -f @/b @/a")]
    [InlineData("busybox", "echo new >b; chmod 444 a", "cp -f @/b @/a")]
    [InlineData("busybox", "ln -s a b", "mv @/b @/a")]
    [InlineData("gnu", "echo new >b; ln a hard; ln -s a link", "cp -a @/b @/link")]
    [InlineData("gnu", "echo new >b; ln a hard", "cp -a @/b @/a && cp @/hard @/new")]
    public async Task Step_UnusualDestination_MatchesItsPreviewAndIsRestored(string host, string setup, string command)
    {
        await using var rig = await StartAsync(FormatStep("true"), host);
        rig.Plan(null, FormatStep(command, "preview: auto"));
        await rig.ShellAsync($"{setup}; chown -Rh 59213:59213 .");
        var start = await TreeSnapshot.TakeAsync(rig);
        await rig.RunAsync(1);

        (await rig.RunAsync(2)).Detail.ShouldBeNull();
        (await rig.RollBackAsync(2)).Detail.ShouldBeNull();

        start.ListDifferences(await TreeSnapshot.TakeAsync(rig)).ShouldBeEmpty();
    }

    [SshHostsFact]
    public async Task Step_HostsSedDiffersFromPreview_IsRestored()
    {
        await using var rig = await StartAsync(FormatStep(@"sed -i 's/old/\U&/' @/a", "preview: auto"), "busybox");
        var start = await TreeSnapshot.TakeAsync(rig);
        await rig.RunAsync(1);
        rig.Output.ShouldContain("+OLD");

        (await rig.RunAsync(2)).Reason.ShouldBe(StepReason.DigestMismatch);

        start.ListDifferences(await TreeSnapshot.TakeAsync(rig)).ShouldBeEmpty();
    }

    [SshHostsFact]
    public async Task Rollback_ListedFilesOfCommandAndPlaybook_AreRestored()
    {
        TestPrograms.RequireInUsr("ansible-playbook");
        var step = FormatStep("gzip @/a", "files: [@/a, @/a.gz]");
        await using var rig = await StartAsync(step);
        var start = await TreeSnapshot.TakeAsync(rig);
        (await rig.RunAsync(1)).Outcome.ShouldBe(StepOutcome.Succeeded, rig.Output);
        await rig.RollBackAsync(1);
        start.ListDifferences(await TreeSnapshot.TakeAsync(rig)).ShouldBeEmpty();

        rig.Plan("root", step);
        await rig.ShellAsync("mkdir ../play; echo '[{hosts: all, gather_facts: false, tasks: [{raw: echo played > @/a}]}]' >../play/site.yml");
        var played = await rig.RunAsync(1, execution => HostStepFactory.ConvertToPlaybook(
            execution with { Command = new() { Argv = ["site.yml"] } }, Path.GetFullPath(rig.LocalFolder + "/../play")));
        (await rig.ShellAsync("cat a")).Trim().ShouldBe("played", played.Detail + rig.Output);
        await rig.RollBackAsync(1);

        start.ListDifferences(await TreeSnapshot.TakeAsync(rig)).ShouldBeEmpty();
    }

    [SshHostsFact]
    public async Task Preview_StepUsesItsOwnLinkToAnEarlierStepsFile_IsRefusedForThatReason()
    {
        await using var rig = await StartAsync(FormatStep(Edit));
        rig.Plan("root", FormatStep(Edit, "preview: auto"), FormatStep("ln -s @/a @/l && echo more >>@/l", "preview: auto")).ShouldBeNull();
        await rig.RunAsync(1);

        var result = await rig.RunAsync(2);

        result.Outcome.ShouldBe(StepOutcome.Failed);
        result.Detail.ShouldMention("link ... two steps");
    }

    [SshHostsFact]
    public async Task Preview_BusyBoxChownThroughLink_PredictsTheLinksGroup()
    {
        await using var rig = await StartAsync(FormatStep("chown nobody @/l", "preview: auto"), "busybox");
        await rig.ShellAsync("chown 5:5 a; ln -s a l");

        await rig.RunAsync(1);

        rig.Output.ShouldContain("nobody:root");
        (await rig.RunAsync(2)).Outcome.ShouldBe(StepOutcome.Succeeded);
    }

    [SshHostsFact]
    public async Task Save_ExpiredCopiesOfAnotherRun_AreRemoved()
    {
        await using var rig = await StartAsync(FormatStep(Edit));
        await rig.RunAsync(1);
        var earlier = $"{rig.LocalFolder}/../../var/lib/cavra-saved/{rig.RunKey}-gnu";
        rig.Plan("root", FormatStep(Edit));
        await rig.RunAsync(1);
        await File.WriteAllTextAsync(earlier + "/expires", "1\n", TestContext.Current.CancellationToken);
        File.Delete(earlier + "/../.swept");

        await rig.RunAsync(1);

        Directory.Exists(earlier).ShouldBeFalse();
    }

    private async Task<HostChangeRig> StartAsync(string step, string host = "gnu")
    {
        var rig = new HostChangeRig(sandbox, await fixture.GetHostsAsync(), host);
        await rig.ShellAsync("echo old >a");
        rig.Plan("root", step).ShouldBeNull();
        return rig;
    }
}
