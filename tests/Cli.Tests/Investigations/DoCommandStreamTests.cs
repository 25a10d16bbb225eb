using System.IO.Pipelines;
using Cavra.Actors.Cli.Runs.AdHoc;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Cli.Tests.StandIn;
using Cavra.Actors.Runbooks.AdHoc;
using Cavra.Actors.Testing;

namespace Cavra.Actors.Cli.Tests.Investigations;

/// <summary>Verifies that <c>cavra do</c> passes input and output through unchanged, or reports that it cannot.</summary>
public sealed class DoCommandStreamTests
{
    private const string CommandsPath = "/api/v1/executions/3/commands";

    [Fact]
    public async Task Do_ServerCannotSelectInvestigation_AsksAgainWithTheSameKey()
    {
        await using var api = (await StartApiAsync("up\n"))
            .AddResponse("POST /api/v1/commands", """{"code":"validation_failed","errors":{"use_joined":["is unknown"]}}""", 400)
            .AddResponse("POST /api/v1/commands", ApiResponseSamples.BuildSession("queued", lastEvent: 1), 201)
            .AddResponse("GET /api/v1/investigations", """{"items":[]}""");
        using var cli = new CliTestHarness(api);

        (await cli.RunAsync("do", "--", "uptime")).ShouldBe(0, cli.Error);

        var posts = api.Requests.Where(request => request.Method == "POST").ToList();
        posts.Select(request => request.Body.Contains("use_joined", StringComparison.Ordinal)).ShouldBe([true, false]);
        posts[1].IdempotencyKey.ShouldNotBeNull().ShouldBe(posts[0].IdempotencyKey);
    }

    [Theory]
    [InlineData("docker inspect -f '{{json .Config}}' web")]
    [InlineData("echo '{{range .Items}}{{ index . 0 }}{{end}} {{{a {{b' | cat")]
    public void BuildRunbook_GoTemplateInCommandOrRollback_IsKeptLiteral(string text)
    {
        var runbook = AdHocRunbookBuilder.BuildRunbook(new(text) { Rollback = text }, out var refusal);

        refusal.ShouldBeNull();
        var (words, script) = AdHocRunbookBuilder.ParseCommandText(text);
        runbook!.Steps[0].Command.Argv.ShouldBe(words ?? [script]);
        runbook.Steps[0].Rollback!.Command.ShouldBe(runbook.Steps[0].Command);
    }

    [Theory]
    [InlineData("uptime", false)]
    [InlineData("df -h | sort; tail -n 5 /var/log/app.log", false)]
    [InlineData("tee /etc/app.conf", true)]
    [InlineData("cat /etc/hosts -", true)]
    [InlineData("cat /dev/stdin", true)]
    [InlineData("uptime && cat", true)]
    [InlineData("echo \"$(cat)\"", true)]
    public void MayReadStdin_DetectsCommandsThatCanReadInput(string command, bool mayRead) =>
        StdinRules.MayReadStdin(command).ShouldBe(mayRead);

    [Fact]
    public async Task Do_ChangeWithAutomaticRollback_SaysHowToUndoItOnStandardError()
    {
        await using var api = await StartApiAsync("done\n", """{"automatic":true}""");
        api.AddResponse("GET /api/v1/executions/7", """{"session_id":7,"state":"completed","last_event_seq":4,"undoable_until":"2030-01-08T10:00:00Z"}""");
        using var cli = new CliTestHarness(api);

        (await cli.RunAsync("do", "--run", "3", "--", "touch", "/etc/motd")).ShouldBe(0, cli.Error);

        cli.Error.ShouldMention("2030-01-08 ... run undo 7");
    }

