using Cavra.Actors.ApiHost.Tests.Support;
using Cavra.Actors.Notifications.Egress;
using Cavra.Actors.Silo.Hosting;
using Cavra.Actors.Testing.Receivers;
using Microsoft.Extensions.DependencyInjection;

namespace Cavra.Actors.ApiHost.Tests.Hosting;

[Collection(ApiCollection.Name)]
public sealed class HttpClientServicesTests(ApiFixture fixture)
{
    [Theory]
    [InlineData("JwksKeyCache", true, true)]
    [InlineData("HostSourceReader", false, true)]
    [InlineData("PagerDutyScheduleClient", false, false)]
    [InlineData("NotificationSender", false, true)]
    [InlineData("AssuranceNotificationSender", false, true)]
    [InlineData("ChangeRecordReader", false, true)]
    [InlineData("LfsClient", false, false)]
    [InlineData("a library's client", true, true)]
    public void CreateHandler_NamedClient_HasTransportSettingsAndNoLoggingHandler(string name, bool followsRedirects, bool usesProxy)
    {
        var outermost = fixture.Host.Api.Services.GetRequiredService<IHttpMessageHandlerFactory>().CreateHandler(name);

        // The factory's own wrapper must be the only handler in front of the transport.
        var transport = outermost.ShouldBeAssignableTo<DelegatingHandler>()!.InnerHandler.ShouldBeOfType<SocketsHttpHandler>();
        (transport.AllowAutoRedirect, transport.UseProxy).ShouldBe((followsRedirects, usesProxy));
    }

    [Theory]
    [InlineData("PagerDutyScheduleClient")]
    [InlineData("NotificationSender")]
    [InlineData("AssuranceNotificationSender")]
    [InlineData("ChangeRecordReader")]
    [InlineData("LfsClient")]
    public async Task GuardedClient_UnlistedPrivateAddress_IsRefused(string name)
    {
        await using var receiver = await NotificationProviderStandIn.StartAsync();
        using var client = fixture.Host.Api.Services.CreateHttpClient(name);

        var error = await Should.ThrowAsync<HttpRequestException>(() => client.GetAsync(new Uri(receiver.Address)));

        error.InnerException.ShouldBeOfType<EgressRefusedException>();
        receiver.Requests.ShouldBeEmpty();
    }
}
