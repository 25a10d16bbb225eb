using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Cli.Tests.StandIn;
using Cavra.Actors.Testing;

namespace Cavra.Actors.Cli.Tests.Runs;

public sealed class RunWatchCommandTests
{
    private const string GetSessionRoute = "GET /api/v1/executions/7";

    [Fact]
    public async Task RunWatch_CompletedRun_PrintsStepsAndOutput()
    {
        StandInEventConnection? accepted = null;
        await using var api = (await StandInApi.StartAsync())
            .AddResponse(GetSessionRoute, ApiResponseSamples.BuildSession("queued", lastEvent: 1))
            .AddResponse(GetSessionRoute, ApiResponseSamples.BuildSession("completed", lastEvent: 7))
            .AddEventScript(async connection =>
            {
                accepted = connection;
                await connection.SendAsync(ApiResponseSamples.BuildEvent(1, "session.queued", """{"from":null,"to":"queued"}"""));
                await connection.SendAsync(ApiResponseSamples.BuildEvent(2, "session.assigned", """{"worker_id":"local-1","to":"assigning_worker"}"""));
                await connection.SendAsync(ApiResponseSamples.BuildEvent(3, "execution.step.started", step: 1));
                await connection.SendAsync(ApiResponseSamples.BuildOutputEvent(4, 1, "Filesystem\nno\u001b[31m end"));
                await connection.SendAsync(ApiResponseSamples.BuildEvent(5, "execution.step.completed", """{"execution_ms":12,"exit_code":0}""", 1));
                await connection.SendAsync(ApiResponseSamples.BuildEvent(6, "approval.requested", """{"step_numbers":[2],"quorum":"1 of approver"}""", 2));
                await connection.SendAsync(ApiResponseSamples.BuildEvent(7, "session.completed", """{"from":"executing","to":"completed"}"""));
                await connection.CloseAsync(1000);
            });
        using var cli = new CliTestHarness(api);

        (await cli.RunAsync("run", "watch", "7", "--exit-status")).ShouldBe(0, cli.Error);

        accepted!.Path.ShouldBe("/ws/executions/7");
        accepted.Token.ShouldBe("token-of-the-test");
        var lines = cli.Out.Split('\n');
        lines.ShouldContain(l => l.EndsWith("assigned to local-1"));
        lines.ShouldContain(l => l.EndsWith("step 1 Look: started"));
        lines.ShouldContain("  1| Filesystem");
        lines.ShouldContain("  1| no\\x1b[31m end");
        lines.ShouldContain(l => l.EndsWith("step 1 Look: succeeded, 12 ms"));
        lines.ShouldContain(l => l.EndsWith($"step 2 is waiting for approval (1 of approver): {CliExecutable.Name} approve 7 --step 2"));
        lines.ShouldContain("run 7 completed, 1 of 2 steps succeeded");
    }

    [Fact]
    public async Task RunWatch_ConnectionLost_ResumesWithoutDuplicates()
    {
        var lastEventIds = new List<string>();
        await using var api = (await StandInApi.StartAsync())
            .AddResponse(GetSessionRoute, ApiResponseSamples.BuildSession("executing", lastEvent: 2))
            .AddEventScript(async connection =>
            {
                lastEventIds.Add(connection.LastEventId);
                await connection.SendAsync(ApiResponseSamples.BuildOutputEvent(1, 1, "one\n"));
                await connection.SendAsync(ApiResponseSamples.BuildOutputEvent(2, 1, "two\n"));
                await connection.CloseAsync(1001);
            })
            .AddEventScript(async connection =>
            {
                lastEventIds.Add(connection.LastEventId);
                await connection.SendAsync(ApiResponseSamples.BuildOutputEvent(2, 1, "two\n"));
                await connection.SendAsync(ApiResponseSamples.BuildOutputEvent(3, 1, "three\n"));
                await connection.SendAsync(ApiResponseSamples.BuildEvent(4, "session.failed", """{"to":"failed","reason":"step_failed"}"""));
                await connection.CloseAsync(1000);
            });
        using var cli = new CliTestHarness(api);

        (await cli.RunAsync("run", "watch", "7")).ShouldBe(1, cli.Error);

        lastEventIds.ShouldBe(["0", "2"]);
        cli.Out.Split('\n').Where(l => l.Contains("| ")).ShouldBe(["  1| one", "  1| two", "  1| three"]);
        cli.Out.ShouldContain("run 7 failed (step_failed)");
    }

