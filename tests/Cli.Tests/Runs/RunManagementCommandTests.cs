using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Cli.Tests.StandIn;

namespace Cavra.Actors.Cli.Tests.Runs;

public sealed class RunManagementCommandTests
{
    [Theory]
    [InlineData("pause", "/pause", """{"reason":"r \u0022x\u0022"}""")]
    [InlineData("cancel", "/cancel", """{"reason":"r \u0022x\u0022"}""")]
    public async Task RunPauseOrCancel_SendsReason(string verb, string path, string body)
    {
        await using var api = (await StandInApi.StartAsync()).AddResponse("POST /api/v1/executions/7" + path, ApiResponseSamples.BuildSession("paused"));
        using var cli = new CliTestHarness(api);

        (await cli.RunAsync("run", verb, "7", "--reason", "r \"x\"")).ShouldBe(0, cli.Error);

        api.GetSingleRequest("POST", "/api/v1/executions/7" + path).Body.ShouldBe(body);
    }

    [Fact]
    public async Task RunDirective_SendsDirectiveAndReason()
    {
        await using var api = (await StandInApi.StartAsync()).AddResponse("POST /api/v1/executions/7/directive", ApiResponseSamples.BuildSession("executing"));
        using var cli = new CliTestHarness(api);

        (await cli.RunAsync("run", "directive", "7", "retry", "--reason", "fixed it")).ShouldBe(0, cli.Error);

        api.GetSingleRequest("POST", "/api/v1/executions/7/directive").Body.ShouldBe("""{"directive":"retry","reason":"fixed it"}""");
    }

    [Theory]
    [InlineData(new[] { "run", "rollback", "7", "--reason", "bad" }, """{"reason":"bad"}""")]
    [InlineData(new[] { "run", "rollback", "7", "--step", "2", "--reason", "bad" }, """{"step_number":2,"reason":"bad"}""")]
    public async Task RunRollback_SendsReasonAndOptionalStep(string[] args, string body)
    {
        await using var api = (await StandInApi.StartAsync()).AddResponse("POST /api/v1/executions/7/rollback", ApiResponseSamples.BuildSession("rollback"), 202);
        using var cli = new CliTestHarness(api);

        (await cli.RunAsync(args)).ShouldBe(0, cli.Error);

        api.GetSingleRequest("POST", "/api/v1/executions/7/rollback").Body.ShouldBe(body);
    }

    [Theory]
    [InlineData("approve", true)]
    [InlineData("reject", false)]
    public async Task ApproveOrReject_WithStep_SendsDecision(string verb, bool approved)
    {
        await using var api = (await StandInApi.StartAsync()).AddResponse("POST /api/v1/executions/7/approve", ApiResponseSamples.BuildSession("executing"));
        api.AddResponse("GET /api/v1/executions/7", ApiResponseSamples.BuildSession("waiting_for_approval"));
        api.AddResponse("GET /api/v1/approvals", """{"items":[]}""");
        using var cli = new CliTestHarness(api);

        (await cli.RunAsync(verb, "7", "--step", "2", "--notes", "looked at it", "--digest", "d1")).ShouldBe(0, cli.Error);

        api.GetSingleRequest("POST", "/api/v1/executions/7/approve")
            .Body.ShouldBe($$"""{"step_number":2,"approved":{{(approved ? "true" : "false")}},"notes":"looked at it","digest":"d1"}""");
        cli.Out.ShouldContain("now running");
    }

    [Fact]
    public async Task Approve_WithoutStep_UsesOnlyPendingApproval()
    {
        await using var api = (await StandInApi.StartAsync())
            .AddResponse(
                "GET /api/v1/executions/7",
                ApiResponseSamples.BuildSession("waiting_for_approval", approvals: $"[{ApiResponseSamples.BuildApproval(1, "approved")},{ApiResponseSamples.BuildApproval(2)}]")
            )
            .AddResponse("POST /api/v1/executions/7/approve", ApiResponseSamples.BuildSession("waiting_for_approval", approvals: $"[{ApiResponseSamples.BuildApproval(2)}]"));
        api.AddResponse("GET /api/v1/approvals", """{"items":[]}""");
        using var cli = new CliTestHarness(api);

        (await cli.RunAsync("approve", "7")).ShouldBe(0, cli.Error);

        api.GetSingleRequest("POST", "/api/v1/executions/7/approve").Body.ShouldBe("""{"step_number":2,"approved":true}""");
        cli.Out.ShouldContain("(approvals received: 0; required: 1 of approver)");
    }

