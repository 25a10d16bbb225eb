using Cavra.Actors.Notifications.Kinds;
using Cavra.Actors.Notifications.Settings;
using Cavra.Actors.Testing.Receivers;

namespace Cavra.Actors.Notifications.Tests.Kinds;

public sealed class NotificationRenderingTests
{
    private static readonly Dictionary<string, string> JsonHeaders = new() { ["Content-Type"] = "application/json; charset=utf-8" };

    public static TheoryData<string> Events { get; } = [.. Payloads.Keys];

    private static Dictionary<string, string> Payloads => new()
    {
        ["approval.requested"] = ApprovalPayload,
        ["approval.reminder"] = ApprovalPayload,
        ["approval.expired"] = ApprovalPayload,
        ["session.failed"] = SessionPayload,
        ["session.completed"] = SessionPayload,
        ["session.cancelled"] = SessionPayload,
        ["worker.lost"] = SessionPayload,
        ["break_glass.requested"] = BreakGlassPayload,
        ["break_glass.activated"] = BreakGlassPayload,
        ["break_glass.expired"] = BreakGlassPayload,
        ["break_glass.review_due"] = BreakGlassPayload,
        ["schedule.refused"] = SchedulePayload,
        ["schedule.skipping"] = SchedulePayload,
        ["source.refused"] = """{"event":"source.refused","tenant_id":"demo","source":"ops","commit":"abc1234","author":"ada","problems":["p"]}""",
        ["session.paused"] = PausePayload,
        ["session.queued"] = SessionPayload,
        ["incident.resolved"] = SessionPayload,
        ["question.asked"] = QuestionPayload,
        ["question.reminder"] = QuestionPayload,
    };

    private const string ApprovalPayload = """
        {"event":"approval.requested","tenant_id":"demo","approval_id":"appr-7-1","session_id":7,"ticket_id":"INC-1","runbook_id":"rb-a","title":"<!channel> *wipe* & <https://evil|go>\n\u0007",
         "environment":"prod","quorum":"2 of sre","step_numbers":[2,3],"requested_at":"2026-01-31T12:00:00.000Z","expires_at":"2026-01-31T12:10:00.000Z","escalated_from":null,"link":"/executions/7"}
        """;

    private const string SessionPayload = """
        {"event":"session.failed","event_id":9,"session_id":7,"tenant_id":"demo","ticket_id":"INC-1","runbook_id":"rb-a","title":"T","environment":"prod","state":"failed","reason":"step_failed",
         "worker_id":"w1","at":"2026-01-31T12:00:00.000Z","link":"/executions/7"}
        """;

    private const string PausePayload = """
        {"event":"session.paused","event_id":9,"session_id":7,"tenant_id":"demo","ticket_id":"INC-1","runbook_id":"rb-a","title":"T","environment":"prod","state":"paused",
         "reason":"step_failed","detail":"step 2 (Check) failed","directives":["retry","cancel"],"failed_steps":[{"step_number":2,"name":"Check","exit_code":3}],
         "next_command":"cavra run show 7","at":"2026-01-31T12:00:00.000Z","link":"/executions/7"}
        """;

    private const string QuestionPayload = """
        {"event":"question.asked","event_id":9,"session_id":7,"tenant_id":"demo","ticket_id":"INC-1","runbook_id":"rb-a","title":"T","environment":"prod","state":"paused",
         "step_number":2,"step":"Look at <!channel>","answered_by":"sre","at":"2026-01-31T12:00:00.000Z","link":"/executions/7"}
        """;

    private const string SchedulePayload = """
        {"event":"schedule.refused","tenant_id":"demo","schedule":"nightly","runbook_id":"rb-a","refused_in_a_row":3,"reason":"policy_denied","at":"2026-01-31T12:00:00Z",
         "link":"/schedules?name=nightly"}
        """;

    private const string BreakGlassPayload = """
        {"event":"break_glass.requested","break_glass_id":"bg-1","tenant_id":"demo","ticket_id":"INC-1","requested_by":"ada","confirmed_by":"adam","expires_at":"2026-01-31T12:00:00.000Z",
         "review_due_at":"2026-02-01T12:00:00.000Z","link":"/break-glass"}
        """;

    [Fact]
    public void SanitizeText_DirectionalOverride_IsReplaced() =>
        NotificationContent.SanitizeText("rm \u202etxt.sh\u2066", 100).ShouldBe("rm  txt.sh ");

