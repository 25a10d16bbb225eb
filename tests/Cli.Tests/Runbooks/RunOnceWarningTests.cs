using Cavra.Actors.Cli.Tests.StandIn;

namespace Cavra.Actors.Cli.Tests.Runbooks;

public sealed class RunOnceWarningTests
{
    [Theory]
    [InlineData("hosts: [a, b]", "web", true)]
    [InlineData("hosts: [a, b]", "other", false)]
    [InlineData("hosts: [a]", "web", false)]
    [InlineData("hosts: [a, b], rollout: {at_once: 100%}", "web", false)]
    public async Task Validate_RoleWithRunOnce_WarnsOnlyInWaves(string fields, string role, bool isWarned)
    {
        using var cli = new CliTestHarness();
        Directory.CreateDirectory(Path.Combine(cli.Folder, "play/roles/web/tasks"));
        cli.WriteFile("play/roles/web/tasks/main.yml", "- command: migrate\n  run_once: true\n");
        cli.WriteFile("play/site.yml", $"- hosts: all\n  roles: [{role}]\n");
        cli.WriteFile("once.yaml", $"steps:\n  - {{connector: ansible, folder: play, command: [site.yml], {fields}}}\n");

        (await cli.RunAsync("runbook", "validate", "once.yaml")).ShouldBe(0, cli.Out + cli.Error);

        cli.Out.Contains("roles/web/tasks/main.yml:2 has run_once", StringComparison.Ordinal).ShouldBe(isWarned);
    }
}
