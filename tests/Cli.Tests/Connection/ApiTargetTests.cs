using Cavra.Actors.Cli.Tests.StandIn;
using Cavra.Actors.Installation.Files;

namespace Cavra.Actors.Cli.Tests.Connection;

public sealed class ApiTargetTests
{
    [Fact]
    public async Task ApiTarget_NotConfigured_SuggestsCavraUp()
    {
        using var cli = new CliTestHarness().WithVariable("CAVRA_DATA", "nowhere");

        (await cli.RunAsync("run", "list")).ShouldBe(1);

        cli.Error.ShouldContain("cavra up");
    }

    [Theory]
    [InlineData(new[] { "run", "list" }, "viewer")]
    [InlineData(new[] { "run", "list", "--as", "auditor" }, "auditor")]
    [InlineData(new[] { "approvals" }, "approver")]
    public async Task ApiTarget_DevFile_SuppliesUrlAndToken(string[] args, string identity)
    {
        await using var api = (await StandInApi.StartAsync())
            .AddResponse("GET /api/v1/executions", """{"items":[]}""")
            .AddResponse("GET /api/v1/approvals", """{"items":[]}""");
        using var cli = new CliTestHarness();
        WriteDevFile(cli, api.Address);

        (await cli.RunAsync(args)).ShouldBe(0, cli.Error);

        api.Requests.Select(r => r.Token).Distinct().ShouldBe(["token-" + identity]);
    }

    /// <summary>The HTTP client would normalize the dot segment and send the DELETE to a different resource.</summary>
    [Theory]
    [InlineData("..")]
    [InlineData("%2e%2e")]
    public async Task HostRemove_DotSegmentName_SendsNoRequest(string name)
    {
        await using var api = await StandInApi.StartAsync();
        using var cli = new CliTestHarness(api);

        (await cli.RunAsync("host", "remove", name)).ShouldBe(2);

        api.Requests.ShouldBeEmpty();
        cli.Error.ShouldContain("is not a valid name");
    }

    [Fact]
    public async Task ApiTarget_DifferentUrl_DoesNotSendDevelopmentToken()
    {
        await using var api = await StandInApi.StartAsync();
        using var cli = new CliTestHarness();
        WriteDevFile(cli, "http://127.0.0.1:1");

        (await cli.RunAsync("run", "list", "--api", api.Address)).ShouldBe(2);

        api.Requests.ShouldBeEmpty();
        cli.Error.ShouldContain("no token for");
        cli.Error.ShouldNotContain("token-viewer");
    }

    [Theory]
    [InlineData("CAVRA_API", "http://127.0.0.1:1")]
    [InlineData("CAVRA_API", "not a URL")]
    [InlineData("CAVRA_CONTEXT", "prod")]
    public async Task ApiOption_EnvironmentNamesOtherServer_DoesNotSendToken(string variable, string value)
    {
        await using var api = await StandInApi.StartAsync();
        using var cli = new CliTestHarness().WithVariable(variable, value).WithVariable("CAVRA_TOKEN", "secret");

        (await cli.RunAsync("run", "list", "--api", api.Address)).ShouldBe(2);

        api.Requests.ShouldBeEmpty();
        cli.Error.ShouldContain($"CAVRA_TOKEN is sent only to the server in {variable}");
    }

    [Theory]
    [InlineData("unset")]
    [InlineData("localhost")]
    [InlineData("same cluster")]
    public async Task ApiOption_EnvironmentNamesNoOtherInstallation_SendsToken(string configured)
    {
        await using var api = (await StandInApi.StartAsync()).AddResponse("GET /api/v1/executions", """{"items":[]}""");
        using var cli = new CliTestHarness().WithVariable("CAVRA_TOKEN", "secret");
        if (configured == "localhost") cli.WithVariable("CAVRA_API", new UriBuilder(api.Address) { Host = "localhost" }.ToString());
        if (configured == "same cluster")
        {
            WriteDevFile(cli.WithVariable("CAVRA_API", "http://127.0.0.1:1"), "http://127.0.0.1:1");
            WriteDevFile(cli, api.Address, "api-2");
        }

        (await cli.RunAsync("run", "list", "--api", api.Address)).ShouldBe(0, cli.Error);

        api.Requests.Single().Token.ShouldBe("secret");
    }

    [Fact]
    public async Task ApiTarget_FirstServerDown_UsesAnotherServer()
    {
        await using var api = (await StandInApi.StartAsync()).AddResponse("GET /api/v1/executions", """{"items":[]}""");
        using var cli = new CliTestHarness();
        WriteDevFile(cli, api.Address, "api-2");

        (await cli.RunAsync("run", "list")).ShouldBe(0, cli.Error);

        api.Requests.Single().Token.ShouldBe("token-viewer");
    }

    [Fact]
    public async Task ApiTarget_SecondServerSpecified_UsesItsToken()
    {
        await using var api = (await StandInApi.StartAsync()).AddResponse("GET /api/v1/executions", """{"items":[]}""");
        using var cli = new CliTestHarness().WithVariable("CAVRA_API", api.Address);
        WriteDevFile(cli, "http://127.0.0.1:1");
        WriteDevFile(cli, api.Address, "api-2");

        (await cli.RunAsync("run", "list")).ShouldBe(0, cli.Error);

        api.Requests.Single().Token.ShouldBe("token-viewer");
    }

    [Fact]
    public async Task ApiTarget_UnknownIdentity_ListsAvailableIdentities()
    {
        using var cli = new CliTestHarness();
        WriteDevFile(cli, "http://127.0.0.1:1");

        (await cli.RunAsync("run", "list", "--as", "root")).ShouldBe(2);

        cli.Error.ShouldContain("approver, auditor, viewer");
    }

    [Fact]
    public async Task ApiRequest_ServerUnreachable_PrintsError()
    {
        using var cli = new CliTestHarness().WithVariable("CAVRA_API", "http://127.0.0.1:1").WithVariable("CAVRA_TOKEN", "t");

        (await cli.RunAsync("run", "list")).ShouldBe(1);

        cli.Error.ShouldContain("cannot reach the server at http://127.0.0.1:1/");
    }

    [Fact]
    public async Task ApiRequest_NonJsonResponse_PrintsErrorWithBody()
    {
        await using var api = (await StandInApi.StartAsync()).AddResponse("GET /api/v1/executions", "<html>hello");
        using var cli = new CliTestHarness(api);

        (await cli.RunAsync("run", "list")).ShouldBe(1);

        cli.Error.ShouldContain("not JSON: <html>hello");
    }

    private static void WriteDevFile(CliTestHarness cli, string address, string serverName = DataDirectory.DefaultServerName)
    {
        var data = DataDirectory.FromConfiguredPath(null, cli.Folder);
        new DevFile
        {
            Api = address,
            Agent = "https://127.0.0.1:2",
            Console = address,
            AgentCa = data.WorkerCaCertificateFile,
            Jwks = data.JwksFile,
            DataDir = data.Root,
            Database = "",
            Logs = data.LogsDirectory,
            Pids = data.PidsFilePath,
            Tokens = new[] { "viewer", "approver", "auditor" }.ToImmutableSortedDictionary(n => n, n => "token-" + n),
        }.Write(data.GetDevFilePath(serverName));
    }
}
