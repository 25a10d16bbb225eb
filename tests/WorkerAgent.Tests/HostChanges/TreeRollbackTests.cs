using Cavra.Actors.Sessions;
using Cavra.Actors.Testing.Ssh;
using Cavra.Actors.WorkerAgent.Tests.Sandbox;
using static Cavra.Actors.WorkerAgent.Tests.HostChanges.HostChangeRig;

namespace Cavra.Actors.WorkerAgent.Tests.HostChanges;

/// <summary>Tests automatic rollbacks of wildcards and whole directories on real SSH hosts.</summary>
[Trait("Tier", "Slow")]
public sealed class TreeRollbackTests(SandboxFixture sandbox, ChangeHostsFixture fixture)
    : IClassFixture<SandboxFixture>, IClassFixture<ChangeHostsFixture>
{
    private const string GiveAway = $"chown -hR {ChangeHostsFixture.DeployId}:{ChangeHostsFixture.DeployId} .";

    private const string Setup = """
        mkdir -p app/sub/deep empty outside; chmod 750 empty; chmod g+s app/sub
        for name in app/a.conf app/é.conf 'app/$(b) c.conf' app/sub/log app/sub/deep/x outside/log; do echo old >"$name"; done
        ln -s ../outside app/link; mkfifo app/sub/pipe; setfacl -m u:65534:rw app/sub/log; tar cf app.tar -C app .
        """;

    [SshHostsTheory]
    [InlineData("root", "true", "sed -i.bak s/old/new/ @/app/?.conf; cp @/app/*.bak @/empty/; rm @/app/*c.conf")]
    [InlineData("root", "true", "mv @/app/a.conf @/app/a.old; rm @/app/*.old")]
    [InlineData("root", GiveAway, "chown -R nobody @/app; chgrp -R 0 @/app/*; find @/app -type f -exec chmod 600 {} +")]
    [InlineData("root", GiveAway, "mv @/app @/empty; mkdir @/app; chown nobody @/app")]
    [InlineData("root", GiveAway, "mv @/app/ @/old/; mkdir @/app; tar xf @/app.tar -C @/app; chown -R nobody @/app @/old")]
    [InlineData(null, GiveAway, "cd @; cp -r app/. empty; cp -a app new; mv outside o; ln -s new outside")]
    [InlineData(null, GiveAway, "chmod 644 @/app/sub/* @/app/s*")]
    [InlineData(null, "ln -s @ ../../home/deploy/tree; " + GiveAway, "echo new >>tree/app/a.conf; rm ~/tree/outside/*")]
    [InlineData(null, "ln -s @ ../../home/deploy/own", "sudo chmod -R o= ~/own/app; sudo tar -xf own/app.tar -C own/empty")]
    public async Task Rollback_PatternsAndTrees_RestoresEverything(string? become, string setup, string command)
    {
        await using var rig = await StartAsync(become, setup, command);
        var before = await TreeSnapshot.TakeAsync(rig);

        await SucceedAsync(rig, rig.RunAsync(1));
        before.ListDifferences(await TreeSnapshot.TakeAsync(rig)).ShouldNotBeEmpty();
        await SucceedAsync(rig, rig.RollBackAsync(1));

        before.ListDifferences(await TreeSnapshot.TakeAsync(rig)).ShouldBeEmpty();
    }

    [SshHostsTheory]
    [InlineData("chmod u+s app/a.conf", "chown -R nobody @/app", "a.conf ... setuid")]
    [InlineData("setfattr -n security.capability -v 0sAQAAAgAEAAAAAAAAAAAAAAAAAAA= app/a.conf", "chgrp -R 1 @/app", "capabilities")]
    [InlineData("mkdir app/.ssh", "chmod -R g+w @/app", ".ssh ... SSH")]
    [InlineData("chmod 700 app/sub", "sudo -u deploy chmod -R g+w @/app", "sub ... cannot be read")]
    [InlineData("true", "tar xf @/app.tar -C @/outside", "outside ... empty")]
    [InlineData("true", "cp -a @/app @/new; echo x >@/new/link/log", "two steps")]
    [InlineData("touch ./-rf", "cd @; rm -f *", "-rf ... option")]
    [InlineData("cd empty; seq 201 | xargs touch", "rm @/empty/*", "200")]
    public async Task Run_UndoWouldBeUnsafe_ChangesNothing(string setup, string command, string reason)
    {
        await using var rig = await StartAsync("root", setup, command);
        var before = await TreeSnapshot.TakeAsync(rig);

        var result = await rig.RunAsync(1);

        result.Outcome.ShouldBe(StepOutcome.NotRun);
        result.Detail.ShouldMention(reason);
        before.ListDifferences(await TreeSnapshot.TakeAsync(rig)).ShouldBeEmpty();
    }

    [SshHostsFact]
    public async Task Rollback_TreeWasInUse_FollowsRotatedFilesAndReportsTheRest()
    {
        await using var rig = await StartAsync("root", "touch 'app/x\nend'; chown -R 65534 outside", "chown -R nobody @/app");
        await SucceedAsync(rig, rig.RunAsync(1));
        await rig.ShellAsync("""
            mv app/sub/log app/log.1; rm -r app/sub; ln -s ../outside app/sub; echo theirs >>app/a.conf; chown 7 app/é.conf; touch 'app/y
            error	z'
            """);

        await SucceedAsync(rig, rig.RollBackAsync(1));

        (await rig.ShellAsync("stat -c %u app/log.1 app/x* app/a.conf app/é.conf outside outside/log | xargs")).Trim().ShouldBe("0 0 65534 7 65534 65534");
        foreach (var name in new[] { "a.conf", "é.conf", "sub/deep/x", "y%0Aerror?z" })
            rig.Output.ShouldContain($"/app/{name} ");
    }

    [SshHostsFact]
    public async Task Rollback_OldNameIsUsedAgain_KeepsTheNewDirectoryBesideIt()
    {
        await using var rig = await StartAsync("root", "true", "mv @/app @/old");
        await SucceedAsync(rig, rig.RunAsync(1));
        await rig.ShellAsync("mkdir app; echo theirs >app/data");

        await SucceedAsync(rig, rig.RollBackAsync(1));

        (await rig.ShellAsync("cat app/a.conf .cavra-kept-*/app/data | xargs")).Trim().ShouldBe("old theirs");
    }

    [SshHostsFact]
    public async Task Rollback_ParentHasBecomeALink_MovesNothingEvenIfAccepted()
    {
        await using var rig = await StartAsync("root", GiveAway, "cp -r @/app @/empty/log");
        await SucceedAsync(rig, rig.RunAsync(1));
        await rig.ShellAsync("mv empty gone; ln -s outside empty");
        var before = await TreeSnapshot.TakeAsync(rig);

        var conflict = (await rig.RollBackAsync(1)).Outputs[0].Value;

        (await rig.RollBackAsync(1, conflict)).Detail.ShouldMention("empty ... link");
        before.ListDifferences(await TreeSnapshot.TakeAsync(rig)).ShouldBeEmpty();
    }

    private static async Task SucceedAsync(HostChangeRig rig, Task<WorkerAgent.Execution.StepExecutionResult> attempt)
    {
        var result = await attempt;
        result.Outcome.ShouldBe(StepOutcome.Succeeded, result.Detail + rig.Output);
    }

    private async Task<HostChangeRig> StartAsync(string? become, string setup, string command)
    {
        var rig = new HostChangeRig(sandbox, await fixture.GetHostsAsync(), "gnu");
        await rig.ShellAsync($"{Setup}\n{setup}");
        rig.Plan(become, FormatStep(command)).ShouldBeNull();
        return rig;
    }
}