    [Fact]
    public async Task Approve_NoPendingApproval_PrintsError()
    {
        await using var api = (await StandInApi.StartAsync()).AddResponse("GET /api/v1/executions/7", ApiResponseSamples.BuildSession("executing"));
        api.AddResponse("GET /api/v1/approvals", """{"items":[]}""");
        using var cli = new CliTestHarness(api);

        (await cli.RunAsync("approve", "7")).ShouldBe(1);

        cli.Error.ShouldContain("run 7 has no pending approval (state: running)");
    }

    [Fact]
    public async Task Approvals_PendingApproval_PrintsFullCommandAndApproveHint()
    {
        await using var api = (await StandInApi.StartAsync()).AddResponse("GET /api/v1/executions", """{"items":[]}""").AddResponse(
            "GET /api/v1/approvals",
            """
            {"items":[{"approval_id":"appr-7-1","session_id":7,"ticket_id":"INC-1","runbook_id":"rb-x","title":"Clean","step_numbers":[2,3],"commands":["set -eu\nrm -f /work/one\u001b[8m","df -h"],
             "digest":"d","blast_radius":"medium","environment":"dev","quorum":"1 of sre","votes":[],"seconds_left":125,"state":"notified","eligible":false,"ineligible_reason":"self_approval",
             "requested_by":"account:triage","origin":{"source":"agent","name":"triage","reason":"the disk is full\nsince 3:00"},"requester_problem":"The account triage is disabled: leaked","rules":[{"id":"gate.critical","reason":"Step 2 is critical."}],
             "steps":[{"step_number":2,"rollback":{"command":["cp","a b","c"]},"writable":["/srv/one"],"network":["db-1:5432"],"targets":["host:db-1"],"credentials":["cred-db"],"effect":{"action":"change","reversal":"command","preview":"none","users":[]}},{"step_number":3,"irreversible":true,"effect":{"action":"change","reversal":"none","preview":"none","users":[]}}]}],"next_cursor":null}
            """);
        using var cli = new CliTestHarness(api);

        (await cli.RunAsync("approvals", "7")).ShouldBe(0, cli.Error);

        cli.Out.ShouldContain(" 2m ");
        cli.Out.ShouldContain("self_approval");
        cli.Out.ShouldContain($"""
            run 7, Clean, started by account:triage
              reason:
                the disk is full
                since 3:00
              warning: The account triage is disabled: leaked
              approval required: Step 2 is critical. [gate.critical]
              step 2 runs:
                set -eu
                rm -f /work/one\x1b[8m
                effect   can be undone
                rollback cp 'a b' c
                where    in a sandbox on the worker
                acts on  host:db-1
                changes  /srv/one
                reaches  db-1:5432
                gets     cred-db
              step 3 runs:
                df -h
                effect   no automatic undo
                where    in a sandbox on the worker
              {CliExecutable.Name} approve 7 --step 2

            """);
    }

    [Fact]
    public async Task Approvals_EarlierStepOutput_IsPrintedEscaped()
    {
        const string ApprovalsJson = """
            {"items":[{"approval_id":"appr-7-1","session_id":7,"title":"Clean","step_numbers":[2],"commands":["df -h"],"state":"notified","findings":{"about":"a","steps":[
             {"step_number":1,"name":"Look","state":"failed","exit_code":3,"ended_at":"2026-01-02T03:04:05.678Z","output":"97 %\u001b[8m\nall","has_more":true}]}}],"next_cursor":null}
            """;
        await using var api = (await StandInApi.StartAsync()).AddResponse("GET /api/v1/approvals", ApprovalsJson).AddResponse("GET /api/v1/executions", """{"items":[]}""");
        using var cli = new CliTestHarness(api);

        (await cli.RunAsync("approvals", "--verbose")).ShouldBe(0, cli.Error);

        cli.Out.ShouldMention("earlier steps ... not covered");
        cli.Out.ShouldContain("step 1, Look: failed, exit code 3, ");
        cli.Out.ShouldContain(" d ago, last lines of output\n    | 97 %\\x1b[8m\n    | all\n");
    }

