using System.Text.Json.Nodes;
using Cavra.Actors.SystemTests.Callers;

namespace Cavra.Actors.SystemTests.Hosts;

/// <summary>Tests what the inspection before an approval shows, and to whom.</summary>
public sealed partial class HostApprovalSystemTests
{
    private const string InspectedFiles = """
        rm -rf /srv/seen; mkdir -p /srv/seen/app; cd /srv/seen; chown nobody app
        echo mode=old | tee a.conf b.conf >app/app.conf; head -c 2M /dev/zero >big.log
        umask 077; printf 'neighbor\nmode=old\n' | tee private.conf >.pgpass; ln -s .pgpass link.cnf
        """;

    [Theory]
    [InlineData("sudo sed -i s/old/new/ /srv/seen/app/app.conf", "exact", "+mode=new")]
    [NightlyData("sudo sed -i s/old/new/ /srv/seen/[ab].conf", "exact", "+mode=new")]
    [NightlyData("echo more | sudo tee -a /srv/seen/a.conf", "exact", "+more")]
    [NightlyData("sudo rm /srv/seen/big.log", "none", "space is freed", "irreversible")]
    [NightlyData("sudo systemctl restart consumer", "state", "service consumer")]
    public async Task Inspection_EveryCaller_GetsTheSameEffectAndOutcome(
        string command, string reversal, string shown, string? shownForRunbook = null)
    {
        const string ListFiles = "cd /srv/seen; find . -type f -exec sha256sum {} + | sort";
        var expected = await Site.RunOnWebAsync($"({InspectedFiles}); {command.Replace("sudo ", "", StringComparison.Ordinal)} >/dev/null; {ListFiles}");
        var effects = new HashSet<string>();
        // In another user's directory, `rollback: auto` is refused.
        var isRunbookIrreversible = reversal == "none" || command.Contains("/app/", StringComparison.Ordinal);
        var table = new CallerTable(Site.Installation, Site.Client, "hosts", "web-1")
        {
            RunbookRollback = isRunbookIrreversible ? "irreversible: true" : "rollback: auto",
        };
        foreach (var caller in table.Callers)
        {
            await Site.RunOnWebAsync(InspectedFiles);

            var (review, request, session) = await table.RunAsync(caller, command);

            review.ShouldContain(caller == "runbook" ? shownForRunbook ?? shown : shown, customMessage: caller);
            if (caller != "runbook")
                effects.Add(request["steps"]![0]!["effect"]!.ToJsonString());
            (await Site.RunOnWebAsync(ListFiles)).ShouldBe(expected, caller);
            (session["undoable_until"] is null).ShouldBe(caller == "runbook" ? isRunbookIrreversible : reversal == "none", caller);
            if (caller != "script")
                session["steps"]!.AsArray().Count.ShouldBe(1, caller);
        }

        JsonNode.Parse(effects.ShouldHaveSingleItem())!["reversal"]!.ToString().ShouldBe(reversal);
    }

    [Theory]
    [InlineData("sudo sed -i s/old/new/ /srv/seen/a.conf", true)]
    [InlineData("sudo sed -i s/old/new/ /srv/seen/a.conf && sudo sync", null)]
    public async Task Estimate_OfACleanup_IsCompleteOnlyIfItCoversTheWholeCommand(string command, bool? isComplete)
    {
        await Site.RunOnWebAsync(InspectedFiles);
        var run = await Site.StartAsync(
            $"hosts: web-1\nsteps: [{{command: sudo touch /srv/seen/flag}}, {{command: {command}, irreversible: true, always: true}}]");

        var waiting = await Site.WaitForAsync(run, "waiting_for_approval");

        ((bool?)waiting["steps"]![1]!["inspection"]!["is_complete_estimate"]).ShouldBe(isComplete);
        await Site.ApproveAsync(run, "completed");
    }

    [Fact]
    public async Task Diff_BesideAnUnknownProgram_IsNotSaidToBindTheStep()
    {
        await Site.RunOnWebAsync(InspectedFiles);
        var run = await SubmitLinesAsync(["sudo sed -i s/old/new/ /srv/seen/a.conf && sudo sync"]);

        var request = await Site.RunCliAsync("approvals", $"{run}");

        request.ShouldContain("other parts of the command are not previewed");
        request.ShouldNotContain("an earlier command");
        request.ShouldNotContain("covered by the approval");
        await Site.ApproveAsync(run, "completed");
    }