    [Fact]
    public async Task RunWatch_GapInStream_ReconnectsFromBeforeGap()
    {
        var lastEventIds = new List<string>();
        await using var api = (await StandInApi.StartAsync())
            .AddResponse(GetSessionRoute, ApiResponseSamples.BuildSession("executing", lastEvent: 3))
            .AddEventScript(async connection =>
            {
                lastEventIds.Add(connection.LastEventId);
                await connection.SendAsync(ApiResponseSamples.BuildOutputEvent(1, 1, "one\n"));
                await connection.SendAsync(ApiResponseSamples.BuildOutputEvent(3, 1, "three\n"));
                await connection.WaitForCloseAsync();
            })
            .AddEventScript(async connection =>
            {
                lastEventIds.Add(connection.LastEventId);
                await connection.SendAsync(ApiResponseSamples.BuildOutputEvent(2, 1, "two\n"));
                await connection.SendAsync("""{"event":"stream.gap","resume_from":2}""");
                await connection.CloseAsync(1013);
            })
            .AddEventScript(async connection =>
            {
                lastEventIds.Add(connection.LastEventId);
                await connection.SendAsync(ApiResponseSamples.BuildOutputEvent(3, 1, "three\n"));
                await connection.SendAsync(ApiResponseSamples.BuildEvent(4, "session.cancelled", """{"to":"cancelled","reason":"cancelled_by_operator"}"""));
                await connection.CloseAsync(1000);
            });
        using var cli = new CliTestHarness(api);

        (await cli.RunAsync("run", "watch", "7", "--exit-status")).ShouldBe(3, cli.Error);

        lastEventIds.ShouldBe(["0", "1", "2"]);
        cli.Out.Split('\n').Where(l => l.Contains("| ")).ShouldBe(["  1| one", "  1| two", "  1| three"]);
    }

    [Fact]
    public async Task RunWatch_CtrlC_LeavesRunActive()
    {
        using var cancellation = new CancellationTokenSource();
        await using var api = (await StandInApi.StartAsync())
            .AddResponse(GetSessionRoute, ApiResponseSamples.BuildSession("executing", lastEvent: 1))
            .AddEventScript(async connection =>
            {
                await connection.SendAsync(ApiResponseSamples.BuildOutputEvent(1, 1, "one\n"));
                await cancellation.CancelAsync();
                await connection.WaitForCloseAsync();
            });
        using var cli = new CliTestHarness(api) { StopToken = cancellation.Token };

        (await cli.RunAsync("run", "watch", "7", "--exit-status")).ShouldBe(5);

        cli.Error.ShouldContain("run 7 is still active");
        api.Requests.ShouldAllBe(r => r.Method == "GET");
    }

    [Fact]
    public async Task RunWatch_PausedWithExitStatus_ExitsWith4AndListsDirectives()
    {
        await using var api = (await StandInApi.StartAsync())
            .AddResponse(GetSessionRoute, ApiResponseSamples.BuildSession("executing", lastEvent: 1))
            .AddResponse(GetSessionRoute, ApiResponseSamples.BuildSession("paused", "step_failed", lastEvent: 2, extraFields: ApiResponseSamples.PausedRunFields))
            .AddEventScript(async connection =>
            {
                await connection.SendAsync(ApiResponseSamples.BuildEvent(1, "execution.step.started", step: 1));
                await connection.SendAsync(ApiResponseSamples.BuildEvent(2, "session.paused", """{"to":"paused","reason":"step_failed"}"""));
                await connection.WaitForCloseAsync();
            });
        using var cli = new CliTestHarness(api);

        (await cli.RunAsync("run", "watch", "7")).ShouldBe(4, cli.Error);

        cli.Out.Split('\n').Count(l => l.Contains("run retry  7 -r REASON  # run step 1 again")).ShouldBe(1);
    }