    [Fact]
    public async Task RunList_WithFilters_SendsFiltersAndPrintsCursor()
    {
        await using var api = (await StandInApi.StartAsync()).AddResponse(
            "GET /api/v1/executions",
            $$"""{"items":[{{ApiResponseSamples.BuildSession("failed", "step_failed")}}],"next_cursor":"c/2"}"""
        );
        using var cli = new CliTestHarness(api);

        (await cli.RunAsync("run", "list", "--state", "failed", "--ticket", "INC 1", "-n", "5")).ShouldBe(0, cli.Error);

        api.Requests.Single().Path.ShouldBe("/api/v1/executions?limit=5&state=failed&ticket_id=INC%201&steps=false");
        cli.Out.ShouldContain("step_failed");
        cli.Error.ShouldContain("more: --cursor c/2");
    }

    [Theory]
    [InlineData("completed", 0)]
    [InlineData("failed", 1)]
    [InlineData("cancelled", 3)]
    [InlineData("paused", 4)]
    [InlineData("waiting_for_approval", 4)]
    [InlineData("executing", 5)]
    public async Task RunShow_ExitStatusOption_MapsStateToExitCode(string state, int exitCode)
    {
        await using var api = (await StandInApi.StartAsync()).AddResponse("GET /api/v1/executions/7", ApiResponseSamples.BuildSession(state));
        using var cli = new CliTestHarness(api);

        (await cli.RunAsync("run", "show", "7", "--exit-status")).ShouldBe(exitCode);
        (await cli.RunAsync("run", "show", "7")).ShouldBe(0);
    }

    [Fact]
    public async Task E05_RunShow_HostileStepName_IsEscaped()
    {
        await using var api = (await StandInApi.StartAsync()).AddResponse("GET /api/v1/executions/7", ApiResponseSamples.BuildSession(stepName: "[red]x[/]\\u001b[2J\\u202e"));
        using var cli = new CliTestHarness(api);

        (await cli.RunAsync("run", "show", "7")).ShouldBe(0, cli.Error);

        cli.Out.ShouldContain("[red]x[/]\\x1b[2J\\u202e");
    }

    /// <summary>The step itself succeeded, so its state alone would hide the failed rollback.</summary>
    [Theory]
    [InlineData("unknown", "null", "step 2 ... not rolled back ... interrupted")]
    [InlineData("failed", "3", "step 2 ... not rolled back ... exit code 3")]
    public async Task RunShow_FailedOrInterruptedRollback_PrintsWarning(string outcome, string exitCode, string expected)
    {
        await using var api = (await StandInApi.StartAsync()).AddResponse("GET /api/v1/executions/7", $$$"""
            {"session_id":7,"state":"cancelled","steps":[
              {"step_number":1,"state":"rolled_back","rollback":{"state":"succeeded","outcome":"succeeded","exit_code":0}},
              {"step_number":2,"state":"succeeded","rollback":{"state":"failed","outcome":"{{{outcome}}}","exit_code":{{{exitCode}}}}}]}
            """);
        using var cli = new CliTestHarness(api);

        (await cli.RunAsync("run", "show", "7")).ShouldBe(0, cli.Error);

        cli.Out.ShouldMention(expected);
        cli.Out.ShouldNotContain("step 1 was not rolled back");
    }

    [Fact]
    public async Task RunWhy_Queued_PrintsFirstFailedRulePerWorker()
    {
        await using var api = (await StandInApi.StartAsync()).AddResponse(
            "GET /api/v1/executions/7/why",
            """{"state":"queued","waiting_for":"a worker","queue_position":2,"next_try_at":null,"workers":[{"worker_id":"w1","state":"idle","fits":false,"rule":"capabilities","detail":"lacks ssh"}],"locks":[{"target":"host:db-1","held_by_session":5}],"approvals":[]}"""
        );
        using var cli = new CliTestHarness(api);

        (await cli.RunAsync("run", "why", "7")).ShouldBe(0, cli.Error);

        cli.Out.ShouldContain("lacks ssh");
        cli.Out.ShouldContain("host:db-1 is locked by run 5");
    }

