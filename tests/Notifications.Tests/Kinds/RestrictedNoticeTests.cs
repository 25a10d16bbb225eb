using Cavra.Actors.Notifications.Kinds;
using Cavra.Actors.Notifications.Settings;
using MimeKit;

namespace Cavra.Actors.Notifications.Tests.Kinds;

public sealed class RestrictedNoticeTests
{
    private const string RunPayload = """
        {"event":"session.failed","session_id":7,"environment":"prod","ticket_id":"MARK-1","runbook_id":"MARK","title":"MARK","reason":"MARK",
         "detail":"MARK","failed_steps":[{"name":"MARK"}],"source_runbooks":["MARK"],"alert":{"system":"SYSTEM","id":"MARK"},"added_later":"MARK"}
        """;

    public static TheoryData<string> Types => [.. NotificationProviderRegistry.TypeNames];

    [Theory]
    [MemberData(nameof(Types))]
    public void BuildRequest_RestrictedRunOrSchedule_SendsOnlyEventEnvironmentAndLink(string type)
    {
        foreach (var notice in new[] { CreateNotice("session.failed", RunPayload), CreateScheduleNotice("MARK") })
        {
            Render(type, notice).ShouldContain("MARK", Case.Sensitive);

            var text = Render(type, RestrictedNoticeBuilder.Build(notice));

            text.ShouldNotContain("MARK", Case.Sensitive);
            foreach (var part in new[] { "restricted", notice.EventType, "prod", "https://cavra.example/page" }) text.ShouldContain(part);
        }
    }

    [Theory]
    [InlineData("jira", "jira")]
    [InlineData("jira", "other")]
    [InlineData("servicenow", "servicenow")]
    [InlineData("pagerduty", "pagerduty")]
    public void Reply_RestrictedRun_ReachesItsTicketWithoutDetails(string type, string alertSystem)
    {
        var settings = CreateSettings(type) with { PostsReplies = true };
        var notice = CreateNotice("session.failed", RunPayload.Replace("SYSTEM", alertSystem, StringComparison.Ordinal));

        var request = settings.Provider.BuildRequest(settings, RestrictedNoticeBuilder.Build(notice)).ShouldNotBeNull();

        request.Url.ShouldBe(settings.Provider.BuildRequest(settings, notice)!.Url);
        Encoding.UTF8.GetString(request.Body).ShouldNotContain("MARK", Case.Sensitive);
    }

    [Fact]
    public void PagerDuty_RestrictedSchedules_HaveSeparateIncidents()
    {
        GetKey("a").ShouldNotBe(GetKey("b"));

        static string? GetKey(string name) =>
            JsonElement.Parse(Render("pagerduty", RestrictedNoticeBuilder.Build(CreateScheduleNotice(name)))).GetProperty("dedup_key").GetString();
    }

    [Theory]
    [MemberData(nameof(Types))]
    public void BuildRequest_ApprovalRequest_HasItsSentenceAndLinkUnlessRestricted(string type)
    {
        var notice = CreateNotice("approval.requested", """{"session_id":7,"sentence":"ada wants to run MARK"}""");

        Render(type, notice).ShouldContain("ada wants to run MARK");
        Render(type, notice).ShouldContain("https://cavra.example/page");
        Render(type, RestrictedNoticeBuilder.Build(notice)).ShouldNotContain("MARK", Case.Sensitive);
    }

    private static NotificationContent CreateScheduleNotice(string name) =>
        CreateNotice("schedule.refused", $$"""{"environment":"prod","schedule":"{{name}}","runbook_id":"MARK"}""");

    private static NotificationContent CreateNotice(string eventType, string payload) =>
        new("ntf-1", eventType, JsonElement.Parse(payload), "https://cavra.example/page?name=MARK")
        {
            Installation = "i",
            Details = new("MARK", "MARK", default, [new(1, "MARK", "MARK", ["MARK"])]) { PriorStepOutputs = [new("MARK", "MARK")] },
        };

    private static NotificationProviderSettings CreateSettings(string type) => new()
    {
        Name = "c",
        Type = type,
        Url = new("https://receiver.example/"),
        Mail = new("mx.example", 25, false, null, null, "a@example.org", ["b@example.org"]),
    };

    private static string Render(string type, NotificationContent notice)
    {
        var settings = CreateSettings(type);
        var body = settings.Provider.BuildRequest(settings, notice)!.Body;
        if (type != "email") return Encoding.UTF8.GetString(body);
        using var message = MimeMessage.Load(new MemoryStream(body));
        return message.Subject + message.TextBody;
    }
}
