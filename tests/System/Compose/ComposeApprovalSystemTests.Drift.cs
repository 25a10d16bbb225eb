namespace Cavra.Actors.SystemTests.Compose;

/// <summary>Tests projects that change between the request and the deployment, by the approved lines or by someone else.</summary>
public sealed partial class ComposeApprovalSystemTests
{
    private const string Down = "docker compose down";
    private const string NoDigests = "this version of Compose does not report digests";
    private const string ListStarts = "docker ps -q | xargs docker inspect -f '{{.Id}} {{.State.StartedAt}}'";

    [Theory]
    [CoveredBy(
        "ComposeApprovalSystemTests.GitDeployment_IsUndoneWithItsContainers",
        "ComposeRollbackSystemTests.Change_NeedsOneRequest_AndIsUndone")]
    [InlineData($"git checkout -q next\n{Down}\n{Up}")]
    [NightlyData($"mv new.yaml compose.yaml && {Up}")]
    [NightlyData($"{Down}\ntar xf next.tar\ndocker compose pull\n{Up}")]
    [NightlyData($"curl -so compose.yaml file://{ComposeFixture.Folder}/new.yaml && {Down} && {Up}")]
    [NightlyData($"docker compose --profile tools down\n{Upgrade}\n{Up}")]
    public async Task EarlierCommandRewritesTheProject_IsNotKnownYet_AndNeedsOneRequest(string lines)
    {
        await StartShopAsync(PrepareRelease("shop:2"));
        var run = await Site.SubmitAsync(lines);

        var request = await Site.WaitForAsync(run, Waiting);

        request.ShouldMention("deploy ... not known yet");
        request.ShouldNotContain("unchanged");
        await Site.ApproveAsync(run, "completed");
        (await ReadVersionsAsync()).ShouldBe("2 1");
    }

    [Fact]
    public async Task GitDeployment_IsUndoneWithItsContainers()
    {
        await StartShopAsync(PrepareRelease("shop:2"));
        var run = await Site.SubmitAsync($"git checkout -q next && {Up}");
        (await Site.WaitForAsync(run, Waiting)).ShouldMatch(@"(?s)\+ \w+ two.*M compose.yaml.*not known yet");
        await Site.ApproveAsync(run, "completed");
        (await ReadVersionsAsync()).ShouldBe("2 1");

        await Site.ApproveAsync(await Site.UndoAsync(run), "completed");

        (await ReadVersionsAsync()).ShouldBe("1 1");
        (await Site.RunAsync("git branch --show-current")).ShouldBe("main");
    }

    [Fact]
    public async Task EarlierCommandNamesAMissingImage_NothingIsStopped()
    {
        Assert.SkipUnless(Site.ReportsDigests, NoDigests);
        await StartShopAsync(PrepareRelease("shop:9"));
        var start = await Site.RunAsync(ListStarts);

        (await Site.ApproveAsync(await Site.SubmitAsync($"git checkout -q next\n{Down}\n{Up}"), "failed")).ShouldMention("up -d ... shop:9");

        (await Site.RunAsync(ListStarts)).ShouldBe(start);
    }

    [Fact]
    public async Task SomeoneEditsTheProjectDuringTheApproval_AsksBeforeTheStop()
    {
        await StartShopAsync("docker pull -q 127.0.0.1:5000/shop:2");
        var start = await Site.RunAsync(ListStarts);
        var run = await Site.SubmitAsync($"{Down}\n{Up}");
        await Site.WaitForAsync(run, Waiting);
        await Site.RunAsync(Upgrade);

        (await Site.ApproveAsync(run, Waiting)).ShouldMention("create ... api ... shop:2");

        (await Site.RunAsync(ListStarts)).ShouldBe(start);
        await Site.ApproveAsync(run, "completed");
        (await ReadVersionsAsync()).ShouldBe("2 1");
    }

    [Theory]
    [NightlyData(Down)]
    [InlineData("docker compose stop")]
    public async Task SomeoneEditsTheProjectAfterTheStop_TheEarlierVersionIsStarted(string stop)
    {
        await StartShopAsync("docker pull -q 127.0.0.1:5000/shop:2; mkfifo pipe");
        var run = await Site.SubmitAsync($"{stop}\ncat pipe\n{Up}");

        await Task.WhenAll(Site.ApproveAsync(run, "failed"), Site.RunAsync($"timeout 120 sh -c 'exec 3>pipe; {Upgrade}'"));

        (await ReadVersionsAsync()).ShouldBe("1 1");
    }

