using Cavra.Actors.SystemTests.Hosts;
using Cavra.Actors.Testing.Docker;

namespace Cavra.Actors.SystemTests.Compose;

/// <summary>Tests rollbacks and undos of Compose deployments, by the version that the containers serve.</summary>
public sealed partial class ComposeRollbackSystemTests(ComposeFixture site) : ComposeSystemTestBase(site)
{
    [Fact]
    public async Task Prompt_EditAndDeploy_IsUndoneWithoutTheRegistryAndKeepsTheData()
    {
        await StartShopAsync();
        await Site.RunAsync("""
            docker exec shop-api-1 sh -c 'echo x >/tmp/upload'
            docker exec -d shop-db-1 sh -c 'while echo $((n += 1)) >>/data/rows; do sleep 1; done'
            """);
        await using var terminal = new TmuxTerminal();
        await terminal.StartAsync(Site.Installation, "sed -i s/shop:1/shop:2/", "shell", "signed");
        var prompt = new PromptDriver(terminal, Site.Client);
        await prompt.PasteAsync($"cd {ComposeFixture.Folder}");
        await terminal.EnterAsync("vim compose.yaml", "1 queued");

        var screen = await prompt.PasteAsync($"docker compose pull && {Up}", ":submit");

        screen.ShouldMention("api loses ... /tmp/upload");
        screen.ShouldMention("recreate ... api ... shop:1 ... shop:2");
        screen.ShouldMention(Site.ReportsDigests ? "unchanged ... db" : "not known yet ... db");
        (await ReadVersionsAsync()).ShouldBe("2 1");
        var rows = await Site.RunAsync($"{StopRegistry}; docker rmi -f 127.0.0.1:5000/shop:1 >&2; docker exec shop-db-1 busybox cat /data/rows");

        (await prompt.PasteAsync(":undo")).ShouldMention("data and migrations stay");

        (await ReadVersionsAsync()).ShouldBe("1 1");
        (await Site.RunAsync("cat compose.yaml")).ShouldBe(Shop);
        (await Site.RunAsync("docker exec shop-api-1 sh -c 'echo $TZ; busybox cat /data/rows'")).ShouldStartWith($"Europe/Oslo\n{rows}\n");
        prompt.Requests.ShouldBe(2);
        terminal.Screen.ShouldNotContain(Secret);
    }

    [Theory]
    [NightlyData("sed -i s/TAG=1/TAG=2/ .env\nsudo docker compose up -d", "1 2")]
    [NightlyData($"TAG=2 {Up}", "1 2")]
    [NightlyData("docker stop shop-db-1", "1 -")]
    [InlineData($"docker compose down\n{Upgrade}\nsudo {Up}", "2 1")]
    [NightlyData($"docker compose down\nsudo {Up}", "1 1")]
    [NightlyData($"docker compose stop\nsudo {Up}", "1 1")]
    [NightlyData($"sudo docker compose down\n{Up}", "1 1")]
    [NightlyData("docker compose down", "- -")]
    [NightlyData($"{Upgrade} && {Up}", "2 1")]
    [NightlyData($"docker compose down\n{Upgrade}\n{Up}", "2 1")]
    [NightlyData($"{Up} --scale db=0", "1 -")]
    [NightlyData("docker compose stop api", "- 1")]
    public async Task Change_NeedsOneRequest_AndIsUndone(string lines, string versions)
    {
        const string ListState = """docker ps -a --format '{{.Names}} {{.State}} {{.Label "com.docker.compose.config-hash"}}' | sort; cat .env""";
        await StartShopAsync();
        var start = await Site.RunAsync(ListState);
        var run = await Site.SubmitAsync(lines);

        await Site.ApproveAsync(run, "completed");
        (await ReadVersionsAsync()).ShouldBe(versions);
        await Site.ApproveAsync(await Site.UndoAsync(run), "completed");

        (await ReadVersionsAsync()).ShouldBe("1 1");
        (await Site.RunAsync(ListState)).ShouldBe(start);
    }

