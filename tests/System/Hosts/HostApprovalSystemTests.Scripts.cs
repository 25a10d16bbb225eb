using System.Text.Json.Nodes;
using Cavra.Actors.SystemTests.Credentials;

namespace Cavra.Actors.SystemTests.Hosts;

/// <summary>Tests that approvers can read the scripts that commands name, and that those are what runs.</summary>
public sealed partial class HostApprovalSystemTests
{
    private const string ScriptFiles = """
        rm -rf /srv/named; mkdir -p -m 777 /srv/named; cd /srv/named
        printf '#!/bin/sh\ntouch /srv/named/reviewed\n' | tee fix.sh >private.sh; chmod 755 fix.sh; chmod 700 private.sh
        echo 'MODE=reviewed' | tee settings >.env
        """;

    [Theory]
    [InlineData("sudo /srv/named/fix.sh", "web-1", true, true)]
    [InlineData("cd /srv/named && sudo sh private.sh", "signed", true, false)]
    [NightlyData("flock -n /srv/named/lock bash -o errexit </srv/named/fix.sh", "web-1", true, true)]
    [NightlyData("sudo cat /srv/named/private.sh | sh", "signed", true, false)]
    [NightlyData("source /srv/named/settings && sudo mkdir /srv/named/$MODE", "web-1", true, false)]
    [InlineData("source /srv/named/.env && sudo mkdir /srv/named/$MODE", "web-1", false, false)]
    public async Task NamedScript_IsShownUnderThePrivacyRules_AndRunsOnlyUnchanged(string command, string host, bool isShown, bool isPublic)
    {
        await Site.RunOnWebAsync(ScriptFiles);
        var outdated = await SubmitCommandAsync(command, host);
        await Site.WaitForAsync(outdated, "waiting_for_approval");

        var review = await Site.RunCliAsync("approvals", $"{outdated}", "--as", "approver");
        await Site.RunOnWebAsync("cd /srv/named; echo 'touch /srv/named/unseen' | tee -a fix.sh private.sh settings .env");
        await Site.ApproveAsync(outdated, "failed");

        review.Contains("reviewed", StringComparison.Ordinal).ShouldBe(isShown, review);
        (await VaultInstallationFixture.ReadEvidenceTextAsync(Site.Installation, outdated)).Contains("reviewed", StringComparison.Ordinal).ShouldBe(isPublic);
        (await Site.RunOnWebAsync("ls /srv/named")).ShouldNotMatch("unseen|reviewed");

        var current = await SubmitCommandAsync(command, host);
        await Site.WaitForAsync(current, "waiting_for_approval");
        await Site.RunOnWebAsync("touch /srv/named/* /srv/named/.env");
        await Site.ApproveAsync(current, "completed");
        (await Site.RunOnWebAsync("ls /srv/named")).ShouldMatch("(?s)reviewed.*unseen");
    }

    [Theory]
    [InlineData("sudo mkdir /srv/named/first", "failed")]
    [InlineData("sudo sed -i s/reviewed/first/ /srv/named/fix.sh", "completed")]
    public async Task NamedScript_InALaterLine_IsCheckedBeforeTheFirstChange_UnlessThatWritesIt(string first, string state)
    {
        await Site.RunOnWebAsync(ScriptFiles);
        var later = new JsonArray(new JsonObject { ["command"] = "sudo /srv/named/fix.sh", ["hosts"] = new JsonArray("web-1") });
        var run = await SubmitCommandAsync(first, "web-1", new() { ["then"] = later });
        await Site.WaitForAsync(run, "waiting_for_approval");

        var review = await Site.RunCliAsync("approvals", $"{run}", "--as", "approver");
        if (state == "failed")
            await Site.RunOnWebAsync("echo true >>/srv/named/fix.sh");
        await Site.ApproveAsync(run, state);

        review.Contains("does not cover the content", StringComparison.Ordinal).ShouldBe(state == "completed", review);
        (await Site.RunOnWebAsync("ls /srv/named")).Contains("first", StringComparison.Ordinal).ShouldBe(state == "completed");
    }

