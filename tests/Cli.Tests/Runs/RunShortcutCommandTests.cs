using Cavra.Actors.Cli.Tests.StandIn;
using Cavra.Actors.Testing;
using static Cavra.Actors.Cli.Tests.StandIn.ApiResponseSamples;

namespace Cavra.Actors.Cli.Tests.Runs;

/// <summary>Tests <c>run logs</c>, <c>resume</c>, <c>skip</c> and <c>rerun</c>, tickets as run IDs, <c>--env</c> and prompts.</summary>
public sealed class RunShortcutCommandTests
{
    private const string RunPath = "/api/v1/executions/7";
    private const string Skips = """ "directives":[{"directive":"resume","effect":"finish the run, skipping step 2","steps":[2]}], """;
    private const string Continues = """ "directives":[{"directive":"resume","effect":"continue with step 2","steps":[]}], """;

    private const string MissingInputs = """
        {"code":"inputs_invalid","detail":"Inputs are required.","errors":{"inputs.mode":["is required."],"inputs.zip":["is required."]},
         "cause":{"kind":"missing_inputs","names":["mode","zip"]}}
        """;

    private const string Approvals = """
        {"items":[{"session_id":5,"eligible":false,"step_numbers":[1],"commands":[["true"]]},
                  {"session_id":6,"eligible":true,"step_numbers":[1],"commands":[["true"]]},
                  {"session_id":7,"eligible":true,"approval_id":"appr-7-2","digest":"d2","step_numbers":[2],"commands":["set -e\nrm -f /work/x"]}]}
        """;

    [Theory]
    [InlineData("resume", "rejected", Skips, null)]
    [InlineData("skip", "rejected", Skips, "resume")]
    [InlineData("retry", "rejected", Skips, "retry")]
    [InlineData("resume", null, Continues, "resume")]
    [InlineData("skip", null, Continues, null)]
    public async Task PausedRun_Verb_SendsDirectiveOnlyIfItDoesWhatTheVerbSays(string verb, string? reason, string directives, string? sent)
    {
        await using var api = (await StandInApi.StartAsync())
            .AddResponse("GET " + RunPath, BuildSession("paused", reason, extraFields: directives))
            .AddResponse($"POST {RunPath}/directive", BuildSession());
        using var cli = new CliTestHarness(api);

        (await cli.RunAsync("run", verb, "7", "-r", "why")).ShouldBe(sent is null ? 1 : 0, cli.Error);

        api.Requests.Where(r => r.Method == "POST")
            .Select(r => Client.ApiValue.Parse(r.Body)["directive"].Text).SingleOrDefault().ShouldBe(sent);
        api.Requests.Any(r => r.Body.Contains("\"fail_if_rejected\":true", StringComparison.Ordinal)).ShouldBe(verb == "resume" && sent is not null);
    }

    [Theory]
    [InlineData("list", """{"text":"Done?"}""", true)]
    [InlineData("show 7", """{"text":"Done?"}""", true)]
    [InlineData("list", "null", false)]
    public async Task PausedRun_OpenQuestion_HasTheSameStateNameAsInTheConsole(string line, string ask, bool needsAnswer)
    {
        await using var api = (await StandInApi.StartAsync())
            .AddResponse("GET /api/v1/executions", """{"items":[{"session_id":7,"state":"paused"}]}""")
            .AddResponse("GET " + RunPath, $$"""{"session_id":7,"state":"paused","steps":[{"step_number":1,"state":"pending","ask":{{ask}} }]}""");
        using var cli = new CliTestHarness(api);

        (await cli.RunAsync(["run", .. line.Split(' ')])).ShouldBe(0, cli.Error);

        cli.Out.Contains("paused (needs answer)", StringComparison.Ordinal).ShouldBe(needsAnswer, cli.Out);
    }

    [Fact]
    public async Task Resume_RunStillWaitsForApproval_SendsNoDirective()
    {
        await using var api = (await StandInApi.StartAsync())
            .AddResponse("GET " + RunPath, BuildSession("waiting_for_approval"))
            .AddResponse($"POST {RunPath}/directive", BuildSession());
        using var cli = new CliTestHarness(api);

        (await cli.RunAsync("run", "resume", "7", "-r", "why")).ShouldBe(1);

        cli.Error.ShouldContain("run 7 is not paused");
        api.Requests.ShouldAllBe(r => r.Method == "GET");
    }

    [Theory]
    [InlineData("""[{"session_id":9,"state":"failed"},{"session_id":7,"state":"paused"}]""", 0)]
    [InlineData("""[{"session_id":7,"state":"failed"},{"session_id":3,"state":"completed"}]""", 0)]
    [InlineData("""[{"session_id":7,"state":"paused"},{"session_id":3,"state":"executing"}]""", 2)]
    [InlineData("[]", 1)]
    public async Task Ticket_AsRunId_SelectsActiveOrLatestRun(string runs, int exitCode)
    {
        await using var api = (await StandInApi.StartAsync())
            .AddResponse("GET /api/v1/executions?limit=50&steps=false&ticket_id=INC-2", $$"""{"items":{{runs}}}""")
            .AddResponse("GET " + RunPath, BuildSession());
        using var cli = new CliTestHarness(api);

        (await cli.RunAsync("run", "show", "INC-2")).ShouldBe(exitCode, cli.Error);

        api.Requests.Count.ShouldBe(exitCode == 0 ? 2 : 1);
    }

