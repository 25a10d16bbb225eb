using Cavra.Actors.Cli.Tests.StandIn;

namespace Cavra.Actors.Cli.Tests.Runs;

public sealed class RunStartCommandTests
{
    [Fact]
    public async Task RunStart_AllOptions_SendsExpectedBodyAndHeaders()
    {
        await using var api = (await StandInApi.StartAsync()).AddResponse("POST /api/v1/executions", ApiResponseSamples.BuildSession(), 201);
        using var cli = new CliTestHarness(api);

        var exitCode = await cli.RunAsync(
            "run",
            "start",
            "rb-disk-pressure",
            "--ticket",
            "INC-1",
            "--profile",
            "staging-standard",
            "--mode",
            "per_phase",
            "--input",
            "path=/srv/data",
            "--input",
            "limit=80",
            "--input",
            "dry=true",
            "--input",
            "list:=[1,2]",
            "--input",
            "text=08",
            "--idempotency-key",
            "k-1"
        );

        exitCode.ShouldBe(0, cli.Error);
        var request = api.GetSingleRequest("POST", "/api/v1/executions");
        request.Token.ShouldBe("token-of-the-test");
        request.IdempotencyKey.ShouldBe("k-1");
        using var body = JsonDocument.Parse(request.Body);
        JsonSerializer
            .Serialize(body.RootElement)
            .ShouldBe(
                """{"ticket_id":"INC-1","runbook_id":"rb-disk-pressure","environment_profile":"staging-standard","validation_mode":"per_phase","inputs":{"path":"/srv/data","limit":80,"dry":true,"list":[1,2],"text":"08"}}"""
            );
        cli.Out.ShouldContain("rb-disk-pressure version 3");
        cli.Out.ShouldContain("df -h 'a b'");
        cli.Error.ShouldContain("cavra run watch 7");
    }

    [Fact]
    public async Task RunStart_SecretOptions_SendOnlySecretInputs()
    {
        const string Runbook = """{"runbook":{"inputs":[{"name":"password"},{"name":"pin","secret":true},{"name":"token","secret":false}]}}""";
        await using var api = (await StandInApi.StartAsync()).AddResponse("POST /api/v1/executions", ApiResponseSamples.BuildSession(), 201)
            .AddResponse("GET /api/v1/runbooks/rb-x", Runbook);
        using var cli = new CliTestHarness(api) { CanPrompt = true, Input = "0042\n" };
        cli.WriteFile("pw", "Hunter2-plain\n");

        (await cli.RunAsync("run", "start", "rb-x", "--secret-file", "token=pw")).ShouldBe(2, cli.Error);
        (await cli.RunAsync("run", "start", "rb-x", "--secret-file", "password=pw", "--secret", "pin")).ShouldBe(0, cli.Error);

        api.GetSingleRequest("POST", "/api/v1/executions").Body.ShouldContain("""{"password":"Hunter2-plain","pin":"0042"}""");
        (cli.Out + cli.Error).ShouldNotContain("Hunter2");
    }

    [Fact]
    public async Task RunStart_DevWithoutTicket_GeneratesAdHocTicket()
    {
        await using var api = (await StandInApi.StartAsync()).AddResponse("POST /api/v1/executions", ApiResponseSamples.BuildSession(), 201);
        using var cli = new CliTestHarness(api);

        (await cli.RunAsync("run", "start", "rb-host-health", "-o", "json")).ShouldBe(0, cli.Error);

        api.GetSingleRequest("POST", "/api/v1/executions").Body.ShouldMatch("""^\{"ticket_id":"ADHOC-[0-9a-f]{8}","runbook_id":"rb-host-health",""");
    }

    [Fact]
    public async Task RunStart_NeitherTicketNorRunbook_SendsNoRequest()
    {
        await using var api = await StandInApi.StartAsync();
        using var cli = new CliTestHarness(api);

        (await cli.RunAsync("run", "start")).ShouldBe(2);

        cli.Error.ShouldContain("specify a runbook");
        api.Requests.ShouldBeEmpty();
    }

