using System.Text.Json.Nodes;

namespace Cavra.Actors.SystemTests.Hosts;

/// <summary>Tests that a failure and an undo do what their approvals say.</summary>
public sealed partial class GitDeploymentSystemTests
{
    [Theory]
    [InlineData("git -C DIR/app pull", "sudo systemctl restart shop")]
    [NightlyData("sudo systemctl stop shop", "git -C DIR/app pull", "touch DIR/marker", "sudo systemctl start shop")]
    [NightlyData("touch DIR/marker", "git -C DIR/app pull && sudo systemctl restart shop")]
    public async Task GitPull_ReleaseDoesNotStart_StaysAndIsUndoneAtOnce(params string[] lines)
    {
        await CreateBrokenReleaseAsync();
        var run = await StartChangeAsync("web-1", [.. lines.Select(line => line.Replace("DIR", Deployment, StringComparison.Ordinal))]);
        var effect = await ReadFailureEffectAsync(run);

        var failed = await Site.ApproveAsync(run, "failed");

        effect.ShouldMention("ends the run and keeps the changes ... Only a requested undo reverses ... stays down");
        $"{failed["detail"]}".ShouldMention("the release stays on web-1 ... undo");
        $"{failed["steps"]!.AsArray()[^1]!["detail"]}".ShouldMention("shop.service is down");
        (await Site.RunCliAsync("run", "logs", $"{run}")).ShouldMention("web-1: shop.service is down");
        (await ReadDeploymentAsync()).ShouldBe("2 1");
        await UndoAsync();
        (await ReadDeploymentAsync()).ShouldBe("1 1");
        (await Site.RunOnWebAsync($"systemctl is-active shop; ls {Deployment}")).Trim().ShouldBe("active\napp\nsource");
    }

    [Fact]
    public async Task GitPull_WithARequestedRollback_ReturnsToTheEarlierRelease()
    {
        await CreateBrokenReleaseAsync();
        var restart = new JsonObject { ["command"] = "sudo systemctl restart shop", ["hosts"] = new JsonArray("web-1") };
        var run = await SubmitCommandAsync($"git -C {Deployment}/app pull", "web-1", new() { ["rollback"] = "auto", ["then"] = new JsonArray(restart) });

        (await ReadFailureEffectAsync(run)).ShouldBe("A failure rolls back the changes.");
        await Site.ApproveAsync(run, "failed");

        (await ReadDeploymentAsync()).ShouldBe("1 1");
        (await Site.RunOnWebAsync("systemctl is-active shop")).Trim().ShouldBe("active");
    }

    [Fact]
    public async Task GitPull_EditAfterTheStartedReleaseFails_RollsBackOnlyThatEdit()
    {
        await CreateDeploymentAsync();
        await ReleaseAsync(2);
        var run = await StartChangeAsync("web-1", [$"git -C {Deployment}/app pull", "sudo systemctl restart shop", $"touch {Deployment}/a absent/b"]);

        (await ReadFailureEffectAsync(run)).ShouldMention("the last step rolls back the changes, except those of the first step.");
        await Site.ApproveAsync(run, "failed");

        (await ReadDeploymentAsync()).ShouldBe("2 2");
        (await Site.RunOnWebAsync($"ls {Deployment}")).Trim().ShouldBe("app\nsource");
    }

    [Fact]
    public async Task Undo_OnlyARestartIsReversible_AsksNobodyAndSaysSo()
    {
        await CreateDeploymentAsync();
        var run = await ChangeAsync("web-1", [UnknownCheck, "sudo systemctl restart shop"]);
        var process = await Site.RunOnWebAsync("systemctl show -p InvocationID shop");

        var undo = await Site.WaitForAsync(await Site.UndoAsync(run), "completed");

        $"{undo["detail"]}".ShouldMention("nothing to undo");
        undo["approvals"]!.AsArray().ShouldBeEmpty();
        undo.ToJsonString().ShouldNotContain("restarts or stops");
        (await Site.RunOnWebAsync("systemctl show -p InvocationID shop")).ShouldBe(process);
    }

    private async Task CreateBrokenReleaseAsync()
    {
        await CreateDeploymentAsync();
        await ReleaseAsync(2);
        await Site.RunOnWebAsync(
            $"sed -i '/^ExecStartPre/i ExecStartPre=/bin/grep -qx 1 {Deployment}/app/version' /etc/systemd/system/shop.service; systemctl daemon-reload");
    }

    private async Task<string> ReadFailureEffectAsync(long run)
    {
        await Site.WaitForAsync(run, "waiting_for_approval");
        return $"{JsonNode.Parse(await Site.RunCliAsync("approvals", $"{run}", "-o", "json"))!["items"]![0]!["failure_effect"]}";
    }
}