    [Fact]
    public async Task RunList_SinceAge_SendsTimestamp()
    {
        await using var api = (await StandInApi.StartAsync()).AddResponse("GET /api/v1/executions", """{"items":[]}""");
        using var cli = new CliTestHarness(api) { Time = new ManualTimeProvider(new DateTimeOffset(2026, 3, 2, 8, 0, 0, TimeSpan.Zero)) };

        (await cli.RunAsync("run", "ls", "--since", "24h", "--status", "running")).ShouldBe(0, cli.Error);

        Uri.UnescapeDataString(api.Requests.Single().Path).ShouldContain("state=executing&since=2026-03-01T08:00:00.000Z");
        (await cli.RunAsync("run", "watch", "7", "--since", "24h")).ShouldBe(2);
    }

    [Fact]
    public async Task Rerun_CopiesSettingsAndOverridesInputs()
    {
        await using var api = (await StandInApi.StartAsync())
            .AddResponse("GET " + RunPath, BuildSession("failed", extraFields: """ "inputs":{"path":"/a","days":3}, """))
            .AddResponse("POST /api/v1/executions", BuildSession());
        using var cli = new CliTestHarness(api);

        (await cli.RunAsync("run", "rerun", "7", "-i", "days=5")).ShouldBe(0, cli.Error);

        GetStartRequests(api).Single().GetRawText().ShouldBe(
            """{"ticket_id":"INC-1","runbook_id":"rb-disk-pressure","environment_profile":"dev-flex","validation_mode":"critical_only","inputs":{"path":"/a","days":5}}""");
    }

    [Fact]
    public async Task LogsFollow_PrintsStepsAndRollbacksAcrossPagesAndOutages()
    {
        var rollback = BuildEvent(4, "execution.step.output", """{"chunk_type":"stdout","data":"undone\u001b","is_rollback":true,"host":"web-1"}""", 2);
        await using var api = (await StandInApi.StartAsync())
            .AddResponse("GET " + RunPath, BuildSession("executing"))
            .AddResponse($"GET {RunPath}/events", $$"""{"events":[{{BuildOutputEvent(1, 1, "one\ntw")}}],"next":1,"end":false}""")
            .AddResponse($"GET {RunPath}/events", "", 502)
            .AddResponse($"GET {RunPath}/events", $$"""{"events":[{{BuildOutputEvent(2, 1, "o\n")}},{{BuildOutputEvent(3, 2, "three")}},{{rollback}}],"next":4,"end":true}""");
        using var cli = new CliTestHarness(api);

        (await cli.RunAsync("run", "logs", "7", "-f")).ShouldBe(0, cli.Error);

        cli.Out.ShouldBe("==> step 1: Look\none\ntwo\n==> step 2: Clean\nthree\n==> step 2: Clean (rollback)\nweb-1 | undone\\x1b\n");
        api.Requests.Last().Path.ShouldContain("since=1&");
    }

    [Theory]
    [InlineData("", true)]
    [InlineData(""" "hosts":[{"host":"web-1"}], """, false)]
    [InlineData(""" "fields":[{"name":"cluster","value":"eu"}], """, false)]
    public async Task Logs_StepWithoutTarget_NamesTheSandboxOnStandardError(string target, bool isNamed)
    {
        var session = BuildSession("completed").Replace("\"phase\"", $"{target}\"sandbox_profile\":\"dev-flex\",\"phase\"", StringComparison.Ordinal);
        await using var api = (await StandInApi.StartAsync())
            .AddResponse("GET " + RunPath, session)
            .AddResponse($"GET {RunPath}/events", $$"""{"events":[{{BuildOutputEvent(1, 1, "one\n")}}],"next":1,"end":true}""");
        using var cli = new CliTestHarness(api);

        (await cli.RunAsync("run", "logs", "7")).ShouldBe(0, cli.Error);

        cli.Out.ShouldBe("==> step 1: Look\none\n");
        cli.Error.Contains("sandbox", StringComparison.Ordinal).ShouldBe(isNamed);
    }

    [Fact]
    public async Task RunStart_OnTerminal_PromptsForTicketAndMissingInputs()
    {
        await using var api = (await StandInApi.StartAsync())
            .AddResponse("POST /api/v1/executions", """{"code":"ticket_required"}""", 422)
            .AddResponse("POST /api/v1/executions", MissingInputs, 422)
            .AddResponse("POST /api/v1/executions", BuildSession())
            .AddResponse("GET /api/v1/runbooks/rb-x",
                """{"runbook":{"inputs":[{"name":"zip","type":"string","description":"Postal code"},{"name":"mode","type":"string","enum":["a","b"]}]}}""");
        using var cli = new CliTestHarness(api) { IsTerminal = true, CanPrompt = true, Input = "CHG-1\n1.10\nc\nb\n" };

        (await cli.RunAsync("run", "start", "rb-x", "--env", "staging")).ShouldBe(0, cli.Error);

        cli.Error.ShouldStartWith("Ticket: zip (Postal code): mode [a, b]: Enter one of: a, b.");
        GetStartRequests(api).Last().GetRawText().ShouldBe(
            """{"ticket_id":"CHG-1","runbook_id":"rb-x","environment":"staging","inputs":{"zip":"1.10","mode":"b"}}""");
    }

