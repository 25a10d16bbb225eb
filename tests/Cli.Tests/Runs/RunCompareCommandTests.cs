using Cavra.Actors.Cli.Tests.StandIn;

namespace Cavra.Actors.Cli.Tests.Runs;

public sealed class RunCompareCommandTests
{
    [Fact]
    public async Task RunCompare_PrintsDifferingInputsStepsAndOutput()
    {
        await using var api = await StartApiAsync(BuildSessionJson(17, """{"volume":"/srv","days":7}""", 0, 1), BuildSessionJson(21, """{"volume":"/srv","days":14}""", 3, 1));
        api.AddResponse("GET /api/v1/executions/17/steps/1/output", "same\nfine\n").AddResponse("GET /api/v1/executions/21/steps/1/output", "same\nno space\n");
        using var cli = new CliTestHarness(api);

        (await cli.RunAsync("run", "compare", "17", "21")).ShouldBe(0, cli.Error);

        cli.Out.ShouldContain("days");
        cli.Out.ShouldNotContain("volume");
        cli.Out.ShouldContain("Clean: failed, exit 3");
        cli.Out.ShouldContain("    -fine");
        cli.Out.ShouldContain("    +no space");
    }

    [Fact]
    public async Task RunCompare_DifferentRunbookVersions_PrintsSourceDiff()
    {
        await using var api = await StartApiAsync(BuildSessionJson(17, "{}", 0, 1), BuildSessionJson(21, "{}", 0, 2));
        api.AddResponse("GET /api/v1/executions/17/steps/1/output", "x").AddResponse("GET /api/v1/executions/21/steps/1/output", "x")
            .AddResponse("GET /api/v1/runbooks/rb-volume?version=1", """{"source":"title: A\nsteps: []\n"}""")
            .AddResponse("GET /api/v1/runbooks/rb-volume?version=2", """{"source":"title: B\nsteps: []\n"}""");
        using var cli = new CliTestHarness(api);

        (await cli.RunAsync("run", "compare", "17", "21", "-o", "json")).ShouldBe(0, cli.Error);

        using var output = JsonDocument.Parse(cli.Out);
        output.RootElement.GetProperty("source").GetString().ShouldBe("-title: A\n+title: B\n steps: []\n \n");
        output.RootElement.GetProperty("outputs").GetArrayLength().ShouldBe(0);
    }

    [Fact]
    public async Task RunCompare_SameRun_ReportsNoDifferences()
    {
        await using var api = await StartApiAsync(BuildSessionJson(17, "{}", 0, 1), BuildSessionJson(21, "{}", 0, 1));
        api.AddResponse("GET /api/v1/executions/17/steps/1/output", "x");
        using var cli = new CliTestHarness(api);

        (await cli.RunAsync("run", "compare", "17", "17")).ShouldBe(0, cli.Error);

        cli.Error.ShouldContain("no differences");
    }

    private static async Task<StandInApi> StartApiAsync(string first, string second) =>
        (await StandInApi.StartAsync()).AddResponse("GET /api/v1/executions/17", first).AddResponse("GET /api/v1/executions/21", second);

    private static string BuildSessionJson(int id, string inputs, int exitCode, int version) =>
        $$"""
            {"session_id":{{id}},"runbook_id":"rb-volume","runbook_version":{{version}},"state":"{{(
                exitCode == 0 ? "completed" : "failed"
            )}}","inputs":{{inputs}},
             "steps":[{"step_number":1,"name":"Clean","state":"{{(
                exitCode == 0 ? "succeeded" : "failed"
            )}}","exit_code":{{exitCode}},"execution_ms":12,"started_at":"2026-01-02T03:04:05Z"}]}
            """;
}
