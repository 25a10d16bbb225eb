using System.Net;
using System.Text.Json.Nodes;
using Cavra.Actors.Testing;

namespace Cavra.Actors.SystemTests.Hosts;

/// <summary>Tests automatic rollbacks and undos in prod, with a real server, worker, sshd, systemd and nginx.</summary>
public sealed partial class HostRollbackSystemTests(NginxHostFixture site) : HostSystemTestBase(site)
{
    [Theory]
    [NightlyData("web-1")]
    [InlineData("signed")]
    public async Task CheckFails_FileIsRestoredBeforeNginxReloads(string host)
    {
        var start = await Site.RunOnWebAsync(ListState);
        // A reload is asynchronous, so the check asks until the new configuration answers.
        var run = await Site.StartAsync($$"""
            hosts: {{host}}
            become: root
            steps:
              - {command: "sed -i 's/worker_connections 768/worker_connections 2048/' /etc/nginx/nginx.conf", preview: auto, rollback: auto}
              - {command: systemctl reload nginx, rollback: auto}
              - {command: "while curl -fs http://localhost/ >/dev/null; do true; done", timeout: 1m}
              - {command: "curl -fsS http://localhost/health", on_failure: rollback}
            """);

        var session = await Site.ApproveAsync(run, "failed");

        (await Site.RunOnWebAsync(ListState)).ShouldBe(start);
        session["detail"]!.ToString().ShouldMention("rolled back ... state restored ... the check passes");
        (await Site.RunCliAsync("run", "logs", $"{run}", "--step", "1")).ShouldContain("+events { worker_connections 2048; }");
        var changes = (await Site.Client.WaitForEndAsync(run)).Select(e => e["payload"]!["change"]).OfType<JsonNode>().ToList();
        changes.Select(change => change["path"]!.ToString()).ShouldBe(["/etc/nginx/nginx.conf", "/etc/nginx/nginx.conf"]);
        changes[0]["before"]!.ToJsonString().ShouldMention($"{start[..64]} ... 0644 ... root:root");
        changes[1]["after"]!.ToJsonString().ShouldBe(changes[0]["before"]!.ToJsonString());
        (await Site.RunOnWebAsync("systemctl list-timers")).ShouldContain($"cavra-saved-{run}-");
    }

    [Theory]
    [CoveredBy(
        "ActivationOrderTests.RollbackAndUndo_RestoreFiles_BeforeTheCommandsThatApplyThem",
        "HostRollbackSystemTests.CheckFails_FileIsRestoredBeforeNginxReloads",
        "HostRollbackSystemTests.UndoAll_QueuesAndWrittenRollback_RestoresFilesAndThenServicesWithOneApproval")]
    [NightlyData("edit restart")]
    [NightlyData("edit stop start")]
    [InlineData("stop edit start")]
    [NightlyData("halt edit restart")]
    public async Task CheckFails_WrittenRollbackAmongAutomaticOnes_ServiceEndsWithItsOldFile(string order)
    {
        var steps = order.Split().Select(verb => verb switch
        {
            "edit" => "{command: sed -i s/443/8443/ /etc/web/web.conf, rollback: {command: sed -i s/8443/443/ /etc/web/web.conf}}",
            "halt" => "{command: service web stop, rollback: {command: service web start}}",
            _ => $"{{command: service web {verb}, rollback: auto}}",
        });
        var run = await Site.StartAsync($"hosts: mixed\nsteps: [{string.Join(", ", steps)}, {{command: ls /nowhere, on_failure: rollback}}]");

        await Site.ApproveAsync(run, "failed");

        (await Site.Hosts.RunCommandAsync("mixed", "sed -n 's/.*starting on port //p' /var/log/web.log; service web status >/dev/null && echo up"))
            .Output.ShouldEndWith("8443\n443\nup\n");
    }