    [Fact]
    public async Task RunStart_TicketOnly_SendsOnlyTicketWithGeneratedKey()
    {
        await using var api = (await StandInApi.StartAsync()).AddResponse("POST /api/v1/executions", ApiResponseSamples.BuildSession(), 201);
        using var cli = new CliTestHarness(api);

        (await cli.RunAsync("run", "start", "-t", "INC-1", "-o", "json")).ShouldBe(0);

        var request = api.GetSingleRequest("POST", "/api/v1/executions");
        request.Body.ShouldBe("""{"ticket_id":"INC-1"}""");
        request.IdempotencyKey.ShouldNotBeNullOrEmpty();
        using var printed = JsonDocument.Parse(cli.Out);
        printed.RootElement.GetProperty("some_new_field").GetProperty("x").GetInt32().ShouldBe(1);
    }

    [Fact]
    public async Task RunStart_ProfileNotDerivable_RetriesWithDevProfile()
    {
        const string ProblemJson = """{"code":"environment_profile_not_derivable","detail":"d","status":422}""";
        await using var api = (await StandInApi.StartAsync()).AddResponse("POST /api/v1/executions", ProblemJson, 422);
        using var cli = new CliTestHarness(api);

        (await cli.RunAsync("run", "start", "-t", "INC-1")).ShouldBe(1);

        api.Requests.Select(r => r.Body).ShouldBe(["""{"ticket_id":"INC-1"}""", """{"ticket_id":"INC-1","environment_profile":"dev-flex"}"""]);
    }

    [Theory]
    [InlineData("run", "start", "rb-x", "--profile", "staging-standard", "--env", "prod")]
    [InlineData("run", "start", "rb-x", "--ticket", "T", "--profile", "production")]
    [InlineData("run", "start", "rb-x", "--ticket", "T", "--input", "novalue")]
    [InlineData("run", "start", "--ticket", "T", "--input", "a=1", "--input", "a=2")]
    [InlineData("run", "start", "rb-x", "--ticket", "T", "--input", "a:={")]
    [InlineData("run", "show", " ")]
    [InlineData("run", "list", "-o", "xml")]
    [InlineData("run", "cancel", "7")]
    [InlineData("run", "fly")]
    public async Task Run_InvalidArguments_ExitsWith2WithoutRequest(params string[] args)
    {
        await using var api = await StandInApi.StartAsync();
        using var cli = new CliTestHarness(api);

        (await cli.RunAsync(args)).ShouldBe(2);

        api.Requests.ShouldBeEmpty();
        cli.Error.ShouldStartWith("cavra: ");
    }

    /// <summary>
    /// The runbook's input types determine what <c>@</c> and a repeated name mean. For a string input, a leading <c>@</c> is literal.
    /// </summary>
    [Fact]
    public async Task RunStart_FileAndListInputs_AreSentAsDeclaredTypes()
    {
        var file = Path.Combine(Directory.CreateTempSubdirectory("cavra-input-").FullName, "nginx.conf");
        await File.WriteAllTextAsync(file, "worker_processes 2;");
        const string UploadedFileJson = """{"name":"nginx.conf","size":19,"sha256":"ab"}""";
        await using var api = (await StandInApi.StartAsync())
            .AddResponse(
                "GET /api/v1/runbooks/rb-x",
                """{"runbook":{"inputs":[{"name":"conf","type":"file"},{"name":"who","type":"string"},{"name":"files","type":"list"}]}}"""
            )
            .AddResponse("POST /api/v1/input-files", UploadedFileJson, 201)
            .AddResponse("POST /api/v1/executions", ApiResponseSamples.BuildSession(), 201);
        using var cli = new CliTestHarness(api);

        (await cli.RunAsync("run", "start", "rb-x", "-t", "T", "-i", "conf=@" + file, "-i", "who=@bob", "-i", "files=a", "-i", "files=b c")).ShouldBe(
            0,
            cli.Error
        );

        api.GetSingleRequest("POST", "/api/v1/executions").Body.ShouldContain("{\"conf\":" + UploadedFileJson + ",\"who\":\"@bob\",\"files\":[\"a\",\"b c\"]}");
        api.Requests.Single(r => r.Path.Contains("input-files", StringComparison.Ordinal)).Body.ShouldBe("worker_processes 2;");
        (await cli.RunAsync("run", "start", "rb-x", "-t", "T", "-i", "who=a", "-i", "who=b")).ShouldBe(2);
        Directory.Delete(Path.GetDirectoryName(file)!, recursive: true);
    }