    /// <summary>The API rejects a directive while a question is waiting for an answer.</summary>
    [Theory]
    [InlineData("""{"to":"paused"}""", "\"ask\"", "null")]
    [InlineData("""{"to":"paused","reason":"step_failed","is_rollback":true}""", "\"asked\"", "\"pending\"")]
    public async Task RunWatch_PendingQuestion_PrintsAnswerCommand(string payload, string questionField, string rollbackState)
    {
        string BuildSessionJson(string state, int lastEvent) => $$"""
            {"session_id":7,"state":"{{state}}","reason":null,"current_step":1,"last_event_seq":{{lastEvent}},
             "steps":[{"step_number":1,"name":"Call","state":"pending",{{questionField}}:{"text":"Well?"},"rollback":{"state":{{rollbackState}} } }]}
            """;
        await using var api = (await StandInApi.StartAsync())
            .AddResponse(RunWatchCommandTests.GetSessionRoute, BuildSessionJson("executing", 0))
            .AddResponse(RunWatchCommandTests.GetSessionRoute, BuildSessionJson("paused", 1))
            .AddEventScript(async connection =>
            {
                await connection.SendAsync(ApiResponseSamples.BuildEvent(1, "session.paused", payload));
                await connection.WaitForCloseAsync();
            });
        using var cli = new CliTestHarness(api);

        (await cli.RunAsync("run", "watch", "7", "--exit-status")).ShouldBe(4, cli.Error);

        cli.Out.Split('\n').Count(l => l.StartsWith($"to continue: {CliExecutable.Name} run answer 7", StringComparison.Ordinal)).ShouldBe(1);
        cli.Out.ShouldNotContain("directive");
    }

    /// <summary>
    /// A user paused the rollout between two hosts. The events report a failure and a retry, but no step failed or ran again.
    /// </summary>
    [Fact]
    public async Task RunWatch_PausedRollout_PrintsRemainingHostsInsteadOfFailure()
    {
        await using var api = (await StandInApi.StartAsync())
            .AddResponse(GetSessionRoute, ApiResponseSamples.BuildSession("executing", lastEvent: 0))
            .AddResponse(GetSessionRoute, ApiResponseSamples.BuildSession("paused", lastEvent: 4, extraFields: ApiResponseSamples.PausedRunFields))
            .AddEventScript(async connection =>
            {
                await connection.SendAsync(ApiResponseSamples.BuildEvent(1, "session.directive", """{"directive":"pause","reason":"look first"}"""));
                await connection.SendAsync(
                    ApiResponseSamples.BuildEvent(2, "execution.step.failed", """{"reason":"cancelled","outcome":"failed","detail":"stopped; 2 hosts have not begun"}""", 1));
                await connection.SendAsync(ApiResponseSamples.BuildEvent(3, "execution.step.retrying", """{"reason":"cancelled","attempt":2}""", 1));
                await connection.SendAsync(ApiResponseSamples.BuildEvent(4, "session.paused", """{"to":"paused","detail":"look first; left to do: web-2 and web-3"}""", actor: "olga"));
                await connection.SendAsync(ApiResponseSamples.BuildEvent(5, "session.cancelled", """{"to":"cancelled","detail":"enough"}""", actor: "anna"));
                await connection.CloseAsync(1000);
            });
        using var cli = new CliTestHarness(api) { IsPlainTerminal = true };

        (await cli.RunAsync("run", "watch", "7")).ShouldBe(ExitCodes.Cancelled, cli.Error);

        cli.Out.ShouldContain("step 1 Look: stopped; 2 hosts have not begun\n");
        cli.Out.ShouldContain("paused by olga: look first; left to do: web-2 and web-3\nto continue, run one of:\n");
        cli.Out.ShouldContain("cancelled by anna: enough\n");
        cli.Out.ShouldNotContain("failed");
        cli.Out.ShouldNotContain("retrying");
    }

    [Theory]
    [InlineData("worker.recovered", """{"worker_id":"w-9","outcome":"succeeded"}""", "worker w-9 reconnected; step 1 Look succeeded")]
    [InlineData("session.queued", "{}", "cavra run why 7")]
    public async Task RunWatch_StalledRun_PrintsHint(string kind, string payload, string hint)
    {
        var time = new ManualTimeProvider();
        await using var api = (await StandInApi.StartAsync())
            .AddResponse(GetSessionRoute, ApiResponseSamples.BuildSession("queued", lastEvent: 0))
            .AddEventScript(async connection =>
            {
                time.Advance(TimeSpan.FromSeconds(10));
                await connection.SendAsync(ApiResponseSamples.BuildEvent(1, kind, payload, kind == "worker.recovered" ? 1 : null));
                await connection.SendAsync(ApiResponseSamples.BuildEvent(2, "session.cancelled", """{"to":"cancelled","reason":"cancelled_by_operator"}"""));
                await connection.CloseAsync(1000);
            });
        using var cli = new CliTestHarness(api) { Time = time };

        (await cli.RunAsync("run", "watch", "7")).ShouldBe(ExitCodes.Cancelled, cli.Error);

        (cli.Out + cli.Error).ShouldContain(hint);
    }

