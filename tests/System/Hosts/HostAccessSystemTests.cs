using System.Text.Json.Nodes;
using Cavra.Actors.Cli;
using Cavra.Actors.Testing;

namespace Cavra.Actors.SystemTests.Hosts;

/// <summary>Tests the lockout guard and sudo. With <c>CAVRA_NIGHTLY=1</c>, it tries every lockout, with and without killing the worker.</summary>
public sealed partial class HostAccessSystemTests(NginxHostFixture site, LockoutHost gate) : HostSystemTestBase(site), IClassFixture<LockoutHost>
{
    private const string KeepEstablished = "INPUT -m conntrack --ctstate ESTABLISHED -j ACCEPT";
    private static readonly Poller GuardPoller = new(TimeSpan.FromMinutes(2), TimeSpan.FromMilliseconds(500));

    private static readonly Dictionary<string, (string Command, string? Rollback)> Lockouts = new()
    {
        ["configuration"] = ("echo Nonsense yes >>/etc/ssh/sshd_config; systemctl restart ssh", null),
        ["port"] = ("sed -i s/2222/2200/ /etc/ssh/sshd_config; systemctl restart ssh", null),
        ["users"] = ("sed -i s/deploy/robin/ /etc/ssh/sshd_config; systemctl reload ssh", null),
        ["sudoers"] = ("sed -i /^deploy/d /etc/sudoers", null),
        ["keys"] = ("sed -i d /home/deploy/.ssh/authorized_keys", null),
        ["pam"] = ("echo account required pam_deny.so >>/etc/pam.d/sshd", null),
        ["drop"] = ("iptables -I INPUT -p tcp --dport 2222 -j DROP", "iptables -D INPUT -p tcp --dport 2222 -j DROP"),
        ["stateful"] = ($"iptables -I {KeepEstablished}; iptables -P INPUT DROP", $"iptables -P INPUT ACCEPT; iptables -D {KeepEstablished}"),
        ["nft"] = ("nft 'add table inet shut; add chain inet shut in { type filter hook input priority 0; policy drop; }'", "nft delete table inet shut"),
        ["ufw"] = ("ufw deny 2222/tcp", "ufw delete deny 2222/tcp"),
        ["route"] = ("ip rule add blackhole priority 9", "ip rule del priority 9"),
        ["other sudoers"] = ("echo 'robin ALL=(' >/etc/sudoers.d/robin", null),
    };

    public static TheoryData<string> LockoutNames => NightlyRun.IsActive ? [.. Lockouts.Keys] : ["nft", "sudoers", "other sudoers"];

    public static TheoryData<string, bool> Interruptions => NightlyRun.IsActive
        ? [.. Lockouts.Keys.Take(10).Select(name => (name, false)), ("users", true), ("keys", true), ("route", true)]
        : [("users", false)];

    [Theory]
    [MemberData(nameof(LockoutNames))]
    public async Task Guard_Lockout_IsRevertedAndStopsTheRollout(string name)
    {
        var start = await gate.PrepareAsync(Site);
        var run = await StartLockoutAsync(name, "hosts: [gate, gate-signed], rollout: {stop_after: 2}");

        var session = await Site.ApproveAsync(run, "failed");

        (await gate.LogInAsync(), await gate.ReadStateAsync()).ShouldBe(("root", start));
        var hosts = session["steps"]![0]!["hosts"]!;
        (hosts[0]!["reason"]!.ToString(), hosts[1]!["state"]!.ToString()).ShouldBe(("guard_reverted", "pending"));
        await ShouldWarnAboutAccessAsync(run);
    }

