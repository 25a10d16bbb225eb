namespace Cavra.Actors.SystemTests.Hosts;

/// <summary>Tests cleanups, conditions and loops on real hosts.</summary>
public sealed partial class HostRollbackSystemTests
{
    [Fact]
    public async Task Cleanup_AfterAFailedBackup_StartsTheService_AndARetryStopsItAgain()
    {
        await Site.RunOnWebAsync("rm -rf /srv/backup; systemctl reset-failed consumer; systemctl start consumer");
        var run = await Site.StartAsync("""
            hosts: web-1
            become: root
            steps:
              - {command: systemctl stop consumer, irreversible: true}
              - {command: "systemctl is-active consumer >/srv/backup/state || test -s /srv/backup/state", irreversible: true}
              - {command: systemctl start consumer, always: true, irreversible: true}
            """);

        await Site.ApproveAsync(run, "paused");
        (await ReadConsumerStateAsync()).ShouldBe("active");

        await Site.RunOnWebAsync("mkdir -p /srv/backup");
        await Site.RunCliAsync("run", "retry", $"{run}", "--reason", "the directory exists now");
        await Site.ApproveAsync(run, "completed");
        (await Site.RunOnWebAsync("cat /srv/backup/state; systemctl is-active consumer")).ShouldBe("inactive\nactive");
    }

    [Fact]
    public async Task Loop_OverEachHostsList_TreatsItemsAsData_AndSkipsAHostWithoutAny()
    {
        const string Prepare = "rm -rf ~/old; mkdir ~/old; cd ~/old; touch keep";
        await Site.Hosts.RunCommandAsync("job-1", Prepare + "; touch 'a b.log' '$(rm keep).log' '*.log'");
        await Site.Hosts.RunCommandAsync("job-2", Prepare);
        var run = await Site.StartAsync("""
            hosts: [job-1, job-2]
            steps:
              - {id: find, command: [find, old, -name, "*.log"], outputs: [{name: files, type: list}]}
              - {command: [rm, --, "{{item}}"], for_each: "{{steps.find.files}}", irreversible: true}
            """);
        await Site.WaitForAsync(run, "waiting_for_approval");

        (await Site.RunCliAsync("approvals", $"{run}", "--as", "approver")).ShouldContain("a b.log");
        var session = await Site.ApproveAsync(run, "completed");

        (await Site.Hosts.RunCommandAsync("job-1", "ls ~/old")).Output.ShouldBe("keep\n");
        session["steps"]![1]!["hosts"]!.AsArray().Select(host => $"{host!["state"]}").ShouldBe(["succeeded", "skipped"]);
    }
}
