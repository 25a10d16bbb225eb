using Cavra.Actors.SystemTests.Hosts;
using Cavra.Actors.Testing.Docker;

namespace Cavra.Actors.SystemTests.Compose;

/// <summary>Tests Compose deployments in prod against a real Docker Engine, by the version that the containers serve.</summary>
public sealed partial class ComposeSystemTests : IClassFixture<ComposeFixture>
{
    private const string Waiting = "waiting_for_approval";
    private const string Secret = "plainvalue4713";
    private const string Up = "docker compose up -d";
    private const string Upgrade = "sed -i s/shop:1/shop:2/ compose.yaml";
    private const string StopRegistry = "sudo kill -STOP $(cat /run/registry.pid)";
    private const string Shop = """
        services:
          api:
            image: 127.0.0.1:5000/shop:1
            network_mode: host
            env_file: .env
            environment: {PORT: "8081", TZ: "${TZ:-Europe/Oslo}"}
            volumes: [data:/data]
            healthcheck: {test: "test -e /healthy", interval: 1s, retries: 1}
          db:
            image: 127.0.0.1:5000/shop:${TAG}
            network_mode: host
            environment: {PORT: "8082"}
            volumes: [data:/data, ./db.conf:/etc/db.conf]
        volumes: {data: {}}
        """;

    private readonly ComposeFixture _site;

    public ComposeSystemTests(ComposeFixture site)
    {
        Assert.SkipWhen(ComposeFixture.SkipReason is not null, ComposeFixture.SkipReason ?? "");
        _site = site;
    }

    [Fact]
    public async Task Prompt_EditAndDeploy_IsUndoneWithoutTheRegistryAndKeepsTheData()
    {
        await StartShopAsync();
        await _site.RunAsync("""
            docker exec shop-api-1 sh -c 'echo x >/tmp/upload'
            docker exec -d shop-db-1 sh -c 'while echo $((n += 1)) >>/data/rows; do sleep 1; done'
            """);
        await using var terminal = new TmuxTerminal();
        await terminal.StartAsync(_site.Installation, "sed -i s/shop:1/shop:2/", "shell", "signed");
        var prompt = new PromptDriver(terminal, _site.Client);
        await prompt.PasteAsync($"cd {ComposeFixture.Folder}");
        await terminal.EnterAsync("vim compose.yaml", "1 queued");

        var screen = await prompt.PasteAsync($"docker compose pull && {Up}", ":submit");

        screen.ShouldMention("api loses ... /tmp/upload");
        screen.ShouldMention("recreate ... api ... shop:1 ... shop:2");
        screen.ShouldMention(_site.ReportsDigests ? "unchanged ... db" : "not known yet ... db");
        (await ReadVersionsAsync()).ShouldBe("2 1");
        var rows = await _site.RunAsync($"{StopRegistry}; docker rmi -f 127.0.0.1:5000/shop:1 >&2; docker exec shop-db-1 busybox cat /data/rows");

        (await prompt.PasteAsync(":undo")).ShouldMention("data and migrations stay");

        (await ReadVersionsAsync()).ShouldBe("1 1");
        (await _site.RunAsync("cat compose.yaml")).ShouldBe(Shop);
        (await _site.RunAsync("docker exec shop-api-1 sh -c 'echo $TZ; busybox cat /data/rows'")).ShouldStartWith($"Europe/Oslo\n{rows}\n");
        prompt.Requests.ShouldBe(2);
        terminal.Screen.ShouldNotContain(Secret);
    }

