using System.Text.Json.Nodes;

namespace Cavra.Actors.SystemTests.Hosts;

/// <summary>Tests that a failure and an undo do what their approvals say.</summary>
public sealed partial class HostRollbackSystemTests
{
    [Theory]
    [InlineData("git -C DIR/app pull", "sudo systemctl restart shop")]
    [InlineData("sudo systemctl stop shop", "git -C DIR/app pull", "touch DIR/marker", "sudo systemctl start shop")]
    [NightlyData("touch DIR/marker", "git -C DIR/app pull && sudo systemctl restart shop")]
    public async Task GitPull_ReleaseDoesNotStart_StaysAndIsUndoneAtOnce(params string[] lines)
    {
        await CreateBrokenReleaseAsync();
        var run = await StartChangeAsync("web-1", [.. lines.Select(line => line.Replace("DIR", Deployment, StringComparison.Ordinal))]);
        var effect = await ReadFailureEffectAsync(run);

        var failed = await _site.ApproveAsync(run, "failed");

        effect.ShouldMention("ends the run and keeps the changes ... Only a requested undo reverses ... stays down");
        $"{failed["detail"]}".ShouldMention("the release stays on web-1 ... undo");
        $"{failed["steps"]!.AsArray()[^1]!["detail"]}".ShouldMention("shop.service is down");
        (await _site.RunCliAsync("run", "logs", $"{run}")).ShouldMention("web-1: shop.service is down");
        (await ReadDeploymentAsync()).ShouldBe("2 1");
        await UndoAsync();
        (await ReadDeploymentAsync()).ShouldBe("1 1");
        (await _site.RunOnWebAsync($"systemctl is-active shop; ls {Deployment}")).Trim().ShouldBe("active\napp\nsource");
    }

    [Fact]
    public async Task GitPull_WithARequestedRollback_ReturnsToTheEarlierRelease()
    {
        await CreateBrokenReleaseAsync();
        var restart = new JsonObject { ["command"] = "sudo systemctl restart shop", ["hosts"] = new JsonArray("web-1") };
        var run = await SubmitCommandAsync($"git -C {Deployment}/app pull", "web-1", new() { ["rollback"] = "auto", ["then"] = new JsonArray(restart) });

        (await ReadFailureEffectAsync(run)).ShouldBe("A failure rolls back the changes.");
        await _site.ApproveAsync(run, "failed");

        (await ReadDeploymentAsync()).ShouldBe("1 1");
        (await _site.RunOnWebAsync("systemctl is-active shop")).Trim().ShouldBe("active");
    }

    [Fact]
    public async Task GitPull_EditAfterTheStartedReleaseFails_RollsBackOnlyThatEdit()
    {
        await CreateDeploymentAsync();
        await ReleaseAsync(2);
        var run = await StartChangeAsync("web-1", [$"git -C {Deployment}/app pull", "sudo systemctl restart shop", $"touch {Deployment}/a absent/b"]);

        (await ReadFailureEffectAsync(run)).ShouldMention("the last step rolls back the changes, except those of the first step.");
        await _site.ApproveAsync(run, "failed");

        (await ReadDeploymentAsync()).ShouldBe("2 2");
        (await _site.RunOnWebAsync($"ls {Deployment}")).Trim().ShouldBe("app\nsource");
    }

    [Fact]
    public async Task Undo_OnlyARestartIsReversible_AsksNobodyAndSaysSo()
    {
        await CreateDeploymentAsync();
        var run = await ChangeAsync("web-1", [UnknownCheck, "sudo systemctl restart shop"]);
        var process = await _site.RunOnWebAsync("systemctl show -p InvocationID shop");

        var undo = await _site.WaitForAsync(await _site.UndoAsync(run), "completed");

        $"{undo["detail"]}".ShouldMention("nothing to undo");
        undo["approvals"]!.AsArray().ShouldBeEmpty();
        undo.ToJsonString().ShouldNotContain("restarts or stops");
        (await _site.RunOnWebAsync("systemctl show -p InvocationID shop")).ShouldBe(process);
    }

    [Fact]
    public async Task Undo_ReturnsAKeyAndASudoRule_ShowsBothOnlyToApprovers()
    {
        const string Keys = "/home/deploy/.ssh/authorized_keys";
        const string Rule = "/etc/sudoers.d/former";
        await _gate.PrepareAsync(_site);
        await _gate.RunAsync($"echo '# key of former-colleague' >>{Keys}; echo 'former ALL=(ALL) /bin/granted' >{Rule}; chmod 440 {Rule}");
        var run = await ChangeAsync("gate", [$"sudo sed -i /former-/d {Keys}", $"sudo rm {Rule}"]);

        var undo = await _site.UndoAsync(run);
        await _site.WaitForAsync(undo, "waiting_for_approval");
        var review = await _site.RunCliAsync("approvals", $"{undo}", "--as", "approver");
        await _site.ApproveAsync(undo, "completed");

        review.ShouldMatch(@"\+\s*# key of former-colleague");
        review.ShouldMatch(@"\+\s*former ALL=\(ALL\) /bin/granted");
        (await _site.RunCliAsync("run", "logs", $"{undo}")).ShouldMention("who can log in or use sudo");
        (await Credentials.VaultInstallationFixture.ReadEvidenceTextAsync(_site.Installation, undo)).ShouldNotMatch("colleague|/bin/granted");
        (await _gate.RunAsync($"cat {Keys} {Rule}; rm {Rule}")).ShouldMatch("(?s)colleague.*granted");
    }

    [Fact]
    public async Task UndoOffer_QueueOnTwoHosts_NamesBoth()
    {
        JsonObject CreateLine(string command) => new() { ["command"] = command, ["hosts"] = new JsonArray("job-1,job-2") };
        var request = CreateLine("touch offered-copy && cp offered-copy offered-copy.bak");
        request["then"] = new JsonArray(CreateLine("sync"), CreateLine("touch offered-marker"));
        request["host_by_host"] = true;
        request["ticket_id"] = _ticket;
        using var response = await _site.Client.SendWithoutRetryAsync(HttpMethod.Post, "/api/v1/commands", request);
        await _site.ApproveAsync((long)JsonNode.Parse(await response.Content.ReadAsStringAsync())!["session_id"]!, "completed");

        var offer = await PostUndoAsync("undo/preview", new());

        var choices = offer["not_undone"]!.AsArray().Where(change => change!["selection_id"] is not null).Select(change => $"{change!["name"]}");
        choices.Distinct().ShouldHaveSingleItem().ShouldEndWith("(job-1, job-2)");
        $"{offer["undone"]!.AsArray().ShouldHaveSingleItem()}".ShouldEndWith("(job-1, job-2)");
    }

    private async Task CreateBrokenReleaseAsync()
    {
        await CreateDeploymentAsync();
        await ReleaseAsync(2);
        await _site.RunOnWebAsync(
            $"sed -i '/^ExecStartPre/i ExecStartPre=/bin/grep -qx 1 {Deployment}/app/version' /etc/systemd/system/shop.service; systemctl daemon-reload");
    }

    private async Task<string> ReadFailureEffectAsync(long run)
    {
        await _site.WaitForAsync(run, "waiting_for_approval");
        return $"{JsonNode.Parse(await _site.RunCliAsync("approvals", $"{run}", "-o", "json"))!["items"]![0]!["failure_effect"]}";
    }
}
