using Cavra.Actors.Cli.Tests.StandIn;
using static Cavra.Actors.Cli.Tests.StandIn.ApiResponseSamples;

namespace Cavra.Actors.Cli.Tests.Login;

/// <summary>
/// Tests contexts, and the provider responses that a real provider cannot be made to send. <c>FirstDayTests</c> uses a real provider.
/// </summary>
public sealed class LoginTests
{
    private const string Me = """{"subject":"ann","tenant":"acme","roles":["operator"]}""";
    private const string Unauthorized = """{"code":"unauthorized","cause":{"kind":"token_rejected","reason":"its claim aud is wrong"}}""";
    private const string FirstTokens = """{"access_token":"access-1","id_token":"id-1","refresh_token":"refresh-1","expires_in":3600}""";

    [Theory]
    [InlineData("", "", "b", "token-b")]
    [InlineData("--context a", "", "a", "token-a")]
    [InlineData("", "CAVRA_CONTEXT=a", "a", "token-a")]
    [InlineData("--context b", "CAVRA_CONTEXT=a", "b", "token-b")]
    [InlineData("", "CAVRA_API=A", "a", "token-a")]
    [InlineData("", "CAVRA_API=A CAVRA_TOKEN=env", "a", "env")]
    [InlineData("", "CAVRA_TOKEN=env", "b", "env")]
    [InlineData("--context b", "CAVRA_API=A CAVRA_TOKEN=env", "b", "token-b")]
    [InlineData("--api B --token flag", "CAVRA_API=A CAVRA_TOKEN=env", "b", "flag")]
    [InlineData("--api B", "CAVRA_API=A CAVRA_TOKEN=env", "b", "token-b")]
    [InlineData("--api A", "CAVRA_API=A CAVRA_TOKEN=env", "a", "env")]
    [InlineData("", "CAVRA_DATA=stopped", null, null)]
    [InlineData("", "CAVRA_DATA=stopped CAVRA_TOKEN=env", null, null)]
    [InlineData("--api A --context b", "", null, null)]
    [InlineData("--api A/other", "", null, null)]
    [InlineData("--as admin", "", null, null)]
    [InlineData("--context missing", "", null, null)]
    public async Task Command_SelectsServerAndToken_OptionThenVariableThenContext(string options, string variables, string? server, string? token)
    {
        await using var a = (await StandInApi.StartAsync()).AddResponse("GET /api/v1/me", Me);
        await using var b = (await StandInApi.StartAsync()).AddResponse("GET /api/v1/me", Me);
        using var cli = CreateCli();
        await SaveTokenAsync(cli, a, "a");
        await SaveTokenAsync(cli, b, "b");
        string Expand(string word) => word switch { ['A', ..] => a.Address + word[1..], "B" => b.Address, _ => word };
        foreach (var pair in variables.Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(v => v.Split('=')))
            cli.WithVariable(pair[0], Expand(pair[1]));

        var exitCode = await cli.RunAsync(["whoami", .. options.Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(Expand)]);

        (exitCode == 0).ShouldBe(server is not null, cli.Error);
        a.Requests.Select(r => r.Token).ShouldBe(server == "a" ? [token] : []);
        b.Requests.Select(r => r.Token).ShouldBe(server == "b" ? [token] : []);
    }

    [Fact]
    public async Task Mcp_SavedLogin_IsUsedOnlyIfSelected()
    {
        await using var api = (await StandInApi.StartAsync()).AddResponse("GET /api/v1/me", Me);
        using var cli = CreateCli();
        await SaveTokenAsync(cli, api, "prod");

        (await cli.RunAsync("mcp")).ShouldBe(2);
        cli.Error.ShouldContain("add --context prod");
        (await cli.RunAsync("mcp", "--context", "prod")).ShouldBe(0, cli.Error);
    }

    [Fact]
    public async Task ContextCommands_SwitchListAndDelete_NeverPrintTokens()
    {
        await using var api = (await StandInApi.StartAsync()).AddResponse("GET /api/v1/me", Me);
        using var cli = CreateCli();
        await SaveTokenAsync(cli, api, "a");
        await SaveTokenAsync(cli, api, "b");

        (await cli.RunAsync("context", "use", "a")).ShouldBe(0, cli.Error);
        (await cli.RunAsync("context", "ls")).ShouldBe(0, cli.Error);
        (await cli.RunAsync("context", "ls", "--json")).ShouldBe(0, cli.Error);
        (await cli.RunAsync("context", "delete", "a")).ShouldBe(0, cli.Error);
        (await cli.RunAsync("whoami")).ShouldBe(1, "deleting the current context must not select another one");

        cli.Out.ShouldMatch(@"\na +\* +http");
        (cli.Out + cli.Error).ShouldNotContain("token-");
        (await File.ReadAllTextAsync(GetContextsPath(cli))).ShouldNotContain("token-a");
        File.GetUnixFileMode(GetContextsPath(cli)).ShouldBe(UnixFileMode.UserRead | UnixFileMode.UserWrite);
    }

