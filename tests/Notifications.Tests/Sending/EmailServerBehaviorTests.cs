using Cavra.Actors.Notifications.Egress;
using Cavra.Actors.Notifications.Kinds;
using Cavra.Actors.Notifications.Sending;
using Cavra.Actors.Notifications.Settings;
using Cavra.Actors.Testing;
using Cavra.Actors.Testing.Receivers;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;

namespace Cavra.Actors.Notifications.Tests.Sending;

/// <summary>Tests per-recipient delivery, rejection reasons and timeouts for email (docs/guides/notifications.md).</summary>
public sealed class EmailServerBehaviorTests
{
    private readonly ManualTimeProvider _time = new();

    [Fact]
    public async Task Deliver_OneRecipientGreylisted_RetriesOnlyThatRecipient()
    {
        var greylist = new HashSet<string>(StringComparer.Ordinal) { "new@ops.example" };
        await using var server = new MailServerStandIn
        {
            ValidateRecipient = address => greylist.Remove(address) ? "450 4.2.0 greylisted" : address == "gone@ops.example" ? "550 no such user" : null,
        };
        ImmutableArray<string> recipients = ["ops@ops.example", "New <new@ops.example>", "gone@ops.example"];

        var first = await DeliverEmailAsync(server, recipients);
        (first.Success, first.Status, first.IsDeferred).ShouldBe((false, 450, true));
        first.Error.ShouldMention("retry ... new@ops.example (450 4.2.0 greylisted) ... rejected ... gone@ops.example (550 no such user)");
        var second = await DeliverEmailAsync(server, recipients, progress: first.Progress);

        (second.Success, second.Status, second.Error).ShouldBe((true, 250, "rejected for gone@ops.example (550 no such user)"));
        server.MessageRecipients.ShouldBe(["ops@ops.example", "new@ops.example"]);
    }

    [Fact]
    public async Task Deliver_OnlyRecipientGreylisted_IsDeferred()
    {
        await using var server = new MailServerStandIn { ValidateRecipient = _ => "451 4.7.1 come back in 300 seconds" };

        var outcome = await DeliverEmailAsync(server, ["new@ops.example"]);

        (outcome.Success, outcome.Status, outcome.MayRetry, outcome.IsDeferred).ShouldBe((false, 451, true, true));
        server.MessageRecipients.ShouldBeEmpty();
    }

    [Fact]
    public async Task Deliver_ImplicitTlsServer_ReportsUntrustedCertificate()
    {
        await using var server = new MailServerStandIn { UsesImplicitTls = true };
        var sending = DeliverEmailAsync(server, ["ops@ops.example"], tls: true);
        await AdvanceToTimerAsync(10);

        var outcome = await sending.WaitAsync(TimeSpan.FromSeconds(60));

        outcome.Success.ShouldBeFalse();
        outcome.Error.ShouldNotBeNull().ShouldStartWith("the server's certificate (CN=stand-in.example) is not trusted: ");
    }

    [Fact]
    public async Task Deliver_NoGreeting_TimesOutAfterOneMinute()
    {
        await using var server = new MailServerStandIn { IsSilent = true };
        var sending = DeliverEmailAsync(server, ["ops@ops.example"], tls: true);
        foreach (var second in (int[])[10, 20, 60]) await AdvanceToTimerAsync(second);

        (await sending.WaitAsync(TimeSpan.FromSeconds(60))).Error.ShouldMention("greeting ... 60 s");
    }

    [Fact]
    public async Task Deliver_OAuthClient_LogsInWithAccessToken()
    {
        await using var tokenServer = await StartTokenServerAsync();
        var oauthClient = new ClientCredentials(new Uri(new Uri(tokenServer.Urls.Single()), "/token"), "id", "planted-secret", "mail");
        await using var server = new MailServerStandIn { ExpectedCredentials = "user=cavra@ops.example\u0001auth=Bearer t1\u0001\u0001" };

        (await DeliverEmailAsync(server, ["ops@ops.example"], oauthClient: oauthClient)).Success.ShouldBeTrue();

        await using var strict = new MailServerStandIn { ExpectedCredentials = "user=cavra@ops.example\u0001auth=Bearer another\u0001\u0001" };
        var refused = await DeliverEmailAsync(strict, ["ops@ops.example"], oauthClient: oauthClient);
        (refused.Success, refused.MayRetry).ShouldBe((false, true), "the next attempt has another token");
        refused.Error.ShouldNotBeNull().ShouldContain("535");
        refused.Error.ShouldContain("basic authentication is disabled");
    }

    /// <summary>Waits until a timer is due at the given second, then advances the clock to it.</summary>
    private async Task AdvanceToTimerAsync(int second)
    {
        var due = _time.Start.AddSeconds(second);
        var poller = new Poller(TimeSpan.FromSeconds(60), TimeSpan.FromMilliseconds(10));
        await poller.UntilAsync(() => _time.NextDueTime == due, $"a timer that is due at second {second}");
        _time.Advance(due - _time.GetUtcNow());
    }

    private async Task<DeliveryOutcome> DeliverEmailAsync(
        MailServerStandIn server, ImmutableArray<string> recipients, bool tls = false, string? progress = null, ClientCredentials? oauthClient = null)
    {
        ImmutableArray<string> allowed = [$"127.0.0.1:{server.Port}", oauthClient?.TokenUrl.Authority ?? "127.0.0.1:1"];
        using var client = TestNotificationClientFactory.Create(new EgressGuard(allowed), TimeSpan.FromSeconds(20), _time);
        var settings = new NotificationProviderSettings
        {
            Name = "mail",
            Type = "email",
            Url = new Uri($"smtp://127.0.0.1:{server.Port}"),
            Mail = new("127.0.0.1", server.Port, tls, null, null, "Cavra <cavra@ops.example>", recipients),
            OAuthClient = oauthClient,
        };
        var content = new NotificationContent("id-1", "cavra.alert", JsonDocument.Parse("{}").RootElement, "http://console/x") { Installation = "i-1" };
        var request = new EmailNotificationProvider().BuildRequest(settings, content);
        Encoding.UTF8.GetString(request.Body).ShouldContain("From: Cavra <cavra@ops.example>");
        return await client.DeliverAsync(settings, request, default, progress: progress);
    }

    private static async Task<WebApplication> StartTokenServerAsync()
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        var app = builder.Build();
        app.MapPost("/token", () => Results.Text("""{"expires_in":3600,"access_token":"t1"}""", "application/json"));
        await app.StartAsync();
        return app;
    }
}
