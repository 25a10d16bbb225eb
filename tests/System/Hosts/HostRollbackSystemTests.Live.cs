using System.Text.Json.Nodes;
using Cavra.Actors.Testing;

namespace Cavra.Actors.SystemTests.Hosts;

public sealed partial class HostRollbackSystemTests
{
    private const string RaiseLimit = "sudo sed -i s/768/7680/ /etc/nginx/nginx.conf";

    [Fact]
    public async Task Undo_FileThatTheJobReloadedItself_RepeatsTheReloadAndNamesOtherCommands()
    {
        var edit = await ChangeAsync("web-1", [RaiseLimit]);
        await ChangeAsync("web-1", ["sudo nginx -s reload"]);
        var later = await ChangeAsync("web-1", ["sudo truncate -s 0 /var/log/later"]);
        await WaitForLimitAsync(7680);

        var undo = JsonNode.Parse(await Site.RunCliAsync("run", "undo", $"{edit}", "-o", "json"))!;

        ((long)undo["not_undone"]!.AsArray().ShouldHaveSingleItem()!["session_id"]!).ShouldBe(later);
        await Site.WaitForAsync((long)undo["session_id"]!, "waiting_for_approval");
        (await Site.RunCliAsync("approvals", $"{undo["session_id"]}")).ShouldMatch("(?s)truncate.*nginx -s reload");
        await Site.ApproveAsync((long)undo["session_id"]!, "completed");
        await WaitForLimitAsync(768);
    }

    [Theory]
    [CoveredBy(
        "HostRollbackSystemTests.Undo_FileThatTheJobReloadedItself_RepeatsTheReloadAndNamesOtherCommands",
        "HostRollbackSystemTests.Rollback_ReloadByTheLoginUserAfterAnEditAsRoot_IsRepeatedAsThatUser")]
    [InlineData("sudo nginx -t && sudo nginx -s reload")]
    [NightlyData("sudo kill -HUP $(cat /run/nginx.pid)")]
    public async Task Undo_EditAndReloadInOneLine_RestoresAndReloads(string reload)
    {
        var run = await ChangeAsync("web-1", [$"{RaiseLimit} && {reload}"]);
        await WaitForLimitAsync(7680);

        var undo = await Site.UndoAsync(run);

        await Site.WaitForAsync(undo, "waiting_for_approval");
        (await Site.RunCliAsync("approvals", $"{undo}")).ShouldMatch(@"run (nginx -s reload|kill -HUP .*) \(as root\)");
        await Site.ApproveAsync(undo, "completed");
        await WaitForLimitAsync(768);
    }

    [Fact]
    public async Task Rollback_ReloadByTheLoginUserAfterAnEditAsRoot_IsRepeatedAsThatUser()
    {
        await Site.RunOnWebAsync("""
            mkdir -p /srv
            printf '#!/bin/sh\necho $(id -un) $(cat /etc/monitrc) >>/tmp/monit.log\n' >/srv/monit; chmod 755 /srv/monit; echo 1 >/etc/monitrc
            mkdir -p /run/local; mount --bind /run/local /usr/local/sbin; cp /srv/monit /usr/local/sbin/
            """);

        await ChangeAsync("web-1", ["sudo sed -i s/1/2/ /etc/monitrc && /usr/local/sbin/monit reload", "sudo mkdir /etc/nginx"], state: "failed");

        (await Site.RunOnWebAsync("umount /usr/local/sbin; cat /tmp/monit.log")).Trim().ShouldBe("deploy 2\ndeploy 1");
    }

    [Fact]
    [CoveredBy(
        "HostRollbackSystemTests.Rollback_ReloadByTheLoginUserAfterAnEditAsRoot_IsRepeatedAsThatUser",
        "HostRollbackSystemTests.CheckFails_FileIsRestoredBeforeNginxReloads")]
    public async Task Queue_FailsAfterItsOwnReload_ReloadsTheRestoredFile()
    {
        await ChangeAsync("web-1", [RaiseLimit, "sudo nginx -s reload", "sudo mkdir /etc/nginx"], state: "failed");

        await WaitForLimitAsync(768);
    }

    [Fact]
    public async Task UndoAll_CopyBeforeAnIrreversibleChange_KeepsItUnlessItIsSelected()
    {
        await Site.RunOnWebAsync("mkdir -p /srv/kept; echo data >/srv/kept/original");
        string[] commands = ["sudo cp /srv/kept/original /srv/kept/copy", "sudo truncate -s 0 /srv/kept/original", "sudo touch /srv/kept/flag"];
        var run = await ChangeAsync("web-1", commands);

        (await UndoTicketAsync(Ticket))["not_undone"]![0]!["detail"]!.ToString().ShouldContain($"--only {run}");
        (await Site.RunOnWebAsync("ls /srv/kept")).ShouldBe("copy\noriginal");

        await UndoTicketAsync(Ticket, $"--only={run}");
        (await Site.RunOnWebAsync("ls /srv/kept")).ShouldBe("original");
    }

    [Fact]
    public async Task UndoAll_NothingToRestore_DoesNotRestart()
    {
        const string ReadPid = "systemctl show --value -p MainPID consumer";
        await ChangeAsync("web-1", ["sudo rm -f /etc/absent", "sudo systemctl restart consumer"]);
        var pid = await Site.RunOnWebAsync(ReadPid);

        var undo = JsonNode.Parse(await Site.RunCliAsync("run", "undo", "--all", Ticket, "-o", "json"))!;

        await Site.WaitForAsync((long)undo["session_id"]!, "completed");
        (await Site.RunOnWebAsync(ReadPid)).ShouldBe(pid);
    }

    [Fact]
    public async Task UndoAll_AfterAnOlderTicketWasUndone_DoesNotBringItBack()
    {
        const string State = "cd /srv/shared; stat -c '%n %a' *; cat *";
        var start = await Site.RunOnWebAsync($"mkdir -p /srv/shared; cd /srv/shared; echo old | tee lines mode own >/dev/null; {State}");
        await ChangeAsync("web-1", ["sudo sed -i s/old/first/ /srv/shared/lines && sudo chmod 666 /srv/shared/mode"]);
        var edit = "sudo sed -i 1isecond /srv/shared/lines /srv/shared/mode /srv/shared/own";
        var second = await Site.StartAsync($"steps: [{{command: {edit}, hosts: web-1, rollback: auto}}]");
        await Site.ApproveAsync(second, "completed");
        await UndoTicketAsync(Ticket);

        await Site.ApproveAsync(await Site.UndoAsync(second), "completed");

        (await Site.RunOnWebAsync(State)).ShouldBe(start);
    }

    private async Task<JsonNode> UndoTicketAsync(string ticket, params string[] options)
    {
        var undo = JsonNode.Parse(await Site.RunCliAsync(["run", "undo", "--all", ticket, "-o", "json", .. options]))!;
        await Site.ApproveAsync((long)undo["session_id"]!, "completed");
        return undo;
    }

    private Task WaitForLimitAsync(int limit) => new Poller(TimeSpan.FromSeconds(30), TimeSpan.FromMilliseconds(100))
        .UntilAsync(async () => await Site.RunOnWebAsync("curl -s --noproxy '*' localhost") == $"worker_connections {limit}");
}