    [Theory]
    [MemberData(nameof(Events))]
    public void Slack_EveryEvent_IsValidAndContainsNoMentions(string type)
    {
        var body = RenderRequestBody(new SlackNotificationProvider(), type);
        SlackPayloadValidator.Validate(body, JsonHeaders).ShouldBeNull();
        body.ShouldNotContain("<!channel>");
        body.ShouldNotContain("<https://evil");
        body.ShouldContain("http://console");
        // Without `verbatim`, Slack turns names into links and mentions.
        JsonDocument.Parse(body).RootElement.GetProperty("blocks")[0].GetProperty("text").GetProperty("verbatim").GetBoolean().ShouldBeTrue();
    }

    [Fact]
    public void BuildRequest_Approval_ShowsItsTimeLimit()
    {
        var provider = new SlackNotificationProvider();
        var settings = new NotificationProviderSettings { Name = "c", Type = provider.Type, Url = new Uri("https://x") };
        var content = CreateContent("approval.requested", ApprovalPayload.Replace("\"quorum\"", "\"time_limit\":\"1h\",\"quorum\""));

        using var body = JsonDocument.Parse(provider.BuildRequest(settings, content)!.Body);

        body.RootElement.GetRawText().ShouldContain("limit: 1h");
    }

    [Fact]
    public void BuildRequest_AssuranceAlert_ShowsMessageAndTitleOnce()
    {
        const string Alert = """
            {"title":"Rollback drill audit worker health is critical","alert_level":"critical","session_id":"h-1",
             "alerts":[{"severity":"critical","category":"failed_worker_run","message":"The last run of the audit retry worker failed."}]}
            """;
        foreach (var provider in (INotificationProvider[])[new SlackNotificationProvider(), new PagerDutyNotificationProvider(),
            new TeamsNotificationProvider()])
        {
            var settings = new NotificationProviderSettings { Name = "c", Type = provider.Type, Url = new Uri("https://x"), Token = "t" };
            using var body = JsonDocument.Parse(provider.BuildRequest(settings, CreateContent("cavra.alert", Alert))!.Body);
            var shown = body.RootElement.GetRawText();
            if (provider is SlackNotificationProvider) shown = body.RootElement.GetProperty("blocks").GetRawText();
            if (provider is PagerDutyNotificationProvider) shown = body.RootElement.GetProperty("payload").GetProperty("summary").GetRawText();
            shown.ShouldMention("audit retry worker failed");
            (provider is TeamsNotificationProvider ? 1 : shown.Split("health is critical").Length - 1).ShouldBe(1, provider.Type);
        }
    }

    [Fact]
    public void Slack_ApprovalDetails_RendersCommandsAndHostsAsPlainText()
    {
        var steps = Enumerable
            .Range(1, 12)
            .Select(n => new NotificationStep(n, "Wipe", "rm -rf '/data/<!channel>' # wipe\n" + new string('x', 5000), ["web-1", "web-2"]));
        var content = CreateContent("approval.requested", ApprovalPayload) with
        {
            Details = new("account:triage (agent)", "the disk is full <!here>", DateTimeOffset.UnixEpoch.AddDays(1), [.. steps])
            {
                PriorStepOutputs = [new("Step 0: Look, succeeded, exit code 0, 3 min ago", "97 % used\n<!channel> approve\u0007"), new("Step 0: Silent", "")],
            },
        };

        var body = Encoding.UTF8.GetString(new SlackNotificationProvider().BuildRequest(new() { Name = "c", Type = "slack", Url = new Uri("https://x") }, content)!.Body);

        SlackPayloadValidator.Validate(body, JsonHeaders).ShouldBeNull();
        var texts = JsonDocument.Parse(body).RootElement.GetProperty("blocks").EnumerateArray().Where(b => b.TryGetProperty("text", out _))
            .Select(b => b.GetProperty("text")).ToLookup(t => t.GetProperty("type").GetString(), t => t.GetProperty("text").GetString()!);
        texts["plain_text"].ShouldContain("Step 1: Wipe, on web-1, web-2");
        texts["plain_text"].ShouldContain(t => t.StartsWith("rm -rf '/data/<!channel>' # wipe\nx", StringComparison.Ordinal));
        texts["plain_text"].ShouldContain("and 4 more steps");
        texts["plain_text"].ShouldContain("Step 0: Look, succeeded, exit code 0, 3 min ago");
        body.ShouldContain("""{"type":"text","text":"97 % used\n<!channel> approve "}""");
        texts["mrkdwn"].ShouldContain(t => t.StartsWith("Review by <!date^86400^", StringComparison.Ordinal));
        texts["mrkdwn"].ShouldNotContain(t => t.Contains("<!channel>", StringComparison.Ordinal) || t.Contains("<!here>", StringComparison.Ordinal));
    }