    [Fact]
    public async Task RunStart_OversizedInputFile_FailsBeforeUpload()
    {
        var file = Path.GetTempFileName();
        await using (var large = File.OpenWrite(file))
            large.SetLength((10 << 20) + 1);
        await using var api = (await StandInApi.StartAsync()).AddResponse(
            "GET /api/v1/runbooks/rb-x",
            """{"runbook":{"inputs":[{"name":"conf","type":"file"}]}}"""
        );
        using var cli = new CliTestHarness(api);

        (await cli.RunAsync("run", "start", "rb-x", "-t", "T", "-i", "conf=@" + file)).ShouldBe(1);

        cli.Error.ShouldContain("file_too_large");
        api.Requests.Count.ShouldBe(1);
        File.Delete(file);
    }

    [Theory]
    [InlineData("invalid value 'abc' for '--at': expected an integer", "run", "show", "7", "--at", "abc")]
    [InlineData("invalid value 'x' for '--step': expected an integer", "approve", "7", "--step", "x")]
    public async Task Parse_NonIntegerValue_PrintsReadableError(string expected, params string[] args)
    {
        using var cli = new CliTestHarness();

        (await cli.RunAsync(args)).ShouldBe(2);

        cli.Error.ShouldContain(expected);
        cli.Error.ShouldNotContain("System.");
    }

    [Fact]
    public async Task Parse_SubcommandWithoutParent_SuggestsFullCommand()
    {
        using var cli = new CliTestHarness();

        (await cli.RunAsync("why", "7")).ShouldBe(2);

        cli.Error.ShouldContain("Did you mean cavra run why?");
        cli.Error.ShouldContain("cavra: see cavra --help");
    }

    [Fact]
    public async Task RunStartHelp_UsesCavraAsProgramName()
    {
        using var cli = new CliTestHarness();

        (await cli.RunAsync("run", "start", "--help")).ShouldBe(0);

        cli.Out.ShouldContain("cavra run start [<RUNBOOK>] [options]");
    }

    [Fact]
    public async Task RunStart_ProblemResponse_PrintsCodeDetailAndHintWithoutTrace()
    {
        await using var api = (await StandInApi.StartAsync()).AddResponse(
            "POST /api/v1/executions",
            """{"type":"about:blank","title":"Conflict","status":409,"code":"ticket_busy","detail":"INC-1 has a live \u001b[31msession","session_id":6,"trace_id":"4bf92f"}""",
            409);
        using var cli = new CliTestHarness(api);

        (await cli.RunAsync("run", "start", "rb-x", "--ticket", "INC-1")).ShouldBe(1);

        cli.Error.ShouldContain("cavra: error: ticket_busy: INC-1 has a live \\x1b[31msession");
        cli.Error.ShouldContain("cavra run show 6");
        cli.Error.ShouldNotContain("4bf92f");
        cli.Out.ShouldBeEmpty();
    }

    /// <summary>The API returns 503 when it cannot reach its database, but the run may still have started.</summary>
    [Fact]
    public async Task RunStart_TransientFailure_RetriesWithSameIdempotencyKey()
    {
        await using var api = (await StandInApi.StartAsync())
            .AddResponse("POST /api/v1/executions", """{"status":503,"code":"unavailable","detail":"the database cannot be reached"}""", 503)
            .AddResponse("POST /api/v1/executions", """{"status":409,"code":"idempotency_in_progress","detail":"the first one is still running"}""", 409)
            .AddResponse("POST /api/v1/executions", ApiResponseSamples.BuildSession(), 201);
        using var cli = new CliTestHarness(api);

        (await cli.RunAsync("run", "start", "rb-x", "--ticket", "INC-1")).ShouldBe(0, cli.Error);

        api.Requests.Count.ShouldBe(3);
        api.Requests.Select(r => (r.IdempotencyKey, r.Body)).Distinct().Count().ShouldBe(1);
        cli.Delays.ShouldBe([TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(2)]);
        cli.Error.ShouldMention("retrying in 1 s ... unavailable: the database cannot be reached");
    }

