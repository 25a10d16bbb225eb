using System.Text.Json.Nodes;

namespace Cavra.Actors.SystemTests.Hosts;

/// <summary>Tests edits of a file that its service rewrites as it stops, and that someone else may edit too.</summary>
public sealed partial class HostApprovalSystemTests
{
    private const string StopSaver = "sudo systemctl stop saver";
    private const string EditSaver = "sudo sed -i s/old/new/ /srv/saver/state";
    private const string StartSaver = "sudo systemctl start saver";
    private const string EditByOthers = "echo other >>/srv/saver/state";

    // This read waits until the test writes to the pipe.
    private const string HoldQueue = "cat /srv/saver/pipe";

    [Theory]
    [InlineData("web-1", null, "\n", "644")]
    [NightlyData("signed", true, "\n", "600")]
    [NightlyData("web-1", null, " && ", "644")]
    public async Task Drift_ServiceWritesTheFileAsItStops_NeedsOneApproval(string host, bool? diff, string separator, string mode)
    {
        await StartSaverAsync($"chmod {mode} state");
        var run = await SubmitLinesAsync(string.Join(separator, StopSaver, EditSaver, StartSaver).Split('\n'), host, diff);
        (await Site.RunCliAsync("approvals", $"{run}")).ShouldContain("not known yet");

        await Site.ApproveAsync(run, "completed");

        (await ReadSaverAsync()).ShouldBe("active new saved");
    }

    [Fact]
    [CoveredBy("HostApprovalSystemTests.Drift_ServiceWritesTheFileAsItStops_NeedsOneApproval")]
    public async Task Drift_ServiceWritesTheSourceOfACopy_NeedsOneApproval()
    {
        await StartSaverAsync();

        await Site.ApproveAsync(await SubmitLinesAsync([StopSaver, "sudo cp /srv/saver/state /srv/saver/next", StartSaver], "signed"), "completed");

        (await Site.RunOnWebAsync("cat /srv/saver/next")).ShouldBe("old\nsaved");
    }

    [Fact]
    [CoveredBy("HostApprovalSystemTests.Drift_ServiceWritesTheFileAsItStops_NeedsOneApproval")]
    public async Task Drift_ServiceWritesTheFileOfARunbook_NeedsOneApproval()
    {
        await StartSaverAsync();
        var run = await Site.StartAsync($$"""
            hosts: signed
            steps:
              - {command: {{StopSaver}}, rollback: auto}
              - {command: {{EditSaver}}, rollback: auto, preview: auto}
              - {command: {{StartSaver}}, rollback: auto}
            """);

        await Site.ApproveAsync(run, "completed");

        (await ReadSaverAsync()).ShouldBe("active new saved");
    }

    [Theory]
    [InlineData(null)]
    [NightlyData(true)]
    public async Task Drift_DuringTheApproval_NothingIsStopped(bool? diff)
    {
        await StartSaverAsync();
        var run = await SubmitLinesAsync([StopSaver, EditSaver, StartSaver], diff: diff);
        await Site.RunOnWebAsync(EditByOthers);

        await Site.ApproveAsync(run, "failed");

        (await ReadSaverAsync()).ShouldBe("active old other");
    }

    [Theory]
    [CoveredBy(
        "HostApprovalSystemTests.Packages_RepositoryChangesDuringTheApproval_AsksAgainAndInstallsTheNewPlan",
        "HostApprovalSystemTests.Drift_DuringTheApproval_NothingIsStopped",
        "ComposeApprovalSystemTests.SomeoneEditsTheProjectDuringTheApproval_AsksBeforeTheStop")]
    [InlineData("signed")]
    [NightlyData("web-1")]
    public async Task Drift_ListOfARunbookChanges_AsksBeforeTheStop(string host)
    {
        await StartSaverAsync();
        await BuildRepositoryAsync();
        var run = await Site.StartAsync($$"""
            hosts: {{host}}
            steps:
              - {command: {{StopSaver}}, rollback: auto}
              - {command: sudo apt-get install -y thumbs=1.0, irreversible: true, preview: auto}
              - {command: {{StartSaver}}, rollback: auto}
            """);
        await Site.WaitForAsync(run, "waiting_for_approval");
        await Site.RunOnWebAsync("unset TMPDIR; /packages publish");

        await Site.ApproveAsync(run, "waiting_for_approval");

        (await ReadSaverAsync()).ShouldBe("active old");
        (await Site.RunCliAsync("approvals", $"{run}")).ShouldContain("libthumb 1.10");
        await Site.ApproveAsync(run, "completed");
        (await Site.RunOnWebAsync("/packages state")).ShouldStartWith("libthumb=1.10");
    }

