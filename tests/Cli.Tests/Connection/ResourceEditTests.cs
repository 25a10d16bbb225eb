using Cavra.Actors.Cli.Tests.StandIn;

namespace Cavra.Actors.Cli.Tests.Connection;

/// <summary>Tests the responses to <c>edit</c> that a real server of this release does not produce on demand.</summary>
public sealed class ResourceEditTests
{
    private const string Get = "GET /api/v1/hosts/web-1";
    private const string Put = "PUT /api/v1/hosts/web-1";
    private const string Conflict = """{"code":"version_conflict","detail":"The current version is 2."}""";

    [Fact]
    public async Task Edit_ConcurrentChange_AppliesToNewerVersion()
    {
        await using var api = (await StandInApi.StartAsync())
            .AddResponse(Get, """{"port":22,"version":1}""").AddResponse(Get, """{"port":2222,"version":2}""")
            .AddResponse(Put, Conflict, 409).AddResponse(Put, "{}");
        using var cli = new CliTestHarness(api);

        (await cli.RunAsync("host", "edit", "web-1", "--user", "deploy")).ShouldBe(0, cli.Error);

        api.Requests.Last().Body.ShouldBe("""{"port":2222,"version":2,"user":"deploy"}""");
    }

    [Theory]
    [InlineData("--login-profile", true, "login profile is loaded")]
    [InlineData("--login-profile=false", false, "login profile is not loaded")]
    public async Task Edit_LoginProfile_SetsFieldAndShowsIt(string option, bool expected, string text)
    {
        var host = $$"""{"version":1,"login_profile":{{(expected ? "true" : "false")}}}""";
        await using var api = (await StandInApi.StartAsync()).AddResponse(Get, """{"version":1}""").AddResponse(Put, host);
        using var cli = new CliTestHarness(api);

        (await cli.RunAsync("host", "edit", "web-1", option)).ShouldBe(0, cli.Error);

        api.Requests.Last().Body.ShouldBe(host);
        cli.Out.ShouldContain(text);
    }

    [Fact]
    public async Task Edit_EndlessConflicts_Fails()
    {
        await using var api = (await StandInApi.StartAsync()).AddResponse(Get, """{"version":1}""").AddResponse(Put, Conflict, 409);
        using var cli = new CliTestHarness(api);

        (await cli.RunAsync("host", "edit", "web-1", "--user", "deploy")).ShouldBe(1);

        cli.Error.ShouldContain("version_conflict");
    }

    [Fact]
    public async Task Edit_NewerServer_KeepsUnknownSettingAndOmitsUnknownState()
    {
        await using var api = (await StandInApi.StartAsync())
            .AddResponse(Get, """{"name":"web-1","new_setting":[1],"new_state":"up","version":1}""")
            .AddResponse(Put, """{"code":"validation_failed","errors":{"new_state":["is not a known field"]},"cause":{"kind":"unknown_fields","names":["new_state"]}}""", 400)
            .AddResponse(Put, "{}");
        using var cli = new CliTestHarness(api);

        (await cli.RunAsync("host", "edit", "web-1", "--port", "23")).ShouldBe(0, cli.Error);

        api.Requests.Last().Body.ShouldBe("""{"new_setting":[1],"version":1,"port":23}""");
    }

    [Fact]
    public async Task Edit_ServerRejectsNamedSetting_Fails()
    {
        await using var api = (await StandInApi.StartAsync()).AddResponse(Get, """{"version":1}""")
            .AddResponse(Put, """{"code":"validation_failed","errors":{"key_exchange":["is not a known field"]},"cause":{"kind":"unknown_fields","names":["key_exchange"]}}""", 400);
        using var cli = new CliTestHarness(api);

        (await cli.RunAsync("host", "edit", "web-1", "--key-exchange", "curve25519-sha256")).ShouldBe(1);

        cli.Error.ShouldContain("--key-exchange: is not a known field");
    }

    [Theory]
    [InlineData("", "specify a setting to change")]
    [InlineData("--unset colour", "colour")]
    [InlineData("--port 23 --unset port", "either --port or --unset port")]
    [InlineData("--label role", "--remove-label KEY")]
    [InlineData("--remove-label site", "web-1 has no such entry")]
    public async Task Edit_InvalidOptions_ChangesNothing(string options, string error)
    {
        await using var api = (await StandInApi.StartAsync()).AddResponse(Get, """{"labels":{"role":"web"},"version":1}""");
        using var cli = new CliTestHarness(api);

        (await cli.RunAsync(["host", "edit", "web-1", .. options.Split(' ', StringSplitOptions.RemoveEmptyEntries)])).ShouldNotBe(0);

        cli.Error.ShouldContain(error);
        api.Requests.ShouldAllBe(request => request.Method == "GET");
    }

    [Fact]
    public async Task Edit_WithReplace_ReplacesWithoutReading()
    {
        await using var api = (await StandInApi.StartAsync()).AddResponse(Put, "{}");
        using var cli = new CliTestHarness(api);

        (await cli.RunAsync("host", "edit", "web-1", "--user", "u", "--env", "dev", "--replace")).ShouldBe(0, cli.Error);

        JsonElement.Parse(api.Requests.Single().Body).GetProperty("address").GetString().ShouldBe("web-1");
    }
}