    [Theory]
    [InlineData("private.conf", null, true)]
    [NightlyData("private.conf", true, true)]
    [InlineData(".pgpass", null, false)]
    [InlineData("link.cnf", null, false)]
    public async Task Inspection_PrivateFile_ShowsAtMostTheChangedLinesToApprovers(string file, bool? diff, bool isShown)
    {
        await Site.RunOnWebAsync(InspectedFiles);
        var run = await SubmitCommandAsync($"sudo sed -i s/old/new/ /srv/seen/{file}", "web-1", new() { ["diff"] = diff });
        await Site.WaitForAsync(run, "waiting_for_approval");

        var review = await Site.RunCliAsync("approvals", $"{run}", "--as", "approver");

        review.Contains("-mode=old", StringComparison.Ordinal).ShouldBe(isShown, review);
        review.ShouldNotContain("neighbor");
        (await Site.RunCliAsync("approvals", $"{run}", "--as", "operator")).ShouldNotContain("mode=old");
        await Site.RunOnWebAsync("echo unrelated >>/srv/seen/private.conf");
        await Site.ApproveAsync(run, "completed");
        string.Concat(await Site.Client.WaitForEndAsync(run)).ShouldNotContain("mode=old");
    }

    [Theory]
    [InlineData("echo note >>/srv/seen/a.conf", "completed", "mode=new\n1\n2\n3\nnote")]
    [InlineData("echo other=old >>/srv/seen/a.conf", "failed", "mode=old\n1\n2\n3\nother=old")]
    public async Task Inspection_FileChangesDuringApproval_OnlyTheApprovedDiffIsApplied(string interference, string state, string content)
    {
        await Site.RunOnWebAsync(InspectedFiles + "; seq 3 >>a.conf");
        var run = await SubmitCommandAsync("sudo sed -i s/old/new/ /srv/seen/a.conf", "web-1");
        await Site.WaitForAsync(run, "waiting_for_approval");
        await Site.RunOnWebAsync(interference);

        await Site.ApproveAsync(run, state);

        if (state == "completed")
        {
            (await Site.RunOnWebAsync("cat /srv/seen/a.conf")).ShouldBe(content);
            await Site.ApproveAsync(await Site.UndoAsync(run), "completed");
        }

        (await Site.RunOnWebAsync("cat /srv/seen/a.conf")).ShouldBe(content.Replace("new", "old", StringComparison.Ordinal));
    }

    /// <summary>Both hosts are one machine, so they share all storage.</summary>
    [Theory]
    [CoveredBy(
        "HostApprovalSystemTests.Inspection_QueueChangesASharedFile_CompletesOnEveryHost",
        "HostApprovalSystemTests.Inspection_FileChangesDuringApproval_OnlyTheApprovedDiffIsApplied",
        "HostChangeTests.Step_FileChangedAfterPreview_DoesNotStart")]
    [InlineData("echo new >/srv/shared.conf", "completed")]
    [InlineData("echo other >/srv/shared.conf", "failed")]
    public async Task Inspection_SharedFileHasChanged_RunsOnlyIfItHasTheApprovedResult(string change, string state)
    {
        await Site.RunOnWebAsync("mkdir -p /srv; echo old >/srv/shared.conf");
        var run = await SubmitCommandAsync("sudo sed -i s/old/new/ /srv/shared.conf", "signed, web-1");
        await Site.WaitForAsync(run, "waiting_for_approval");
        await Site.RunOnWebAsync(change);

        (await Site.ApproveAsync(run, state)).ToJsonString().Contains("digest_mismatch", StringComparison.Ordinal).ShouldBe(state == "failed");
    }

    [Theory]
    [InlineData("sudo sed -i s/old/new/ /srv/shared.conf")]
    [NightlyData("sudo cp /srv/shared.new /srv/shared.conf")]
    public async Task Inspection_QueueChangesASharedFile_CompletesOnEveryHost(string edit)
    {
        await Site.RunOnWebAsync("mkdir -p /srv; echo old >/srv/shared.conf; echo new >/srv/shared.new");
        var check = new JsonObject { ["command"] = "grep new /srv/shared.conf", ["hosts"] = new JsonArray("signed, web-1") };
        var run = await SubmitCommandAsync(edit, "signed, web-1", new() { ["then"] = new JsonArray(check), ["host_by_host"] = true });

        var session = await Site.ApproveAsync(run, "completed");

        session["steps"]!.AsArray().Count.ShouldBe(4, "each host has its own steps");
    }
}
