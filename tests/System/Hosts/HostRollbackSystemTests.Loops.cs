using System.IO.Compression;
using System.Text.Json.Nodes;

namespace Cavra.Actors.SystemTests.Hosts;

/// <summary>Tests loops whose items run one by one, on real hosts and in the sandbox.</summary>
public sealed partial class HostRollbackSystemTests
{
    [Theory]
    [NightlyData("web-1")]
    [InlineData("signed")]
    public async Task Loop_ThatFailsAtAnItem_SaysSo_AndARetryContinuesThere(string host)
    {
        await Site.RunOnWebAsync("rm -rf /srv/rooms; mkdir -p /srv/rooms/a '/srv/rooms/b c' /srv/rooms/d; cd /srv/rooms; echo 1 >a/id; echo 2 >'b c/id'");
        var run = await Site.StartAsync($$$"""
            hosts: {{{host}}}
            steps:
              - {id: rooms, command: [ls, /srv/rooms], outputs: [{name: all, type: list}]}
              - for_each: "{{steps.rooms.all}}"
                become: root
                steps:
                  - {id: read, cwd: "/srv/rooms/{{item}}", command: [cat, id], outputs: [{name: number}]}
                  - {command: "test -d /srv && echo {{item}}={{steps.read.number}} >>/srv/rooms/.ledger", irreversible: true}
            """);
        await Site.WaitForAsync(run, "waiting_for_approval");
        var request = await Site.RunCliAsync("approvals", $"{run}", "--as", "approver");
        request.ShouldContain("echo {{item}}={{steps.read.number}}");
        request.ShouldContain("3 items: a 'b c' d");
        request.ShouldNotContain("cavra_input");

        var paused = await Site.ApproveAsync(run, "paused");

        paused["detail"]!.ToString().ShouldContain($"failed at item 3 of 3 (d) on {host}");
        (await Site.RunCliAsync("run", "show", $"{run}")).ShouldMatch(@"by item\n.*\n1/3 a .*succeeded.*\n.*\n3/3 d .*failed");
        await Site.RunOnWebAsync("echo 3 >/srv/rooms/d/id");
        await Site.RunCliAsync("run", "retry", $"{run}", "--reason", "the room has an ID now");
        await Site.ApproveAsync(run, "completed");
        (await Site.RunOnWebAsync("cat /srv/rooms/.ledger")).ShouldBe("a=1\nb c=2\nd=3");
        (await Site.RunCliAsync("run", "logs", $"{run}")).ShouldContain("item 2 of 3 (b c)");
        var archive = Path.Combine(Site.Hosts["web-1"].Root, $"evidence-{run}.zip");
        await Site.RunCliAsync("evidence", "get", $"{run}", "--file", archive);
        await Site.RunCliAsync("evidence", "verify", archive);
        await using var bundle = await ZipFile.OpenReadAsync(archive);
        using var steps = new StreamReader(await bundle.Entries.Single(entry => entry.Name == "session.json").OpenAsync());
        ListItems(JsonNode.Parse(await steps.ReadToEndAsync())!["steps"]![2]!).ShouldBe(["a succeeded", "b c succeeded", "d succeeded"]);
    }

    [Theory]
    [InlineData("web-1")]
    [NightlyData("signed")]
    public async Task Loop_WithAnAutomaticRollback_RestoresItsItems_AfterAFailureAndOnRequest(string host)
    {
        const string List = "cd /srv/sites; grep -r . . | sort";
        await Site.RunOnWebAsync("rm -rf /srv/sites; mkdir -p /srv/sites/a /srv/sites/b /srv/sites/c; cd /srv/sites; echo a-old >a/conf; echo b-old >b/conf");
        var before = await Site.RunOnWebAsync(List);
        var runbook = $$$"""
            hosts: {{{host}}}
            become: root
            steps: [{for_each: [a, b, c], cwd: "/srv/sites/{{item}}", command: [sed, -i, s/old/new/, conf], rollback: auto}]
            """;

        var failed = await Site.ApproveAsync(await Site.StartAsync(runbook), "failed");

        ListItems(failed["steps"]![0]!).ShouldBe(["a rolled_back", "b rolled_back", "c failed"]);
        (await Site.RunOnWebAsync(List)).ShouldBe(before);
        await Site.RunOnWebAsync("echo c-old >/srv/sites/c/conf");
        before = await Site.RunOnWebAsync(List);
        var run = await Site.StartAsync(runbook);
        await Site.ApproveAsync(run, "completed");
        (await Site.RunOnWebAsync(List)).ShouldBe(before.Replace("old", "new", StringComparison.Ordinal));
        await Site.ApproveAsync(await Site.UndoAsync(run), "completed");
        (await Site.RunOnWebAsync(List)).ShouldBe(before);
    }

    [Fact]
    public async Task Loop_ThatPassesValuesBetweenTheSandboxAndHosts_UsesEachHostsDirectory()
    {
        await Site.Hosts.RunCommandAsync("job-1", "rm -rf ~/build; mkdir -p ~/build/one");
        await Site.Hosts.RunCommandAsync("job-2", "rm -rf ~/build; mkdir -p ~/build/two");
        var run = await Site.StartAsync("""
            steps:
              - {id: last, hosts: [job-1, job-2], command: "ls -d ~/build/*", outputs: [{name: directory}]}
              - for_each: [/a/x, /b/y]
                steps:
                  - {id: short, command: [basename, "{{item}}"], outputs: [{name: name}]}
                  - {hosts: [job-1, job-2], cwd: "{{steps.last.directory}}", command: [touch, "{{steps.short.name}}"], irreversible: true}
            """);

        await Site.ApproveAsync(run, "completed");

        (await Site.Hosts.RunCommandAsync("job-1", "ls ~/build/one")).Output.ShouldBe("x\ny\n");
        (await Site.Hosts.RunCommandAsync("job-2", "ls ~/build/two")).Output.ShouldBe("x\ny\n");
    }

    private static IEnumerable<string> ListItems(JsonNode step) => step["items"]!.AsArray().Select(item => $"{item!["item"]} {item["state"]}");
}
