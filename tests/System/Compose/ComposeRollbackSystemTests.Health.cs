using Cavra.Actors.SystemTests.Hosts;

namespace Cavra.Actors.SystemTests.Compose;

/// <summary>What a default rollback does to an unhealthy release. Version 3 serves, but fails its check until <c>/healthy</c> exists.</summary>
public sealed partial class ComposeRollbackSystemTests
{
    private const string UnhealthyUpgrade = "sed -i s/shop:1/shop:3/ compose.yaml";
    private const string Heal = "docker exec shop-api-1 sh -c 'echo >/healthy'";
    private const string WithoutData = @"sed -i 's|\[data:/data\]|[data:/data:ro]|' compose.yaml";
    private const string WithFailingJob = """
        echo 'services: {setup: {image: "127.0.0.1:5000/shop:1", network_mode: host, command: [sh, -c, exit 1]}}' >compose.override.yaml
        """;

    // To the host's scripts, a new container then seems to have started five minutes ago. The host has its own mount namespace.
    private const string AdvanceClock = """
        sudo mount -t tmpfs -o mode=755,uid=deploy tmpfs /usr/local/bin
        printf '#!/bin/sh\n[ "$*" != +%%s ] || set -- -d 5min +%%s\nexec /usr/bin/date "$@"\n' >/usr/local/bin/date
        chmod 755 /usr/local/bin/date
        """;

    // Half of it is the grace period.
    private const string ShortTimeout = "30s";

    [Theory]
    [InlineData($"{UnhealthyUpgrade}\n{Up}", "3 1")]
    [NightlyData($"{UnhealthyUpgrade} && {Up} --wait", "3 1")]
    [NightlyData($"sudo docker compose down\n{UnhealthyUpgrade}\nsudo {Up}", "3 1")]
    [NightlyData($"{Upgrade} && {Up} && curl -fsS 127.0.0.1:8081/ready", "2 1")]
    [NightlyData($"{Upgrade}\n{Up}\nrm missing", "2 1")]
    public async Task NewImageWithData_RunFails_ReleaseStaysUntilItIsUndone(string lines, string versions)
    {
        await StartShopAsync();
        var run = await Site.SubmitAsync(lines, timeout: ShortTimeout);

        (await Site.ApproveAsync(run, "failed")).ShouldMention("stay ... migrated");

        (await ReadVersionsAsync()).ShouldBe(versions);
        (await Site.RunAsync("cat compose.yaml")).ShouldNotBe(Shop);
        await Site.ApproveAsync(await Site.UndoAsync(run), "completed");
        (await ReadVersionsAsync()).ShouldBe("1 1");
    }

    [Fact]
    public async Task SlowStartBesideAFailingJob_Completes()
    {
        await StartShopAsync($"{WithoutData}; {WithFailingJob}");
        await Site.RunAsync("docker wait shop-setup-1");
        var run = await Site.SubmitAsync($"{UnhealthyUpgrade} && {Up}");
        await Site.ApproveWithoutWaitingAsync(run);
        await ComposeFixture.RunPoller.UntilAsync(async () => (await Site.RunCliAsync("run", "logs", $"{run}")).Contains("api-1 is unhealthy"));

        await Site.RunAsync(Heal);

        await Site.WaitForAsync(run, "completed");
        (await ReadVersionsAsync()).ShouldBe("3 1");
    }

    [Theory]
    [InlineData(null)]
    [NightlyData("auto")]
    public async Task StillStartingWhenTheWaitEnds_Pauses_AndARetryOnlyChecksAgain(string? rollback)
    {
        await StartShopAsync(WithoutData);
        await Site.RunAsync($"{UnhealthyUpgrade}; sed -i 's/retries: 1/retries: 1, start_period: 1h/' compose.yaml");
        var run = await Site.SubmitAsync(Up, rollback: rollback);
        await Site.RunAsync(AdvanceClock);
        try
        {
            (await Site.ApproveAsync(run, "paused")).ShouldMention("shop-api-1 is still starting");
        }
        finally
        {
            await Site.RunAsync("sudo umount -l /usr/local/bin");
        }

        await Site.RunAsync($"{Heal}; timeout 60 sh -c 'until docker ps | grep -q \"(healthy).*api\"; do sleep 0.2; done'");
        await Site.RunCliAsync("run", "retry", $"{run}", "--reason", "it has started");
        await Site.WaitForAsync(run, "completed");
        (await ReadVersionsAsync()).ShouldBe("3 1");
    }

    [Theory]
    [InlineData("docker compose stop", $"sed -i s/healthy/never/ compose.yaml && {Up}", "1 1")]
    [NightlyData("docker compose down", $"{UnhealthyUpgrade} && {Up}", "3 1")]
    [NightlyData(WithFailingJob, $"{Upgrade} && {Up}", "2 1")]
    [NightlyData("true", $"{UnhealthyUpgrade} && {Up}", "1 1")]
    [NightlyData("/opt/release shop:4 4 crashing", $"sed -i 's/shop:.{{TAG}}/shop:4\\n    restart: always/' compose.yaml && {Up}", "1 1")]
    public async Task FailedRelease_IsRolledBackOnlyIfThatRestoresAService(string setup, string lines, string versions)
    {
        await StartShopAsync(WithoutData);
        await Site.RunAsync(setup);

        await Site.ApproveAsync(await Site.SubmitAsync(lines, timeout: ShortTimeout), "failed");

        (await ReadVersionsAsync()).ShouldBe(versions);
    }

    [Theory]
    [InlineData("c", "2 1", "done")]
    [NightlyData("k", "2 1", "")]
    [NightlyData("u", "1 1", "")]
    public async Task Prompt_HealthRequestFails_RequesterDecidesWithoutAnotherApproval(string answer, string versions, string laterLine)
    {
        await StartShopAsync();
        await using var terminal = new TmuxTerminal();
        await terminal.StartAsync(Site.Installation, "true", "shell", "signed");
        var prompt = new PromptDriver(terminal, Site.Client);
        await prompt.PasteAsync($"cd {ComposeFixture.Folder}", "page=ready", Upgrade, $"{Up} && curl -fsS 127.0.0.1:8081/$page", "touch done");
        await terminal.EnterAsync(":submit", "waiting for approval");
        await Site.ApproveWithoutWaitingAsync(long.Parse(terminal.Screen.Split(' ')[^1], CultureInfo.InvariantCulture));
        (await terminal.WaitForAsync("[k]eep")).ShouldMention("may have migrated");
        await terminal.EnterAsync("c", "[k]eep");
        await Site.RunAsync("docker exec shop-api-1 sh -c 'echo >/www/ready'");

        await terminal.EnterAsync(answer, $"signed:{ComposeFixture.Folder}");

        (await ReadVersionsAsync()).ShouldBe(versions);
        (await Site.RunAsync("ls done || true")).ShouldBe(laterLine);
    }
}
