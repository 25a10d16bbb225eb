using System.Text.Json.Nodes;

namespace Cavra.Actors.SystemTests.Hosts;

/// <summary>Tests the lockout guard of queues, undos, home directories and socket-activated SSH.</summary>
public sealed partial class HostRollbackSystemTests
{
    private const string AllowOnlyRobin = "sudo sed -i '/^AllowUsers/s/deploy/robin/' /etc/ssh/sshd_config";
    private const string AllowDeploy = "echo AllowUsers deploy | sudo tee -a /etc/ssh/sshd_config";
    private const string ChangePort = "sudo sed -i s/2222/2200/ /etc/ssh/sshd_config";
    private const string ReloadSsh = "sudo systemctl reload ssh";

    public static TheoryData<string> HomeLockouts => NightlyRun.IsActive
        ? ["chmod 777 /home/deploy", "chmod -R o+w ~", "sudo chown 4711 /home/deploy", "sudo chown -R 4711 /home/deploy", "sudo chmod 700 /home"]
        : ["chmod -R o+w ~"];

    public static TheoryData<string> SocketActivations => NightlyRun.IsActive
        ? ["sudo systemctl restart ssh", "true", "sudo systemctl daemon-reload && sudo systemctl restart ssh.socket"]
        : ["sudo systemctl restart ssh"];

    [Fact]
    public async Task Guard_Queue_IsKeptOrRevertedWhole()
    {
        var start = await _gate.PrepareAsync(_site);

        var bad = await ChangeAsync("gate", [AllowOnlyRobin, "echo >>/home/deploy/.ssh/authorized_keys", ReloadSsh], state: "failed");
        await ShouldBeRevertedAsync(bad, start);
        var good = await ChangeAsync("gate", [AllowOnlyRobin, AllowDeploy, ReloadSsh]);

        (await _gate.LogInAsync("grep -c ^AllowUsers /etc/ssh/sshd_config")).ShouldBe("2");
        await _site.ApproveAsync(await _site.UndoAsync(good), "completed");
        (await _gate.ReadStateAsync()).ShouldBe(start);
    }

    [Fact]
    public async Task Guard_QueueFailsAfterAnIrreversibleChange_StillRevertsTheUnit()
    {
        var start = await _gate.PrepareAsync(_site);

        await ChangeAsync("gate", [AllowOnlyRobin, "truncate -s 0 /tmp/lasting", "test -e /run/missing", AllowDeploy], state: "failed");

        (await _gate.LogInAsync(), await _gate.ReadStateAsync()).ShouldBe(("root", start));
    }

    [Fact]
    public async Task Guard_UndoLocksOut_IsTakenBackAndCanBeRepeated()
    {
        const string Keys = "/home/deploy/.ssh/authorized_keys";
        var start = await _gate.PrepareAsync(_site);
        var run = await ChangeAsync("gate", [$"cp {Keys} {Keys}2"]);
        await _gate.RunAsync($"mv {Keys} {Keys}.old");
        var before = await _gate.ReadStateAsync();

        var undo = await _site.UndoAsync(run);
        await _site.ApproveAsync(undo, "paused");

        await _site.RunCliAsync("run", "cancel", $"{undo}", "--reason", "it was taken back");
        await ShouldBeRevertedAsync(undo, before);
        await _gate.RunAsync($"mv {Keys}.old {Keys}");
        await _site.ApproveAsync(await _site.UndoAsync(run), "completed");
        (await _gate.ReadStateAsync()).ShouldBe(start);
    }

    [Theory]
    [MemberData(nameof(HomeLockouts))]
    public async Task Guard_PermissionsOfTheHome_AreReverted(string command)
    {
        var start = await _gate.PrepareAsync(_site);

        await ShouldBeRevertedAsync(await ChangeAsync("gate", [command], state: "failed"), start);
    }

    [Fact]
    public async Task Guard_HomeOnAHostWithoutSystemd_ChangesAndUndoesUnguarded()
    {
        var home = Path.Combine(_site.Hosts["job-1"].Root, "home/deploy");
        var mode = File.GetUnixFileMode(home);

        var run = await ChangeAsync("job-1", ["chmod +t /home/deploy"]);

        File.GetUnixFileMode(home).ShouldBe(mode | UnixFileMode.StickyBit);
        await _site.ApproveAsync(await _site.UndoAsync(run), "completed");
        File.GetUnixFileMode(home).ShouldBe(mode);
    }

    [Theory]
    [MemberData(nameof(SocketActivations))]
    public async Task Guard_PortOfSocketActivatedSsh_IsTestedAndReverted(string activation)
    {
        var start = await _gate.PrepareAsync(_site, usesSocket: true);

        await ShouldBeRevertedAsync(await ChangeAsync("gate", [$"{ChangePort} && {activation}"], state: "failed"), start);
    }

    [Fact]
    public async Task Guard_PowerFailsWithinAUnit_BootRestoresTheFilesAndTheSocket()
    {
        Assert.SkipUnless(NightlyRun.IsActive, "boots the host again; set CAVRA_NIGHTLY=1");
        var start = await _gate.PrepareAsync(_site, usesSocket: true);
        await _gate.RunAsync("mkfifo /run/hold");
        var change = ChangeAsync("gate", [ChangePort, "chmod 777 /home/deploy", "cat /run/hold", ReloadSsh], state: "failed");
        await GuardPoller.UntilAsync(async () => await _gate.RunAsync("pgrep -cxf 'cat /run/hold' || true") == "1");

        await _gate.CutPowerAsync();

        await GuardPoller.UntilAsync(() => !File.Exists(_gate.BootUnitPath));
        (await _gate.LogInAsync()).ShouldBe("root");
        await change;
        (await _gate.ReadStateAsync()).ShouldBe(start);
    }

    private async Task ShouldBeRevertedAsync(long run, string state)
    {
        var steps = (await _site.Client.GetSessionAsync(run))["steps"]!.AsArray();
        (await _gate.LogInAsync(), await _gate.ReadStateAsync()).ShouldBe(("root", state));
        steps[^1]!["hosts"]!.AsArray().OfType<JsonNode>().Select(host => $"{host["reason"]}").ShouldBe(["guard_reverted"]);
    }
}
