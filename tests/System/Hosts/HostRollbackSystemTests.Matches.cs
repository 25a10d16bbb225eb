using System.Net;
using System.Net.Http.Json;
using System.Text.Json.Nodes;

namespace Cavra.Actors.SystemTests.Hosts;

/// <summary>Tests previews that list what a command matches.</summary>
public sealed partial class HostRollbackSystemTests
{
    [Fact]
    public async Task Matches_PrivilegedDeletion_OnlyApproversSeeThemAndNothingElseIsDeleted()
    {
        const string Command = "sudo find /srv/private -mtime +7 -delete";
        await _site.RunOnWebAsync("mkdir -p -m 700 /srv/private; cd /srv/private && seq -f payroll.%g 30 | xargs touch -d 2020-01-01");
        var typed = _site.RunCliAsync("do", "--hosts", "signed", Command);
        var run = await FindWaitingRunAsync(typed, Command);
        using var requester = _site.Installation.CreateClient();

        using var refused = await requester.GetAsync(new Uri($"/api/v1/executions/{run}/steps/2/matches", UriKind.Relative));
        refused.StatusCode.ShouldBe(HttpStatusCode.Forbidden);
        (await _site.RunCliAsync("run", "logs", $"{run}")).ShouldNotContain("payroll");
        var request = await _site.RunCliAsync("approvals", $"{run}");
        TestContext.Current.TestOutputHelper!.WriteLine(request);
        request.ShouldContain("delete 30 entries");
        (await _site.RunCliAsync("run", "matches", $"{run}")).Split("/payroll.").Length.ShouldBe(31);
        await _site.RunOnWebAsync("touch -d 2020-01-01 /srv/private/late");
        await _site.ApproveAsync(run, "completed");

        await typed;
        (await _site.RunOnWebAsync("ls /srv/private")).ShouldBe("late");
        (await _site.RunCliAsync("run", "matches", $"{run}", "--as", "operator")).ShouldContain("payroll.30");
    }

    [Fact]
    public async Task Matches_ListChangesInAnAgentsQueue_AsksAgain()
    {
        await _site.RunOnWebAsync("mkdir -p /srv/spool; echo old >/srv/spool/a; systemd-run -q --unit=stuck sleep 4711");
        using var http = _site.Installation.CreateClient();
        http.DefaultRequestHeaders.Add("Accept", "application/json, text/event-stream");
        using var body = new StringContent("""
            {"jsonrpc": "2.0", "id": 1, "method": "tools/call", "params": {"name": "run_commands", "_meta": {"progressToken": 1}, "arguments": {
              "reason": "disk full", "ticket_id": "LIST-1", "diff": true, "commands": [
                {"hosts": ["web-1"], "command": "sudo gzip /srv/spool/*"}, {"hosts": ["web-1"], "command": "sudo pkill -f 'sleep 4711'"}]}}}
            """, Encoding.UTF8, "application/json");
        var call = http.PostAsync(new Uri("/mcp", UriKind.Relative), body);
        var run = await FindWaitingRunAsync(call, "sudo gzip /srv/spool/*; sudo pkill -f 'sleep 4711'");
        (await _site.RunCliAsync("run", "matches", $"{run}")).ShouldMatch(@"1 process .*\n.*user root, unit stuck.service, started 2.*sleep 4711");
        await _site.RunOnWebAsync("echo new >/srv/spool/b");

        await _site.ApproveAsync(run, "waiting_for_approval");

        (await _site.RunOnWebAsync("ls /srv/spool")).ShouldBe("a\nb");
        (await _site.RunCliAsync("approvals", $"{run}")).ShouldContain("/srv/spool/b");
        await _site.RunCliAsync("approve", $"{run}");
        await _site.WaitForAsync(run, "completed");
        (await call).Dispose();
        (await _site.RunOnWebAsync("ls /srv/spool; pgrep -xf '.*bin/sleep 4711'; true")).ShouldBe("a.gz\nb.gz");
    }

