using System.Net;
using Cavra.Actors.Notifications.Egress;
using Cavra.Actors.Notifications.Kinds;
using Cavra.Actors.Notifications.Sending;
using Cavra.Actors.Notifications.Settings;
using Cavra.Actors.Testing.Receivers;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;

namespace Cavra.Actors.Notifications.Tests.Replies;

/// <summary>Tests that a session's outcome is posted exactly once to its ticket or incident.</summary>
public sealed class TicketReplyDeliveryTests : IAsyncLifetime
{
    private const string SysId = "9d385017c611228701d22104cc95c371";
    private TicketSystemStandIn _systems = null!;

    public async ValueTask InitializeAsync()
    {
        _systems = await TicketSystemStandIn.StartAsync("OPS-7", "10002", SysId, "Q1PAGER");
        _systems.SysIdsByNumber["INC0010001"] = SysId;
    }

    public async ValueTask DisposeAsync() => await _systems.DisposeAsync();

    [Theory]
    [InlineData("jira", "OPS-7", null, "OPS-7")]
    [InlineData("jira", "OPS-7", "jira:10002", "10002")]
    [InlineData("servicenow", "INC0010001", null, SysId)]
    [InlineData("servicenow", "OPS-7", "servicenow:" + SysId, SysId)]
    [InlineData("servicenow", "OPS-7", "servicenow:INC0010001", SysId)]
    [InlineData("pagerduty", "OPS-7", "pagerduty:Q1PAGER", "Q1PAGER")]
    public async Task Deliver_RetryAfterLostResponse_PostsOutcomeOnce(string type, string ticket, string? alert, string record)
    {
        var settings = CreateSettings(type);
        _systems.DropNextResponse();

        var lost = await DeliverFailureReplyAsync(settings, ticket, alert, isRetry: false);
        var retry = await DeliverFailureReplyAsync(settings, ticket, alert, isRetry: true);

        (lost.Success, lost.MayRetry, retry.Success).ShouldBe((false, true, true), $"{lost.Error} {retry.Error}");
        var text = _systems.NotesByRecord[record].ShouldHaveSingleItem();
        text.ShouldContain("Failed (step_failed): run 7");
        text.ShouldContain("Failed: step 2, Wipe the cache (exit code 3)");
        text.ShouldContain("Rolled back: step 1, Stop the shop");
        text.ShouldContain("http://console/executions/7");
    }

    [Theory]
    [InlineData("jira", "OPS-9", null, 404)]
    [InlineData("servicenow", "INC0019999", null, 404)]
    [InlineData("pagerduty", "OPS-7", "pagerduty:Q2GONE", 404)]
    public async Task Deliver_RecordNotFound_IsNotRetryable(string type, string ticket, string? alert, int status)
    {
        var outcome = await DeliverFailureReplyAsync(CreateSettings(type), ticket, alert, isRetry: false);
        (outcome.Success, outcome.Status, outcome.MayRetry).ShouldBe((false, status, false));
    }

    [Theory]
    [InlineData("jira", "../../admin", null)]
    [InlineData("jira", "INC0010001", "pagerduty:Q1PAGER")]
    [InlineData("jira", "nightly", "jira:../../user")]
    [InlineData("jira", "auto:prod-123456789012", null)]
    [InlineData("servicenow", "auto:123456789012", null)]
    [InlineData("servicenow", "OPS-7", null)]
    [InlineData("pagerduty", "OPS-7", null)]
    [InlineData("pagerduty", "OPS-7", "pagerduty:Q1/../Q2")]
    public void BuildRequest_NoValidRecordIdForProvider_ReturnsNull(string type, string ticket, string? alert) =>
        CreateSettings(type).Provider.BuildRequest(CreateSettings(type), CreateContent("session.failed", ticket, alert)).ShouldBeNull();

    [Fact]
    public void BuildRequest_EscalatedApprovalOrWorkerLost_ReturnsNull()
    {
        var jira = CreateSettings("jira");
        jira.Provider.BuildRequest(jira, CreateContent("approval.requested", "OPS-7", null)).ShouldNotBeNull();
        jira.Provider.BuildRequest(jira, CreateContent("approval.requested", "OPS-7", null, escalatedFrom: "appr-7-1")).ShouldBeNull();
        jira.Provider.BuildRequest(jira, CreateContent("worker.lost", "OPS-7", null)).ShouldBeNull();
    }