    [Theory]
    [InlineData("{")]
    [InlineData("""{"contexts":null}""")]
    [InlineData("""{"contexts":[null]}""")]
    [InlineData("""{"contexts":[{"name":"a","server":"x","user":"u","tenant":"t"}]}""")]
    public async Task InvalidContextsFile_IsReported_ButDoesNotAffectVariables(string content)
    {
        await using var api = (await StandInApi.StartAsync()).AddResponse("GET /api/v1/me", Me);
        using var cli = CreateCli();
        cli.WriteFile(GetContextsPath(cli), content);

        (await cli.RunAsync("whoami")).ShouldBe(1);
        cli.Error.ShouldContain("contexts.json is not a valid list of contexts");
        (await cli.WithVariable("CAVRA_API", api.Address).WithVariable("CAVRA_TOKEN", "t").RunAsync("whoami")).ShouldBe(0);
    }

    [Theory]
    [InlineData("login http://cavra.invalid", "does not use HTTPS")]
    [InlineData("login https://ann:pw@cavra.invalid", "must not contain a user name")]
    [InlineData("login cavra.invalid --context local", "cannot be used as a context name")]
    [InlineData("login", "specify the server")]
    public async Task Login_InvalidArguments_FailsBeforeConnecting(string line, string error)
    {
        using var cli = CreateCli();

        (await cli.RunAsync(line.Split(' '))).ShouldBe(2);

        cli.Error.ShouldContain(error);
    }

    [Fact]
    public async Task Login_DiscoveryNamesOtherIssuer_IsRefused()
    {
        await using var api = await StartServerAndProviderAsync(issuerSuffix: "/other");
        using var cli = CreateCli();

        (await cli.RunAsync("login", api.Address)).ShouldBe(1);

        cli.Error.ShouldContain("check CAVRA_ISSUER");
        api.Requests.ShouldAllBe(r => r.Method == "GET");
    }

    [Fact]
    public async Task Login_ClientOfAnotherSavedServer_NeedsConfirmationOnce()
    {
        await using var real = (await StartServerAndProviderAsync()).AddResponse("POST /token", FirstTokens).AddResponse("GET /api/v1/me", Me);
        await using var other = (await StandInApi.StartAsync())
            .AddResponse("GET /auth/cli", BuildLoginSettings(real)).AddResponse("GET /api/v1/me", Me);
        using var cli = CreateCli();
        (await cli.RunAsync("login", real.Address, "--context", "prod")).ShouldBe(0, cli.Error);
        real.Requests.Clear();

        (await cli.RunAsync("login", other.Address)).ShouldBe(2);

        cli.Error.ShouldContain($"{other.Address} uses the identity provider {real.Address} (client ID cli).");
        cli.Error.ShouldMention("same client ID ... prod");
        real.Requests.Concat(other.Requests).ShouldAllBe(r => r.Method == "GET" && r.Path != "/api/v1/me");
        (await cli.RunAsync("login", other.Address, "--allow-shared-client")).ShouldBe(0, cli.Error);
        (await cli.RunAsync("login", other.Address)).ShouldBe(0, cli.Error);
    }

    [Fact]
    public async Task DeviceFlow_SlowDownThenOpaqueAccessToken_BacksOffAndUsesIdToken()
    {
        await using var api = (await StartServerAndProviderAsync())
            .AddResponse("POST /token", """{"error":"authorization_pending"}""", 400)
            .AddResponse("POST /token", """{"error":"slow_down"}""", 400)
            .AddResponse("POST /token", FirstTokens)
            .AddResponse("GET /api/v1/me", Unauthorized, 401)
            .AddResponse("GET /api/v1/me", Me);
        using var cli = CreateCli();

        (await cli.RunAsync("login", api.Address)).ShouldBe(0, cli.Error);
        (await cli.RunAsync("whoami")).ShouldBe(0, cli.Error);

        cli.Delays.Select(d => d.TotalSeconds).ShouldBe([2, 2, 7]);
        api.Requests.Last().Token.ShouldBe("id-1");
    }