    [Theory]
    [InlineData($"docker compose pull && {Up}")]
    [NightlyData($"docker compose pull\n{Up}")]
    [NightlyData($"{Up} --pull always")]
    public async Task TagMovesDuringApproval_AsksAgainBeforeAnyChange(string lines)
    {
        Assert.SkipUnless(_site.ReportsDigests, NoDigests);
        await StartShopAsync("/opt/release shop:latest old; echo TAG=latest >>.env");
        await _site.RunAsync("/opt/release shop:latest approved");
        var run = await _site.SubmitAsync(lines);
        (await _site.WaitForAsync(run, Waiting)).ShouldContain("recreate  db");
        await _site.RunAsync("/opt/release shop:latest moved");

        await _site.ApproveAsync(run, Waiting);

        (await ReadVersionsAsync()).ShouldBe("1 old");
        await _site.ApproveAsync(run, "completed");
        (await ReadVersionsAsync()).ShouldBe("1 moved");
        var digest = await _site.RunAsync("docker inspect -f '{{.RepoDigests}}' 127.0.0.1:5000/shop:latest | sed 's/.*sha256://' | cut -c -12");
        (await _site.RunCliAsync("run", "show", $"{run}")).ShouldMention($"recreate ... db ... {digest}");
        await _site.RunAsync($"docker image prune -f; {StopRegistry}");
        await _site.ApproveAsync(await _site.UndoAsync(run), "completed");
        await _site.RunAsync(Up);
        (await ReadVersionsAsync()).ShouldBe("1 old");
    }

    [Theory]
    [NightlyData("sed -i s/TAG=1/TAG=2/ .env\nsudo docker compose up -d", "1 2")]
    [NightlyData($"TAG=2 {Up}", "1 2")]
    [InlineData("docker stop shop-db-1", "1 -")]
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
        var start = await _site.RunAsync(ListState);
        var run = await _site.SubmitAsync(lines);

        await _site.ApproveAsync(run, "completed");
        (await ReadVersionsAsync()).ShouldBe(versions);
        await _site.ApproveAsync(await _site.UndoAsync(run), "completed");

