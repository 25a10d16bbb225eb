using Cavra.Actors.Cli.Tests.StandIn;

namespace Cavra.Actors.Cli.Tests.Notifications;

public sealed class NotificationCommandTests
{
    private const string DeadLetterJson = """
        {"notification_id":41,"connector":"chat","event":"approval.expired","state":"dead","attempts":10,"created_at":"2026-01-02T03:04:05.678Z","next_attempt_at":null,"delivered_at":null,
         "dead_at":"2026-01-02T03:14:05.678Z","last_status":500,"last_error":"HTTP 500","session_id":7,"approval_id":"appr-7-1","ticket_id":"INC-1","title":"T"}
        """;

    [Fact]
    public async Task NotificationList_ShowsDeadLetters()
    {
        await using var api = (await StandInApi.StartAsync()).AddResponse("GET /api/v1/notifications", $$"""{"items":[{{DeadLetterJson}}],"next_cursor":null}""");
        using var cli = new CliTestHarness(api);

        (await cli.RunAsync("notification", "list", "--connector", "chat")).ShouldBe(0, cli.Error);

        api.Requests.Single().Path.ShouldBe("/api/v1/notifications?state=dead&limit=200&connector=chat");
        cli.Out.ShouldContain("HTTP 500");
        cli.Out.ShouldContain("approval.expired");
    }

    [Fact]
    public async Task List_NoNotificationsInAnyState_NamesTheFilter()
    {
        await using var api = (await StandInApi.StartAsync()).AddResponse("GET /api/v1/notifications", """{"items":[],"next_cursor":null}""");
        using var cli = new CliTestHarness(api);

        (await cli.RunAsync("notification", "list", "--state", "all")).ShouldBe(0, cli.Error);

        (cli.Out + cli.Error).ShouldContain("no notifications found (state: all)");
    }

    [Fact]
    public async Task NotificationResend_RequeuesNotification()
    {
        await using var api = (await StandInApi.StartAsync()).AddResponse(
            "POST /api/v1/notifications/41/resend",
            DeadLetterJson.Replace("\"dead\"", "\"pending\"", StringComparison.Ordinal)
        );
        using var cli = new CliTestHarness(api);

        (await cli.RunAsync("notification", "resend", "41")).ShouldBe(0, cli.Error);

        api.Requests.Single().IdempotencyKey.ShouldNotBeNullOrEmpty();
        cli.Out.ShouldContain("notification 41 to chat (approval.expired) is pending");
        (await cli.RunAsync("notification", "resend", "all")).ShouldBe(2);
    }
}