    [Fact]
    public async Task Login_ServerRejectsTokens_ShowsReasonAndSavesNothing()
    {
        await using var api = (await StartServerAndProviderAsync()).AddResponse("POST /token", FirstTokens).AddResponse("GET /api/v1/me", Unauthorized, 401);
        using var cli = CreateCli();

        (await cli.RunAsync("login", api.Address)).ShouldBe(1);

        cli.Error.ShouldMention("rejected the token ... its claim aud is wrong");
        File.Exists(GetContextsPath(cli)).ShouldBeFalse();
    }

    [Fact]
    public async Task Watch_TokenExpiresWhileProviderIsDown_KeepsLoginAndReconnects()
    {
        List<string?> socketTokens = [];
        await using var api = (await StartServerAndProviderAsync())
            .AddResponse("POST /token", FirstTokens)
            .AddResponse("POST /token", "", 503)
            .AddResponse("POST /token", """{"access_token":"access-2","expires_in":3600}""")
            .AddResponse("GET /api/v1/me", Me)
            .AddResponse("GET /api/v1/executions/7", BuildSession("executing", lastEvent: 0))
            .AddEventScript(socket =>
            {
                socketTokens.Add(socket.Token);
                return socket.CloseAsync(4401);
            })
            .AddEventScript(async socket =>
            {
                socketTokens.Add(socket.Token);
                await socket.SendAsync(BuildEvent(1, "session.completed", """{"to":"completed"}"""));
                await socket.WaitForCloseAsync();
            });
        using var cli = CreateCli();
        (await cli.RunAsync("login", api.Address)).ShouldBe(0, cli.Error);

        (await cli.RunAsync("run", "watch", "7")).ShouldBe(0, cli.Error);

        socketTokens.ShouldBe(["access-1", "access-2"]);
        (await File.ReadAllTextAsync(GetContextsPath(cli))).ShouldContain("refresh-1");
    }

    [Fact]
    public async Task Request_TokenRejectedEarly_IsRefreshedAndResentWithItsBody()
    {
        await using var api = (await StartServerAndProviderAsync())
            .AddResponse("POST /token", FirstTokens)
            .AddResponse("POST /token", """{"access_token":"access-2"}""")
            .AddResponse("GET /api/v1/me", Me)
            .AddResponse("POST /api/v1/executions", Unauthorized, 401)
            .AddResponse("POST /api/v1/executions", BuildSession());
        using var cli = CreateCli();
        (await cli.RunAsync("login", api.Address)).ShouldBe(0, cli.Error);

        (await cli.RunAsync("run", "start", "rb-x")).ShouldBe(0, cli.Error);

        var starts = api.Requests.Where(r => r.Path == "/api/v1/executions").ToList();
        starts.ShouldBe([starts[0], starts[0] with { Token = "access-2" }]);
    }

    private static CliTestHarness CreateCli()
    {
        var cli = new CliTestHarness();
        return cli.WithVariable("HOME", cli.Folder);
    }

    private static string GetContextsPath(CliTestHarness cli) => Path.Combine(cli.Folder, ".config", "cavra", "contexts.json");

    private static async Task SaveTokenAsync(CliTestHarness cli, StandInApi api, string name)
    {
        using var login = new CliTestHarness { Input = $"token-{name}\n" };
        (await login.WithVariable("HOME", cli.Folder).RunAsync("login", api.Address, "--context", name, "--with-token")).ShouldBe(0, login.Error);
        api.Requests.Clear();
    }

    private static string BuildLoginSettings(StandInApi provider) =>
        $$"""{"issuer":"{{provider.Address}}","client_id":"cli","scope":"openid","redirect_uri":"http://127.0.0.1/callback"}""";

    private static async Task<StandInApi> StartServerAndProviderAsync(string issuerSuffix = "")
    {
        var api = await StandInApi.StartAsync();
        return api
            .AddResponse("GET /auth/cli", BuildLoginSettings(api))
            .AddResponse("GET /.well-known/openid-configuration", $$"""
                {"issuer":"{{api.Address}}{{issuerSuffix}}","authorization_endpoint":"{{api.Address}}/authorize","token_endpoint":"{{api.Address}}/token",
                 "device_authorization_endpoint":"{{api.Address}}/device"}
                """)
            .AddResponse("POST /device", """{"device_code":"d","user_code":"ABCD","verification_url":"https://login.example/device","interval":2}""");
    }
}