    [Fact]
    public async Task RunShowAndWhy_WaitingForApproval_ReportWaitingForPeople()
    {
        await using var api = (await StandInApi.StartAsync())
            .AddResponse("GET /api/v1/executions/7", ApiResponseSamples.BuildSession("waiting_for_approval"))
            .AddResponse("GET /api/v1/executions/7/why", """{"state":"waiting_for_approval","waiting_for":"approval a-1: 1 of sre, for step 2"}""");
        using var cli = new CliTestHarness(api);

        (await cli.RunAsync("run", "show", "7", "--verbose")).ShouldBe(0, cli.Error);
        cli.Out.ShouldMention("a person ... not occupy");
        (await cli.RunAsync("run", "why", "7")).ShouldBe(0, cli.Error);
        cli.Out.ShouldContain("people: approval a-1");
    }

    /// <summary>Each printed line must work when copied into a shell.</summary>
    [Fact]
    public async Task RunShowAndWhy_Paused_ListAllowedDirectivesWithEffects()
    {
        await using var api = (await StandInApi.StartAsync())
            .AddResponse("GET /api/v1/executions/7", ApiResponseSamples.BuildSession("paused", extraFields: ApiResponseSamples.PausedRunFields))
            .AddResponse("GET /api/v1/executions/7/why", """{"state":"paused","waiting_for":"a directive"}""");
        foreach (var command in (string[])["show", "why"])
        {
            using var cli = new CliTestHarness(api);
            (await cli.RunAsync("run", command, "7")).ShouldBe(0, cli.Error);
            cli.Out.ShouldContain($"""
                to continue, run one of:
                  {CliExecutable.Name} run retry  7 -r REASON  # run step 1 again
                  {CliExecutable.Name} run cancel 7 -r REASON  # end the run without rolling back

                """);
            cli.Out.ShouldNotContain("rollback");
        }
    }

    [Theory]
    [InlineData("paused", "", "paused by olga")]
    [InlineData("executing", """ "stopping":{"reason":"look first","effect":"web-2 finishes"}, """, "web-2 finishes; requested by olga: look first")]
    public async Task RunShow_PausedOrPausing_PrintsUserAndReason(string state, string stopping, string expected)
    {
        await using var api = (await StandInApi.StartAsync())
            .AddResponse("GET /api/v1/executions/7", ApiResponseSamples.BuildSession(state, extraFields: ApiResponseSamples.PausedRunFields + stopping));
        using var cli = new CliTestHarness(api);

        (await cli.RunAsync("run", "show", "7")).ShouldBe(0, cli.Error);

        cli.Out.ShouldContain(expected);
        cli.Out.ShouldContain("look first");
    }

    [Fact]
    public async Task RunOutput_EscapesOnlyOnTerminal()
    {
        await using var api = (await StandInApi.StartAsync()).AddResponse("GET /api/v1/executions/7/steps/2/output", "a\u001b[1mß\n");
        using var redirected = new CliTestHarness(api);
        using var terminal = new CliTestHarness(api) { IsTerminal = true };

        (await redirected.RunAsync("run", "output", "7", "--step", "2")).ShouldBe(0, redirected.Error);
        (await terminal.RunAsync("run", "output", "7", "--step", "2", "--stream", "stderr")).ShouldBe(0, terminal.Error);

        redirected.Out.ShouldBe("a\u001b[1mß\n");
        terminal.Out.ShouldBe("a\\x1b[1mß\n");
        var requestPath = api.Requests.Last(r => r.Path.Contains("/output", StringComparison.Ordinal)).Path;
        requestPath.ShouldContain("stream=stderr&offset=0");
        requestPath.ShouldNotContain("host");
        redirected.Error.ShouldBeEmpty();
    }

