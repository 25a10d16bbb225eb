using System.Net.Http.Json;
using System.Text.Json.Nodes;
using Cavra.Actors.Testing;

namespace Cavra.Actors.SystemTests.Hosts;

/// <summary>Tests ad hoc commands on sick and hardened hosts. <c>host-condition.sh</c> defines the conditions.</summary>
public sealed partial class HostAccessSystemTests
{
    private static readonly (string Command, string Check)[] RepairJob =
    [
        ("sudo tail -n 1 /srv/job/private", "true"),
        ("echo workers=2 | sudo tee /srv/job/WHO.conf", "grep -qx workers=2 /srv/job/WHO.conf"),
        ("sudo sed -i s/workers/threads/ /srv/job/WHO.conf && sudo systemctl restart job", "grep -q threads /srv/job/WHO.conf"),
        ("echo new | sudo tee /srv/job/WHO.txt", "grep -qx new /srv/job/WHO.txt"),
        ("sudo systemctl restart job", "systemctl is-active -q job"),
        ("sudo rm /srv/job/logs/WHO.*.gz", "! ls /srv/job/logs/WHO.*.gz"),
        ("sudo rm /srv/job/logs/WHO.log", "! ls /srv/job/logs/WHO.log && ! find /var/lib -size 2M | grep ."),
    ];

    [Theory]
    [NightlyData("password", "gate-signed")]
    [InlineData("restricted", "gate")]
    [NightlyData("password full", "gate")]
    [NightlyData("full", "gate-signed")]
    [NightlyData("inodes", "gate")]
    [NightlyData("read_only", "gate")]
    [NightlyData("password noexec", "gate")]
    [NightlyData("password restricted", "gate")]
    [NightlyData("requiretty", "gate")]
    [NightlyData("iolog sudo_umask shared_logs one_session", "gate")]
    [NightlyData("password fish_shell", "gate")]
    [NightlyData("password tcsh_shell", "gate")]
    public Task Condition_WhatSshPerforms_RunsAfterOneApproval(string conditions, string host) => WithConditionsAsync(conditions, async () =>
    {
        var performed = 0;
        // Creating a file differs from overwriting one mainly on a full disk, which is a nightly condition.
        var job = RepairJob.Where(line => NightlyRun.IsActive || !line.Command.EndsWith("WHO.txt", StringComparison.Ordinal));
        foreach (var (command, check) in job)
        {
            await ApplyConditionAsync("refill");
            await gate.LogInAsync(ToPlainSsh(command.Replace("WHO", "ssh", StringComparison.Ordinal), conditions));
            if (!await HoldsAsync(check.Replace("WHO", "ssh", StringComparison.Ordinal)))
                continue;
            await ApplyConditionAsync("refill");

            await Site.ApproveAsync(await SubmitCommandAsync(command.Replace("WHO", "cavra", StringComparison.Ordinal), host), "completed");

            (await HoldsAsync(check.Replace("WHO", "cavra", StringComparison.Ordinal))).ShouldBeTrue(command);
            performed++;
        }

        performed.ShouldBeGreaterThanOrEqualTo(5);
    });

    [Fact]
    public Task Condition_SudoPassword_ReachesOnlySudo() => WithConditionsAsync("password", async () =>
    {
        const string Search = """{ echo 1 | xargs sudo echo root; sudo -E env; set; cat; "$(dirname "$(command -v sudo)")/.askpass"; } >/tmp/seen""";

        await Site.ApproveAsync(await SubmitCommandAsync(Search, "gate"), "completed");

        var seen = await gate.RunAsync("cat /tmp/seen; rm /tmp/seen");
        seen.ShouldStartWith("root 1");
        seen.ShouldNotContain(LockoutHost.Password);
        (await Site.RunCliAsync("host", "test", "gate")).ShouldMention("sudo: yes ... password");
    });

    [Theory]
    [NightlyData("gate")]
    public Task Condition_SudoListsRulesOnlyWithAPassword_RunsTheChange(string host) => WithConditionsAsync("listpw", async () =>
    {
        await Site.ApproveAsync(await SubmitCommandAsync("sudo touch /srv/job/listed", host), "completed");

        (await HoldsAsync("test -e /srv/job/listed")).ShouldBeTrue();
    });

    [Fact]
    public Task Condition_RestrictedSudo_RefusesBeforeApproval() => WithConditionsAsync("restricted", async () =>
    {
        (string Command, JsonObject Fields, string Reason)[] refused =
        [
            ("sudo touch /srv/job/flag", [], "may not run ... touch"),
            ("sudo sed -i s/1/2/ /srv/job/cavra.conf", new() { ["rollback"] = "auto" }, "no automatic undo ... no shell"),
            ("sudo sed -i '1i# note' /etc/ssh/sshd_config", [], "cannot be guarded ... --no-rollback"),
        ];
        foreach (var (command, fields, reason) in refused)
        {
            var session = await Site.WaitForAsync(await SubmitCommandAsync(command, "gate", fields), "failed");

            session["approvals"]!.AsArray().ShouldBeEmpty();
            session["steps"]![0]!["detail"]!.ToString().ShouldMention(reason);
        }

        (await Site.RunCliAsync("host", "test", "gate")).ShouldMention("lockout guard: no ... no shell");
    });