    [Theory]
    [MemberData(nameof(Interruptions))]
    public async Task Guard_WorkerKilled_HostRevertsByItself(string name, bool cutsPower)
    {
        var start = await gate.PrepareAsync(Site);
        await gate.RunAsync("mkfifo /run/hold");
        var run = await StartLockoutAsync(name, "hosts: gate", suffix: "; cat /run/hold");
        await Site.ApproveWithoutWaitingAsync(run);
        await GuardPoller.UntilAsync(async () => await gate.RunAsync("pgrep -cxf 'cat /run/hold' || true") == "1");
        if (NightlyRun.IsActive)
            (await gate.LogInAsync()).ShouldBeEmpty();

        var worker = Site.Installation.WorkerProcesses["local-1"];
        worker.Kill();
        await worker.WaitForExitAsync().WaitAsync(TimeSpan.FromMinutes(1));
        try
        {
            await (cutsPower ? gate.CutPowerAsync() : gate.RunAsync(": <>/run/hold; rm /run/hold"));
            await GuardPoller.UntilAsync(() => !File.Exists(gate.BootUnitPath));
            (await gate.LogInAsync()).ShouldBe("root");
        }
        finally
        {
            Site.Installation.StartWorker("local-1", "--policy", "team");
        }

        var session = await Site.WaitForAsync(run, "paused");
        await Site.RunCliAsync("run", "cancel", $"{run}", "--reason", "it was reverted");
        session["steps"]![0]!["state"]!.ToString().ShouldBe("rolled_back");
        (await gate.ReadStateAsync()).ShouldBe(start);
        await ShouldWarnAboutAccessAsync(run);
    }

    [Fact]
    public async Task Guard_RollbackDoesNotEndTheLockout_OutcomeIsUnknown()
    {
        var start = await gate.PrepareAsync(Site);
        var run = await Site.StartAsync("""
            hosts: gate-signed
            become: root
            steps: [{command: "ip rule add blackhole priority 9", rollback: {command: "ip rule del priority 8"}, timeout: 10s, guard: {timeout: 10s}}]
            """);

        var session = await Site.ApproveAsync(run, "paused");
        await gate.RunAsync("ip rule add priority 8 lookup main; ip rule del priority 9");
        await Site.Client.SendDirectiveAsync(run, "rollback");

        session["steps"]![0]!["outcome"]!.ToString().ShouldBe("unknown");
        await Site.WaitForAsync(run, "failed");
        (await gate.ReadStateAsync()).ShouldBe(start);
    }

    [Fact]
    public async Task Guard_EditWithQueuedReload_StaysOnlyIfALoginWorks()
    {
        var start = await gate.PrepareAsync(Site);

        await EditAndReloadAsync("gate", "sed -i s/deploy/robin/", "failed", ExitCodes.Failed);
        (await gate.LogInAsync(), await gate.ReadStateAsync()).ShouldBe(("root", start));
        var run = await EditAndReloadAsync("gate-signed", "sed -i 's/^SetEnv/& EDITED=yes/'", "completed", ExitCodes.Ok);
        (await gate.LogInAsync("echo $EDITED")).ShouldBe("yes");
        await Site.ApproveAsync(await Site.UndoAsync(run), "completed");

        (await gate.LogInAsync("echo ${EDITED-no}"), await gate.ReadStateAsync()).ShouldBe(("no", start));
    }

    private async Task<long> EditAndReloadAsync(string host, string editor, string state, int exitCode)
    {
        var edit = EditAsync(editor, $"{host}:/etc/ssh/sshd_config", "--then", "sudo systemctl reload ssh");
        var run = await FindWaitingRunAsync(edit, "edit /etc/ssh/sshd_config");
        await Site.ApproveAsync(run, state);
        (await edit).Code.ShouldBe(exitCode);
        return run;
    }

    private Task<long> StartLockoutAsync(string name, string fields, string suffix = "")
    {
        var (command, rollback) = Lockouts[name];
        var step = new JsonObject
        {
            ["command"] = command + suffix,
            ["rollback"] = rollback is null ? "auto" : new JsonObject { ["command"] = rollback },
            ["guard"] = new JsonObject { ["timeout"] = "10s" },
        };
        return Site.StartAsync($"{{{fields}, become: root, steps: [{step.ToJsonString()}]}}");
    }

    private async Task ShouldWarnAboutAccessAsync(long run)
    {
        var notice = await Site.Failures.WaitForRequestAsync(request => request.Json.GetProperty("session_id").GetInt64() == run);
        notice.Json.GetProperty("access_warning").GetString()!.ShouldMention("was rolled back on gate ... revoked");
    }
}
