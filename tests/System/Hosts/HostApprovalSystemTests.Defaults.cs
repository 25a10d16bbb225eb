namespace Cavra.Actors.SystemTests.Hosts;

/// <summary>Tests the preview and the undo of a runbook's step that asks for neither.</summary>
public sealed partial class HostApprovalSystemTests
{
    [Fact]
    public async Task YamlEdit_IsHeldToItsDiff_AndCanBeUndone()
    {
        await Site.RunOnWebAsync("mkdir -p /srv/plain; echo mode=old >/srv/plain/a.conf; chown -R deploy /srv/plain");
        var run = await Site.StartAsync("hosts: signed\nsteps: [{command: sed -i s/old/new/ /srv/plain/a.conf}]");
        await Site.WaitForAsync(run, "waiting_for_approval");
        var review = await Site.RunCliAsync("approvals", $"{run}");
        review.ShouldContain("can be undone");
        review.ShouldContain("+mode=new");
        review.ShouldNotContain("Estimate");
        review.ShouldNotContain("rollback auto");
        await Site.RunOnWebAsync("echo other=old >>/srv/plain/a.conf");

        await Site.ApproveAsync(run, "paused");

        (await Site.RunOnWebAsync("cat /srv/plain/a.conf")).ShouldBe("mode=old\nother=old");
        await Site.RunCliAsync("run", "retry", $"{run}", "--reason", "test");
        await Site.ApproveAsync(run, "completed");
        (await Site.RunOnWebAsync("cat /srv/plain/a.conf")).ShouldBe("mode=new\nother=new");
        await Site.ApproveAsync(await Site.UndoAsync(run), "completed");
        (await Site.RunOnWebAsync("cat /srv/plain/a.conf")).ShouldBe("mode=old\nother=old");
    }

    [Fact]
    public async Task YamlWildcards_FilesArriveAfterTheRequest_OnlyTheListedOnesChange_AndAFailureStillPauses()
    {
        await Site.RunOnWebAsync("mkdir -p /srv/late/tmp /srv/late/keys; cd /srv/late; touch tmp/old.tmp keys/old.key");
        var run = await Site.StartAsync("""
            hosts: web-1
            become: root
            steps:
              - command: rm /srv/late/tmp/*.tmp
              - command: chmod 600 /srv/late/keys/*.key
              - command: test -e /srv/late/missing
            """);
        await Site.WaitForAsync(run, "waiting_for_approval");
        (await Site.RunCliAsync("run", "logs", $"{run}")).ShouldContain("irreversible: true");
        await Site.RunOnWebAsync("cd /srv/late; touch tmp/new.tmp keys/new.key");

        await Site.ApproveAsync(run, "paused");

        const string ListFiles = "cd /srv/late; ls tmp; find keys -perm 600";
        (await Site.RunOnWebAsync(ListFiles)).ShouldBe("new.tmp\nkeys/old.key");
        await Site.RunCliAsync("run", "cancel", $"{run}", "--reason", "test");
        await Site.ApproveAsync(await Site.UndoAsync(run), "completed");
        (await Site.RunOnWebAsync(ListFiles)).ShouldBe("new.tmp\nold.tmp");
    }

    [Fact]
    public async Task YamlDeletion_CannotBeSaved_SaysSoAndAsksOnce()
    {
        await Site.RunOnWebAsync("mkdir -p /srv/large; truncate -s 65M /srv/large/a.dump");
        var run = await Site.StartAsync("hosts: web-1\nbecome: root\nsteps: [{command: rm /srv/large/a.dump}]");
        await Site.WaitForAsync(run, "waiting_for_approval");

        (await Site.RunCliAsync("approvals", $"{run}")).ShouldContain("no automatic undo");

        await Site.ApproveAsync(run, "completed");
        (await Site.RunOnWebAsync("ls /srv/large")).ShouldBeEmpty();
    }
}