    [Theory]
    [InlineData(false, true, "UNRELATED", "table")]
    [InlineData(true, false, "UNRELATED", "table")]
    [InlineData(true, true, "CI", "table")]
    [InlineData(true, true, "CAVRA_NO_PROMPT", "table")]
    [InlineData(true, true, "UNRELATED", "json")]
    public async Task InScript_NeverPrompts(bool isTerminal, bool canPrompt, string variable, string format)
    {
        await using var api = (await StandInApi.StartAsync()).AddResponse("POST /api/v1/executions", MissingInputs, 422);
        using var cli = new CliTestHarness(api) { IsTerminal = isTerminal, CanPrompt = canPrompt, Input = "a\na\na\n" };
        cli.WithVariable(variable, "1");

        (await cli.RunAsync("run", "start", "rb-x", "-o", format)).ShouldBe(1);
        (await cli.RunAsync("approve", "-o", format)).ShouldBe(2);
        (await cli.RunAsync("run", "cancel", "7", "-o", format)).ShouldBe(2);

        api.Requests.Count.ShouldBe(1);
    }

    [Theory]
    [InlineData("2\na\n", """{"step_number":2,"approved":true,"approval_id":"appr-7-2","digest":"d2"}""")]
    [InlineData("3\n2\nr\n\ntoo risky\n", """{"step_number":2,"approved":false,"notes":"too risky","approval_id":"appr-7-2","digest":"d2"}""")]
    [InlineData("2\n\n", null)]
    [InlineData("2\n", null)]
    public async Task Approve_WithoutRun_ShowsCommandAndVotesOnlyOnExplicitAnswer(string input, string? vote)
    {
        await using var api = (await StandInApi.StartAsync())
            .AddResponse("GET /api/v1/approvals", Approvals)
            .AddResponse($"POST {RunPath}/approve", BuildSession());
        using var cli = new CliTestHarness(api) { IsTerminal = true, CanPrompt = true, Input = input };

        await cli.RunAsync("approve");

        cli.Out.ShouldContain("    set -e\n    rm -f /work/x\n");
        api.Requests.SingleOrDefault(r => r.Method == "POST")?.Body.ShouldBe(vote);
        api.Requests.Count(r => r.Method == "POST").ShouldBe(vote is null ? 0 : 1);
    }

    [Theory]
    [InlineData(true, "a\n", 1)]
    [InlineData(true, "q\n", 0)]
    [InlineData(false, "a\n", 0)]
    public async Task Approve_WhileThePreviewRuns_WaitsAndAsksOnlyAtATerminal(bool isTerminal, string input, int votes)
    {
        const string ApprovalsOfRun = """
            {"items":[{"session_id":7,"eligible":true,"approval_id":"appr-7-2","digest":"d2","step_numbers":[2],"commands":["rm -f /work/x"]}]}
            """;
        const string Pending = """[{"approval_id":"appr-7-2","state":"pending","step_numbers":[2]}]""";
        await using var api = (await StandInApi.StartAsync())
            .AddResponse($"GET {RunPath}", BuildSession("executing"))
            .AddResponse($"GET {RunPath}", BuildSession("waiting_for_approval", approvals: Pending))
            .AddResponse("GET /api/v1/approvals", ApprovalsOfRun)
            .AddResponse($"POST {RunPath}/approve", BuildSession());
        using var cli = new CliTestHarness(api) { IsTerminal = isTerminal, CanPrompt = isTerminal, Input = input };

        (await cli.RunAsync("approve", "7")).ShouldBe(isTerminal ? 0 : 1, cli.Error);

        cli.Out.Contains("rm -f /work/x", StringComparison.Ordinal).ShouldBe(isTerminal);
        api.Requests.Count(r => r.Method == "POST" && r.Body.Contains("appr-7-2", StringComparison.Ordinal)).ShouldBe(votes);
    }

    [Fact]
    public async Task Approvals_OfAnUnknownRun_Fails()
    {
        await using var api = (await StandInApi.StartAsync())
            .AddResponse("GET /api/v1/approvals", """{"items":[]}""")
            .AddResponse($"GET {RunPath}", """{"code":"not_found","detail":"The run was not found."}""", 404);
        using var cli = new CliTestHarness(api);

        (await cli.RunAsync("approvals", "7")).ShouldBe(1);

        cli.Error.ShouldContain("not_found");
    }

    private static IEnumerable<JsonElement> GetStartRequests(StandInApi api) =>
        api.Requests.Where(r => r is { Method: "POST", Path: "/api/v1/executions" }).Select(r => JsonElement.Parse(r.Body));
}
