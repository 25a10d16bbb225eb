using System.Net;
using System.Text.Json.Nodes;
using Cavra.Actors.Cli;
using Cavra.Actors.Testing;

namespace Cavra.Actors.SystemTests.Hosts;

/// <summary>Tests automatic previews, rollbacks and undos in prod, with a real server, worker, sshd, systemd and nginx.</summary>
public sealed partial class HostRollbackSystemTests : IClassFixture<NginxHostFixture>, IClassFixture<LockoutHost>
{
    private const string ListState = "sha256sum /etc/nginx/*; curl -s --noproxy '*' localhost; systemctl show -p MainPID nginx";
    private readonly NginxHostFixture _site;
    private readonly LockoutHost _gate;

    public HostRollbackSystemTests(NginxHostFixture site, LockoutHost gate)
    {
        Assert.SkipWhen(NginxHostFixture.SkipReason is not null, NginxHostFixture.SkipReason ?? "");
        _site = site;
        _gate = gate;
    }

    [Theory]
    [NightlyData("web-1")]
    [InlineData("signed")]
    public async Task CheckFails_FileIsRestoredBeforeNginxReloads(string host)
    {
        var start = await _site.RunOnWebAsync(ListState);
        // A reload is asynchronous, so the check asks until the new configuration answers.
        var run = await _site.StartAsync($$"""
            hosts: {{host}}
            become: root
            steps:
              - {command: "sed -i 's/worker_connections 768/worker_connections 2048/' /etc/nginx/nginx.conf", preview: auto, rollback: auto}
              - {command: systemctl reload nginx, rollback: auto}
              - {command: "while curl -fs http://localhost/ >/dev/null; do true; done", timeout: 1m}
              - {command: "curl -fsS http://localhost/health", on_failure: rollback}
            """);

        var session = await _site.ApproveAsync(run, "failed");

        (await _site.RunOnWebAsync(ListState)).ShouldBe(start);
        session["detail"]!.ToString().ShouldMention("rolled back ... state restored ... the check passes");
        (await _site.RunCliAsync("run", "logs", $"{run}", "--step", "1")).ShouldContain("+events { worker_connections 2048; }");
        var changes = (await _site.Client.WaitForEndAsync(run)).Select(e => e["payload"]!["change"]).OfType<JsonNode>().ToList();
        changes.Select(change => change["path"]!.ToString()).ShouldBe(["/etc/nginx/nginx.conf", "/etc/nginx/nginx.conf"]);
        changes[0]["before"]!.ToJsonString().ShouldMention($"{start[..64]} ... 0644 ... root:root");
        changes[1]["after"]!.ToJsonString().ShouldBe(changes[0]["before"]!.ToJsonString());
        (await _site.RunOnWebAsync("systemctl list-timers")).ShouldContain($"cavra-saved-{run}-");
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
        var run = await _site.StartAsync($"hosts: mixed\nsteps: [{string.Join(", ", steps)}, {{command: ls /nowhere, on_failure: rollback}}]");

        await _site.ApproveAsync(run, "failed");

        (await _site.Hosts.RunCommandAsync("mixed", "sed -n 's/.*starting on port //p' /var/log/web.log; service web status >/dev/null && echo up"))
            .Output.ShouldEndWith("8443\n443\nup\n");
    }

    [Theory]
    [InlineData("web-1", null)]
    [NightlyData("signed", "systemctl restart nginx")]
    public async Task Command_FailedTestSkipsTheRestart_FailsAndLeavesNginxAlone(string host, string? rollback)
    {
        var start = await _site.RunOnWebAsync($"echo mistake >>/etc/nginx/nginx.conf; {ListState}");
        try
        {
            var body = new JsonObject { ["command"] = "nginx -t && systemctl restart nginx", ["hosts"] = new JsonArray(host), ["become"] = "root" };
            if (rollback is not null)
                body["rollback"] = rollback;
            using var response = await _site.Client.SendWithoutRetryAsync(HttpMethod.Post, "/api/v1/commands", body);

            await _site.ApproveAsync(JsonNode.Parse(await response.Content.ReadAsStringAsync())!["session_id"]!.GetValue<long>(), "failed");

            (await _site.RunOnWebAsync(ListState)).ShouldBe(start);
        }
        finally
        {
            await _site.RunOnWebAsync("sed -i /mistake/d /etc/nginx/nginx.conf");
        }
    }