    [Fact]
    public async Task GetChangeRecord_OAuthTokenRevoked_RenewsToken()
    {
        var tokens = new Queue<string>(["revoked", TicketSystemStandIn.Token]);
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.ConfigureKestrel(k => k.Listen(IPAddress.Loopback, 0));
        await using var standIn = builder.Build();
        standIn.MapPost("/token", () => tokens.TryDequeue(out var token) ? Results.Json(new { access_token = token }) : Results.BadRequest());
        await standIn.StartAsync(TestContext.Current.CancellationToken);
        var oauthClient = new ClientCredentials(new(standIn.Urls.Single() + "/token"), "id", "secret", "api");
        var settings = CreateSettings("servicenow") with { Token = null, OAuthClient = oauthClient };
        var guard = new EgressGuard([_systems.Target, oauthClient.TokenUrl.Authority]);
        using var client = TestNotificationClientFactory.Create(guard, TimeSpan.FromSeconds(20), TimeProvider.System);
        var request = settings.Provider.BuildRequest(settings, CreateContent("session.failed", "INC0010001", null))!;

        (await client.GetChangeRecordAsync(settings, "CHG0030001", default)).Problem.ShouldBeNull();
        (await client.DeliverAsync(settings, request, default)).Error.ShouldBeNull();
        (await client.DeliverAsync(settings, request, default, isRetry: true)).Error.ShouldBeNull();

        _systems.NotesByRecord[SysId].ShouldHaveSingleItem();
        var refused = await client.GetChangeRecordAsync(settings with { OAuthClient = oauthClient with { Id = "other" } }, "CHG0030001", default);
        refused.Problem.ShouldMention("sign in to c ... token endpoint ... 400");
    }

    [Fact]
    public void BuildRequest_JiraComment_IsInternal()
    {
        var jira = CreateSettings("jira");

        using var body = JsonDocument.Parse(jira.Provider.BuildRequest(jira, CreateContent("session.failed", "OPS-7", null))!.Body);

        var property = body.RootElement.GetProperty("properties").EnumerateArray().ShouldHaveSingleItem();
        property.GetProperty("key").GetString().ShouldBe("sd.public.comment");
        property.GetProperty("value").GetProperty("internal").GetBoolean().ShouldBeTrue();
    }

    private async Task<DeliveryOutcome> DeliverFailureReplyAsync(NotificationProviderSettings settings, string ticket, string? alert, bool isRetry)
    {
        using var client = TestNotificationClientFactory.Create(new EgressGuard([_systems.Target]), TimeSpan.FromSeconds(20), TimeProvider.System);
        return await client.DeliverAsync(
            settings, settings.Provider.BuildRequest(settings, CreateContent("session.failed", ticket, alert))!, default, isRetry: isRetry);
    }

    private NotificationProviderSettings CreateSettings(string type) => new()
    {
        Name = "c",
        Type = type,
        PostsReplies = true,
        Token = TicketSystemStandIn.Token,
        From = "cavra@ops.example",
        Url = new(_systems.Address + type switch { "jira" => "/rest/api/2/issue", "servicenow" => "/api/now/table/incident", _ => "/incidents" }),
    };

    private static NotificationContent CreateContent(string type, string ticket, string? alert, string? escalatedFrom = null)
    {
        var payload = JsonSerializer.SerializeToElement(new
        {
            @event = type,
            session_id = 7,
            ticket_id = ticket,
            environment = "prod",
            title = "Clean the cache",
            reason = "step_failed",
            escalated_from = escalatedFrom,
            alert = alert is null ? null : new { system = alert.Split(':')[0], id = alert.Split(':')[1] },
            failed_steps = new[] { new { step_number = 2, name = "Wipe the cache", reason = "exit_code", exit_code = 3 } },
            rolled_back_steps = new[] { new { step_number = 1, name = "Stop the shop" } },
        });
        return new("ntf-5", type, payload, "http://console/executions/7") { Installation = "i-1" };
    }
}