    [Theory]
    [InlineData(" && ")]
    [NightlyData("\n")]
    public async Task PruneAfterTheRelease_KeepsTheUndo(string separator)
    {
        await StartShopAsync("/opt/release shop:latest old; echo TAG=latest >>.env");
        await Site.RunAsync("/opt/release shop:latest new");
        var run = await Site.SubmitAsync($"{Up} --pull always{separator}docker image prune -f");
        await Site.ApproveAsync(run, "completed");
        (await ReadVersionsAsync()).ShouldBe("1 new");

        await Site.ApproveAsync(await Site.UndoAsync(run), "completed");

        (await ReadVersionsAsync()).ShouldBe("1 old");
    }

    [Theory]
    [InlineData("echo new >db.conf\ndocker compose restart db")]
    [NightlyData("echo new >db.conf && docker restart shop-db-1")]
    public async Task EditBreaksARestartedContainer_IsRolledBack(string lines)
    {
        await StartShopAsync("echo 'services: {db: {healthcheck: {test: busybox grep old /etc/db.conf, interval: 1s}}}' >compose.override.yaml");

        (await Site.ApproveAsync(await Site.SubmitAsync(lines, timeout: ShortTimeout), "failed")).ShouldMention("shop-db-1 is unhealthy");

        (await Site.RunAsync("docker inspect -f '{{.State.Health.Status}}' shop-db-1")).ShouldBe("healthy");
    }

    [Fact]
    public async Task UndoOfOnlyTheEdit_AppliesItToTheRunningServices()
    {
        await StartShopAsync();
        var edit = await Site.SubmitAsync(Upgrade);
        await Site.ApproveAsync(edit, "completed");
        await Site.ApproveAsync(await Site.SubmitAsync(Up), "completed");
        await Site.RunAsync("docker compose stop db");

        await Site.ApproveAsync(await Site.UndoAsync(edit), "completed");

        (await ReadVersionsAsync()).ShouldBe("1 -");
    }

    [Fact]
    public async Task UnhealthyRelease_IsRolledBack_AndTheRolloutStops()
    {
        await StartShopAsync();
        await Site.RunAsync("docker compose stop db");
        await Site.Client.PutRunbookAsync("rb-release", $$"""
            hosts: [{{DockerHost.Name}}, signed]
            steps: [{command: "cd shop && sed -i s/shop:1/shop:3/ compose.yaml && {{Up}}", rollback: auto}]
            """);
        var run = await Site.Client.StartSessionAsync("RELEASE-1", "rb-release", "prod-standard");
        await Site.WaitForAsync(run, Waiting);
        (await Site.RunCliAsync("approvals", $"{run}")).ShouldMention("data may have been migrated");

        var report = await Site.ApproveAsync(run, "failed");

        report.ShouldMention("shop-api-1 is unhealthy");
        report.ShouldMention("signed ... pending");
        (await ReadVersionsAsync()).ShouldBe("1 -");
    }

    [Fact]
    public async Task SettingsFromAnExtraFile_UndoDoesNotClaimSuccess()
    {
        await StartShopAsync("echo 'services: {db: {environment: {PORT: 8083}}}' >extra.yaml");
        var run = await Site.SubmitAsync("docker compose -f compose.yaml -f extra.yaml up -d");
        (await Site.Client.GetSessionAsync(run)).ToString().ShouldMention("not its volumes or the settings");
        await Site.ApproveAsync(run, "completed");

        (await Site.ApproveAsync(await Site.UndoAsync(run), "paused")).ShouldMention("shop-db-1 keeps its new settings");
    }

    [Fact]
    public async Task ProjectBreaksDuringAFailedRelease_RunDoesNotClaimThatNothingChanged()
    {
        await StartShopAsync("sed -i 's/shop:1/shop:2/; s/interval: 1s/interval: 1h/' compose.yaml");
        await Site.RunAsync("sed -i s/shop:2/shop:3/ compose.yaml");
        var run = await Site.SubmitAsync(Up);
        await Site.ApproveWithoutWaitingAsync(run);
        await ComposeFixture.RunPoller.UntilAsync(async () => await ReadVersionsAsync() == "3 1");

        await Site.RunAsync("echo 'X=\"open' >>.env; docker kill shop-api-1");

        (await Site.WaitForAsync(run, "paused")).ShouldNotContain("changed nothing");
    }