    [Theory]
    [NightlyData("web-1", "~deploy", "cp new.conf app.conf", "true")]
    [InlineData("signed", "/etc", "sudo cp /etc/new.conf /etc/app.conf", "auto")]
    public async Task Command_SourceChangesDuringApproval_InstallsItOnlyAfterANewRequest(string host, string folder, string command, string rollback)
    {
        await _site.RunOnWebAsync($"cd {folder}; echo old >app.conf; chmod 666 app.conf; echo new >new.conf");
        var run = await SubmitAsync();
        await _site.WaitForAsync(run, "waiting_for_approval");
        await _site.RunOnWebAsync($"echo late >{folder}/new.conf");

        var session = await _site.ApproveAsync(run, "failed");

        session["steps"]!.AsArray().ShouldHaveSingleItem()!["reason"]!.ToString().ShouldBe("digest_mismatch");
        (await _site.RunOnWebAsync($"cat {folder}/app.conf")).ShouldBe("old");
        await _site.ApproveAsync(await SubmitAsync(), "completed");
        (await _site.RunOnWebAsync($"cat {folder}/app.conf")).ShouldBe("late");

        async Task<long> SubmitAsync()
        {
            var body = new JsonObject { ["command"] = command, ["hosts"] = new JsonArray(host), ["rollback"] = rollback, ["diff"] = false };
            using var response = await _site.Client.SendWithoutRetryAsync(HttpMethod.Post, "/api/v1/commands", body);
            return JsonNode.Parse(await response.Content.ReadAsStringAsync())!["session_id"]!.GetValue<long>();
        }
    }

    [Theory]
    [InlineData("web-1", "sudo sed -i s/old/new/ /etc/typed && printf done", "-n", "+new", 0, "done", "new")]
    [NightlyData("signed", "sudo sed -i s/old/new/ /etc/typed", "--rollback=true", "+new", 0, "", "new")]
    [InlineData("web-1", "sudo mv /etc/typed /etc/huge && sudo cp /etc/huge /etc/typed", "--no-rollback=too large", "/etc/huge", 0, "", "old")]
    [InlineData("web-1", "sudo sed -i s/old/new/ /etc/absent", "-n", "no diff", 2, "", "old")]
    [NightlyData("signed", "sudo sed -i s/old/new/ /etc/absent", "--rollback=sudo rm /etc/typed", "no diff", 2, "", "old")]
    public async Task Do_ChangeAsTyped_ShowsItsDiffAndKeepsOutputAndExitCode(
        string host, string command, string option, string shown, int exitCode, string printed, string content)
    {
        await _site.RunOnWebAsync("echo old >/etc/typed; truncate -s 200M /etc/huge");
        using var output = new StringWriter();
        var (run, exit) = await TypeAsync(output, option, host, command);

        (await _site.RunCliAsync("approvals", run)).ShouldContain(shown);
        await _site.RunCliAsync("approve", run, "--step", "1", "--as", "approver");

        (await exit, output.ToString(), await _site.RunOnWebAsync("cat /etc/typed")).ShouldBe((exitCode, printed, content));
    }

    [Theory]
    [NightlyData("644")]
    [InlineData("600")]
    public async Task Do_SourceChangesAfterItsDiff_FailsWithoutPausing(string mode)
    {
        await _site.RunOnWebAsync($"echo old >/etc/typed; echo new >/etc/typed.new; chmod {mode} /etc/typed.new");
        var (run, exit) = await TypeAsync(TextWriter.Null, "web-1", "sudo cp /etc/typed.new /etc/typed");
        await _site.RunOnWebAsync("echo bad >/etc/typed.new");

        await _site.ApproveAsync(long.Parse(run), "failed");

        (await exit, await _site.RunOnWebAsync("cat /etc/typed")).ShouldBe((1, "old"));
    }

    [Fact]
    public async Task Undo_DisabledAndStoppedService_RestoresLinksAndDependents()
    {
        const string Services = "systemctl is-active queue consumer; find /etc/systemd/system -type l -printf '%p %l\n' | sort";
        var start = await _site.RunOnWebAsync(Services);
        var run = await _site.StartAsync("""
            hosts: signed
            steps: [{command: sudo systemctl disable --now queue, rollback: auto}, {command: sudo systemctl enable queue, rollback: auto}]
            """);
        await _site.ApproveAsync(run, "completed");
        (await _site.RunOnWebAsync(Services)).ShouldStartWith("inactive\ninactive");

        await _site.ApproveAsync(await _site.UndoAsync(run), "completed");

        (await _site.RunOnWebAsync(Services)).ShouldBe(start);
    }

