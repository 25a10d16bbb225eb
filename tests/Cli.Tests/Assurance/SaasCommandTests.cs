using Cavra.Actors.Cli.Tests.StandIn;

namespace Cavra.Actors.Cli.Tests.Assurance;

public sealed class SaasCommandTests
{
    [Fact]
    public async Task SaasWorkerHandoff_PrintsRequestAndResponseWithoutCallingApi()
    {
        await using var api = await StandInApi.StartAsync();
        using var cli = new CliTestHarness(api);
        (
            await cli.RunAsync(
                "saas",
                "worker-handoff",
                "tenant-demo",
                "--worker-mode",
                "shadow",
                "--worker-target",
                "a",
                "--worker-target",
                "b",
                "--blocker",
                "owner pending"
            )
        ).ShouldBe(0, cli.Error);
        var pair = JsonDocument.Parse(cli.Out).RootElement;
        pair.GetProperty("request")
            .GetProperty("payload")
            .GetProperty("worker_targets")
            .EnumerateArray()
            .Select(t => t.GetString())
            .ShouldBe(["a", "b"]);
        var summary = pair.GetProperty("response").GetProperty("payload").GetProperty("summary");
        (summary.GetProperty("worker_mode").GetString(), summary.GetProperty("blockers")[0].GetString()).ShouldBe(("shadow", "owner pending"));
        api.Requests.ShouldBeEmpty();
    }

    [Theory]
    [InlineData(1, "worker_mode must be one of: dry_run, live, shadow, unknown", "saas", "worker-handoff", "t", "--worker-mode", "fast")]
    [InlineData(1, "sensitive value", "saas", "worker-handoff", "t", "--worker-owner", "ghp_0123456789abcdefghijkl")]
    [InlineData(1, "tenant_id must not be empty", "saas", "operating-automation", " ")]
    [InlineData(2, "missing argument TENANT_ID", "saas", "worker-handoff")]
    [InlineData(0, "", "saas", "contract")]
    public async Task Saas_ReturnsExpectedExitCodeAndError(int exitCode, string error, params string[] args)
    {
        await using var api = await StandInApi.StartAsync();
        using var cli = new CliTestHarness(api);
        (await cli.RunAsync(args)).ShouldBe(exitCode, cli.Error);
        cli.Error.ShouldContain(error);
    }
}
