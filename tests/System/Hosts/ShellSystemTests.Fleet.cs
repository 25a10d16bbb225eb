using System.Text.Json.Nodes;

namespace Cavra.Actors.SystemTests.Hosts;

/// <summary>Types queues for three hosts.</summary>
public sealed partial class ShellSystemTests
{
    [Theory]
    [InlineData("", "1 2 1 2 1 2")]
    [InlineData("--line-by-line", "1 1 1 2 2 2")]
    public async Task Fleet_Submit_RunsInTheChosenOrder(string option, string order)
    {
        var folder = "/home/deploy/order" + option;
        await RunOnFleetAsync($"mkdir {folder} && cd {folder} && mkdir 1 2 && {InstallMarker}");
        await using var terminal = await OpenAsync(host: Fleet);

        await new PromptDriver(terminal, _site.Client).PasteAsync($"{folder}/mark do 1", $"{folder}/mark do 2", $":submit {option} a reason");

        string.Join(' ', (await ReadTraceAsync(folder)).Select(entry => entry.Command[^1])).ShouldBe(order);
    }

    [Fact]
    public async Task Fleet_Approval_ShowsTheEffectOnEveryHost_AndTheUndoCoversAll()
    {
        await RunOnFleetAsync("mkdir shown && cd shown && touch old-$(hostname) && echo public-$(hostname) >a && umask 77 && echo own-$(hostname) >b");
        await using var terminal = await OpenAsync(host: Fleet);
        var driver = new PromptDriver(terminal, _site.Client);
        await driver.PasteAsync("find ~/shown -name 'old-*' -delete", "cd shown", "sed -i s/public/new/ a", "sed -i s/own/new/ b");
        var run = ReadRun(await terminal.EnterAsync(":submit", Waiting));

        var request = await _site.RunCliAsync("approvals", $"{run}");

        TestContext.Current.TestOutputHelper!.WriteLine(request);
        foreach (var host in Fleet.Split(','))
            request.ReplaceLineEndings(" ").ShouldMention($"old-{host} ... public-{host} ... own-{host}");
        await _site.ApproveAsync(run, "completed");
        await terminal.WaitForAsync("/shown$");
        await _site.ApproveAsync(ReadRun(await terminal.UndoAsync(Waiting)), "completed");
        (await RunOnFleetAsync("cat shown/*")).ShouldBe(Fleet.Split(',').Select(host => $"public-{host}\nown-{host}"));
    }

    [Fact]
    public async Task Fleet_ContinuedAfterAFailedCd_EndsAsEachHostsBashWould()
    {
        await RunOnFleetAsync("mkdir -p uneven/inner; [ $(hostname) != app-2 ] || rmdir uneven/inner");
        await using var terminal = await OpenAsync(host: Fleet);
        var driver = new PromptDriver(terminal, _site.Client);

        await driver.PasteAsync("cd uneven", "echo 1 >>first", "name=$(hostname)", "cd inner", "echo $name >>second", ":submit");

        (await RunOnFleetAsync("cd uneven; grep -r . | sort | xargs"))
            .ShouldBe(["first:1 inner/second:app-1", "first:1 second:app-2", "first:1 inner/second:job-1"]);
        (await driver.PasteAsync("cat second")).ShouldContain("app-1  app-1\napp-2  app-2\njob-1  job-1");
    }

    [Fact]
    public async Task Fleet_ExitOnOneHost_SkipsOnlyItsLines()
    {
        await using var terminal = await OpenAsync(host: Fleet);

        await new PromptDriver(terminal, _site.Client).PasteAsync("mkdir exited", "hostname | grep -v app-1 || exit 0", "touch exited/late", ":submit");

        (await RunOnFleetAsync("ls exited")).ShouldBe(["", "late", "late"]);
    }