    [Fact]
    public async Task Matches_ListKeepsChanging_AsksThreeTimes()
    {
        await _site.RunOnWebAsync("mkdir -p /srv/busy; touch /srv/busy/a /srv/idle.old");
        using var http = _site.Installation.CreateClient();
        using var started = await http.PostAsJsonAsync("/api/v1/commands", JsonNode.Parse("""
            {"command": "sudo rm /srv/idle.*; sudo chmod -R g+w /srv/busy/*", "hosts": ["web-1"], "diff": true}
            """));
        var run = JsonNode.Parse(await started.Content.ReadAsStringAsync())!["session_id"]!.GetValue<long>();

        for (var round = 0; round < 3; round++)
        {
            await _site.WaitForAsync(run, "waiting_for_approval");
            await _site.RunOnWebAsync($"touch /srv/busy/{round}");
            await _site.RunCliAsync("approve", $"{run}");
        }

        (await _site.WaitForAsync(run, "failed")).ToString().ShouldContain("--no-diff");
        (await _site.RunCliAsync("run", "logs", $"{run}")).ShouldContain("their space stays in use");
    }

    [Fact]
    public async Task Diff_AfterUnknownProgram_IsAnEstimate()
    {
        await _site.RunOnWebAsync("mkdir -p /srv; seq 3 >/srv/order");
        using var http = _site.Installation.CreateClient();
        using var started = await http.PostAsJsonAsync("/api/v1/commands", JsonNode.Parse("""
            {"command": "sudo sort -r -o /srv/order /srv/order", "hosts": ["web-1"], "diff": true,
              "then": [{"command": "sudo sed -i 1s/^/x/ /srv/order", "hosts": ["web-1"]}]}
            """));
        var run = JsonNode.Parse(await started.Content.ReadAsStringAsync())!["session_id"]!.GetValue<long>();
        var waiting = await _site.WaitForAsync(run, "waiting_for_approval");
        waiting["steps"]![2]!["effect"]!["preview"]!.ToString().ShouldBe("incomplete");
        (await _site.RunCliAsync("approvals", $"{run}")).ShouldContain("+x1");

        await _site.ApproveAsync(run, "completed");

        (await _site.RunOnWebAsync("cat /srv/order")).ShouldBe("x3\n2\n1");
    }

    [Fact]
    public async Task Matches_ProcessIdIsReused_NoSignalIsSent()
    {
        // clone3 can choose a process's ID in the host's own namespace.
        const string StartProcess = """
            python3 -c 'import ctypes, os
            pid = ctypes.c_int(30123)
            arguments = (ctypes.c_uint64 * 10)(0, 0, 0, 0, 17, 0, 0, 0, ctypes.addressof(pid), 1)
            if ctypes.PyDLL(None).syscall(435, arguments, 80) == 0: os.execvp("sleep", ["sleep", "600"])' </dev/null >/dev/null 2>&1
            ps -o pid= 30123 || true
            """;
        Assert.SkipWhen((await _site.RunOnWebAsync(StartProcess)).Length == 0, "needs Python and clone3");
        using var http = _site.Installation.CreateClient();
        using var started = await http.PostAsJsonAsync(
            "/api/v1/commands", JsonNode.Parse("""{"command": "kill 30123", "become": "root", "hosts": ["web-1"], "diff": true}"""));
        var run = JsonNode.Parse(await started.Content.ReadAsStringAsync())!["session_id"]!.GetValue<long>();
        await _site.WaitForAsync(run, "waiting_for_approval");
        (await _site.RunCliAsync("run", "matches", $"{run}")).ShouldContain("PID 30123");
        await _site.RunOnWebAsync($"kill 30123; timeout 60 tail -s 0.05 --pid=30123 -f /dev/null\n{StartProcess}");

        await _site.ApproveAsync(run, "failed");

        (await _site.RunOnWebAsync("ps -o args= 30123")).ShouldBe("sleep 600");
    }
}
