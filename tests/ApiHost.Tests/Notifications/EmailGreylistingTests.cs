using Cavra.Actors.ApiHost.Tests.Support;
using Cavra.Actors.Testing;
using Cavra.Actors.Testing.Receivers;

namespace Cavra.Actors.ApiHost.Tests.Notifications;

/// <summary>
/// Tests that a greylisted recipient gets the email on a retry and that no one else gets it twice. See docs/guides/notifications.md.
/// </summary>
[Trait("Tier", "Slow")]
public sealed class EmailGreylistingTests
{
    [Fact]
    public async Task SendEmail_GreylistedRecipient_RetriesOnlyThatRecipient()
    {
        var greylist = new HashSet<string>(StringComparer.Ordinal) { "new@ops.example" };
        await using var server = new MailServerStandIn { ValidateRecipient = address => greylist.Remove(address) ? "450 4.2.0 greylisted" : null };
        await using var host = await TestApiServer.StartAsync(new()
        {
            ["Connectors:ALLOW_PRIVATE"] = $"127.0.0.1:{server.Port}",
            ["Connectors:mail:type"] = "email",
            ["Connectors:mail:host"] = "127.0.0.1",
            ["Connectors:mail:port"] = $"{server.Port}",
            ["Connectors:mail:tls"] = "false",
            ["Connectors:mail:from"] = "Cavra <cavra@ops.example>",
            ["Connectors:mail:to:0"] = "Ops <ops@ops.example>",
            ["Connectors:mail:to:1"] = "new@ops.example",
            ["Connectors:mail:events:0"] = "session.cancelled",
        });
        var tenant = new TestTenant(host, "demo");
        var sessionId = await tenant.StartSessionAsync(await tenant.SaveGatedRunbookAsync());
        (await tenant.Operator.PostAsync($"/api/v1/executions/{sessionId}/cancel", new { reason = "r" })).Status.ShouldBe(200);
        var poller = new Poller(TimeSpan.FromSeconds(60), TimeSpan.FromMilliseconds(50));

        await poller.UntilAsync(async () => (await GetNotificationStatusAsync(tenant)).Status is 450);
        (await GetNotificationStatusAsync(tenant)).ShouldBe(("pending", 450, "will retry for new@ops.example (450 4.2.0 greylisted)"));
        // Skip the one-minute retry delay.
        await host.ExecuteSqlAsync("UPDATE outbox SET next_attempt_at = now()");
        await poller.UntilAsync(async () => (await GetNotificationStatusAsync(tenant)).State == "delivered");

        server.MessageRecipients.ShouldBe(["ops@ops.example", "new@ops.example"]);
    }

    private static async Task<(string? State, int? Status, string? Error)> GetNotificationStatusAsync(TestTenant tenant)
    {
        var items = (await tenant.Admin.GetAsync("/api/v1/notifications"))["items"];
        if (items.GetArrayLength() == 0) return default;
        var status = items[0].GetProperty("last_status");
        return (
            items[0].GetProperty("state").GetString(), status.ValueKind == System.Text.Json.JsonValueKind.Number ? status.GetInt32() : null,
            items[0].GetProperty("last_error").GetString());
    }
}