    [Fact]
    public async Task Fleet_FollowedLog_ShowsAllHostsWithoutALock_UntilCtrlC()
    {
        await RunOnFleetAsync("echo first >followed.log");
        await using var terminal = await OpenAsync(host: Fleet);
        await new PromptDriver(terminal, _site.Client).PasteAsync("touch fixed", "mkdir fixed.d", "sudo tail -f followed.log");
        (await terminal.EnterAsync("touch never", "[3 queued]")).ShouldContain("follows_log");
        var run = ReadRun(await terminal.EnterAsync(":submit", Waiting));
        await _site.ApproveWithoutWaitingAsync(run);
        await terminal.WaitForAsync("  first");

        // If other tests have left tickets open, a notice precedes the JSON.
        var printed = await _site.RunCliAsync("do", "--hosts", "job-1", "--detach", "-o", "json", "--", "echo seen >>followed.log");
        var other = JsonNode.Parse(printed[printed.IndexOf('{', StringComparison.Ordinal)..])!;
        await _site.ApproveAsync((long)other["session_id"]!, "completed");
        await terminal.WaitForAsync("job-1  seen");
        (await terminal.PressAsync(":~$", "C-c")).ShouldMention("completed");

        await _site.WaitForAsync(run, "completed");
        await RunOnFleetAsync("test -e fixed");
        await _site.ApproveAsync(await _site.UndoAsync(run), "completed");
        await RunOnFleetAsync("test ! -e fixed");
    }

    [Fact]
    [CoveredBy(
        "ShellSystemTests.Fleet_FollowedLog_ShowsAllHostsWithoutALock_UntilCtrlC",
        "HostRollbackSystemTests.FinalRead_ReachesTheTimeLimit_ChangeStays")]
    public async Task Fleet_FollowOnTheLineOfItsChange_EndsWithCtrlC()
    {
        await using var terminal = await OpenAsync(host: Fleet);
        await new PromptDriver(terminal, _site.Client).PasteAsync("cd /tmp && echo arrived >joined && tail -f joined");
        var run = ReadRun(await terminal.EnterAsync(":submit", Waiting));
        await _site.ApproveWithoutWaitingAsync(run);
        await terminal.WaitForAsync("  arrived");

        (await terminal.PressAsync(":/tmp$", "C-c")).ShouldMention("completed");

        await RunOnFleetAsync("test -e /tmp/joined");
    }

    [Fact]
    [CoveredBy("HostRollbackSystemTests.FinalRead_ReachesTheTimeLimit_ChangeStays")]
    public async Task Fleet_FollowedLogAtItsTimeLimit_CompletesTheRun()
    {
        var follow = new JsonObject { ["command"] = "tail -f limited", ["hosts"] = new JsonArray(Fleet), ["timeout"] = "2s" };
        var request = new JsonObject { ["command"] = "touch limited", ["hosts"] = new JsonArray(Fleet), ["then"] = new JsonArray(follow) };
        using var response = await _site.Client.SendWithoutRetryAsync(HttpMethod.Post, "/api/v1/commands", request);
        var run = JsonNode.Parse(await response.Content.ReadAsStringAsync(TestContext.Current.CancellationToken))!["session_id"]!;

        await _site.ApproveAsync((long)run, "completed");

        await RunOnFleetAsync("test -e limited");
    }

    [Fact]
    public async Task Fleet_Draft_HasEachTypedLineOnceInOrder()
    {
        await using var terminal = new TmuxTerminal();
        await terminal.StartAsync(_site.Installation, "false", "shell", Fleet, "--ticket", "INC-drafted");
        var driver = new PromptDriver(terminal, _site.Client);
        await driver.PasteAsync("cd /tmp; ls missing");
        await driver.PasteAsync("touch drafted", "rm drafted", "touch drafted", ":submit");

        var draft = await _site.RunCliAsync("runbook", "draft", "INC-drafted");
        await _site.RunCliAsync("investigate", "INC-drafted", "--close", "drafted");

        draft.Split('\n').Where(line => line.Split(' ')[0] is "cd" or "touch" or "rm")
            .ShouldBe(["cd /tmp; ls missing", "touch drafted", "rm drafted", "touch drafted"], draft);
    }
}
