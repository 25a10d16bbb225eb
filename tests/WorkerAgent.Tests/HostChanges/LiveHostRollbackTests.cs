using Cavra.Actors.Sessions;
using Cavra.Actors.Testing.Ssh;
using Cavra.Actors.WorkerAgent.Tests.Sandbox;
using static Cavra.Actors.WorkerAgent.Tests.HostChanges.HostChangeRig;

namespace Cavra.Actors.WorkerAgent.Tests.HostChanges;

/// <summary>Tests that a rollback reverses only what happened, on a host whose services are running and writing.</summary>
[Trait("Tier", "Slow")]
public sealed class LiveHostRollbackTests(SandboxFixture sandbox, LiveHost host) : IClassFixture<SandboxFixture>, IClassFixture<LiveHost>
{
    private const string BreakNginx = "echo mistake >/etc/nginx/other.site";
    private const string ShowNginx = "systemctl show -p InvocationID,ActiveState nginx";

    [SshHostsTheory]
    [InlineData("root", "nginx -t && systemctl restart nginx", true)]
    [NightlyData(null, "systemctl restart nginx", true)]
    [NightlyData("root", "false && mv /srv/live/data /srv/live/data.bak", true)]
    [InlineData("root", "systemctl restart blue && false", false)]
    [NightlyData("root", "mkdir /srv/live/new && false", false)]
    public async Task FailedStep_WithEitherKindOfRollback_ReportsWhetherItChangedAnything(string? become, string command, bool isUnchanged)
    {
        foreach (var rollback in (string[])["auto", "{command: systemctl restart nginx}"])
        {
            await using var rig = await host.CreateRigAsync(sandbox);
            await host.RunAsync(BreakNginx);
            rig.Plan(become, $"{{command: '{command}', rollback: {rollback}}}").ShouldBeNull();

            var result = await rig.RunAsync(1);

            (result.Outcome, rig.IsUnchanged).ShouldBe((StepOutcome.Failed, isUnchanged), $"{rollback}: {result.Detail}");
        }
    }

    [SshHostsTheory]
    [InlineData("systemctl stop store && mv /srv/live/data /srv/live/data.bak", "")]
    [InlineData("systemctl stop store && cp /srv/live/backup /srv/live/data", "")]
    [InlineData("mv /srv/live/data /srv/live/data.bak", "")]
    [InlineData("rm /srv/live/data", "")]
    [InlineData("chmod 600 /srv/live/data", "preview: auto")]
    [NightlyData("mv /srv/live/data /srv/live/data.bak", "preview: auto")]
    [NightlyData("systemctl stop store && mv /srv/live/data /srv/live/data.bak", "preview: auto")]
    public async Task Rollback_FileInUse_KeepsItsInodeAndEveryRecord(string command, string fields)
    {
        const string ShowFiles = "stat -c '%n %i %a %h' /srv/live/*";
        await using var rig = await host.CreateRigAsync(sandbox);
        var start = await host.RunAsync(ShowFiles);
        await RunStepsAsync(rig, FormatStep(command, fields));

        (await rig.RollBackAsync(rig.Steps.Length)).Detail.ShouldBeNull(rig.Output);

        (await host.ListRunningAsync()).ShouldBe(LiveHost.AllUp);
        (await host.RunAsync(ShowFiles)).ShouldBe(start);
        (await host.RunAsync("systemctl stop store; /live lost /srv/live/data")).ShouldBeEmpty();
    }

    [SshHostsTheory]
    [InlineData("sed -i s/768/many/ /etc/nginx/nginx.conf", "systemctl restart nginx || true")]
    [InlineData("systemctl stop app", "systemctl stop store")]
    [InlineData("true", "systemctl start green")]
    public async Task Rollback_OtherUnitsWentDown_StartsThemAll(string first, string second)
    {
        await using var rig = await host.CreateRigAsync(sandbox);
        await RunStepsAsync(rig, FormatStep(first), FormatStep(second));
        (await host.ListRunningAsync()).ShouldNotBe(LiveHost.AllUp);

        (await rig.RollBackAsync(2)).Detail.ShouldBeNull(rig.Output);

        (await host.ListRunningAsync()).ShouldBe(LiveHost.AllUp);
    }

