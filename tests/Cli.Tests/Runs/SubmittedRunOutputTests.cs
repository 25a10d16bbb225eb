using Cavra.Actors.Cli.Tests.StandIn;
using Cavra.Actors.Hosts.FileEdits;

namespace Cavra.Actors.Cli.Tests.Runs;

public sealed class SubmittedRunOutputTests
{
    [Theory]
    [InlineData("run undo 6", "failed", "step_failed", 0)]
    [InlineData("sql shop VACUUM -t FIX-1 --detach", "cancelled", "", 3)]
    [InlineData("sql shop VACUUM -t FIX-1 --detach", "paused", "step_failed", 4)]
    [InlineData("sql shop VACUUM -t FIX-1 --detach", "paused", "", 0)]
    [InlineData("sql shop VACUUM -t FIX-1 --detach", "completed", "", 0)]
    [InlineData("sql shop VACUUM -t FIX-1 --detach", "failed", "step_failed", 1)]
    public async Task Submit_RunStopsBeforeItsApproval_OnlyDetachExitsWithItsState(string line, string state, string reason, int expected)
    {
        await using var api = (await StartApiAsync("running"))
            .AddResponse("GET /api/v1/executions/7", $$"""{"session_id":7,"state":"{{state}}","reason":"{{reason}}"}""");
        using var cli = new CliTestHarness(api);

        (await cli.RunAsync(line.Split(' '))).ShouldBe(expected, cli.Error);

        cli.Error.ShouldContain("submitted run 7");
    }

    [Theory]
    [InlineData("do -t FIX-1 --detach reboot", "failed", 1)]
    [InlineData("do -t FIX-1 --detach reboot", "queued", 0)]
    [InlineData("sql shop VACUUM -t FIX-1 --detach -o json", "failed", 1)]
    public async Task Detach_WithoutWaiting_FailsIfTheRunAlreadyHas(string line, string state, int expected)
    {
        await using var api = await StartApiAsync(state);
        using var cli = new CliTestHarness(api);

        (await cli.RunAsync(line.Split(' '))).ShouldBe(expected, cli.Error);

        cli.Out.ShouldContain("7");
    }

    [Fact]
    public async Task DoDetach_ChangeWithPreview_ReturnsWithTheDiffOnceItCanBeApproved()
    {
        const string page = """
            {"items":[{"session_id":7,"step_numbers":[2],"findings":{"steps":[{"step_number":1,"is_preview":true,"output":"+gzip on;\n"}]} }]}
            """;
        await using var api = (await StandInApi.StartAsync())
            .AddResponse("POST /api/v1/commands", """{"session_id":7,"state":"queued","steps":[{"step_number":1,"serves_step":2}]}""")
            .AddResponse("GET /api/v1/executions/7", """{"session_id":7,"state":"waiting_for_approval"}""")
            .AddResponse("GET /api/v1/approvals", page);
        using var cli = new CliTestHarness(api);

        (await cli.RunAsync("do", "-t", "FIX-1", "--detach", "sed -i s/off/on/ /etc/nginx/nginx.conf")).ShouldBe(0, cli.Error);

        cli.Out.ShouldContain("+gzip on;");
        cli.Error.ShouldContain("approve 7");
    }

    [Fact]
    public async Task RunList_ChangeThatWasRolledBack_SaysSo()
    {
        await using var api = (await StandInApi.StartAsync()).AddResponse("GET /api/v1/executions", """
            {"items":[{"session_id":7,"state":"failed","reason":"rolled_back","summary":{"step_states":[{"state":"failed","count":1}]} }]}
            """);
        using var cli = new CliTestHarness(api);

        (await cli.RunAsync("run", "list", "--changes")).ShouldBe(0, cli.Error);

        cli.Out.ShouldContain("failed (rolled back)");
    }

    [Theory]
    [InlineData("--changes")]
    [InlineData("--limit=5")]
    public async Task RunList_TypedChangeOnATerminal_ShowsTheTitleOfItsRequest(string option)
    {
        await using var api = (await StandInApi.StartAsync()).AddResponse("GET /api/v1/executions", """
            {"items":[{"session_id":7,"state":"completed",
            "runbook_id":"command","title":"sed -i s/a/b/ app.ini","recap":{"headline":"Edit app.ini"} }]}
            """);
        using var cli = new CliTestHarness(api) { Width = 150 };

        (await cli.RunAsync("run", "list", option)).ShouldBe(0, cli.Error);

        cli.Out.ShouldContain("Edit app.ini");
        cli.Out.ShouldNotContain("sed -i");
    }

    [Fact]
    public async Task Approvals_DiffWithTabs_IndentsItAndEscapesEverythingElse()
    {
        var edit = new FileEditCommand(FileEditAction.Edit, EditedKind.File, "/etc/nginx/nginx.conf")
        {
            Version = FileEditCommand.NewVersion,
            Patch = "@@ -0,0 +1 @@\n+\tsendfile on;\n",
        };
        var page = $$"""
            {"items":[{"session_id":7,"step_numbers":[2,3],"commands":["cut -d'\t' -f1",{{JsonSerializer.Serialize(edit.Format())}}],
             "findings":{"steps":[{"step_number":1,"is_preview":true,"output":"+\tgzip on;\u001b[2K\rx\n"}]} }]}
            """;
        await using var api = (await StandInApi.StartAsync()).AddResponse("GET /api/v1/approvals", page);
        using var cli = new CliTestHarness(api);

        (await cli.RunAsync("approvals", "7")).ShouldBe(0, cli.Error);

        cli.Out.ShouldContain(@"+    gzip on;\x1b[2K\rx");
        cli.Out.ShouldContain("+    sendfile on;");
        cli.Out.ShouldContain(@"cut -d'\t' -f1");
    }

    [Theory]
    [InlineData("approvals 7", "waiting_for_approval", true)]
    [InlineData("approvals 7 -o json", "waiting_for_approval", true)]
    [InlineData("approvals 7 --state decided", "waiting_for_approval", false)]
    [InlineData("approvals 7", "executing", false)]
    public async Task Approvals_RequestIsNotListedYet_WaitsForItOnlyIfItsRunDoes(string line, string state, bool isShown)
    {
        await using var api = (await StandInApi.StartAsync())
            .AddResponse("GET /api/v1/executions/7", $$"""{"session_id":7,"state":"{{state}}"}""")
            .AddResponse("GET /api/v1/approvals", """{"items":[]}""")
            .AddResponse("GET /api/v1/approvals", """{"items":[{"session_id":7,"step_numbers":[1],"commands":["reboot"]}]}""");
        using var cli = new CliTestHarness(api);

        (await cli.RunAsync(line.Split(' '))).ShouldBe(0, cli.Error);

        cli.Out.Contains("reboot", StringComparison.Ordinal).ShouldBe(isShown, cli.Out);
    }

    private static async Task<StandInApi> StartApiAsync(string state)
    {
        var run = $$"""{"session_id":7,"ticket_id":"FIX-1","state":"{{state}}"}""";
        return (await StandInApi.StartAsync())
            .AddResponse("GET /api/v1/databases/shop", """{"engine":"postgresql"}""")
            .AddResponse("POST /api/v1/commands", run)
            .AddResponse("POST /api/v1/executions/6/undo", run);
    }
}