    [Fact]
    public async Task RunStart_RetriesExhausted_PrintsIdempotencyKey()
    {
        await using var api = (await StandInApi.StartAsync()).AddResponse(
            "POST /api/v1/executions",
            """{"status":503,"code":"unavailable","detail":"no database"}""",
            503
        );
        using var cli = new CliTestHarness(api);

        (await cli.RunAsync("run", "start", "rb-x", "--ticket", "INC-1")).ShouldBe(1);

        api.Requests.Count.ShouldBe(5);
        cli.Error.ShouldContain($"--idempotency-key {api.Requests.First().IdempotencyKey}");
    }

    [Fact]
    public async Task RunStart_PolicyAndValidationErrors_PrintsRulesFieldsAndLines()
    {
        await using var api = (await StandInApi.StartAsync()).AddResponse(
            "POST /api/v1/executions",
            """{"status":422,"code":"policy_denied","detail":"denied","rules":[{"id":"deny-rm","reason":"rm is on the deny list"}],"errors":{"inputs.path":["is required"]},"problems":[{"line":3,"column":5,"path":"steps[0]","message":"no name"}]}""",
            422);
        using var cli = new CliTestHarness(api);

        await cli.RunAsync("run", "start", "rb-x", "--ticket", "INC-1");

        cli.Error.ShouldContain("rule deny-rm: rm is on the deny list");
        cli.Error.ShouldContain("inputs.path: is required");
        cli.Error.ShouldContain("line 3, column 5: steps[0]: no name");
    }

    [Fact]
    public async Task RunPreview_PrintsVerdictsAndEligibleApprovers()
    {
        await using var api = (await StandInApi.StartAsync()).AddResponse(
            "POST /api/v1/executions/preview",
            """
            {"runbook_id":"rb-x","runbook_version":1,"environment_profile":"prod-standard","validation_mode":"per_step","startable":false,"problems":[{"code":"rollback_required","detail":"step 1 has no rollback"}],"point_of_no_return":1,
             "steps":[{"step_number":1,"name":"Drop","phase":"main","command":["psql","-c","drop table x"],"verdict":"require_approval","rules":[{"id":"two-key","reason":"destructive"}],"reason":"needs two keys","gate":{"quorum":"2 of approver","automatic":false,"eligible":["bob","eve"]},"irreversible":true,"effect":{"action":"change","reversal":"none","preview":"none"},
              "sandbox_profile":"prod-standard","controls":["seccomp","cgroup"],"targets":["host:db-1"],"action_budget":{"per_seconds":3600,"max":3,"exhausted":true,"used":[{"target":"host:db-1","count":3}]}}]}
            """);
        using var cli = new CliTestHarness(api);

        (await cli.RunAsync("run", "preview", "rb-x", "--ticket", "T-1", "--profile", "prod-standard", "--verbose")).ShouldBe(0);

        cli.Out.ShouldContain("rollback_required: step 1 has no rollback");
        cli.Out.ShouldContain("2 of approver (bob, eve)");
        cli.Out.ShouldContain("psql -c 'drop table x'");
        cli.Out.ShouldContain("policy   needs two keys [two-key]");
        cli.Out.ShouldContain("prod-standard: seccomp, cgroup");
        cli.Out.ShouldContain(
            "    effect   no automatic undo\n    where    in a sandbox on the worker\n"
                + "    acts on  host:db-1 (3 of 3 actions used in the last 01:00:00, so approval is required)\n"
        );
    }
}