    [Fact]
    public async Task Do_CommandFailsAndItsRunPauses_SaysSoAndKeepsTheExitCode()
    {
        await using var api = (await StandInApi.StartAsync())
            .AddResponse("POST " + CommandsPath, """{"session_id":7,"state":"queued","last_event_seq":1,"steps":[{"step_number":1}]}""", 201)
            .AddResponse("GET /api/v1/executions/7", """{"session_id":7,"state":"paused","last_event_seq":3,"steps":[{"step_number":1,"exit_code":9}]}""")
            .AddEventScript(async connection =>
            {
                await connection.SendAsync(ApiResponseSamples.BuildEvent(1, "session.queued", """{"from":null,"to":"queued"}"""));
                await connection.SendAsync(ApiResponseSamples.BuildEvent(2, "execution.step.failed", """{"exit_code":9}""", 1));
                await connection.SendAsync(ApiResponseSamples.BuildEvent(3, "session.paused", """{"from":"executing","to":"paused"}"""));
                await connection.CloseAsync(1000);
            });
        using var cli = new CliTestHarness(api);

        (await cli.RunAsync("do", "--run", "3", "--", "touch", "/etc/motd")).ShouldBe(9, cli.Error);

        cli.Error.ShouldMention("run 7 paused");
    }

    [Fact]
    public async Task Do_ShortInputWithASecret_FailsWithoutRequest()
    {
        await using var api = await StartApiAsync("");
        using var cli = new CliTestHarness(api) { PipedInput = new MemoryStream("password=Xk29fjq0Lm3zPw81\n"u8.ToArray()) };

        (await cli.RunAsync("do", "--run", "3", "--", "tee", "app.conf")).ShouldBe(ExitCodes.Usage);

        cli.Error.ShouldMention("stdin_not_delivered ... secret");
        api.Requests.ShouldBeEmpty();
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Do_EmptyOrIdleInput_SendsCommandUnchanged(bool isIdle)
    {
        await using var api = await StartApiAsync("");
        using var cli = new CliTestHarness(api) { PipedInput = isIdle ? new Pipe().Reader.AsStream() : new MemoryStream() };

        (await cli.RunAsync("do", "--run", "3", "--", "sort")).ShouldBe(0, cli.Error);

        ReadSentCommand(api).ShouldBe("sort");
    }

    [Theory]
    [InlineData("tee app.conf", false, "late\n", "tee app.conf")]
    [InlineData("./import", true, "late\n", "./import")]
    [InlineData("tee app.conf", false, null, null)]
    [InlineData("aws s3 cp - s3://backups/latest", false, "late\n", "aws s3 cp - s3://backups/latest")]
    [InlineData("./import", false, null, "./import")]
    [InlineData("sudo systemctl restart shop", true, null, "sudo systemctl restart shop")]
    public async Task Do_SilentPipe_WaitsOnlyIfTheCommandNeedsIt(string command, bool hasProducer, string? input, string? sent)
    {
        await using var api = await StartApiAsync("");
        var pipe = new Pipe();
        var time = new ManualTimeProvider();
        using var cli = new CliTestHarness(api) { PipedInput = pipe.Reader.AsStream(), HasInputProducer = () => hasProducer, Time = time };

        var exit = cli.RunAsync("do", "--run", "3", "--", command);
        await new Poller(TimeSpan.FromMinutes(1), TimeSpan.FromMilliseconds(10)).UntilAsync(() =>
        {
            var isDecided = cli.Error.Contains(input is null ? "no data arrived" : "waiting for standard input", StringComparison.Ordinal);
            if (!isDecided) time.Advance(TimeSpan.FromMinutes(1));
            return isDecided || exit.IsCompleted;
        });
        if (input is not null)
        {
            await pipe.Writer.WriteAsync(Encoding.UTF8.GetBytes(input), TestContext.Current.CancellationToken);
            await pipe.Writer.CompleteAsync();
        }

        (await exit).ShouldBe(sent is null ? ExitCodes.Usage : 0, cli.Error);
        (api.Requests.IsEmpty ? null : ReadSentCommand(api)).ShouldBe(sent);
        (api.Requests.SingleOrDefault(request => request.Method == "PUT")?.Body).ShouldBe(input);
        api.Requests.Any(request => request.Body.Contains("\"stdin\"", StringComparison.Ordinal)).ShouldBe(input is not null);
    }

    [Theory]
    [InlineData("")]
    [InlineData("header\n")]
    public async Task Do_ProducerThatIsSilentForHours_StillDeliversItsInput(string start)
    {
        await using var api = await StartApiAsync("");
        var pipe = new Pipe();
        var time = new ManualTimeProvider();
        var started = time.GetUtcNow();
        var waited = TimeSpan.Zero;
        using var cli = new CliTestHarness(api) { PipedInput = pipe.Reader.AsStream(), HasInputProducer = HasProducer, Time = time };
        if (start.Length > 0)
            await pipe.Writer.WriteAsync(Encoding.UTF8.GetBytes(start), TestContext.Current.CancellationToken);

        var exit = cli.RunAsync("do", "--run", "3", "--", "tee app.conf");
        await new Poller(TimeSpan.FromMinutes(1), TimeSpan.FromMilliseconds(10)).UntilAsync(() =>
        {
            time.Advance(TimeSpan.FromMinutes(10));
            return waited > TimeSpan.FromHours(2) || exit.IsCompleted;
        });
        await pipe.Writer.WriteAsync("rows\n"u8.ToArray(), TestContext.Current.CancellationToken);
        await pipe.Writer.CompleteAsync();

        (await exit).ShouldBe(0, cli.Error);
        api.Requests.Single(request => request.Method == "PUT").Body.ShouldBe(start + "rows\n");

        bool? HasProducer()
        {
            waited = time.GetUtcNow() - started;
            return true;
        }
    }

    [Theory]
    [InlineData("INC-1", "write", true)]
    [InlineData("INC-1", "read", false)]
    [InlineData("auto:prod-1", "write", false)]
    public async Task Do_Change_PrintsItsTicketFirst(string ticket, string action, bool isPrinted)
    {
        var run = $$"""{"session_id":7,"ticket_id":"{{ticket}}","state":"queued","steps":[{"step_number":1,"effect":{"action":"{{action}}"} }]}""";
        await using var api = (await StandInApi.StartAsync()).AddResponse("POST /api/v1/commands", run, 201);
        using var cli = new CliTestHarness(api);

        (await cli.RunAsync("do", "--detach", "--", "./fix")).ShouldBe(0, cli.Error);

        cli.Error.StartsWith($"ticket {ticket}\n", StringComparison.Ordinal).ShouldBe(isPrinted, cli.Error);
    }

    [Theory]
    [InlineData("a\r\nb\rc", 0)]
    [InlineData("\u001f\uFFFD\u0008", ExitCodes.Failed)]
    public async Task Do_RedirectedOutput_IsUnchangedOrFails(string output, int exitCode)
    {
        await using var api = await StartApiAsync(output);
        using var cli = new CliTestHarness(api);

        (await cli.RunAsync("do", "--run", "3", "--", "cat", "/file")).ShouldBe(exitCode, cli.Error);

        cli.Out.ShouldBe(output);
        cli.Error.Contains("cp HOST:PATH", StringComparison.Ordinal).ShouldBe(exitCode != 0);
    }

    [Theory]
    [InlineData("db_password=***\n", true, ExitCodes.Failed)]
    [InlineData("*** banner ***\n", false, 0)]
    [InlineData("only standard error was masked\n", true, 0)]
    public async Task Do_RedirectedOutput_FailsIfItWasMasked(string output, bool hasRedactions, int exitCode)
    {
        await using var api = await StartApiAsync(output, result: hasRedactions ? """{"redactions":[{"rule":"keyword","count":1}]}""" : "{}");
        using var cli = new CliTestHarness(api);

        (await cli.RunAsync("do", "--run", "3", "--", "cat", "/file")).ShouldBe(exitCode, cli.Error);

        cli.Error.Contains("output_not_intact", StringComparison.Ordinal).ShouldBe(exitCode != 0);
    }

    [Fact]
    public async Task Do_HostIsLocked_SaysWhatItWaitsFor()
    {
        const string Decision = """{"verdict":"allow","rules":[{"id":"target.locked","reason":"host:web-1 is locked by run 5"}]}""";
        await using var api = (await StandInApi.StartAsync())
            .AddResponse("POST " + CommandsPath, """{"session_id":7,"state":"queued","last_event_seq":1,"steps":[]}""", 201)
            .AddEventScript(async connection =>
            {
                await connection.SendAsync(ApiResponseSamples.BuildEvent(1, "policy.decided", Decision, 1));
                await connection.SendAsync(ApiResponseSamples.BuildEvent(2, "session.completed", """{"from":"executing","to":"completed"}"""));
                await connection.CloseAsync(1000);
            });
        using var cli = new CliTestHarness(api);

        (await cli.RunAsync("do", "--run", "3", "--", "true")).ShouldBe(0, cli.Error);

        cli.Error.ShouldContain("waiting: host:web-1 is locked by run 5");
    }

    [Fact]
    public async Task Do_TimeoutOnOneHost_IsReportedOnce()
    {
        const string Hosts = """{"hosts":[{"host":"web-1","state":"failed","reason":"timeout","detail":"timed out after 2 s"}]}""";
        const string Failure = """{"outcome":"failed","reason":"timeout","detail":"web-1: timed out after 2 s"}""";
        await using var api = (await StandInApi.StartAsync())
            .AddResponse("POST " + CommandsPath, """{"session_id":7,"state":"queued","last_event_seq":1,"steps":[]}""", 201)
            .AddEventScript(async connection =>
            {
                await connection.SendAsync(ApiResponseSamples.BuildEvent(1, "execution.step.hosts", Hosts, 1));
                await connection.SendAsync(ApiResponseSamples.BuildEvent(2, "execution.step.failed", Failure, 1));
                await connection.SendAsync(ApiResponseSamples.BuildEvent(3, "session.failed", """{"from":"executing","to":"failed"}"""));
                await connection.CloseAsync(1000);
            });
        using var cli = new CliTestHarness(api);

        await cli.RunAsync("do", "--run", "3", "--", "sleep", "9");

        cli.Error.Split("timed out").Length.ShouldBe(2, cli.Error);
        cli.Error.ShouldContain("web-1: timed out");
    }

    [Fact]
    public void CommandSummary_AdHocScriptOnHosts_StartsWithTheCommand()
    {
        var script = AdHocRunbookBuilder.BuildRunbook(new("df | sort") { Hosts = ["web-1"] }, out _)!.Steps[0].Command.Argv[0];

        script.ToCommandSummary().ShouldBe("df | sort");
    }

    private static string? ReadSentCommand(StandInApi api)
    {
        using var body = JsonDocument.Parse(api.GetSingleRequest("POST", CommandsPath).Body);
        return body.RootElement.GetProperty("command").GetString();
    }

    private static async Task<StandInApi> StartApiAsync(string output, string rollback = "null", string result = "{}") => (await StandInApi.StartAsync())
        .AddResponse(
            "POST " + CommandsPath,
            $$"""{"session_id":7,"state":"queued","last_event_seq":1,"steps":[{"step_number":1,"rollback":{{rollback}},"state":"pending"}]}""",
            201)
        .AddResponse("PUT /api/v1/uploads/{id}", """{"stored":true}""")
        .AddEventScript(async connection =>
        {
            await connection.SendAsync(ApiResponseSamples.BuildEvent(1, "session.queued", """{"from":null,"to":"queued"}"""));
            await connection.SendAsync(ApiResponseSamples.BuildOutputEvent(2, 1, output));
            await connection.SendAsync(ApiResponseSamples.BuildEvent(3, "execution.step.completed", result, 1));
            await connection.SendAsync(ApiResponseSamples.BuildEvent(4, "session.completed", """{"from":"executing","to":"completed"}"""));
            await connection.CloseAsync(1000);
        });
}
