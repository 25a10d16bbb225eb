using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Sessions;
using Cavra.Actors.Testing.Ssh;
using Cavra.Actors.WorkerAgent.Tests.Sandbox;

namespace Cavra.Actors.WorkerAgent.Tests.HostChanges;

/// <summary>Tests what previews and conflicts show of files that not everyone can read. No redaction rule matches their content.</summary>
[Trait("Tier", "Slow")]
public sealed class PrivateDiffTests(SandboxFixture sandbox, ChangeHostsFixture fixture)
    : IClassFixture<SandboxFixture>, IClassFixture<ChangeHostsFixture>
{
    private const string Marker = "confidential";

    [SshHostsTheory]
    [InlineData("true", "sed -i s/old/new/ @/d/a", true)]
    [InlineData("chmod 640 d/a", "sed -i.bak s/old/new/ @/d/a", false)]
    [InlineData("chmod 750 d", "sed -i s/old/new/ @/d/a", false)]
    [InlineData("chmod 750 d; ln -s d/a link", "sed -i --follow-symlinks s/old/new/ @/link", false)]
    [InlineData("chmod 640 d/a", "sed s/old/new/ @/d/a > @/t; mv @/t @/d/a", false)]
    public async Task Preview_Edit_HasContextOnlyIfEveryoneCanReadTheFile(string setup, string command, bool hasContext)
    {
        await using var rig = await StartAsync("gnu", setup, command);

        (await rig.RunAsync(1)).Detail.ShouldBeNull();

        rig.Output.ShouldContain("-old\n+new\n");
        rig.Output.Contains(Marker, StringComparison.Ordinal).ShouldBe(hasContext, rig.Output);
        (await rig.RunAsync(2)).Detail.ShouldBeNull();
    }

    [SshHostsTheory]
    [InlineData("gnu", "true", "cat @/d/a > @/copy", true)]
    [InlineData("busybox", "true", "cp @/d/a @/copy", true)]
    [InlineData("gnu", "chmod 600 d/a", "cat @/d/a > @/copy", false)]
    [InlineData("busybox", "chmod 600 d/a", "install -m 644 @/d/a @/copy", false)]
    [InlineData("gnu", "chmod 600 d/a", "chmod 644 @/d/a; cp @/d/a @/t; mv @/t @/copy", false)]
    [InlineData("gnu", "chmod 640 d/a; echo x >copy", "cp @/d/a @/copy", false)]
    [InlineData("gnu", "echo x >copy; chmod 640 d/a copy", "cat @/d/a >> @/copy", false)]
    [InlineData("gnu", "chmod 700 d", "mv @/d/a @/copy", false)]
    public async Task PreviewAndConflict_Copy_IsShownOnlyIfEveryoneCanReadItsSource(string host, string setup, string command, bool isShown)
    {
        await using var rig = await StartAsync(host, setup, command);

        (await rig.RunAsync(1)).Detail.ShouldBeNull();
        var preview = rig.Output;
        (await rig.RunAsync(2)).Detail.ShouldBeNull();
        await rig.ShellAsync("echo theirs >>copy");
        await rig.RollBackAsync(2);

        foreach (var output in (string[])[preview, rig.Output])
        {
            output.ShouldContain($"{rig.Folder}/copy");
            output.Contains(Marker, StringComparison.Ordinal).ShouldBe(isShown, output);
        }
    }

    [SshHostsTheory]
    [InlineData("@/hidden/a", true)]
    [InlineData("@/hidden/a @/b", false)]
    public async Task Preview_AfterStepInPrivateDirectory_IsShownUnlessTheyShareFiles(string earlierFiles, bool isShown)
    {
        await using var rig = new HostChangeRig(sandbox, await fixture.GetHostsAsync(), "gnu");
        await rig.ShellAsync("mkdir -m 700 hidden; echo old >hidden/a; echo old >b");
        var steps = new[] { earlierFiles, "@/b" }.Select(files => HostChangeRig.FormatStep("sed -i s/old/new/ " + files, "preview: auto"));
        rig.Plan("root", steps).ShouldBeNull();
        await rig.RunAsync(1);

        (await rig.RunAsync(2)).Detail.ShouldBeNull();

        rig.Output.Contains("-old\n+new\n", StringComparison.Ordinal).ShouldBe(isShown, rig.Output);
        (await rig.RunAsync(3)).Detail.ShouldBeNull();
        if (isShown) (await rig.RunAsync(4)).Detail.ShouldBeNull();
    }

    [SshHostsTheory]
    [InlineData("site.conf", "sed -i s/old/new/ @/site.conf")]
    [InlineData(".env", "sed -i s/old/new/ @/.env")]
    [InlineData("source", "cp @/source @/site.conf")]
    public async Task PreviewUndoAndConflict_CredentialFileThatEveryoneCanRead_ShowNoContent(string file, string command)
    {
        var policy = PolicyData.Load("preset: team\ncredential_files: [site.conf]\n", out _)!;
        await using var rig = new HostChangeRig(sandbox, await fixture.GetHostsAsync(), "gnu") { Policy = policy };
        await rig.ShellAsync($"printf '{Marker}\\nold\\n' >{file}");
        rig.Plan("root", HostChangeRig.FormatStep(command, "preview: auto")).ShouldBeNull();

        (await rig.RunAsync(1)).Detail.ShouldBeNull();
        var preview = rig.Output;
        (await rig.RunAsync(2)).Detail.ShouldBeNull();
        var changes = new PlannedUndo(new(1), rig.RunKey, [2], [2]);
        (await rig.RunAsync(1, step => step with { Planned = step.Planned! with { Undo = changes } })).Detail.ShouldBeNull();
        var undo = rig.Output;
        await rig.ShellAsync("echo theirs | tee -a site.conf >>.env");
        await rig.RollBackAsync(2);

        foreach (var output in (string[])[preview, undo, rig.Output])
        {
            output.ShouldContain("content not shown");
            output.ShouldNotContain(Marker);
        }
    }

    [SshHostsTheory]
    [InlineData("gnu")]
    [InlineData("busybox")]
    public async Task Search_BesideACredentialFile_RunsUnlessItWouldPrintItsValues(string host)
    {
        await using var rig = new HostChangeRig(sandbox, await fixture.GetHostsAsync(), host);
        await rig.ShellAsync($"echo MAIL_LOGIN={Marker} >.env; echo 'MAIL is sent nightly' >README");
        rig.Plan(null, "{command: [grep, -rh, MAIL, @]}", "{command: [grep, -rh, nightly, @]}", "{command: [grep, -r, MAIL, @]}").ShouldBeNull();

        (await rig.RunAsync(1)).Outcome.ShouldBe(StepOutcome.Failed);
        rig.Output.ShouldContain($"{rig.Folder}/.env, which can contain credentials");
        rig.Output.ShouldNotContain(Marker);
        foreach (var step in (int[])[2, 3])
        {
            (await rig.RunAsync(step)).Outcome.ShouldBe(StepOutcome.Succeeded, rig.Output);
            rig.Output.ShouldContain("nightly");
            rig.Output.ShouldNotContain(Marker);
        }
    }

    private async Task<HostChangeRig> StartAsync(string host, string setup, string command)
    {
        var rig = new HostChangeRig(sandbox, await fixture.GetHostsAsync(), host);
        await rig.ShellAsync($"mkdir d; printf '{Marker}\\nold\\n' >d/a; {setup}; chown -R {ChangeHostsFixture.DeployId}:{ChangeHostsFixture.DeployId} .");
        rig.Plan(null, HostChangeRig.FormatStep(command, "preview: auto")).ShouldBeNull();
        return rig;
    }
}
