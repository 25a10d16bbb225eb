using System.Text.Json.Nodes;

namespace Cavra.Actors.SystemTests.Hosts;

public sealed partial class HostRollbackSystemTests
{
    [Fact]
    [CoveredBy(
        "TreeRollbackTests.Rollback_PatternsAndTrees_RestoresEverything",
        "HostRollbackSystemTests.UndoAll_QueuesAndWrittenRollback_RestoresFilesAndThenServicesWithOneApproval")]
    public async Task UndoAll_ReleaseOfADirectory_RestoresTheOldTree()
    {
        const string State = "find /srv/shop -printf '%p %m %u\\n' | sort; cat /srv/shop/app/*.conf";
        await _site.RunOnWebAsync("mkdir -p /srv/shop/app; cd /srv/shop; echo old >app/a.conf; tar cf new.tar -C app .");
        var start = await _site.RunOnWebAsync(State);
        await ChangeAsync("signed", ["sudo sed -i s/old/new/ /srv/shop/app/*.conf"]);
        await ChangeAsync("signed",
        [
            "sudo mv /srv/shop/app /srv/shop/old", "sudo mkdir /srv/shop/app", "sudo tar xf /srv/shop/new.tar -C /srv/shop/app",
            "sudo chown -R nobody /srv/shop",
        ]);

        var undo = JsonNode.Parse(await _site.RunCliAsync("run", "undo", "--all", _ticket, "-o", "json"))!["session_id"]!.GetValue<long>();

        await _site.ApproveAsync(undo, "completed");
        (await _site.RunOnWebAsync(State)).ShouldBe(start);
        var logs = await _site.RunCliAsync("run", "logs", $"{undo}");
        logs.ShouldMention("rename /srv/shop/old back to /srv/shop/app");
        logs.ShouldNotContain("Warning", customMessage: logs);
    }

    [Theory]
    [InlineData("setuid", "chmod u+s d/hidden", "chown -R nobody /srv/setuid/d")]
    [NightlyData("mount", "mkdir d/m; mount -t tmpfs none d/m", "chgrp -R 1 /srv/mount/d")]
    [NightlyData("mounted", "mkdir d/m; mount -t tmpfs none d/m", "mv /srv/mounted/d /srv/mounted/e")]
    public async Task Do_HostRefusesTheUndo_ApproverIsToldAndItRuns(string reason, string setup, string command)
    {
        await _site.RunOnWebAsync($"mkdir -p /srv/{reason}/d; cd /srv/{reason}; touch d/hidden; {setup}");
        var body = new JsonObject { ["command"] = $"sudo {command}", ["hosts"] = new JsonArray("signed"), ["ticket_id"] = _ticket, ["diff"] = true };
        using var response = await _site.Client.SendWithoutRetryAsync(HttpMethod.Post, "/api/v1/commands", body);
        var run = JsonNode.Parse(await response.Content.ReadAsStringAsync())!["session_id"]!.GetValue<long>();

        var waiting = await _site.WaitForAsync(run, "waiting_for_approval");

        waiting["steps"]![1]!["effect"]!["reversal"]!.ToString().ShouldBe("none");
        var logs = await _site.RunCliAsync("run", "logs", $"{run}");
        logs.ShouldMention($"no automatic undo ... {reason}");
        logs.ShouldNotContain("hidden");
        await _site.ApproveAsync(run, "completed");
        using var undo = await _site.Client.SendWithoutRetryAsync(HttpMethod.Post, $"/api/v1/executions/{run}/undo", new());
        (await undo.Content.ReadAsStringAsync()).ShouldContain("nothing_to_undo");
    }

    [Fact]
    public async Task Runbook_HostRefusesTheUndo_StopsBeforeAnyoneIsAsked()
    {
        await _site.RunOnWebAsync("mkdir -p /srv/tools; install -m 4755 /dev/null /srv/tools/su");

        var run = await _site.StartAsync("""
            hosts: web-1
            become: root
            steps: [{command: chown -R nobody /srv/tools, preview: auto, rollback: auto}]
            """);

        (await _site.WaitForAsync(run, "paused"))["steps"]![0]!.ToJsonString().ShouldContain("setuid");
        await _site.RunCliAsync("run", "cancel", $"{run}", "-r", "refused");
    }
}
