using Cavra.Actors.Notifications.Egress;
using Cavra.Actors.Notifications.Kinds;
using Cavra.Actors.Notifications.Sending;
using Cavra.Actors.Notifications.Settings;
using Cavra.Actors.Testing.Receivers;

namespace Cavra.Actors.Notifications.Tests.Sending;

public sealed class NotificationClientTests
{
    [Theory]
    [InlineData(200, true, false)]
    [InlineData(204, true, false)]
    [InlineData(400, false, false)]
    [InlineData(401, false, false)]
    [InlineData(404, false, false)]
    [InlineData(410, false, false)]
    [InlineData(408, false, true)]
    [InlineData(429, false, true)]
    [InlineData(500, false, true)]
    [InlineData(503, false, true)]
    public async Task Deliver_HttpStatus_DeterminesSuccessAndRetry(int status, bool success, bool mayRetry)
    {
        await using var receiver = await NotificationProviderStandIn.StartAsync();
        receiver.EnqueueResponse(status, ("Retry-After", "7"));
        var outcome = await DeliverWebhookAsync(receiver, CreateWebhookSettings(receiver));
        (outcome.Success, outcome.MayRetry, outcome.Status).ShouldBe((success, mayRetry, status));
        if (!success) outcome.RetryAfter.ShouldBe(TimeSpan.FromSeconds(7));
    }

    [Fact]
    public async Task Deliver_NoResponse_TimesOut()
    {
        await using var receiver = await NotificationProviderStandIn.StartAsync();
        var release = new TaskCompletionSource();
        receiver.EnqueueHandler(async context =>
        {
            await release.Task.WaitAsync(context.RequestAborted);
            return 200;
        });
        using var client = TestNotificationClientFactory.Create(
            new EgressGuard([receiver.Target]), TimeSpan.FromMilliseconds(300), TimeProvider.System);
        var outcome = await client.DeliverAsync(CreateWebhookSettings(receiver), new NotificationRequest("{}"u8.ToArray(), []), default);
        release.SetResult();
        (outcome.Success, outcome.MayRetry).ShouldBe((false, true));
        outcome.Error!.ShouldContain("no response within");
    }

    [Fact]
    public async Task Deliver_ConnectionRefused_IsRetryableAndHidesUrlPath()
    {
        var receiver = await NotificationProviderStandIn.StartAsync();
        var settings = CreateWebhookSettings(receiver) with { Url = new Uri(receiver.Address + "/services/T0/B0/secret-part") };
        var target = receiver.Target;
        await receiver.DisposeAsync();
        var outcome = await DeliverWebhookAsync(target, settings);
        outcome.MayRetry.ShouldBeTrue();
        outcome.Error!.ShouldNotContain("secret-part");
        outcome.Error!.ShouldContain("ConnectionRefused");
    }

    [Fact]
    public async Task Deliver_SignedWebhook_SignsTimestampAndBody()
    {
        await using var receiver = await NotificationProviderStandIn.StartAsync();
        var settings = CreateWebhookSettings(receiver) with
        {
            SigningSecret = "s3cret-key",
            Authorization = "Token abc",
            ApiKey = "k",
            Headers = [new("X-Team", "sre")],
        };
        (await DeliverWebhookAsync(receiver, settings, signed: true)).Success.ShouldBeTrue();
        var received = await receiver.WaitForRequestAsync();
        var timestamp = long.Parse(received.Headers["X-Cavra-Timestamp"]);
        Math.Abs(DateTimeOffset.UtcNow.ToUnixTimeSeconds() - timestamp).ShouldBeLessThan(60);
        received.Headers["X-Cavra-Signature"].ShouldBe(NotificationClient.ComputeSignature("s3cret-key", timestamp, Encoding.UTF8.GetBytes(received.Body)));
        NotificationClient.ComputeSignature("s3cret-key", timestamp + 1, Encoding.UTF8.GetBytes(received.Body)).ShouldNotBe(received.Headers["X-Cavra-Signature"]);
        (received.Headers["Authorization"], received.Headers["X-Api-Key"], received.Headers["X-Team"]).ShouldBe(("Token abc", "k", "sre"));
        (await DeliverWebhookAsync(receiver, settings with { SigningSecret = null }, signed: true)).Success.ShouldBeTrue();
        (await receiver.WaitForRequestAsync()).Headers.ContainsKey("X-Cavra-Signature").ShouldBeFalse();
    }

    [Fact]
    public void ComputeSignature_KnownInput_MatchesHmacSha256() =>
        NotificationClient
            .ComputeSignature("key", 1700000000, "{}"u8)
            .ShouldBe("v1=" + Convert.ToHexStringLower(System.Security.Cryptography.HMACSHA256.HashData("key"u8, "1700000000.{}"u8)));

    private static NotificationProviderSettings CreateWebhookSettings(NotificationProviderStandIn receiver) =>
        new()
        {
            Name = "c",
            Type = "webhook",
            Url = new Uri(receiver.Address + "/hook"),
        };

    private static Task<DeliveryOutcome> DeliverWebhookAsync(
        NotificationProviderStandIn receiver, NotificationProviderSettings settings, bool signed = false) =>
        DeliverWebhookAsync(receiver.Target, settings, signed);

    private static async Task<DeliveryOutcome> DeliverWebhookAsync(string target, NotificationProviderSettings settings, bool signed = false)
    {
        using var client = TestNotificationClientFactory.Create(new EgressGuard([target]), TimeSpan.FromSeconds(10), TimeProvider.System);
        return await client.DeliverAsync(settings, new NotificationRequest("""{"a":1}"""u8.ToArray(), [], signed), default);
    }
}
