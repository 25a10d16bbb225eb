using System.Net;
using Cavra.Actors.Notifications.Egress;
using Cavra.Actors.Notifications.Kinds;
using Cavra.Actors.Notifications.Sending;
using Cavra.Actors.Notifications.Settings;
using Cavra.Actors.Testing.Receivers;

namespace Cavra.Actors.Notifications.Tests.Egress;

/// <summary>Hazard D10: outbound notifications must not reach private, loopback or metadata addresses.</summary>
public sealed class EgressGuardTests
{
    [Theory]
    [InlineData("127.0.0.1")]
    [InlineData("127.8.8.8")]
    [InlineData("0.0.0.0")]
    [InlineData("10.1.2.3")]
    [InlineData("172.16.0.1")]
    [InlineData("172.31.255.255")]
    [InlineData("192.168.1.1")]
    [InlineData("100.64.0.1")]
    [InlineData("100.100.100.200")]
    [InlineData("169.254.169.254")]
    [InlineData("169.254.170.2")]
    [InlineData("168.63.129.16")]
    [InlineData("224.0.0.1")]
    [InlineData("255.255.255.255")]
    [InlineData("::")]
    [InlineData("::1")]
    [InlineData("::ffff:127.0.0.1")]
    [InlineData("::ffff:169.254.169.254")]
    [InlineData("::127.0.0.1")]
    [InlineData("64:ff9b::127.0.0.1")]
    [InlineData("64:ff9b::a9fe:a9fe")]
    [InlineData("2002:7f00:1::")]
    [InlineData("2001:0:4136:e378:8000:63bf:3fff:fdd2")]
    [InlineData("fe80::1")]
    [InlineData("fd00:ec2::254")]
    [InlineData("fc00::1")]
    [InlineData("ff02::1")]
    public void D10_IsPublic_InternalAddress_ReturnsFalse(string address) =>
        EgressAddressClassifier.IsPublic(IPAddress.Parse(address)).ShouldBeFalse();

    [Theory]
    [InlineData("8.8.8.8")]
    [InlineData("172.32.0.1")]
    [InlineData("100.128.0.1")]
    [InlineData("2606:4700:4700::1111")]
    [InlineData("64:ff9b::8.8.8.8")]
    public void IsPublic_PublicAddress_ReturnsTrue(string address) => EgressAddressClassifier.IsPublic(IPAddress.Parse(address)).ShouldBeTrue();

    [Theory]
    [InlineData("http://127.0.0.1:9/x")]
    [InlineData("http://[::1]:9/x")]
    [InlineData("http://[::ffff:127.0.0.1]:9/x")]
    [InlineData("http://2130706433:9/x")]
    [InlineData("http://0x7f.1:9/x")]
    [InlineData("http://localhost:9/x")]
    [InlineData("http://0:9/x")]
    public async Task D10_Deliver_UrlToInternalAddress_IsRefusedAtConnectTime(string url)
    {
        using var client = TestNotificationClientFactory.Create(new EgressGuard([]), TimeSpan.FromSeconds(5), TimeProvider.System);
        var outcome = await client.DeliverAsync(CreateWebhookSettings(url), new NotificationRequest("{}"u8.ToArray(), []), default);
        outcome.Success.ShouldBeFalse();
        outcome.MayRetry.ShouldBeFalse();
        outcome.Error!.ShouldStartWith("egress refused");
    }

    [Fact]
    public async Task D10_ResolveAllowedAddresses_AnyAddressInternal_Throws()
    {
        var guard = CreateGuard([], [IPAddress.Parse("8.8.8.8"), IPAddress.Parse("10.0.0.1")]);
        await Should.ThrowAsync<EgressRefusedException>(() => guard.ResolveAllowedAddressesAsync(new("hooks.example", 443), default));
        (await CreateGuard([], [IPAddress.Parse("8.8.8.8")]).ResolveAllowedAddressesAsync(new("hooks.example", 443), default)).ShouldHaveSingleItem();
    }