    [SshHostsFact]
    public async Task Rollback_DisabledAndStoppedService_RestoresLinksAndDependents()
    {
        const string ListLinks = "find /etc/systemd/system -type l -printf '%p %l\n' | sort";
        await using var rig = await host.CreateRigAsync(sandbox);
        var start = await host.RunAsync($"ln -sf ../store.service /etc/systemd/system/started.service.wants/; {ListLinks}");
        await RunStepsAsync(rig, FormatStep("systemctl disable --now store"), FormatStep("systemctl enable store"));
        (await host.ListRunningAsync()).ShouldNotMatch("store|front");
        (await host.RunAsync(ListLinks)).ShouldNotBe(start);

        (await rig.RollBackAsync(2)).Detail.ShouldBeNull(rig.Output);

        (await host.ListRunningAsync(), await host.RunAsync(ListLinks)).ShouldBe((LiveHost.AllUp, start));
    }

    [SshHostsTheory]
    [InlineData("chgrp -R 1 /srv/mounting")]
    [InlineData("mv /srv/mounting /srv/moved")]
    public async Task Step_DirectoryContainsAMount_IsRefused(string command)
    {
        await using var rig = await host.CreateRigAsync(sandbox);
        await host.RunAsync("mkdir -p /srv/mounting/disk; mount -t tmpfs none /srv/mounting/disk");
        rig.Plan("root", FormatStep(command)).ShouldBeNull();

        var result = await rig.RunAsync(1);

        (await host.RunAsync("stat -c %g /srv/mounting /srv/mounting/disk; umount /srv/mounting/disk")).ShouldBe("0\n0");
        result.Outcome.ShouldBe(StepOutcome.NotRun);
        result.Detail.ShouldMention("/srv/mounting/disk ... mount point");
    }

    [SshHostsFact]
    public async Task Signal_ProcessIdIsReusedAfterThePreview_IsNotSent()
    {
        // clone3 can choose a process's ID in the host's own namespace.
        const string StartProcess = """
            python3 -c 'import ctypes, os
            pid = ctypes.c_int(30123)
            arguments = (ctypes.c_uint64 * 10)(0, 0, 0, 0, 17, 0, 0, 0, ctypes.addressof(pid), 1)
            if ctypes.PyDLL(None).syscall(435, arguments, 80) == 0: os.execvp("sleep", ["sleep", "600"])' </dev/null >/dev/null 2>&1
            ps -o pid= 30123 || true
            """;
        await using var rig = await host.CreateRigAsync(sandbox);
        Assert.SkipWhen((await host.RunAsync(StartProcess)).Length == 0, "needs Python and clone3");
        rig.Plan("root", "{command: kill 30123, preview: auto, irreversible: true}").ShouldBeNull();
        (await rig.RunAsync(1)).Detail.ShouldBeNull();
        rig.Matches.Lists.ShouldHaveSingleItem().Count.ShouldBe(1);
        await host.RunAsync($"kill 30123; timeout 60 tail -s 0.05 --pid=30123 -f /dev/null\n{StartProcess}");

        (await rig.RunAsync(2)).Outcome.ShouldNotBe(StepOutcome.Succeeded);

        (await host.RunAsync("ps -o args= 30123")).ShouldBe("sleep 600");
    }

    [SshHostsTheory]
    [InlineData("systemctl restart nginx", StepOutcome.Succeeded)]
    [InlineData("sed -i s/768/many/ /etc/nginx/nginx.conf; nginx -t && systemctl restart nginx; true", StepOutcome.Succeeded)]
    [InlineData("systemctl stop nginx; sed -i s/768/999/ /etc/nginx/nginx.conf; systemctl start nginx", StepOutcome.Failed)]
    public async Task Rollback_SomeoneBrokeTheConfiguration_LeavesNginxRunning(string command, StepOutcome outcome)
    {
        await using var rig = await host.CreateRigAsync(sandbox);
        await RunStepsAsync(rig, FormatStep(command));
        var running = await host.RunAsync($"{BreakNginx}; {ShowNginx}");

        (await rig.RollBackAsync(1)).Outcome.ShouldBe(outcome, rig.Output);

        (await host.RunAsync(ShowNginx)).ShouldBe(running);
    }

