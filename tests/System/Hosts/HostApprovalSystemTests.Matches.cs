using System.Net;
using System.Net.Http.Json;
using System.Text.Json.Nodes;

namespace Cavra.Actors.SystemTests.Hosts;

/// <summary>Tests previews that list what a command matches.</summary>
public sealed partial class HostApprovalSystemTests
{
    [Fact]
    public async Task Matches_PrivilegedDeletion_OnlyApproversSeeThemAndNothingElseIsDeleted()
    {
        const string Command = "sudo find /srv/private -mtime +7 -delete";
        await Site.RunOnWebAsync("mkdir -p -m 700 /srv/private; cd /srv/private && seq -f payroll.%g 30 | xargs touch -d 2020-01-01");
        var typed = Site.RunCliAsync("do", "--hosts", "signed", Command);
        var run = await FindWaitingRunAsync(typed, Command);
        using var requester = Site.Installation.CreateClient();

        using var refused = await requester.GetAsync(new Uri($"/api/v1/executions/{run}/steps/2/matches", UriKind.Relative));
        refused.StatusCode.ShouldBe(HttpStatusCode.Forbidden);
        (await Site.RunCliAsync("run", "logs", $"{run}")).ShouldNotContain("payroll");
        var request = await Site.RunCliAsync("approvals", $"{run}");
        TestContext.Current.TestOutputHelper!.WriteLine(request);
        request.ShouldContain("delete 30 entries");
        (await Site.RunCliAsync("run", "matches", $"{run}")).Split("/payroll.").Length.ShouldBe(31);
        await Site.RunOnWebAsync("touch -d 2020-01-01 /srv/private/late");
        await Site.ApproveAsync(run, "completed");

        await typed;
        (await Site.RunOnWebAsync("ls /srv/private")).ShouldBe("late");
        (await Site.RunCliAsync("run", "matches", $"{run}", "--as", "operator")).ShouldContain("payroll.30");
    }

    [Fact]
    public async Task Matches_ListChangesInAnAgentsQueue_AsksAgain()
    {
        await Site.RunOnWebAsync("mkdir -p /srv/spool /srv/sent; cd /srv/spool; echo old >a; tar cf ../spool.tar a; systemd-run -q --unit=stuck sleep 4711");
        using var http = Site.Installation.CreateClient();
        http.DefaultRequestHeaders.Add("Accept", "application/json, text/event-stream");
        using var body = new StringContent("""
            {"jsonrpc": "2.0", "id": 1, "method": "tools/call", "params": {"name": "run_commands", "_meta": {"progressToken": 1}, "arguments": {
              "reason": "disk full", "ticket_id": "LIST-1", "diff": true, "commands": [
                {"hosts": ["web-1"], "command": "sudo tar xf /srv/spool.tar -C /srv/sent"},
                {"hosts": ["web-1"], "command": "sudo pkill -f 'sleep 4711'"}]}}}
            """, Encoding.UTF8, "application/json");
        var call = http.PostAsync(new Uri("/mcp", UriKind.Relative), body);
        var run = await FindWaitingRunAsync(call, "sudo tar xf /srv/spool.tar -C /srv/sent; sudo pkill -f 'sleep 4711'");
        (await Site.RunCliAsync("run", "matches", $"{run}")).ShouldMatch(@"1 process .*\n.*user root, unit stuck.service, started 2.*sleep 4711");
        await Site.RunOnWebAsync("cd /srv/spool; echo new >b.late; tar cf ../spool.tar a b.late");

        await Site.ApproveAsync(run, "waiting_for_approval");

        (await Site.RunOnWebAsync("ls /srv/sent")).ShouldBeEmpty();
        (await Site.RunCliAsync("approvals", $"{run}")).ShouldContain("b.late");
        await Site.RunCliAsync("approve", $"{run}");
        await Site.WaitForAsync(run, "completed");
        (await call).Dispose();
        (await Site.RunOnWebAsync("ls /srv/sent; pgrep -xf '.*bin/sleep 4711'; true")).ShouldBe("a\nb.late");
    }

    [Fact]
    public async Task Matches_ListKeepsChanging_AsksThreeTimes()
    {
        await Site.RunOnWebAsync("mkdir -p /srv/busy /srv/copies; touch /srv/busy/a /srv/idle.old; tar cf /srv/busy.tar -C /srv busy");
        using var http = Site.Installation.CreateClient();
        using var started = await http.PostAsJsonAsync("/api/v1/commands", JsonNode.Parse("""
            {"command": "sudo rm /srv/idle.*; sudo tar xf /srv/busy.tar -C /srv/copies", "hosts": ["web-1"], "diff": true}
            """));
        var run = JsonNode.Parse(await started.Content.ReadAsStringAsync())!["session_id"]!.GetValue<long>();

        for (var round = 0; round < 3; round++)
        {
            await Site.WaitForAsync(run, "waiting_for_approval");
            await Site.RunOnWebAsync($"touch /srv/busy/{round}; tar cf /srv/busy.tar -C /srv busy");
            await Site.RunCliAsync("approve", $"{run}");
        }

        (await Site.WaitForAsync(run, "failed")).ToString().ShouldContain("--no-diff");
        (await Site.RunCliAsync("run", "logs", $"{run}")).ShouldContain("their space stays in use");
    }

    [Fact]
    public async Task Diff_AfterUnknownProgram_IsAnEstimate()
    {
        await Site.RunOnWebAsync("mkdir -p /srv; seq 3 >/srv/order");
        using var http = Site.Installation.CreateClient();
        using var started = await http.PostAsJsonAsync("/api/v1/commands", JsonNode.Parse("""
            {"command": "sudo sort -r -o /srv/order /srv/order", "hosts": ["web-1"], "diff": true,
              "then": [{"command": "sudo sed -i 1s/^/x/ /srv/order", "hosts": ["web-1"]}]}
            """));
        var run = JsonNode.Parse(await started.Content.ReadAsStringAsync())!["session_id"]!.GetValue<long>();
        var waiting = await Site.WaitForAsync(run, "waiting_for_approval");
        waiting["steps"]![2]!["effect"]!["preview"]!.ToString().ShouldBe("incomplete");
        (await Site.RunCliAsync("approvals", $"{run}")).ShouldContain("+x1");

        await Site.ApproveAsync(run, "completed");

        (await Site.RunOnWebAsync("cat /srv/order")).ShouldBe("x3\n2\n1");
    }
}
