using Cavra.Actors.SystemTests.Callers;

namespace Cavra.Actors.SystemTests.Compose;

/// <summary>Tests what an approval of a Compose deployment shows, and that only the approved deployment runs.</summary>
public sealed partial class ComposeApprovalSystemTests(ComposeFixture site) : ComposeSystemTestBase(site)
{
    [Fact]
    public async Task Up_EveryCaller_ShowsTheApproverTheSameContainers()
    {
        var table = new CallerTable(Site.Installation, Site.Client, "hosts", "signed");
        await Site.ResetAsync("services: {api: {image: '127.0.0.1:5000/shop:1', network_mode: host, stop_grace_period: 0s}}");
        await Site.RunAsync(Up);
        var version = 1;
        var callers = table.Callers.Where(caller => NightlyRun.IsActive ? caller != "shell" : caller is "terminal" or "mcp" or "runbook");
        foreach (var caller in callers)
        {
            await Site.RunAsync($"sed -i s/shop:{version}/shop:{3 - version}/ compose.yaml");
            version = 3 - version;

            var outcome = await table.RunAsync(caller, $"cd {ComposeFixture.Folder} && {Up}");

            outcome.Review.ShouldMention($"recreate ... api ... shop:{version}");
            (await Site.RunAsync("docker ps --format '{{.Image}}'")).ShouldEndWith($"shop:{version}");
        }
    }

    [Fact]
    public async Task Inspection_ReportsBeforeTheApproval_AndChangesAndRevealsNothing()
    {
        const string MissingImage = $"sed -i s/shop:1/shop:9/ compose.yaml\n{Up}";
        const string ListState = "docker ps -aq; docker images -q; docker volume ls; ls -A . /dev/shm; cat compose.yaml";
        await StartShopAsync("docker volume create spare; echo 'services: {job: {build: .}}' >build.yaml");
        await Site.RunAsync($"echo 'A=\"{Secret}' >.env.quote; echo 'A!={Secret}' >.env.name; echo 'A=${{{Secret}' >.env.brace");
        var start = await Site.RunAsync(ListState);
        (string Lines, string State, string Mention)[] cases =
        [
            ($"sed -i s/env_file/envfile/ compose.yaml\n{Up}", "failed", "envfile ... not allowed"),
            Site.ReportsDigests ? (MissingImage, "failed", "shop:9 ... manifest unknown") : (MissingImage, Waiting, "runs as typed"),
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
            var run = await Site.SubmitAsync(lines);
            var report = await Site.WaitForAsync(run, state);
            await Site.Client.CancelSessionAsync(run);
            report.ShouldMention(mention);
            report.ShouldNotContain(Secret);
        }

        (await Site.RunAsync(ListState)).ShouldBe(start);
    }
}
