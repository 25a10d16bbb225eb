using Cavra.Actors.Cli.Tests.StandIn;

namespace Cavra.Actors.Cli.Tests.Accounts;

public sealed class AccountCommandTests
{
    private const string Secret = "cavra_00000000000000000000000000000000000000000000pelFs";
    private const string AccountJson = """
        {"name":"triage","kind":"agent","owner":"olga","team":"sre","description":null,"roles":["operator"],"runbooks":["rb-disk-*"],"environments":[],
         "expires_at":null,"enabled":true,"disabled_reason":null,"starts_per_day":20,"starts_per_host_per_day":2,"starts_in_last_day":3,
         "tokens":[{"id":"tok-2","created_at":"2026-01-02T12:00:00.000Z","created_by":"ada","expires_at":"2999-01-01T00:00:00.000Z","revoked_at":null,
                    "revoked_by":null,"last_used_at":null},
                   {"id":"tok-1","created_at":"2026-01-01T12:00:00.000Z","created_by":"ada","expires_at":"2999-01-01T00:00:00.000Z",
                    "revoked_at":"2026-01-02T12:00:00.000Z","revoked_by":"ada","last_used_at":null}],
         "created_at":"2026-01-01T12:00:00.000Z","created_by":"ada","updated_at":"2026-01-02T12:00:00.000Z","updated_by":"ada","version":7}
        """;

    [Fact]
    public async Task AccountAdd_SendsOnlyGivenOptionsWithoutOverwriting()
    {
        await using var api = (await StandInApi.StartAsync()).AddResponse("PUT /api/v1/accounts/triage", AccountJson, 201);
        using var cli = new CliTestHarness(api);

        var exitCode = await cli.RunAsync(
            "account",
            "add",
            "triage",
            "--kind",
            "agent",
            "--owner",
            "olga",
            "--runbook",
            "rb-disk-*",
            "--runbook",
            "rb-x",
            "-e",
            "dev",
            "--starts-per-day",
            "20",
            "--starts-per-host",
            "2",
            "--expires-in",
            "30d"
        );

        exitCode.ShouldBe(0, cli.Error);
        var body = JsonDocument.Parse(api.GetSingleRequest("PUT", "/api/v1/accounts/triage").Body).RootElement;
        (body.GetProperty("kind").GetString(), body.GetProperty("owner").GetString()).ShouldBe(("agent", "olga"));
        body.GetProperty("runbooks").GetArrayLength().ShouldBe(2);
        body.TryGetProperty("roles", out _).ShouldBeFalse("what is not given is left to the API");
        (body.GetProperty("starts_per_day").GetInt32(), body.GetProperty("version").GetInt32()).ShouldBe((20, 0));
        body.GetProperty("expires_at").GetDateTimeOffset().ShouldBeGreaterThan(DateTimeOffset.UtcNow.AddDays(29));
        cli.Out.ShouldContain("3 of 20 in 24 h; limit per host: 2");
    }

    [Fact]
    public async Task AccountTokenCreate_PrintsOnlyTokenToStdout()
    {
        await using var api = (await StandInApi.StartAsync()).AddResponse(
            "POST /api/v1/accounts/triage/tokens",
            $$"""{"secret":"{{Secret}}","id":"tok-2","expires_at":"2999-01-01T00:00:00.000Z","account":{{AccountJson}}}""",
            201
        );
        using var cli = new CliTestHarness(api);

        (await cli.RunAsync("account", "token", "create", "triage")).ShouldBe(0, cli.Error);

        cli.Out.ShouldBe(Secret + Environment.NewLine);
        cli.Error.ShouldContain("will not be shown again");
        cli.Error.ShouldNotContain(Secret);
    }

    [Fact]
    public async Task AccountShow_DistinguishesActiveAndRevokedTokens()
    {
        await using var api = (await StandInApi.StartAsync()).AddResponse("GET /api/v1/accounts/triage", AccountJson);
        using var cli = new CliTestHarness(api);

        (await cli.RunAsync("account", "show", "triage")).ShouldBe(0, cli.Error);

        cli.Out.ShouldContain("token tok-2: until ");
        cli.Out.ShouldContain("token tok-1: revoked ");
        cli.Out.ShouldContain("olga, team sre");
    }

    [Fact]
    public async Task AccountList_AiAgentsStopped_PrintsWarning()
    {
        await using var api = (await StandInApi.StartAsync())
            .AddResponse("GET /api/v1/accounts?limit=200", $$"""{"items":[{{AccountJson}}],"next_cursor":null}""")
            .AddResponse("GET /api/v1/accounts/agents", """{"stopped":true,"reason":"a loop","by":"ada","at":"2026-01-02T12:00:00.000Z"}""");
        using var cli = new CliTestHarness(api);

        (await cli.RunAsync("account", "list")).ShouldBe(0, cli.Error);

        cli.Out.ShouldContain("rb-disk-*");
        cli.Error.ShouldContain("blocked by ada");
        cli.Error.ShouldContain("a loop");
    }

    [Fact]
    public async Task AccountSubcommands_CallExpectedEndpoints()
    {
        await using var api = (await StandInApi.StartAsync())
            .AddResponse("POST /api/v1/accounts/triage/disable", AccountJson).AddResponse("POST /api/v1/accounts/triage/enable", AccountJson)
            .AddResponse("DELETE /api/v1/accounts/triage/tokens/tok-2", AccountJson).AddResponse("DELETE /api/v1/accounts/triage", AccountJson)
            .AddResponse("POST /api/v1/accounts/agents/stop", """{"stopped":true}""").AddResponse("POST /api/v1/accounts/agents/resume", """{"stopped":false}""");
        using var cli = new CliTestHarness(api);

        (await cli.RunAsync("account", "disable", "triage", "--reason", "leaked")).ShouldBe(0, cli.Error);
        (await cli.RunAsync("account", "enable", "triage")).ShouldBe(0, cli.Error);
        (await cli.RunAsync("account", "token", "revoke", "triage", "tok-2")).ShouldBe(0, cli.Error);
        (await cli.RunAsync("account", "stop-agents", "--reason", "a loop")).ShouldBe(0, cli.Error);
        (await cli.RunAsync("account", "resume-agents")).ShouldBe(0, cli.Error);
        (await cli.RunAsync("account", "remove", "triage")).ShouldBe(0, cli.Error);

        api.GetSingleRequest("POST", "/api/v1/accounts/triage/disable").Body.ShouldBe("""{"reason":"leaked"}""");
        api.GetSingleRequest("POST", "/api/v1/accounts/agents/stop").Body.ShouldBe("""{"reason":"a loop"}""");
    }

    [Theory]
    [InlineData("account", "add", "ci", "--role", "approver")]
    [InlineData("account", "add", "ci", "--kind", "person")]
    [InlineData("account", "add", "ci", "--expires-in", "soon")]
    [InlineData("account", "disable", "ci")]
    [InlineData("account", "stop-agents")]
    [InlineData("account", "token", "create", "ci", "--expires-in", "-1h")]
    public async Task Account_InvalidArguments_SendsNoRequest(params string[] args)
    {
        await using var api = await StandInApi.StartAsync();
        using var cli = new CliTestHarness(api);

        (await cli.RunAsync(args)).ShouldBe(2);

        api.Requests.ShouldBeEmpty();
    }
}
