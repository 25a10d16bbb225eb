using Cavra.Actors.SystemTests.Callers;

namespace Cavra.Actors.SystemTests.Compose;

public sealed partial class ComposeSystemTests
{
    [Fact]
    public async Task Up_EveryCaller_ShowsTheApproverTheSameContainers()
    {
        var table = new CallerTable(_site.Installation, _site.Client, "hosts", "signed");
        await _site.ResetAsync("services: {api: {image: '127.0.0.1:5000/shop:1', network_mode: host, stop_grace_period: 0s}}");
        await _site.RunAsync(Up);
        var version = 1;
        var callers = table.Callers.Where(caller => NightlyRun.IsActive ? caller != "shell" : caller is "terminal" or "mcp" or "runbook");
        foreach (var caller in callers)
        {
            await _site.RunAsync($"sed -i s/shop:{version}/shop:{3 - version}/ compose.yaml");
            version = 3 - version;

            var outcome = await table.RunAsync(caller, $"cd {ComposeFixture.Folder} && {Up}");

            outcome.Review.ShouldMention($"recreate ... api ... shop:{version}");
            (await _site.RunAsync("docker ps --format '{{.Image}}'")).ShouldEndWith($"shop:{version}");
        }
    }
}