    [Fact]
    public async Task ReleaseCrashes_QueueIsRolledBack()
    {
        await StartShopAsync("/opt/release shop:4 4 crashing");

        (await Site.ApproveAsync(await Site.SubmitAsync($"sed -i s/TAG=1/TAG=4/ .env\n{Up}"), "failed")).ShouldMention("shop-db-1 has exited");

        (await ReadVersionsAsync()).ShouldBe("1 1");
    }

    [Fact]
    [CoveredBy(
        "HostRollbackSystemTests.WorkerKilledDuringStep_PausesUntilTheOperatorRestoresAnyway",
        "ComposeRollbackSystemTests.ReleaseCrashes_QueueIsRolledBack")]
    public async Task WorkerIsKilledDuringTheDeployment_RollbackServesTheEarlierVersion()
    {
        await StartShopAsync("docker pull -q 127.0.0.1:5000/shop:2");
        var run = await Site.SubmitAsync($"sed -i 's/shop:1/shop:2/; s/interval: 1s/interval: 1h/' compose.yaml\n{Up}");
        await Site.ApproveWithoutWaitingAsync(run);
        await ComposeFixture.RunPoller.UntilAsync(async () => await ReadVersionsAsync() == "2 1");

        Site.Installation.WorkerProcesses["local-1"].Kill();
        await Site.Installation.WorkerProcesses["local-1"].WaitForExitAsync().WaitAsync(TimeSpan.FromMinutes(1));
        Site.Installation.StartWorker("local-1", "--policy", "team");
        await Site.WaitForAsync(run, "paused");
        if ((await Site.Client.GetSessionAsync(run))["reason"]!.ToString() != "rollback_failed")
            await Site.Client.SendDirectiveAsync(run, "rollback");
        await Site.WaitForAsync(run, "paused");
        var conflict = (await Site.Client.GetSessionAsync(run))["directives"]![0]!["conflict_id"]!.ToString();
        await Site.RunCliAsync("run", "rollback", $"{run}", "--restore-anyway", conflict, "--reason", "it has ended");

        await Site.WaitForAsync(run, "failed");
        (await ReadVersionsAsync()).ShouldBe("1 1");
    }

    [Fact]
    public async Task EarlierImage_WarnsAfterARedeployment_IsRequired_AndExpiresWithTheSavedCopies()
    {
        await StartShopAsync("echo TAG=2 >>.env");
        var run = await Site.SubmitAsync($"{Upgrade}\n{Up}", asksForDiff: true);
        (await Site.Client.GetSessionAsync(run))["steps"]!.AsArray().Count.ShouldBe(3, "only the edit has a preview step, as in release 1.0.0");
        await Site.ApproveAsync(run, "completed");
        await Site.RunAsync($"echo OTHER=1 >>.env; {Up}");
        var undo = await Site.UndoAsync(run);
        (await Site.WaitForAsync(undo, Waiting)).ShouldMention("shop-api-1 was replaced");
        await Site.Client.CancelSessionAsync(undo);

        var kept = await Site.RunAsync("docker images cavra-saved --format '{{.Repository}}:{{.Tag}}'; docker image prune -af >&2");
        undo = await Site.UndoAsync(run);
        (await Site.WaitForAsync(undo, "paused")).ShouldMention("earlier image of shop-api-1 ... deleted");
        await Site.Client.CancelSessionAsync(undo);

        await Site.RunAsync($"docker tag 127.0.0.1:5000/shop:2 {kept}; cd /var/tmp/cavra-saved-*; rm .swept; echo 1 | tee {run}-*/expires");
        await Site.ApproveAsync(await Site.SubmitAsync("touch other"), "completed");
        (await Site.RunAsync("docker images -q cavra-saved")).ShouldBeEmpty();
    }
}
