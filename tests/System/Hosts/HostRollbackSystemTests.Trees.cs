using System.Text.Json.Nodes;

namespace Cavra.Actors.SystemTests.Hosts;

public sealed partial class HostRollbackSystemTests
{
    [Fact]
    [CoveredBy(
        "TreeRollbackTests.Rollback_PatternsAndTrees_RestoresEverything",
        "ShellSystemTests.Undo_QueueWithDirectoriesAndWildcards_RestoresThem")]
    public async Task UndoAll_ReleaseOfADirectory_RestoresTheOldTree()
    {
        const string State = "find /srv/shop -printf '%p %m %u\\n' | sort; cat /srv/shop/app/*.conf";
        await Site.RunOnWebAsync("mkdir -p /srv/shop/app; cd /srv/shop; echo old >app/a.conf; tar cf new.tar -C app .");
        var start = await Site.RunOnWebAsync(State);
        await ChangeAsync("signed", ["sudo sed -i s/old/new/ /srv/shop/app/*.conf"]);
        await ChangeAsync("signed",
        [
            "sudo mv /srv/shop/app /srv/shop/old", "sudo mkdir /srv/shop/app", "sudo tar xf /srv/shop/new.tar -C /srv/shop/app",
            "sudo chown -R nobody /srv/shop",
        ]);

        var undo = JsonNode.Parse(await Site.RunCliAsync("run", "undo", "--all", Ticket, "-o", "json"))!["session_id"]!.GetValue<long>();

        await Site.ApproveAsync(undo, "completed");
        (await Site.RunOnWebAsync(State)).ShouldBe(start);
        var logs = await Site.RunCliAsync("run", "logs", $"{undo}");
        logs.ShouldMention("rename /srv/shop/old back to /srv/shop/app");
        logs.ShouldNotContain("Warning", customMessage: logs);
    }

    [Fact]
    public async Task Do_HostRefusesTheUndo_ApproverIsToldAndItRuns()
    {
        const string Command = "sudo chown -R nobody /srv/owned";
        await Site.RunOnWebAsync("mkdir -p /srv/owned; install -m 4644 /dev/null /srv/owned/hidden");
        var body = new JsonObject { ["command"] = Command, ["hosts"] = new JsonArray("signed"), ["ticket_id"] = Ticket, ["diff"] = true };
        using var response = await Site.Client.SendWithoutRetryAsync(HttpMethod.Post, "/api/v1/commands", body);
        var run = JsonNode.Parse(await response.Content.ReadAsStringAsync())!["session_id"]!.GetValue<long>();

        var waiting = await Site.WaitForAsync(run, "waiting_for_approval");

        waiting["steps"]![1]!["effect"]!["reversal"]!.ToString().ShouldBe("none");
        var logs = await Site.RunCliAsync("run", "logs", $"{run}");
        logs.ShouldMention("no automatic undo ... setuid");
        logs.ShouldNotContain("hidden");
        await Site.ApproveAsync(run, "completed");
        using var undo = await Site.Client.SendWithoutRetryAsync(HttpMethod.Post, $"/api/v1/executions/{run}/undo", new());
        (await undo.Content.ReadAsStringAsync()).ShouldContain("nothing_to_undo");
    }

    [Fact]
    public async Task Runbook_HostRefusesTheUndo_StopsBeforeAnyoneIsAsked()
    {
        await Site.RunOnWebAsync("mkdir -p /srv/tools; install -m 4755 /dev/null /srv/tools/su");

        var run = await Site.StartAsync("""
            hosts: web-1
            become: root
            steps: [{command: chown -R nobody /srv/tools, preview: auto, rollback: auto}]
            """);

        (await Site.WaitForAsync(run, "paused"))["steps"]![0]!.ToJsonString().ShouldContain("setuid");
        await Site.RunCliAsync("run", "cancel", $"{run}", "-r", "refused");
    }
}
