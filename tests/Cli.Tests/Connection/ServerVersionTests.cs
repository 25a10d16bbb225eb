using Cavra.Actors.Cli.Tests.StandIn;
using Cavra.Actors.Installation.Runtime;
using Cavra.Actors.Operations;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Cli.Tests.Connection;

public sealed class ServerVersionTests
{
    private static readonly string[] Read = ["host", "list"];
    private static readonly string[] Change = ["hook", "delete", "docs"];

    [Theory]
    [InlineData(false, null, "1.3.0 or earlier")]
    [InlineData(true, null, "1.3.0 or earlier")]
    [InlineData(false, "1.3.7", "1.3.7")]
    [InlineData(true, "1.3.7", "1.3.7")]
    public async Task Command_ServerIsTooOld_NamesBothVersionsAndSendsNoChange(bool isChange, string? version, string expected)
    {
        await using var api = await StartAsync();
        api.VersionHeaders.Clear();
        if (version is not null)
        {
            api.VersionHeaders[ServerVersionHeaders.Version] = version;
            api.VersionHeaders[ServerVersionHeaders.Format] = $"{FormatLevel.Newest - 1}";
        }

        using var cli = new CliTestHarness(api);

        (await cli.RunAsync(isChange ? Change : Read)).ShouldBe(ExitCodes.Failed);

        cli.Error.ShouldMention($"server_too_old: {api.Address} ... {expected} ... {ProductVersion.Number} ... Upgrade");
        cli.Out.ShouldBeEmpty();
        api.Requests.ShouldAllBe(request => request.Method == "GET");
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public async Task Commands_ServerIsCurrentOrNewer_AskOnlyBeforeTheFirstChange(int lead)
    {
        await using var api = await StartAsync();
        api.VersionHeaders[ServerVersionHeaders.Format] = $"{FormatLevel.Newest + lead}";
        using var cli = CreateCliWithCache(api);

        (await cli.RunAsync(Read)).ShouldBe(0, cli.Error);
        api.VersionProbeCount.ShouldBe(0);
        (await cli.RunAsync(Change)).ShouldBe(0, cli.Error);
        (await cli.RunAsync(Change)).ShouldBe(0, cli.Error);

        (api.VersionProbeCount, api.Requests.Count).ShouldBe((1, 3));
    }

    [Fact]
    public async Task Change_ServerWasDowngraded_ReportsItsResultAndRefusesTheNext()
    {
        await using var api = await StartAsync();
        using var cli = CreateCliWithCache(api);
        (await cli.RunAsync(Change)).ShouldBe(0, cli.Error);
        api.VersionHeaders.Clear();

        (await cli.RunAsync(Change)).ShouldBe(0, cli.Error);
        (await cli.RunAsync(Change)).ShouldBe(ExitCodes.Failed);

        cli.Error.ShouldMention("server_too_old");
        api.Requests.Count.ShouldBe(2);
    }

    [Fact]
    public async Task Change_CacheIsUnusable_Succeeds()
    {
        await using var api = await StartAsync();
        using var cli = new CliTestHarness(api);
        cli.WithVariable("XDG_CACHE_HOME", cli.WriteFile("not-a-folder", ""));

        (await cli.RunAsync(Change)).ShouldBe(0, cli.Error);
    }

    [Theory]
    [InlineData(502, "<html>Bad Gateway</html>", "http_502")]
    [InlineData(401, """{"code":"unauthorized","detail":"No.","status":401}""", "unauthorized")]
    public async Task Change_VersionIsUnknown_ReportsThatErrorAndIsNotSent(int status, string body, string expected)
    {
        await using var api = await StartAsync();
        api.VersionHeaders.Clear();
        api.VersionProbeResponse = (status, body);
        using var cli = new CliTestHarness(api);

        (await cli.RunAsync(Change)).ShouldNotBe(0);

        cli.Error.ShouldMention(expected);
        cli.Error.ShouldNotContain("server_too_old");
        api.Requests.ShouldBeEmpty();
    }

    [Theory]
    [InlineData("<html>Welcome</html>")]
    [InlineData("""{"name":"another API"}""")]
    [InlineData("[]")]
    public async Task Read_OtherSoftware_IsNotCalledTooOld(string probeBody)
    {
        await using var api = await StandInApi.StartAsync();
        api.AddResponse("GET /api/v1/hosts", "<html>Welcome</html>").VersionHeaders.Clear();
        api.VersionProbeResponse = (200, probeBody);
        using var cli = new CliTestHarness(api);

        (await cli.RunAsync(Read)).ShouldBe(ExitCodes.Failed);

        cli.Error.ShouldMention("not JSON");
    }

    [Theory]
    [InlineData("upgrade check", "nothing needs attention")]
    [InlineData("doctor", "clock")]
    [InlineData("login SERVER --with-token", "Logged in")]
    public async Task CommandBeforeAnUpgrade_ServerIsTooOld_Works(string command, string expected)
    {
        await using var api = (await StartAsync())
            .AddResponse("GET /api/v1/me", """{"subject":"admin","tenant":"acme","roles":["admin"]}""")
            .AddResponse("GET /api/v1/policy", """{"kept":"shipped"}""");
        foreach (var path in (string[])["cluster", "diagnostics", "schedules", "runbooks", "executions", "policy/proposals", "notification-channels"])
            api.AddResponse("GET /api/v1/" + path, "{}");
        api.VersionHeaders.Clear();
        using var cli = new CliTestHarness(api) { Input = "token" };
        cli.WithVariable("XDG_CONFIG_HOME", cli.Folder);

        await cli.RunAsync(command.Replace("SERVER", api.Address, StringComparison.Ordinal).Split(' '));

        (cli.Out + cli.Error).ShouldMention(expected);
        api.VersionProbeCount.ShouldBe(0);
    }

    private static CliTestHarness CreateCliWithCache(StandInApi api)
    {
        var cli = new CliTestHarness(api);
        return cli.WithVariable("XDG_CACHE_HOME", cli.Folder);
    }

    private static async Task<StandInApi> StartAsync() => (await StandInApi.StartAsync())
        .AddResponse("GET /api/v1/hosts", """{"items":[]}""")
        .AddResponse("DELETE /api/v1/hooks/docs", "{}");
}