    [Theory]
    [InlineData(4401, "unauthorized")]
    [InlineData(4404, "not_found")]
    [InlineData(4400, "rejected the event stream")]
    public async Task RunWatch_StreamRejected_PrintsReasonWithoutRetrying(int closeCode, string expected)
    {
        await using var api = (await StandInApi.StartAsync())
            .AddResponse(GetSessionRoute, ApiResponseSamples.BuildSession("executing"))
            .AddEventScript(connection => connection.CloseAsync(closeCode));
        using var cli = new CliTestHarness(api);

        (await cli.RunAsync("run", "watch", "7")).ShouldBe(1);

        cli.Error.ShouldContain(expected);
    }

    [Fact]
    public async Task RunWatch_StreamUnavailable_StopsAfterMaxRetries()
    {
        await using var api = (await StandInApi.StartAsync()).AddResponse(GetSessionRoute, ApiResponseSamples.BuildSession("executing"));
        using var cli = new CliTestHarness(api);

        (await cli.RunAsync("run", "watch", "7")).ShouldBe(1);

        cli.Delays.Count.ShouldBe(60);
        cli.Delays.Max().ShouldBe(TimeSpan.FromSeconds(5));
        cli.Error.ShouldContain("The run is not affected");
    }

    [Fact]
    public async Task RunStart_WatchWithJson_PrintsOnlyOneEventPerLine()
    {
        await using var api = (await StandInApi.StartAsync())
            .AddResponse("POST /api/v1/executions", ApiResponseSamples.BuildSession(), 201)
            .AddResponse(GetSessionRoute, ApiResponseSamples.BuildSession("queued", lastEvent: 1))
            .AddResponse(GetSessionRoute, ApiResponseSamples.BuildSession("completed", lastEvent: 2))
            .AddEventScript(async connection =>
            {
                await connection.SendAsync(ApiResponseSamples.BuildOutputEvent(1, 1, "\u202e"));
                await connection.SendAsync(ApiResponseSamples.BuildEvent(2, "session.completed", """{"to":"completed"}"""));
                await connection.CloseAsync(1000);
            });
        using var cli = new CliTestHarness(api);

        (await cli.RunAsync("run", "start", "rb-x", "--ticket", "INC-1", "--watch", "-o", "json")).ShouldBe(0, cli.Error);

        var lines = cli.Out.TrimEnd('\n').Split('\n');
        lines.Length.ShouldBe(2);
        lines[0].ShouldContain("\\u202E");
        lines.ShouldAllBe(l => l.StartsWith("{\"event\":"));
    }

    [Fact]
    public async Task RunWatch_Terminal_ShowsOutputAndStepList()
    {
        await using var api = (await StandInApi.StartAsync())
            .AddResponse(GetSessionRoute, ApiResponseSamples.BuildSession("queued", lastEvent: 1))
            .AddResponse(GetSessionRoute, ApiResponseSamples.BuildSession("completed", lastEvent: 3))
            .AddEventScript(async connection =>
            {
                await connection.SendAsync(ApiResponseSamples.BuildEvent(1, "execution.step.started", step: 1));
                await connection.SendAsync(ApiResponseSamples.BuildOutputEvent(2, 1, "[bold]not markup[/]\n"));
                await connection.SendAsync(ApiResponseSamples.BuildEvent(3, "session.completed", """{"to":"completed"}"""));
                await connection.CloseAsync(1000);
            });
        using var cli = new CliTestHarness(api) { IsTerminal = true };

        (await cli.RunAsync("run", "watch", "7")).ShouldBe(0, cli.Error);

        cli.Out.ShouldContain("[bold]not markup[/]");
        cli.Out.ShouldContain("Clean");
        cli.Out.ShouldContain("run 7 completed");
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public async Task RunWatch_TerminalTooSmall_PrintsPlainLines(int height)
    {
        await using var api = (await StandInApi.StartAsync())
            .AddResponse(GetSessionRoute, ApiResponseSamples.BuildSession("queued", lastEvent: 1))
            .AddResponse(GetSessionRoute, ApiResponseSamples.BuildSession("completed", lastEvent: 2))
            .AddEventScript(async connection =>
            {
                await connection.SendAsync(ApiResponseSamples.BuildOutputEvent(1, 1, "one line\n"));
                await connection.SendAsync(ApiResponseSamples.BuildEvent(2, "session.completed", """{"to":"completed"}"""));
                await connection.CloseAsync(1000);
            });
        using var cli = new CliTestHarness(api) { IsTerminal = true, Height = height };

        (await cli.RunAsync("run", "watch", "7")).ShouldBe(0, cli.Error);

        cli.Out.ShouldContain("one line");
        cli.Out.ShouldContain("run 7 completed");
    }
}