    [Theory]
    [CoveredBy(
        "LiveHostRollbackTests.FailedStep_WithEitherKindOfRollback_ReportsWhetherItChangedAnything",
        "ShellSystemTests.ConfigurationTest_SeesTheQueuedEdit_AndRollsItBack")]
    [InlineData("web-1", null)]
    [NightlyData("signed", "systemctl restart nginx")]
    public async Task Command_FailedTestSkipsTheRestart_FailsAndLeavesNginxAlone(string host, string? rollback)
    {
        var start = await Site.RunOnWebAsync($"echo mistake >>/etc/nginx/nginx.conf; {ListState}");
        try
        {
            var body = new JsonObject { ["command"] = "nginx -t && systemctl restart nginx", ["hosts"] = new JsonArray(host), ["become"] = "root" };
            if (rollback is not null)
                body["rollback"] = rollback;
            using var response = await Site.Client.SendWithoutRetryAsync(HttpMethod.Post, "/api/v1/commands", body);

            await Site.ApproveAsync(JsonNode.Parse(await response.Content.ReadAsStringAsync())!["session_id"]!.GetValue<long>(), "failed");

            (await Site.RunOnWebAsync(ListState)).ShouldBe(start);
        }
        finally
        {
            await Site.RunOnWebAsync("sed -i /mistake/d /etc/nginx/nginx.conf");
        }
    }

    [Fact]
    public async Task Command_WithoutRollback_GetsOneAndCanBeUndoneAfterLaterEdit()
    {
        var body = new JsonObject { ["command"] = "echo ours | sudo tee /etc/notice", ["hosts"] = new JsonArray("web-1") };
        using var response = await Site.Client.SendWithoutRetryAsync(HttpMethod.Post, "/api/v1/commands", body);
        var run = JsonNode.Parse(await response.Content.ReadAsStringAsync())!["session_id"]!.GetValue<long>();
        using var early = await Site.Client.SendWithoutRetryAsync(HttpMethod.Post, $"/api/v1/executions/{run}/undo", []);
        early.StatusCode.ShouldBe(HttpStatusCode.Conflict);
        await Site.ApproveAsync(run, "completed");
        (await Site.RunCliAsync("run", "show", $"{run}")).ShouldContain($"run undo {run}");

        var undo = await Site.UndoAsync(run);
        await Site.WaitForAsync(undo, "waiting_for_approval");
        await Site.RunOnWebAsync("echo theirs >>/etc/notice");
        await Site.ApproveAsync(undo, "paused");
        await Site.Client.SendDirectiveAsync(undo, "retry");
        await Site.ApproveAsync(undo, "completed");

        (await Site.RunCliAsync("run", "logs", $"{undo}", "--step", "1")).ReplaceLineEndings(" ").ShouldMention("Warning: /etc/notice ... -theirs");
        (await Site.RunOnWebAsync("ls /etc")).ShouldNotContain("notice");
    }

    [Fact]
    public async Task Undo_RotatedLogGrowsAfterThePreview_RestoresItAndKeepsTheNewerOne()
    {
        await Site.RunOnWebAsync("mkdir -p /srv; echo old >/srv/queue.log");
        var run = await Site.StartAsync("""
            hosts: web-1
            become: root
            steps: [{command: "mv /srv/queue.log /srv/queue.log.1; systemctl restart queue", rollback: auto}]
            """);
        await Site.ApproveAsync(run, "completed");
        await Site.RunOnWebAsync("echo first >/srv/queue.log");
        var undo = await Site.UndoAsync(run);
        await Site.WaitForAsync(undo, "waiting_for_approval");
        await Site.RunOnWebAsync("echo second >>/srv/queue.log");

        await Site.ApproveAsync(undo, "completed");

        (await Site.RunOnWebAsync($"cat /srv/queue.log /var/lib/cavra-saved/kept-{run}-*/*/queue.log")).ShouldBe("old\nfirst\nsecond");
    }

    [Fact]
    public async Task Undo_StartedServiceIsNowNeeded_SaysThatItStays()
    {
        await Site.RunOnWebAsync("systemctl stop queue");
        var run = await Site.StartAsync("{hosts: web-1, become: root, steps: [{command: systemctl start queue, rollback: auto}]}");
        await Site.ApproveAsync(run, "completed");
        await Site.RunOnWebAsync("systemctl start consumer");

        var undo = await Site.UndoAsync(run);
        await Site.WaitForAsync(undo, "completed");

        (await Site.RunCliAsync("run", "logs", $"{undo}", "--step", "1")).ShouldMention("Warning: queue.service ... need it");
        (await Site.RunOnWebAsync("systemctl is-active queue consumer")).ShouldBe("active\nactive");
    }

