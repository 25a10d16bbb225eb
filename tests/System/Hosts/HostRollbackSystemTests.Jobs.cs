using System.Text.Json.Nodes;

namespace Cavra.Actors.SystemTests.Hosts;

public sealed partial class HostRollbackSystemTests
{
    [Fact]
    public async Task UndoAll_QueuesAndWrittenRollback_RestoresFilesAndThenServicesWithOneApproval()
    {
        const string Unit = "/etc/systemd/system/consumer.service";
        const string State = $"{ListState}; cat {Unit}; ls /etc/held; tr '\\0' ' ' </proc/$(systemctl show --value -p MainPID consumer)/cmdline";
        var start = await Site.RunOnWebAsync($"exec 2>&1; {State}");
        var first = await ChangeAsync("signed", ["sudo sed -i s/768/1024/ /etc/nginx/nginx.conf", "sudo nginx -t && sudo systemctl reload nginx"]);
        await ChangeAsync("signed", ["sudo touch /etc/held"], rollback: "sudo rm /etc/held");
        await ChangeAsync("signed", ["sudo sed -i s/1024/2048/ /etc/nginx/nginx.conf"]);
        await ChangeAsync("signed", ["sudo touch /etc/rolled-back && false"], state: "failed");
        var lasting = await ChangeAsync("signed", ["sudo truncate -s 0 /var/log/lasting"], rollback: "true");
        await ChangeAsync("signed", [$"sudo sed -i s/infinity/9999/ {Unit}", "sudo systemctl daemon-reload", "sudo systemctl restart consumer"]);

        var printed = await Site.RunCliAsync("run", "undo", "--all", Ticket);

        var undo = JsonNode.Parse(await Site.RunCliAsync("run", "list", "--ticket", Ticket, "-o", "json"))!["items"]![0]!["session_id"]!.GetValue<long>();
        await Site.ApproveAsync(undo, "completed");
        (await Site.RunOnWebAsync($"exec 2>&1; {State}")).ShouldBe(start);
        printed.Split('\n').Single(line => line.StartsWith("not undone", StringComparison.Ordinal)).ShouldMention($"run {lasting} ... truncate");
        var isEstimate = (await Site.RunCliAsync("run", "logs", $"{undo}")).Split('\n')
            .ToLookup(line => line.StartsWith("before ", StringComparison.Ordinal));
        string.Join('\n', isEstimate[false]).ShouldNotContain("Warning");
        string.Join('\n', isEstimate[true]).ShouldContain("delete /etc/held");
        var shown = await Site.RunCliAsync("run", "show", $"{first}");
        shown.ShouldContain($"undone by run {undo}");
        shown.ShouldNotContain("run undo");
        shown.ShouldMatch(@"(?s)approved changes.*\+events \{ worker_connections 1024");
        (await Site.RunCliAsync("run", "hosts", $"{first}")).ShouldContain(" 2 of 2");
        (await Site.RunCliAsync("host", "show", "signed")).ShouldNotMatch($" {undo} +{Ticket} +What would change");
        foreach (var path in new[] { $"{first}/undo", "undo" })
        {
            using var again = await Site.Client.SendWithoutRetryAsync(HttpMethod.Post, $"/api/v1/executions/{path}", new() { ["ticket_id"] = Ticket });
            (await again.Content.ReadAsStringAsync()).ShouldContain("nothing_to_undo");
        }
    }

    [Fact]
    [CoveredBy(
        "HostRollbackSystemTests.Undo_RollingUpdateByTwoUsers_DrainsEachHostAndRestartsItOnceWithItsOldFile",
        "HostRollbackSystemTests.UndoAll_CopyBeforeAnIrreversibleChange_KeepsItUnlessItIsSelected",
        "HostRollbackSystemTests.UndoChoice_ChangeIsLeftOut_StaysAndProtectsWhatCameBeforeIt")]
    public async Task UndoAll_SelectedRunsOnSeveralHosts_RestartsEachOnceAndLeavesOtherWork()
    {
        const string Hosts = "job-1 job-2";
        await ChangeAsync("job-1", ["sed -i s/443/1443/ /etc/web/web.conf"]);
        long[] runs =
        [
            await ChangeAsync(Hosts, ["sed -i s/443/444/ /etc/web/web.conf"]),
            await ChangeAsync("job-2", ["sed -i s/444/445/ /etc/web/web.conf"]),
            await ChangeAsync(Hosts, ["sudo service web restart"], rollback: "sudo service web restart"),
        ];

        var undo = await Site.RunCliAsync(["run", "undo", "--all", Ticket, "-o", "json", .. runs.Select(run => $"--only={run}")]);

        await Site.ApproveAsync(JsonNode.Parse(undo)!["session_id"]!.GetValue<long>(), "completed");
        const string ListPorts = "sed -n 's/.*starting on port //p' /var/log/web.log";
        (await Site.Hosts.RunCommandAsync("job-1", ListPorts)).Output.ShouldBe("443\n1444\n1443\n");
        (await Site.Hosts.RunCommandAsync("job-2", ListPorts)).Output.ShouldBe("443\n445\n443\n");
    }

    [Theory]
    [InlineData("root", "sudo ")]
    [NightlyData("deploy", "")]
    public async Task Undo_LinkThatALaterRestartMadeLive_RepeatsTheRestart(string owner, string sudo)
    {
        var service = $"release-{owner}";
        await Site.RunOnWebAsync($"""
            mkdir -p /srv/{owner}/old /srv/{owner}/new; ln -s old /srv/{owner}/current; chown -hR {owner}: /srv/{owner}
            printf '[Service]\nWorkingDirectory=/srv/{owner}/current\nExecStart=/bin/sleep infinity\n' >/etc/systemd/system/{service}.service
            systemctl daemon-reload; systemctl start {service}
            """);
        var link = await ChangeAsync("signed", [$"{sudo}ln -sfn new /srv/{owner}/current"]);
        await ChangeAsync("signed", [$"sudo systemctl restart {service}"]);

        var undo = await Site.UndoAsync(link);

        await Site.WaitForAsync(undo, "waiting_for_approval");
        (await Site.RunCliAsync("run", "logs", $"{undo}")).ShouldMention($"repeats ... restart of {service}");
        await Site.ApproveAsync(undo, "completed");
        (await Site.RunOnWebAsync($"readlink /proc/$(systemctl show --value -p MainPID {service})/cwd")).ShouldEndWith("/old");
    }
}