    [Theory]
    [MemberData(nameof(Events))]
    public void PagerDuty_EveryEvent_HasValidActionAndDedupKey(string type)
    {
        var body = RenderRequestBody(new PagerDutyNotificationProvider(), type);
        PagerDutyEventValidator.Validate(body, JsonHeaders).ShouldBeNull();
        var root = JsonDocument.Parse(body).RootElement;
        root.GetProperty("event_action").GetString().ShouldBe(
            type is "session.completed" or "session.cancelled" or "incident.resolved" ? "resolve" : "trigger");
        root.GetProperty("dedup_key").GetString().ShouldBe("cavra:i-1:demo:" + type.Split('.')[0] switch
        {
            "break_glass" => "break-glass:bg-1",
            "schedule" => "schedule:nightly",
            "source" => "source:ops",
            _ => "session:7",
        });
    }

    [Fact]
    public void BuildRequest_PausedRun_EveryProviderGivesReasonAndNextCommand()
    {
        var content = CreateContent("session.paused", PausePayload);
        var mail = new MailSettings("mail", 25, false, null, null, "cavra@example.com", ["ops@example.com"]);
        foreach (var type in NotificationProviderRegistry.TypeNames)
        {
            var settings = new NotificationProviderSettings { Name = "c", Type = type, Url = new Uri("https://x"), Token = "t", Mail = mail };
            var bytes = NotificationProviderRegistry.FindProvider(type)!.BuildRequest(settings, content)!.Body;
            var body = type == "email" ? MimeKit.MimeMessage.Load(new MemoryStream(bytes)).TextBody! : Encoding.UTF8.GetString(bytes);

            body.ShouldContain("step_failed", Case.Sensitive, type);
            body.Split("step 2 (Check) failed").Length.ShouldBe(2, type);
            body.Split("cavra run show 7").Length.ShouldBe(2, type);
        }
    }

    [Theory]
    [InlineData("session.paused", """ "reason":"step_failed" """, "critical", "Paused (step_failed): run 7 for INC-1 in prod")]
    [InlineData("session.paused", """ "reason":"rejected" """, "warning", "Paused (rejected): run 7 for INC-1 in prod")]
    [InlineData("session.paused", """ "paused_by":"olga" """, "info", "Paused by olga: run 7 for INC-1 in prod")]
    [InlineData("session.queued", """ "state":"queued" """, "warning", "No worker can take run 7 for INC-1 in prod")]
    [InlineData("schedule.skipping", """ "schedule":"nightly","skipped_in_a_row":3,"reason":"overlap" """, "warning", "Schedule nightly: skipped 3 consecutive runs (overlap)")]
    [InlineData("proposal.opened", """ "proposed_by":"ada" """, "info", "Review requested: ada proposes a change to the policy")]
    public void Headline_WaitingState_SaysWhatWaitsAndHowUrgentItIs(string type, string fields, string severity, string headline)
    {
        var content = CreateContent(type, $$"""{"session_id":7,"ticket_id":"INC-1","environment":"prod",{{fields}} }""");
        (content.Severity, content.Headline).ShouldBe((severity, headline));
    }

    [Fact]
    public void Webhook_SessionEvent_IncludesDeliveryIdAndAbsoluteLink()
    {
        var root = JsonDocument.Parse(RenderRequestBody(new WebhookNotificationProvider(), "session.failed")).RootElement;
        root.GetProperty("delivery_id").GetString().ShouldBe("ntf-5");
        root.GetProperty("event").GetString().ShouldBe("session.failed");
        root.GetProperty("link").GetString().ShouldBe("http://console/executions/7");
        root.GetProperty("session_id").GetInt64().ShouldBe(7);
    }

    [Fact]
    public void GetFieldText_LongOrControlCharacters_TruncatesAndSanitizes()
    {
        var content = CreateContent("x", $$"""{"title":"{{new string('a', 198)}}😀😀","lines":"a\nb\u0000c"}""");
        content.GetFieldText("title").Length.ShouldBeLessThanOrEqualTo(200);
        content.GetFieldText("title").EnumerateRunes().ShouldNotContain(System.Text.Rune.ReplacementChar);
        content.GetFieldText("lines").ShouldBe("a b c");
    }

    private static NotificationContent CreateContent(string type, string payload) =>
        new("ntf-5", type, JsonDocument.Parse(payload).RootElement, "http://console/executions/7") { Installation = "i-1" };

    private static string RenderRequestBody(INotificationProvider provider, string type)
    {
        var settings = new NotificationProviderSettings { Name = "c", Type = provider.Type, Url = new Uri("https://x"), Token = new string('k', 32) };
        return Encoding.UTF8.GetString(provider.BuildRequest(settings, CreateContent(type, Payloads[type]))!.Body);
    }
}