    [Fact]
    public async Task D10_Deliver_DnsRebinding_ConnectsToValidatedAddress()
    {
        // The first lookup returns an allowed address. Later lookups return a forbidden one.
        await using var receiver = await NotificationProviderStandIn.StartAsync();
        var port = new Uri(receiver.Address).Port;
        var lookups = 0;
        var guard = new EgressGuard([receiver.Target], (_, _) =>
            Task.FromResult<IPAddress[]>([lookups++ == 0 ? IPAddress.Loopback : IPAddress.Parse("127.0.0.2")])
        );
        (await SendToRebindingHostAsync(guard, port)).Success.ShouldBeTrue();
        lookups.ShouldBe(1, "there is no second lookup between judging and connecting");
        (await SendToRebindingHostAsync(guard, port)).Error!.ShouldStartWith("egress refused");
        receiver.Requests.Count.ShouldBe(1);

        static async Task<DeliveryOutcome> SendToRebindingHostAsync(EgressGuard guard, int port)
        {
            using var client = TestNotificationClientFactory.Create(guard, TimeSpan.FromSeconds(5), TimeProvider.System);
            return await client.DeliverAsync(CreateWebhookSettings($"http://rebind.example:{port}/"), new NotificationRequest("{}"u8.ToArray(), []), default);
        }
    }

    [Fact]
    public async Task D10_Deliver_RedirectToInternalHost_IsNotFollowed()
    {
        await using var inner = await NotificationProviderStandIn.StartAsync();
        await using var outer = await NotificationProviderStandIn.StartAsync();
        foreach (var status in new[] { 301, 302, 303, 307, 308 }) outer.EnqueueResponse(status, ("Location", inner.Address + "/latest/meta-data/"));
        using var client = TestNotificationClientFactory.Create(new EgressGuard([outer.Target]), TimeSpan.FromSeconds(5), TimeProvider.System);
        for (var n = 0; n < 5; n++)
        {
            var outcome = await client.DeliverAsync(CreateWebhookSettings(outer.Address), new NotificationRequest("{}"u8.ToArray(), []), default);
            (outcome.Success, outcome.MayRetry).ShouldBe((false, false));
            outcome.Error!.ShouldContain("redirect");
        }

        inner.Requests.ShouldBeEmpty();
    }

    [Fact]
    public async Task ResolveAllowedAddresses_AllowList_RequiresExactHostAndPort()
    {
        var guard = CreateGuard(["127.0.0.1:9000", "hooks.corp:443"], [IPAddress.Parse("10.0.0.7")]);
        await guard.ResolveAllowedAddressesAsync(new("127.0.0.1", 9000), default);
        await guard.ResolveAllowedAddressesAsync(new("hooks.corp", 443), default);
        await Should.ThrowAsync<EgressRefusedException>(() => guard.ResolveAllowedAddressesAsync(new("127.0.0.1", 9001), default));
        await Should.ThrowAsync<EgressRefusedException>(() => guard.ResolveAllowedAddressesAsync(new("::ffff:127.0.0.1", 9000), default));
        await Should.ThrowAsync<EgressRefusedException>(() => guard.ResolveAllowedAddressesAsync(new("hooks.corp", 80), default));
        await Should.ThrowAsync<EgressRefusedException>(() => guard.ResolveAllowedAddressesAsync(new("other.corp", 443), default));
    }

    [Fact]
    public async Task D10_ResolveAllowedAddresses_AllowedNameIsMetadataAddress_Throws() =>
        await Should.ThrowAsync<EgressRefusedException>(() =>
            CreateGuard(["hooks.corp:80"], [IPAddress.Parse("169.254.169.254")]).ResolveAllowedAddressesAsync(new("hooks.corp", 80), default)
        );

    private static EgressGuard CreateGuard(string[] allowed, IPAddress[] dnsResults) => new([.. allowed], (_, _) => Task.FromResult(dnsResults));

    private static NotificationProviderSettings CreateWebhookSettings(string url) => new() { Name = "c", Type = "webhook", Url = new Uri(url) };
}
