using Cavra.Actors.Cli.Tests.StandIn;

namespace Cavra.Actors.Cli.Tests.Notifications;

public sealed class ChannelCommandTests
{
    private const string ChannelPath = "/api/v1/notification-channels/ops";
    private const string Url = "https://hooks.example/planted0815";

    private const string ChannelJson = """
        {"name":"ops","type":"slack","host":"hooks.example","enabled":true,"configured":false,"events":["session.failed"],"default_events":true,
         "environments":["prod"],"runbooks":[],"owners":["sre"],"pending":2,"failed":0,"warnings":["No runbook has the owner sre yet."]}
        """;

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Add_UrlFromStandardInputOrPrompt_SendsItWithFiltersAndNeverPrintsIt(bool canPrompt)
    {
        await using var api = (await StandInApi.StartAsync()).AddResponse("PUT " + ChannelPath, ChannelJson);
        using var cli = new CliTestHarness(api) { Input = Url + "\n", CanPrompt = canPrompt };
        Assert.SkipWhen(canPrompt && !Console.IsInputRedirected, "The prompt would read from the real terminal.");

        (await cli.RunAsync("notification", "channel", "add", "ops", "--env", "prod", "--owner", "sre", "--secret", "token=" + cli.WriteFile("t", "abc\n")))
            .ShouldBe(0, cli.Error);

        var body = JsonElement.Parse(api.GetSingleRequest("PUT", ChannelPath).Body);
        (body.GetProperty("url").GetString(), body.GetProperty("token").GetString(), body.GetProperty("version").GetInt32()).ShouldBe((Url, "abc", 0));
        (body.GetProperty("environments")[0].GetString(), body.GetProperty("owners")[0].GetString()).ShouldBe(("prod", "sre"));
        cli.Out.ShouldContain("environment prod; owner sre");
        cli.Error.ShouldMention("warning ... owner sre");
        (cli.Out + cli.Error).ShouldNotContain("planted0815");
    }

    [Theory]
    [InlineData("--url", Url, "at the prompt")]
    [InlineData("--set", "url=" + Url, "--secret url=FILE")]
    [InlineData("--secret", "url=" + Url, "cannot read the file of --secret url")]
    [InlineData("--secret", Url, "NAME or NAME=FILE")]
    [InlineData("--secret", "token", "only one secret")]
    [InlineData("--type", "pagerduty", "the token is empty")]
    public async Task Add_SecretInArgumentsOrMissing_IsRefusedWithoutRepeatingIt(string option, string value, string advice)
    {
        await using var api = await StandInApi.StartAsync();
        using var cli = new CliTestHarness(api);

        (await cli.RunAsync("notification", "channel", "add", "ops", option, value)).ShouldBe(2);

        cli.Error.ShouldContain(advice);
        cli.Error.ShouldNotContain("planted0815");
        api.Requests.ShouldBeEmpty();
    }

    [Theory]
    [InlineData("delivered", "", 0, "test notification delivered to ops")]
    [InlineData("dead", "HTTP 404", 1, "not delivered to ops: HTTP 404")]
    [InlineData("pending", "HTTP 503", 1, "Cavra keeps trying")]
    public async Task Test_QueuedNotification_ReportsItsResult(string state, string error, int exitCode, string message)
    {
        await using var api = (await StandInApi.StartAsync())
            .AddResponse($"POST {ChannelPath}/test", """{"notification_id":7,"state":"pending"}""")
            .AddResponse("GET /api/v1/notifications", $$"""{"items":[{"notification_id":7,"state":"{{state}}","last_error":"{{error}}"}]}""");
        using var cli = new CliTestHarness(api);

        (await cli.RunAsync("notification", "channel", "test", "ops")).ShouldBe(exitCode, cli.Error);

        (cli.Out + cli.Error).ShouldContain(message);
    }

    [Fact]
    public async Task Remove_PendingNotifications_SaysWhereTheyAre()
    {
        await using var api = (await StandInApi.StartAsync()).AddResponse("DELETE " + ChannelPath, ChannelJson);
        using var cli = new CliTestHarness(api);

        (await cli.RunAsync("notification", "channel", "remove", "ops")).ShouldBe(0, cli.Error);

        cli.Error.ShouldContain("2 undelivered notification(s) were marked as failed");
        cli.Error.ShouldContain("notification list --connector ops");
    }

    [Fact]
    public async Task ScheduleAdd_RunsWaitAndNobodyIsNotified_SaysSoWithTheFix()
    {
        await using var api = (await StandInApi.StartAsync()).AddResponse("PUT /api/v1/schedules/nightly", """
            {"name":"nightly","outlook":{"environment":"prod","approvals":["1 of approver"],"approval_channels":["chat"],"failure_channels":[],
             "next_command":"cavra notification channel add alerts"}}
            """);
        using var cli = new CliTestHarness(api);

        (await cli.RunAsync("schedule", "add", "nightly", "--runbook", "rb-disk", "--profile", "prod-standard", "--cron", "0 3 * * *")).ShouldBe(0, cli.Error);

        cli.Out.ShouldContain("environment  prod");
        cli.Out.ShouldMention("approval (1 of approver) ... notifies chat");
        cli.Out.ShouldContain("on failure   nobody is notified");
        cli.Out.ShouldContain("cavra notification channel add alerts");
    }
}