    [Theory]
    [InlineData($"docker compose pull && {Up}")]
    [NightlyData($"{Up} --pull always")]
    public async Task TagMovesAfterTheLastCheck_ChangesNoContainer_UnlessTheApprovalSaidSo(string deploy)
    {
        await StartShopAsync("/opt/release shop:latest old; echo TAG=latest >>.env; mkfifo pipe");
        await Site.RunAsync("/opt/release shop:latest approved");
        var run = await Site.SubmitAsync($"cat pipe && {deploy}");
        (await Site.WaitForAsync(run, Waiting)).Contains("runs as typed", StringComparison.Ordinal).ShouldBe(!Site.ReportsDigests);

        var move = Site.RunAsync("timeout 120 sh -c 'exec 3>pipe; /opt/release shop:latest moved'");
        await Task.WhenAll(Site.ApproveAsync(run, Site.ReportsDigests ? "failed" : "completed"), move);

        (await ReadVersionsAsync()).ShouldBe(Site.ReportsDigests ? "1 old" : "1 moved");
    }

    [Theory]
    [InlineData($"docker compose pull && {Up}")]
    [NightlyData(Up)]
    public async Task HookHasItsOwnImage_ComposePullsIt(string deploy)
    {
        await StartShopAsync("/opt/release hook:1 hook");
        var isValid = await Site.RunAsync($$$"""
            echo 'services: {api: {pre_start: [{image: "127.0.0.1:5000/hook:1", command: [test, "1"]}]}}' >compose.override.yaml
            {{{Upgrade}}}; docker compose config -q || echo no
            """);
        Assert.SkipWhen(isValid == "no", "this version of Compose has no pre_start");

        (await Site.ApproveAsync(await Site.SubmitAsync(deploy), "completed")).ShouldMention("images of hooks");

        (await ReadVersionsAsync()).ShouldBe("2 1");
    }

    [Theory]
    [InlineData($"docker compose pull && {Up}")]
    [NightlyData($"docker compose pull\n{Up}")]
    [NightlyData($"{Up} --pull always")]
    public async Task TagMovesDuringApproval_AsksAgainBeforeAnyChange(string lines)
    {
        Assert.SkipUnless(Site.ReportsDigests, NoDigests);
        await StartShopAsync("/opt/release shop:latest old; echo TAG=latest >>.env");
        await Site.RunAsync("/opt/release shop:latest approved");
        var run = await Site.SubmitAsync(lines);
        (await Site.WaitForAsync(run, Waiting)).ShouldContain("recreate  db");
        await Site.RunAsync("/opt/release shop:latest moved");

        await Site.ApproveAsync(run, Waiting);

        (await ReadVersionsAsync()).ShouldBe("1 old");
        await Site.ApproveAsync(run, "completed");
        (await ReadVersionsAsync()).ShouldBe("1 moved");
        var digest = await Site.RunAsync("docker inspect -f '{{.RepoDigests}}' 127.0.0.1:5000/shop:latest | sed 's/.*sha256://' | cut -c -12");
        (await Site.RunCliAsync("run", "show", $"{run}")).ShouldMention($"recreate ... db ... {digest}");
        await Site.RunAsync($"docker image prune -f; {StopRegistry}");
        await Site.ApproveAsync(await Site.UndoAsync(run), "completed");
        await Site.RunAsync(Up);
        (await ReadVersionsAsync()).ShouldBe("1 old");
    }

    /// <summary>Returns a script that puts the next release into a branch, a file and an archive.</summary>
    private static string PrepareRelease(string image) => $"""
        git init -q -b main; git config user.name test; git config user.email test@example.test; git add compose.yaml; git commit -qm one
        git checkout -qb next; sed -i s/shop:1/{image}/ compose.yaml; git commit -qam two
        cp compose.yaml new.yaml; tar cf next.tar compose.yaml; git checkout -q main
        """;
}