    [SshHostsFact]
    public async Task Rollback_ServiceCrashesWithItsOldFile_FailsAndBringsTheServiceBack()
    {
        await using var rig = await host.CreateRigAsync(sandbox);
        await host.RunAsync("echo bad >/etc/lazy.conf");
        await RunStepsAsync(rig, FormatStep("sed -i s/bad/good/ /etc/lazy.conf && systemctl restart lazy"));

        (await rig.RollBackAsync(1)).Detail.ShouldMention("lazy.service ... stay up");

        (await host.RunAsync("cat /etc/lazy.conf")).ShouldBe("good", rig.Output);
        (await host.ListRunningAsync()).ShouldBe(LiveHost.AllUp);
    }

    [SshHostsTheory]
    [InlineData("true", "lazy.service had failed, and is running again")]
    [InlineData("echo bad >/etc/lazy.conf", "lazy.service is DOWN")]
    public async Task Rollback_UnrelatedServiceFailedMeanwhile_RestoresAndTriesToStartIt(string breakage, string expected)
    {
        await using var rig = await host.CreateRigAsync(sandbox);
        await RunStepsAsync(rig, FormatStep("sed -i s/768/999/ /etc/nginx/nginx.conf && systemctl restart nginx"));
        await host.RunAsync($"""
            mkdir -p /run/systemd/system/lazy.service.d; printf '[Service]\nRestart=no\n' >/run/systemd/system/lazy.service.d/once.conf
            systemctl daemon-reload; {breakage}; systemctl kill --signal KILL lazy
            timeout 30 sh -c 'until systemctl is-failed -q lazy; do sleep 0.05; done'
            """);

        var result = await rig.RollBackAsync(1);

        await host.RunAsync("rm -r /run/systemd/system/lazy.service.d; systemctl daemon-reload");
        result.Detail.ShouldBeNull(rig.Output);
        rig.Output.ShouldMention(expected);
        (await host.RunAsync("cat /etc/nginx/nginx.conf")).ShouldContain("768");
    }

    [SshHostsTheory]
    [InlineData("install", "/srv/small")]
    [InlineData("cp", "/var/lib")]
    public async Task Rollback_StepFilledTheDisk_DiscardsItsPartialFile(string program, string disk)
    {
        await using var rig = await host.CreateRigAsync(sandbox);
        await host.RunAsync($"mkdir -p {disk}; mount -t tmpfs -o size=2m,mode=755 none {disk}; seq 30000 >{disk}/a; seq 900000 >/srv/live/big");
        try
        {
            rig.Plan("root", FormatStep($"{program} /srv/live/big {disk}/a")).ShouldBeNull();
            (await rig.RunAsync(1)).ExitCode.ShouldBe(1);

            (await rig.RollBackAsync(1)).Detail.ShouldBeNull(rig.Output);

            (await host.RunAsync($"cksum <{disk}/a")).ShouldBe(await host.RunAsync("seq 30000 | cksum"));
        }
        finally
        {
            await host.RunAsync($"umount {disk}");
        }
    }

    [SshHostsFact]
    public async Task Step_RemovesTheCapabilityOfARunningProgram_ShowsAndRestoresIt()
    {
        const string Show = "getfattr -d -m - /srv/live/tool";
        await using var rig = await host.CreateRigAsync(sandbox);
        var start = await host.RunAsync($"""
            cp /bin/sleep /srv/live/tool
            setfattr -n security.capability -v 0x0100000200040000000000000000000000000000 /srv/live/tool
            systemd-run -q -p Type=exec /srv/live/tool infinity
            {Show}
            """);
        rig.Plan("root", FormatStep("chgrp deploy /srv/live/tool", "preview: auto")).ShouldBeNull();

        await rig.RunAsync(1);
        rig.Output.ShouldContain("loses its capabilities");
        await rig.RunAsync(2);
        (await host.RunAsync(Show)).ShouldBeEmpty();
        (await rig.RollBackAsync(2)).Detail.ShouldBeNull();

        (await host.RunAsync(Show)).ShouldBe(start);
    }

    private static async Task RunStepsAsync(HostChangeRig rig, params string[] steps)
    {
        rig.Plan("root", steps).ShouldBeNull();
        foreach (var step in rig.Steps)
            (await rig.RunAsync(step.Number)).Detail.ShouldBeNull(rig.Output);
    }
}