    [Fact]
    public async Task Undo_RestartAfterDrainSteps_WarnsFirstThatItSkipsThem()
    {
        var run = await Site.StartAsync("""
            hosts: web-1
            steps:
              - {name: Look, command: uptime}
              - {name: Leave, command: touch /tmp/left, rollback: {command: rm /tmp/left}}
              - {name: Flag, command: sudo touch /etc/maintenance, rollback: auto}
              - {command: sudo systemctl restart nginx, rollback: auto}
              - {command: sudo rm /etc/maintenance, rollback: auto}
            """);
        await Site.ApproveAsync(run, "completed");

        var printed = await Site.RunCliAsync("run", "undo", $"{run}");

        var undo = run + 1;
        await Site.WaitForAsync(undo, "waiting_for_approval");
        var request = await Site.RunCliAsync("approvals", $"{undo}");
        await Site.ApproveAsync(undo, "completed");
        printed.ShouldStartWith("warning:");
        printed.ShouldNotContain("(Look)");
        foreach (var text in new[] { printed, request })
            text.ReplaceLineEndings(" ").ShouldMention("warning: ... (Leave) ... (Flag) ... drain");
    }

    [Fact]
    public async Task Undo_RollingUpdateByTwoUsers_DrainsEachHostAndRestartsItOnceWithItsOldFile()
    {
        await Site.RunOnWebAsync("echo ready >/etc/app-1; echo ready >/etc/app-2");
        var run = await Site.StartAsync("""
            steps:
              - hosts: [app-1, app-2]
                rollout: {at_once: 1}
                steps:
                  - {hosts: web-1, become: root, command: [sed, -i, s/ready/drained/, "/etc/{{host.name}}"], rollback: auto}
                  - {command: sed -i s/443/8443/ /etc/web/web.conf, preview: auto, rollback: auto}
                  - {command: sed -i s/8443/9443/ /etc/web/web.conf, preview: auto, rollback: auto}
                  - {command: service web restart, become: root, rollback: auto}
                  - {hosts: web-1, become: root, command: [sed, -i, s/drained/ready/, "/etc/{{host.name}}"], rollback: auto}
            """);
        await Site.ApproveAsync(run, "completed");

        var undo = await Site.UndoAsync(run);
        await Site.ApproveAsync(undo, "completed");

        (await Site.Client.WaitForEndAsync(undo)).Where(e => e["payload"]!["change"] is not null).Select(e => e["payload"]!["host"]!.ToString())
            .ShouldBe(["web-1", "app-2", "app-2", "web-1", "web-1", "app-1", "app-1", "web-1"]);
        foreach (var host in (string[])["app-1", "app-2"])
            (await Site.Hosts.RunCommandAsync(host, "sed -n 's/.*starting on port //p' /var/log/web.log")).Output.ShouldBe("443\n9443\n443\n");
    }

    [Fact]
    public async Task WorkerKilledDuringStep_PausesUntilTheOperatorRestoresAnyway()
    {
        var start = await Site.RunOnWebAsync("cat /etc/motd");
        var run = await Site.StartAsync("""
            hosts: [web-1, app-1]
            become: root
            steps: [{command: "echo half >/etc/motd; sleep 600", rollback: auto, rollout: {at_once: 2}}]
            """);
        await Site.WaitForAsync(run, "waiting_for_approval");
        await Site.Client.ApproveStepAsync(run, 1);
        await new Poller(TimeSpan.FromMinutes(2), TimeSpan.FromMilliseconds(100))
            .UntilAsync(async () => await Site.RunOnWebAsync("cat /etc/motd") == "half");

        Site.Installation.WorkerProcesses["local-1"].Kill();
        await Site.Installation.WorkerProcesses["local-1"].WaitForExitAsync().WaitAsync(TimeSpan.FromMinutes(1));
        Site.Installation.StartWorker("local-1", "--policy", "team");
        if ((await Site.WaitForAsync(run, "paused"))["reason"]!.ToString() != "rollback_failed")
            await Site.Client.SendDirectiveAsync(run, "rollback");
        var conflict = (await Site.WaitForAsync(run, "paused"))["directives"]![0]!["conflict_id"]!.ToString();
        (await Site.RunOnWebAsync("cat /etc/motd")).ShouldBe("half");
        await Site.RunCliAsync("run", "rollback", $"{run}", "--restore-anyway", conflict, "--reason", "it has ended");

        (await Site.WaitForAsync(run, "failed"))["reason"]!.ToString().ShouldBe("rolled_back");
        (await Site.RunOnWebAsync("cat /etc/motd")).ShouldBe(start);
    }
}
