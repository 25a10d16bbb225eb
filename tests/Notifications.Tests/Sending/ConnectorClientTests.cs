using Cavra.Actors.Notifications.Egress;
using Cavra.Actors.Notifications.Kinds;
using Cavra.Actors.Notifications.Sending;
using Cavra.Actors.Notifications.Settings;
using Cavra.Actors.Testing.Receivers;

namespace Cavra.Actors.Notifications.Tests.Sending;

public sealed class ConnectorClientTests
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
    public async Task Status_SaysWhetherItArrivedAndWhetherToTryAgain(int status, bool success, bool again)
    {
        await using var receiver = await StandInReceiver.Start();
        receiver.Answer(status, ("Retry-After", "7"));
        var outcome = await Send(receiver, Connector(receiver));
        (outcome.Success, outcome.MayRetry, outcome.Status).ShouldBe((success, again, status));
        if (!success) outcome.RetryAfter.ShouldBe(TimeSpan.FromSeconds(7));
    }

    [Fact]
    public async Task EndpointThatDoesNotAnswer_TimesOut()
    {
        await using var receiver = await StandInReceiver.Start();
        var gone = new TaskCompletionSource();
        receiver.Script(async context =>
        {
            await gone.Task.WaitAsync(context.RequestAborted);
            return 200;
        });
        using var client = TestConnectorClient.Create(new EgressGuard([receiver.Target]), TimeSpan.FromMilliseconds(300), TimeProvider.System);
        var outcome = await client.DeliverAsync(Connector(receiver), new NotificationRequest("{}"u8.ToArray(), []), default);
        gone.SetResult();
        (outcome.Success, outcome.MayRetry).ShouldBe((false, true));
        outcome.Error!.ShouldContain("no response within");
    }

    [Fact]
    public async Task NobodyListens_MayTryAgain_AndTheErrorNamesNoPath()
    {
        var receiver = await StandInReceiver.Start();
        var connector = Connector(receiver) with { Url = new Uri(receiver.Address + "/services/T0/B0/secret-part") };
        var target = receiver.Target;
        await receiver.DisposeAsync();
        var outcome = await Send(target, connector);
        outcome.MayRetry.ShouldBeTrue();
        outcome.Error!.ShouldNotContain("secret-part");
        outcome.Error!.ShouldContain("ConnectionRefused");
    }

    [Fact]
    public async Task SignedWebhook_CarriesTimestampAndSignatureOfBoth()
    {
        await using var receiver = await StandInReceiver.Start();
        var connector = Connector(receiver) with
        {
            SigningSecret = "s3cret-key",
            Authorization = "Token abc",
            ApiKey = "k",
            Headers = [new("X-Team", "sre")],
        };
        (await Send(receiver, connector, signed: true)).Success.ShouldBeTrue();
        var got = await receiver.Next();
        var timestamp = long.Parse(got.Headers["X-Cavra-Timestamp"]);
        Math.Abs(DateTimeOffset.UtcNow.ToUnixTimeSeconds() - timestamp).ShouldBeLessThan(60);
        got.Headers["X-Cavra-Signature"].ShouldBe(NotificationClient.ComputeSignature("s3cret-key", timestamp, Encoding.UTF8.GetBytes(got.Body)));
        NotificationClient.ComputeSignature("s3cret-key", timestamp + 1, Encoding.UTF8.GetBytes(got.Body)).ShouldNotBe(got.Headers["X-Cavra-Signature"]);
        (got.Headers["Authorization"], got.Headers["X-Api-Key"], got.Headers["X-Team"]).ShouldBe(("Token abc", "k", "sre"));
        (await Send(receiver, connector with { SigningSecret = null }, signed: true)).Success.ShouldBeTrue();
        (await receiver.Next()).Headers.ContainsKey("X-Cavra-Signature").ShouldBeFalse();
    }

    [Fact]
    public void Signature_IsTheKnownOne() =>
        NotificationClient
            .ComputeSignature("key", 1700000000, "{}"u8)
            .ShouldBe("v1=" + Convert.ToHexStringLower(System.Security.Cryptography.HMACSHA256.HashData("key"u8, "1700000000.{}"u8)));

    private static NotificationProviderSettings Connector(StandInReceiver receiver) =>
        new()
        {
            Name = "c",
            Type = "webhook",
            Url = new Uri(receiver.Address + "/hook"),
        };

    private static Task<DeliveryOutcome> Send(StandInReceiver receiver, NotificationProviderSettings connector, bool signed = false) =>
        Send(receiver.Target, connector, signed);

    private static async Task<DeliveryOutcome> Send(string target, NotificationProviderSettings connector, bool signed = false)
    {
        using var client = TestConnectorClient.Create(new EgressGuard([target]), TimeSpan.FromSeconds(10), TimeProvider.System);
        return await client.DeliverAsync(connector, new NotificationRequest("""{"a":1}"""u8.ToArray(), [], signed), default);
    }
}