    [Fact]
    public async Task Drift_WithAnApprovalPerStep_IsFoundAtItsOwnStep_AndRestartsNothing()
    {
        await StartSaverAsync();
        await Site.Client.PutRunbookAsync("rb-per-step", $$"""
            hosts: web-1
            steps: [{command: {{StopSaver}}, rollback: auto}, {command: {{EditSaver}}, rollback: auto, preview: auto}]
            """);
        var request = RetryingSessionClient.BuildCreateRequest("STEP-1", "rb-per-step", "prod-standard");
        request["validation_mode"] = "per_step";
        using var response = await Site.Client.SendWithoutRetryAsync(HttpMethod.Post, "/api/v1/executions", request);
        var body = await response.Content.ReadAsStringAsync();
        var run = (long)JsonNode.Parse(body)!["session_id"].ShouldNotBeNull(body);
        while ((await Site.WaitForAsync(run, "waiting_for_approval"))["current_step"]!.GetValue<int>() < 3)
            await Site.ApproveWithoutWaitingAsync(run);
        var shown = await Site.RunCliAsync("approvals", $"{run}");
        await Site.RunOnWebAsync(EditByOthers);

        var session = await Site.ApproveAsync(run, "paused");

        session["steps"]![2]!["reason"]!.ToString().ShouldBe("digest_mismatch");
        (await ReadSaverAsync()).ShouldBe("inactive old saved other");
        shown.ShouldNotContain("not known yet");
        shown.ShouldNotContain("Down now");
        await Site.Client.CancelSessionAsync(run);
    }

    [Fact]
    public async Task Drift_AfterOnlyAStop_RestartsTheService()
    {
        await StartSaverAsync();
        var run = await SubmitLinesAsync([StopSaver, HoldQueue, EditSaver, StartSaver]);

        await Task.WhenAll(Site.ApproveAsync(run, "failed"), EditWhileHeldAsync());

        (await ReadSaverAsync()).ShouldBe("active old saved other");
    }

    [Fact]
    public async Task Drift_AfterAStopAndAnotherChange_AsksAndSaysWhatIsDown()
    {
        await StartSaverAsync();
        var run = await SubmitLinesAsync([StopSaver, "sudo touch /srv/saver/mark", HoldQueue, EditSaver, StartSaver]);

        await Task.WhenAll(Site.ApproveAsync(run, "waiting_for_approval"), EditWhileHeldAsync());

        (await Site.RunCliAsync("approvals", $"{run}")).ShouldMention("Down ... saver on web-1");
        await Site.RunCliAsync("approve", $"{run}");
        await Site.WaitForAsync(run, "completed");
        (await ReadSaverAsync()).ShouldBe("active new saved other");
    }

    [Theory]
    [InlineData("\n", "sudo sed -i s/three/3/ /srv/saver/state", "active 3")]
    [NightlyData(" && ", "sudo sed -i s/three/3/ /srv/saver/state", "active 3")]
    [NightlyData("\n", "sudo find /srv/saver -name state -size 6c -delete", "active")]
    public async Task Drift_ScriptRewritesTheFile_IsNotCalledUnchanged(string separator, string command, string state)
    {
        await StartSaverAsync("echo 'echo three >/srv/saver/state' >fetch; chmod +x fetch");
        var run = await SubmitLinesAsync($"sudo /srv/saver/fetch{separator}{command}".Split('\n'));

        var request = await Site.RunCliAsync("approvals", $"{run}");

        request.ShouldContain("not known yet");
        request.ShouldNotContain("unchanged");
        if (command.Contains("sed"))
            request.ShouldNotMatch("What would change: sudo sed.*covered by the approval|What would change, covered");
        await Site.ApproveAsync(run, "completed");
        (await ReadSaverAsync()).ShouldBe(state);
    }

    private Task<string> StartSaverAsync(string setup = "true") => Site.RunOnWebAsync($"""
        mkdir -p /srv/saver; cd /srv/saver
        printf '[Service]\nExecStart=sleep infinity\nExecStopPost=sh -c "echo saved >>/srv/saver/state"\n' >/etc/systemd/system/saver.service
        systemctl daemon-reload; systemctl start saver; systemctl reset-failed saver
        rm -f ./*; mkfifo pipe; echo old >state; {setup}
        """);

    private Task<string> ReadSaverAsync() => Site.RunOnWebAsync("echo $(systemctl is-active saver) $(cat /srv/saver/state 2>/dev/null)");

    private Task<string> EditWhileHeldAsync() => Site.RunOnWebAsync($"timeout 120 sh -c 'exec 3>/srv/saver/pipe; {EditByOthers}'");

    private async Task<long> SubmitLinesAsync(string[] lines, string host = "web-1", bool? diff = null)
    {
        var rest = lines.Skip(1).Select(line => new JsonObject { ["command"] = line, ["hosts"] = new JsonArray(host) });
        var fields = new JsonObject { ["then"] = new JsonArray([.. rest]), ["diff"] = diff, ["pause_on_failure"] = true };
        var run = await SubmitCommandAsync(lines[0], host, fields);
        await Site.WaitForAsync(run, "waiting_for_approval");
        return run;
    }
}