    [Fact]
    public async Task TypedFolder_RunsItsWholeScriptOnTheHost_UnderOneApproval()
    {
        await Site.RunOnWebAsync(ScriptFiles);
        var folder = Directory.CreateDirectory(Path.Combine(Site.Installation.Data.Root, "typed-scripts")).FullName;
        await File.WriteAllTextAsync(Path.Combine(folder, "install.sh"), "#!/bin/sh\nset -eu\nmkdir \"/srv/named/$1\"\ncp app.conf \"/srv/named/$1/\"\n");
        await File.WriteAllTextAsync(Path.Combine(folder, "app.conf"), "from-the-folder\n");
        File.SetUnixFileMode(Path.Combine(folder, "install.sh"), UnixFileMode.UserRead | UnixFileMode.UserExecute);
        var answer = await Site.RunCliAsync("do", "web-1", "--detach", "--json", "--folder", folder, "--", "./install.sh", "shop");
        var run = (long)JsonNode.Parse(answer[answer.IndexOf('{', StringComparison.Ordinal)..])!["session_id"]!;
        await Site.WaitForAsync(run, "waiting_for_approval");

        var review = await Site.RunCliAsync("approvals", $"{run}", "--as", "approver");
        await Site.ApproveAsync(run, "completed");

        review.ShouldMatch("(?s)no automatic undo.*script install.sh.*cp app.conf");
        (await Site.RunOnWebAsync("cat /srv/named/shop/app.conf")).ShouldContain("from-the-folder");
    }

    [Theory]
    [InlineData("cp -r . /srv/named/site && cp *.conf /srv/named/", "site/back\\slash")]
    [NightlyData("rm back*; mv app.conf /srv/named/", "app.conf")]
    [NightlyData("cp app.conf /srv/named/app.conf", "app.conf")]
    [NightlyData("sudo cp -a . /srv/named/", "back\\slash")]
    [NightlyData("install -m 600 *.conf /srv/named/", "app.conf")]
    [NightlyData("find . -name 'back*' -delete && cp -r . /srv/named/site", "site/app.conf")]
    public async Task TypedFolder_IsInstalledUnderOneApproval_WithItsNames(string command, string installed)
    {
        await Site.RunOnWebAsync(ScriptFiles);
        var folder = Directory.CreateDirectory(Path.Combine(Site.Installation.Data.Root, "typed-files")).FullName;
        await File.WriteAllTextAsync(Path.Combine(folder, "app.conf"), "from-the-folder\n");
        await File.WriteAllTextAsync(Path.Combine(folder, @"back\slash"), "from-the-folder\n");
        var answer = await Site.RunCliAsync("do", "web-1", "--detach", "--json", "--folder", folder, "--", command);

        await Site.ApproveAsync((long)JsonNode.Parse(answer[answer.IndexOf('{', StringComparison.Ordinal)..])!["session_id"]!, "completed");

        (await Site.RunOnWebAsync($"cat '/srv/named/{installed}'")).ShouldContain("from-the-folder");
    }

    [Fact]
    public async Task StoredScript_IsInTheApprovalAndTheEvidence_AndRaisesTheQuorum()
    {
        var folder = Directory.CreateDirectory(Path.Combine(Site.Installation.Data.Root, "tidy-scripts")).FullName;
        await File.WriteAllTextAsync(Path.Combine(folder, "tidy.sh"), "#!/bin/sh\n. ./common.sh\nrm -rf /srv/named/exports\ncat token.txt\n");
        await File.WriteAllTextAsync(Path.Combine(folder, "common.sh"), "echo from-common\n");
        await File.WriteAllTextAsync(Path.Combine(folder, "token.txt"), "only-data\n");
        await File.WriteAllTextAsync(
            Path.Combine(Site.Installation.Data.Root, "rb-tidy.yaml"),
            "runbook_id: rb-tidy\nsteps: [{hosts: web-1, folder: tidy-scripts, command: [sh, tidy.sh], irreversible: true}]\n");
        await Site.RunCliAsync("runbook", "apply", "rb-tidy.yaml");
        var run = await Site.Client.StartSessionAsync("INC-tidy", "rb-tidy", "prod-standard");
        var waiting = await Site.WaitForAsync(run, "waiting_for_approval");

        var review = await Site.RunCliAsync("approvals", $"{run}", "--as", "approver");
        await Site.RunCliAsync("run", "cancel", $"{run}", "--reason", "test");

        review.ShouldMatch("(?s)rm -rf /srv/named/exports.*script common.sh.*from-common");
        review.ShouldNotContain("only-data");
        waiting["approvals"]![0]!["quorum"]!.ToString().ShouldStartWith("2 of");
        (await VaultInstallationFixture.ReadEvidenceTextAsync(Site.Installation, run)).ShouldContain("/srv/named/exports");
    }
}