    [Fact]
    public Task Condition_DiskFillsDuringApproval_AsksAgainAndStillUndoesServices() => WithConditionsAsync("plain", async () =>
    {
        var run = await SubmitCommandAsync("echo workers=2 | sudo tee /srv/job/cavra.conf", "gate");
        await Site.WaitForAsync(run, "waiting_for_approval");
        await ApplyConditionAsync("full");

        await Site.ApproveAsync(run, "waiting_for_approval");

        (await Site.RunCliAsync("approvals", $"{run}")).ShouldMention("no automatic undo");
        (await gate.RunAsync("cat /srv/job/cavra.conf")).ShouldBe("workers=1");
        await Site.ApproveAsync(run, "completed");
        var stop = await SubmitCommandAsync("sudo systemctl stop job", "gate");
        await Site.ApproveAsync(stop, "completed");
        await Site.ApproveAsync(await Site.UndoAsync(stop), "completed");
        (await gate.RunAsync("cat /srv/job/cavra.conf; systemctl is-active job")).ShouldBe("workers=2\nactive");
    });

    [Theory]
    [InlineData("[touch, /srv/job/ran]")]
    [NightlyData("\"cd /srv/job && touch ran\"")]
    public Task Condition_SudoLogsInput_CredentialsAreNotSent(string command) => WithConditionsAsync("iolog", async () =>
    {
        await StoreGatePasswordAsync();
        var run = await Site.StartAsync($$"""
            steps: [{hosts: gate, become: root, command: {{command}}, irreversible: true, on_failure: fail, credentials: [{id: gate-sudo, env: KEY}]}]
            """);

        await Site.ApproveWithoutWaitingAsync(run);

        var events = await Site.Client.WaitForEventAsync(run, "execution.step.failed");
        events[^1]["payload"]!["detail"]!.ToString().ShouldMention("credentials ... I/O log");
        (await HoldsAsync("test ! -e /srv/job/ran -a ! -e /var/log/sudo-io/00")).ShouldBeTrue();
        using var http = Site.Installation.CreateClient();
        (await http.PostAsJsonAsync($"/api/v1/executions/{run}/cancel", new { reason = "checked" })).Dispose();
    });

    [Theory]
    [NightlyData("gate")]
    public Task Condition_SlowLogin_ReadSucceeds(string host) => WithConditionsAsync("slow_login", async () =>
        (await Site.RunCliAsync("do", "--ticket", "SLOW-1", "--hosts", host, "id -un")).ShouldContain("deploy"));

    private static string ToPlainSsh(string command, string conditions)
    {
        if (conditions.Contains("password", StringComparison.Ordinal))
            command = $"echo {LockoutHost.Password} | sudo -S -v; {command}; true";
        return conditions.Contains("requiretty", StringComparison.Ordinal) ? $"script -qc '{command}' /dev/null" : $"sh -c '{command}'";
    }

    private async Task WithConditionsAsync(string conditions, Func<Task> test)
    {
        await gate.PrepareAsync(Site);
        if (conditions.Contains("password", StringComparison.Ordinal))
            await StoreGatePasswordAsync();
        try
        {
            await ApplyConditionAsync("prepare\n" + string.Join('\n', Enumerable.Reverse(conditions.Split(' '))));
            await test();
            await JobPoller.UntilAsync(async () => await gate.RunAsync("find /dev/shm /run /tmp /home -name 'cavra-sudo.*'") == "");
        }
        finally
        {
            await ApplyConditionAsync("reset");
        }
    }

    private async Task StoreGatePasswordAsync()
    {
        using var admin = Site.Installation.CreateClient("admin");
        using var secret = new StringContent(LockoutHost.Password) { Headers = { ContentType = new("application/octet-stream") } };
        (await admin.PutAsync(new Uri("/api/v1/credentials/gate-sudo?scope=prod", UriKind.Relative), secret)).EnsureSuccessStatusCode().Dispose();
        await Site.RunCliAsync("host", "edit", "gate", "--become-credential", "gate-sudo");
        await Site.RunCliAsync("host", "edit", "gate-signed", "--become-credential", "gate-sudo");
    }

    private async Task ApplyConditionAsync(string functions) =>
        await gate.RunAsync(await File.ReadAllTextAsync(Path.Combine(WorkingCopy.Root, "tests/System/Hosts/host-condition.sh")) + functions);

    private async Task<bool> HoldsAsync(string check) => await gate.RunAsync($"({check}) >/dev/null 2>&1; echo $?") == "0";
}