    [Fact]
    public async Task Command_WithoutRollback_GetsOneAndCanBeUndoneAfterLaterEdit()
    {
        var body = new JsonObject { ["command"] = "echo ours | sudo tee /etc/notice", ["hosts"] = new JsonArray("web-1") };
        using var response = await _site.Client.SendWithoutRetryAsync(HttpMethod.Post, "/api/v1/commands", body);
        var run = JsonNode.Parse(await response.Content.ReadAsStringAsync())!["session_id"]!.GetValue<long>();
        using var early = await _site.Client.SendWithoutRetryAsync(HttpMethod.Post, $"/api/v1/executions/{run}/undo", []);
        early.StatusCode.ShouldBe(HttpStatusCode.Conflict);
        await _site.ApproveAsync(run, "completed");
        (await _site.RunCliAsync("run", "show", $"{run}")).ShouldContain($"run undo {run}");

        var undo = await _site.UndoAsync(run);
        await _site.WaitForAsync(undo, "waiting_for_approval");
        await _site.RunOnWebAsync("echo theirs >>/etc/notice");
        await _site.ApproveAsync(undo, "paused");
        await _site.Client.SendDirectiveAsync(undo, "retry");
        await _site.ApproveAsync(undo, "completed");

        (await _site.RunCliAsync("run", "logs", $"{undo}", "--step", "1")).ReplaceLineEndings(" ").ShouldMention("Warning: /etc/notice ... -theirs");
        (await _site.RunOnWebAsync("ls /etc")).ShouldNotContain("notice");
    }

    [Fact]
    public async Task Undo_RotatedLogGrowsAfterThePreview_RestoresItAndKeepsTheNewerOne()
    {
        await _site.RunOnWebAsync("mkdir -p /srv; echo old >/srv/queue.log");
        var run = await _site.StartAsync("""
            hosts: web-1
            become: root
            steps: [{command: "mv /srv/queue.log /srv/queue.log.1; systemctl restart queue", rollback: auto}]
            """);
        await _site.ApproveAsync(run, "completed");
        await _site.RunOnWebAsync("echo first >/srv/queue.log");
        var undo = await _site.UndoAsync(run);
        await _site.WaitForAsync(undo, "waiting_for_approval");
        await _site.RunOnWebAsync("echo second >>/srv/queue.log");

        await _site.ApproveAsync(undo, "completed");

        (await _site.RunOnWebAsync($"cat /srv/queue.log /var/lib/cavra-saved/kept-{run}-*/*/queue.log")).ShouldBe("old\nfirst\nsecond");
    }

    [Fact]
    public async Task Undo_StartedServiceIsNowNeeded_SaysThatItStays()
    {
        await _site.RunOnWebAsync("systemctl stop queue");
        var run = await _site.StartAsync("{hosts: web-1, become: root, steps: [{command: systemctl start queue, rollback: auto}]}");
        await _site.ApproveAsync(run, "completed");
        await _site.RunOnWebAsync("systemctl start consumer");

        var undo = await _site.UndoAsync(run);
        await _site.WaitForAsync(undo, "completed");

        (await _site.RunCliAsync("run", "logs", $"{undo}", "--step", "1")).ShouldMention("Warning: queue.service ... need it");
        (await _site.RunOnWebAsync("systemctl is-active queue consumer")).ShouldBe("active\nactive");
    }

    [Fact]
    public async Task Undo_RestartAfterDrainSteps_WarnsFirstThatItSkipsThem()
    {
        var run = await _site.StartAsync("""
            hosts: web-1
            steps:
              - {name: Look, command: uptime}
              - {name: Leave, command: touch /tmp/left, rollback: {command: rm /tmp/left}}
              - {name: Flag, command: sudo touch /etc/maintenance, rollback: auto}
              - {command: sudo systemctl restart nginx, rollback: auto}
              - {command: sudo rm /etc/maintenance, rollback: auto}
            """);
        await _site.ApproveAsync(run, "completed");

        var printed = await _site.RunCliAsync("run", "undo", $"{run}");

        var undo = run + 1;
        await _site.WaitForAsync(undo, "waiting_for_approval");
        var request = await _site.RunCliAsync("approvals", $"{undo}");
        await _site.ApproveAsync(undo, "completed");
        printed.ShouldStartWith("warning:");
        printed.ShouldNotContain("(Look)");
        foreach (var text in new[] { printed, request })
            text.ReplaceLineEndings(" ").ShouldMention("warning: ... (Leave) ... (Flag) ... drain");
    }