    [Fact]
    public async Task RunOutput_Truncated_WarnsOnStderr()
    {
        await using var api = (await StandInApi.StartAsync())
            .AddResponse("GET /api/v1/executions/7/steps/2/output", "much\n")
            .AddResponse("GET /api/v1/executions/7", """{"session_id":7,"outputs":{"2":{"stdout_tail":"much","truncated":true}}}""");
        using var cli = new CliTestHarness(api);

        (await cli.RunAsync("run", "output", "7", "--step", "2")).ShouldBe(0, cli.Error);

        cli.Out.ShouldBe("much\n");
        cli.Error.ShouldContain("exceeded the size limit and was truncated");
    }

    [Fact]
    public async Task RunOutput_HostOption_RequestsThatHost()
    {
        await using var api = (await StandInApi.StartAsync()).AddResponse("GET /api/v1/executions/7/steps/2/output", "one\n");
        using var cli = new CliTestHarness(api);

        (await cli.RunAsync("run", "output", "7", "--step", "2", "--host", "web-1")).ShouldBe(0, cli.Error);

        api.Requests.First().Path.ShouldContain("&host=web-1");
    }

    [Fact]
    public async Task RunOutput_Json_PrintsSingleDocument()
    {
        await using var api = (await StandInApi.StartAsync())
            .AddResponse("GET /api/v1/executions/7/steps/2/output", "a\"b\nß\n")
            .AddResponse("GET /api/v1/executions/7", """{"session_id":7,"steps":[]}""");
        using var cli = new CliTestHarness(api);

        (await cli.RunAsync("run", "output", "7", "--step", "2", "-o", "json")).ShouldBe(0, cli.Error);

        using var document = JsonDocument.Parse(cli.Out);
        document.RootElement.GetProperty("output").GetString().ShouldBe("a\"b\nß\n");
        document.RootElement.GetProperty("truncated").GetBoolean().ShouldBeFalse();
    }

    [Fact]
    public async Task RunOutput_MultipleHosts_SuggestsHostOption()
    {
        await using var api = (await StandInApi.StartAsync())
            .AddResponse("GET /api/v1/executions/7/steps/2/output", "hello\n")
            .AddResponse("GET /api/v1/executions/7", """
                {"session_id":7,"state":"completed","outputs":{"2":{"stdout_tail":"hello"}},
                 "steps":[{"step_number":2,"hosts":[{"host":"web-1","state":"succeeded"},{"host":"web-2","state":"succeeded"}]}]}
                """);
        using var cli = new CliTestHarness(api);

        (await cli.RunAsync("run", "output", "7", "--step", "2")).ShouldBe(0, cli.Error);
        cli.Out.ShouldBe("hello\n");
        cli.Error.ShouldContain("2 hosts");
        cli.Error.ShouldContain("--host NAME");

        (await cli.RunAsync("run", "show", "7")).ShouldBe(0, cli.Error);
        cli.Out.ShouldContain("all hosts interleaved");
        cli.Out.ShouldContain("cavra run logs 7");
    }

    [Theory]
    [InlineData("approvals")]
    [InlineData("approvals 7")]
    [InlineData("approvals FIX-1")]
    public async Task Approvals_PendingQuestion_PrintsAnswerCommand(string line)
    {
        const string SessionJson = """
            {"session_id":7,"state":"paused","reason":null,"current_step":1,"steps":[
             {"step_number":1,"name":"Call the owner","state":"pending","ask":{"text":"Does she agree?","answers":["yes"]} }]}
            """;
        await using var api = (await StandInApi.StartAsync())
            .AddResponse("GET /api/v1/approvals", """{"items":[]}""")
            .AddResponse("GET /api/v1/executions", $$"""{"items":[{{SessionJson}}]}""")
            .AddResponse("GET /api/v1/executions/7", SessionJson);
        using var cli = new CliTestHarness(api);

        (await cli.RunAsync(line.Split(' '))).ShouldBe(0, cli.Error);

        (cli.Out + cli.Error).ShouldNotContain("no pending approvals or questions");
        cli.Out.ShouldContain("run 7 is waiting for an answer at step 1 Call the owner: ");
        cli.Out.ShouldContain($"{CliExecutable.Name} run answer 7");
    }
}