        (await ReadVersionsAsync()).ShouldBe("1 1");
        (await _site.RunAsync(ListState)).ShouldBe(start);
    }

    [Theory]
    [InlineData(" && ")]
    [NightlyData("\n")]
    public async Task PruneAfterTheRelease_KeepsTheUndo(string separator)
    {
        await StartShopAsync("/opt/release shop:latest old; echo TAG=latest >>.env");
        await _site.RunAsync("/opt/release shop:latest new");
        var run = await _site.SubmitAsync($"{Up} --pull always{separator}docker image prune -f");
        await _site.ApproveAsync(run, "completed");
        (await ReadVersionsAsync()).ShouldBe("1 new");

        await _site.ApproveAsync(await _site.UndoAsync(run), "completed");

        (await ReadVersionsAsync()).ShouldBe("1 old");
    }

    [Theory]
    [InlineData("echo new >db.conf\ndocker compose restart db")]
    [NightlyData("echo new >db.conf && docker restart shop-db-1")]
    public async Task EditBreaksARestartedContainer_IsRolledBack(string lines)
    {
        await StartShopAsync("echo 'services: {db: {healthcheck: {test: busybox grep old /etc/db.conf, interval: 1s}}}' >compose.override.yaml");

        (await _site.ApproveAsync(await _site.SubmitAsync(lines, timeout: ShortTimeout), "failed")).ShouldMention("shop-db-1 is unhealthy");

        (await _site.RunAsync("docker inspect -f '{{.State.Health.Status}}' shop-db-1")).ShouldBe("healthy");
    }

    [Fact]
    public async Task UndoOfOnlyTheEdit_AppliesItToTheRunningServices()
    {
        await StartShopAsync();
        var edit = await _site.SubmitAsync(Upgrade);
        await _site.ApproveAsync(edit, "completed");
        await _site.ApproveAsync(await _site.SubmitAsync(Up), "completed");
        await _site.RunAsync("docker compose stop db");

        await _site.ApproveAsync(await _site.UndoAsync(edit), "completed");

        (await ReadVersionsAsync()).ShouldBe("1 -");
    }

    [Fact]
    public async Task UnhealthyRelease_IsRolledBack_AndTheRolloutStops()
    {
        await StartShopAsync();
        await _site.RunAsync("docker compose stop db");
        await _site.Client.PutRunbookAsync("rb-release", $$"""
            hosts: [{{DockerHost.Name}}, signed]
            steps: [{command: "cd shop && sed -i s/shop:1/shop:3/ compose.yaml && {{Up}}", rollback: auto}]
            """);
        var run = await _site.Client.StartSessionAsync("RELEASE-1", "rb-release", "prod-standard");
        await _site.WaitForAsync(run, Waiting);
        (await _site.RunCliAsync("approvals", $"{run}")).ShouldMention("data may have been migrated");

        var report = await _site.ApproveAsync(run, "failed");

        report.ShouldMention("shop-api-1 is unhealthy");
        report.ShouldMention("signed ... pending");
        (await ReadVersionsAsync()).ShouldBe("1 -");
    }

    [Fact]
    public async Task SettingsFromAnExtraFile_UndoDoesNotClaimSuccess()
    {
        await StartShopAsync("echo 'services: {db: {environment: {PORT: 8083}}}' >extra.yaml");
        var run = await _site.SubmitAsync("docker compose -f compose.yaml -f extra.yaml up -d");
        (await _site.Client.GetSessionAsync(run)).ToString().ShouldMention("not its volumes or the settings");
        await _site.ApproveAsync(run, "completed");

        (await _site.ApproveAsync(await _site.UndoAsync(run), "paused")).ShouldMention("shop-db-1 keeps its new settings");
    }

    [Fact]
    public async Task ProjectBreaksDuringAFailedRelease_RunDoesNotClaimThatNothingChanged()
    {
        await StartShopAsync("sed -i 's/shop:1/shop:2/; s/interval: 1s/interval: 1h/' compose.yaml");
        await _site.RunAsync("sed -i s/shop:2/shop:3/ compose.yaml");
        var run = await _site.SubmitAsync(Up);
        await _site.ApproveWithoutWaitingAsync(run);
        await ComposeFixture.RunPoller.UntilAsync(async () => await ReadVersionsAsync() == "3 1");

        await _site.RunAsync("echo 'X=\"open' >>.env; docker kill shop-api-1");

        (await _site.WaitForAsync(run, "paused")).ShouldNotContain("changed nothing");
    }

    [Fact]
    public async Task ReleaseCrashes_QueueIsRolledBack()
    {
        await StartShopAsync("/opt/release shop:4 4 crashing");

        (await _site.ApproveAsync(await _site.SubmitAsync($"sed -i s/TAG=1/TAG=4/ .env\n{Up}"), "failed")).ShouldMention("shop-db-1 has exited");

        (await ReadVersionsAsync()).ShouldBe("1 1");
    }

    [Fact]
    public async Task WorkerIsKilledDuringTheDeployment_RollbackServesTheEarlierVersion()
    {
        await StartShopAsync("docker pull -q 127.0.0.1:5000/shop:2");
        var run = await _site.SubmitAsync($"sed -i 's/shop:1/shop:2/; s/interval: 1s/interval: 1h/' compose.yaml\n{Up}");
        await _site.ApproveWithoutWaitingAsync(run);
        await ComposeFixture.RunPoller.UntilAsync(async () => await ReadVersionsAsync() == "2 1");

        _site.Installation.WorkerProcesses["local-1"].Kill();
        await _site.Installation.WorkerProcesses["local-1"].WaitForExitAsync().WaitAsync(TimeSpan.FromMinutes(1));
        _site.Installation.StartWorker("local-1", "--policy", "team");
        await _site.WaitForAsync(run, "paused");
        if ((await _site.Client.GetSessionAsync(run))["reason"]!.ToString() != "rollback_failed")
            await _site.Client.SendDirectiveAsync(run, "rollback");
        await _site.WaitForAsync(run, "paused");
        var conflict = (await _site.Client.GetSessionAsync(run))["directives"]![0]!["conflict_id"]!.ToString();
        await _site.RunCliAsync("run", "rollback", $"{run}", "--restore-anyway", conflict, "--reason", "it has ended");

        await _site.WaitForAsync(run, "failed");
        (await ReadVersionsAsync()).ShouldBe("1 1");
    }

    [Fact]
    public async Task EarlierImage_WarnsAfterARedeployment_IsRequired_AndExpiresWithTheSavedCopies()
    {
        await StartShopAsync("echo TAG=2 >>.env");
        var run = await _site.SubmitAsync($"{Upgrade}\n{Up}", asksForDiff: true);
        (await _site.Client.GetSessionAsync(run))["steps"]!.AsArray().Count.ShouldBe(3, "only the edit has a preview step, as in release 1.0.0");
        await _site.ApproveAsync(run, "completed");
        await _site.RunAsync($"echo OTHER=1 >>.env; {Up}");
        var undo = await _site.UndoAsync(run);
        (await _site.WaitForAsync(undo, Waiting)).ShouldMention("shop-api-1 was replaced");
        await _site.Client.CancelSessionAsync(undo);

        var kept = await _site.RunAsync("docker images cavra-saved --format '{{.Repository}}:{{.Tag}}'; docker image prune -af >&2");
        undo = await _site.UndoAsync(run);
        (await _site.WaitForAsync(undo, "paused")).ShouldMention("earlier image of shop-api-1 ... deleted");
        await _site.Client.CancelSessionAsync(undo);

        await _site.RunAsync($"docker tag 127.0.0.1:5000/shop:2 {kept}; cd /var/tmp/cavra-saved-*; rm .swept; echo 1 | tee {run}-*/expires");
        await _site.ApproveAsync(await _site.SubmitAsync("touch other"), "completed");
        (await _site.RunAsync("docker images -q cavra-saved")).ShouldBeEmpty();
    }

    [Fact]
    public async Task Inspection_ReportsBeforeTheApproval_AndChangesAndRevealsNothing()
    {
        const string MissingImage = $"sed -i s/shop:1/shop:9/ compose.yaml\n{Up}";
        const string ListState = "docker ps -aq; docker images -q; docker volume ls; ls -A . /dev/shm; cat compose.yaml";
        await StartShopAsync("docker volume create spare; echo 'services: {job: {build: .}}' >build.yaml");
        await _site.RunAsync($"echo 'A=\"{Secret}' >.env.quote; echo 'A!={Secret}' >.env.name; echo 'A=${{{Secret}' >.env.brace");
        var start = await _site.RunAsync(ListState);
        (string Lines, string State, string Mention)[] cases =
        [
            ($"sed -i s/env_file/envfile/ compose.yaml\n{Up}", "failed", "envfile ... not allowed"),
            _site.ReportsDigests ? (MissingImage, "failed", "shop:9 ... manifest unknown") : (MissingImage, Waiting, "runs as typed"),
            ($"{Up} cache", "failed", "no such service: cache"),
            ("sed -i 's/shop:1/shop:${LOGIN}/' compose.yaml\n" + Up, Waiting, "not known yet"),
            ("sed -i 's/retries: 1/retries: \"${LOGIN}\"/' compose.yaml\n" + Up, "failed", "up -d ... failed"),
            ("docker compose -f build.yaml up -d", Waiting, "no automatic undo ... builds the image of job"),
            ("docker compose down -v", Waiting, "volume shop_data"),
            ("docker volume rm spare", Waiting, "volume  spare"),
            ("docker system prune -f --volumes", Waiting, "volume  spare"),
            ("sed -i s/old/new/ db.conf", Waiting, "a container mounts ... db.conf"),
            ("docker compose config -q && docker compose --env-file .env --project-directory . config --services", "completed", "api"),
            ("docker compose --env-file .env.quote ps", "failed", "unterminated"),
            ("docker compose --env-file .env.name ps", "failed", "variable name"),
            ("docker compose --env-file .env.brace config -q", "failed", "template"),
        ];

        foreach (var (lines, state, mention) in cases)
        {
            var run = await _site.SubmitAsync(lines);
            var report = await _site.WaitForAsync(run, state);
            await _site.Client.CancelSessionAsync(run);
            report.ShouldMention(mention);
            report.ShouldNotContain(Secret);
        }

        (await _site.RunAsync(ListState)).ShouldBe(start);
    }

    private async Task StartShopAsync(string setup = "true")
    {
        await _site.ResetAsync(Shop);
        await _site.RunAsync($"printf 'TAG=1\\nLOGIN={Secret}\\n' >.env; echo old >db.conf; {setup}; {Up}");
    }

    private Task<string> ReadVersionsAsync() => _site.RunAsync("for port in 8081 8082; do curl -s 127.0.0.1:$port || echo -; done | xargs");
}