    [Fact]
    public async Task Undo_RollingUpdateByTwoUsers_DrainsEachHostAndRestartsItOnceWithItsOldFile()
    {
        await _site.RunOnWebAsync("echo ready >/etc/app-1; echo ready >/etc/app-2");
        var run = await _site.StartAsync("""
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
        await _site.ApproveAsync(run, "completed");

        var undo = await _site.UndoAsync(run);
        await _site.ApproveAsync(undo, "completed");

        (await _site.Client.WaitForEndAsync(undo)).Where(e => e["payload"]!["change"] is not null).Select(e => e["payload"]!["host"]!.ToString())
            .ShouldBe(["web-1", "app-2", "app-2", "web-1", "web-1", "app-1", "app-1", "web-1"]);
        foreach (var host in (string[])["app-1", "app-2"])
            (await _site.Hosts.RunCommandAsync(host, "sed -n 's/.*starting on port //p' /var/log/web.log")).Output.ShouldBe("443\n9443\n443\n");
    }

    [Fact]
    public async Task WorkerKilledDuringStep_PausesUntilTheOperatorRestoresAnyway()
    {
        var start = await _site.RunOnWebAsync("cat /etc/motd");
        var run = await _site.StartAsync("""
            hosts: [web-1, app-1]
            become: root
            steps: [{command: "echo half >/etc/motd; sleep 600", rollback: auto, rollout: {at_once: 2}}]
            """);
        await _site.WaitForAsync(run, "waiting_for_approval");
        await _site.Client.ApproveStepAsync(run, 1);
        await new Poller(TimeSpan.FromMinutes(2), TimeSpan.FromMilliseconds(100))
            .UntilAsync(async () => await _site.RunOnWebAsync("cat /etc/motd") == "half");

        _site.Installation.WorkerProcesses["local-1"].Kill();
        await _site.Installation.WorkerProcesses["local-1"].WaitForExitAsync().WaitAsync(TimeSpan.FromMinutes(1));
        _site.Installation.StartWorker("local-1", "--policy", "team");
        if ((await _site.WaitForAsync(run, "paused"))["reason"]!.ToString() != "rollback_failed")
            await _site.Client.SendDirectiveAsync(run, "rollback");
        var conflict = (await _site.WaitForAsync(run, "paused"))["directives"]![0]!["conflict_id"]!.ToString();
        (await _site.RunOnWebAsync("cat /etc/motd")).ShouldBe("half");
        await _site.RunCliAsync("run", "rollback", $"{run}", "--restore-anyway", conflict, "--reason", "it has ended");

        (await _site.WaitForAsync(run, "failed"))["reason"]!.ToString().ShouldBe("rolled_back");
        (await _site.RunOnWebAsync("cat /etc/motd")).ShouldBe(start);
    }

    /// <summary>Starts <c>cavra do</c>, and waits until its run asks for approval.</summary>
    private async Task<(string Run, Task<int> Exit)> TypeAsync(TextWriter output, params string[] arguments)
    {
        var ticket = $"TYPED-{Guid.NewGuid():N}";
        var data = _site.Installation.Data.Root;
        var exit = CliApplication.RunAsync(["do", "--ticket", ticket, .. arguments], new CliContext
        {
            Out = output,
            Error = TextWriter.Null,
            In = TextReader.Null,
            GetVariable = name => name == "CAVRA_DATA" ? data : null,
            CurrentDirectory = data,
        });
        JsonNode? request = null;
        await new Poller(TimeSpan.FromMinutes(2), TimeSpan.FromMilliseconds(100)).UntilAsync(async () =>
        {
            var requests = JsonNode.Parse(await _site.RunCliAsync("approvals", "-o", "json"))!["items"]!.AsArray();
            request = requests.FirstOrDefault(item => item!["ticket_id"]!.ToString() == ticket);
            return request is not null || exit.IsCompleted;
        });
        return (request.ShouldNotBeNull()["session_id"]!.ToString(), exit.WaitAsync(TimeSpan.FromMinutes(2)));
    }
}
