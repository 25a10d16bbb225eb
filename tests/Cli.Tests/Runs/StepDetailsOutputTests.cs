using Cavra.Actors.Cli.Tests.StandIn;

namespace Cavra.Actors.Cli.Tests.Runs;

/// <summary>Verifies that every command that shows a step also prints the step's details from the runbook.</summary>
public sealed class StepDetailsOutputTests
{
    private const string StepJson =
        """{"step_number":1,"name":"Look","state":"pending","command":["df"],"fields":[{"name":"note","value":"Is it full?\nLook twice."}]}""";

    [Theory]
    [InlineData("POST /api/v1/executions/preview", """{"steps":[STEP]}""", "run", "preview", "rb-x", "--ticket", "T-1", "--profile", "dev-flex")]
    [InlineData("GET /api/v1/approvals", """{"items":[{"session_id":7,"step_numbers":[1],"commands":[["df"]],"steps":[STEP]}]}""", "approvals")]
    [InlineData("GET /api/v1/executions/7", """{"session_id":7,"state":"queued","steps":[STEP]}""", "run", "show", "7")]
    public async Task StepDetails_Field_IsPrintedByPreviewApprovalsAndShow(string route, string response, params string[] command)
    {
        await using var api = (await StandInApi.StartAsync())
            .AddResponse("GET /api/v1/executions", """{"items":[]}""")
            .AddResponse(route, response.Replace("STEP", StepJson, StringComparison.Ordinal));
        using var cli = new CliTestHarness(api);

        (await cli.RunAsync([.. command, "--verbose"])).ShouldBe(0, cli.Error);

        cli.Out.ShouldContain("    note     Is it full?\n             Look twice.\n");
    }

    [Theory]
    [InlineData("preview")]
    [InlineData("approvals")]
    public async Task StepDetails_StepOnHosts_PrintsLoginAndNoSandbox(string verb)
    {
        const string SshStepJson = """
            {"step_number":1,"name":"Look","command":["df"],"connector":"ssh","hosts":["web-1"],"logins":["deploy@10.213.77.11"],
             "sandbox_profile":"prod-standard","controls":["namespaces"]}
            """;

        var output = await GetCommandOutputAsync(verb, SshStepJson);

        output.ShouldContain("    where    on web-1, without a sandbox\n    login    deploy@10.213.77.11\n");
        output.ShouldNotContain("prod-standard:");
    }

    [Theory]
    [InlineData("preview")]
    [InlineData("approvals")]
    public async Task StepDetails_StepWithoutHosts_PrintsWorkerSandbox(string verb) =>
        (await GetCommandOutputAsync(verb, """{"step_number":1,"name":"Look","command":["df"],"sandbox_profile":"prod-standard","controls":["namespaces"]}"""))
            .ShouldContain("    where    in a sandbox on the worker\n");

    private static async Task<string> GetCommandOutputAsync(string verb, string step)
    {
        await using var api = (await StandInApi.StartAsync())
            .AddResponse("GET /api/v1/executions", """{"items":[]}""")
            .AddResponse("GET /api/v1/approvals", $$"""{"items":[{"session_id":7,"step_numbers":[1],"commands":[["df"]],"steps":[{{step}}]}]}""")
            .AddResponse("POST /api/v1/executions/preview", $$"""{"steps":[{{step}}]}""");
        using var cli = new CliTestHarness(api);
        string[] command = verb == "approvals" ? [verb] : ["run", verb, "rb-x", "--ticket", "T-1", "--profile", "dev-flex"];
        (await cli.RunAsync([.. command, "--verbose"])).ShouldBe(0, cli.Error);
        return cli.Out;
    }
}
