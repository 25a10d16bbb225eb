using Cavra.Actors.Notifications.Egress;
using Cavra.Actors.Notifications.Kinds;
using Cavra.Actors.Notifications.Sending;
using Cavra.Actors.Notifications.Settings;
using Cavra.Actors.Testing;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;

namespace Cavra.Actors.Notifications.Tests.Sending;

/// <summary>Tests providers that fetch their own OAuth access tokens. Sentinel requires this because its tokens expire after an hour.</summary>
public sealed class NotificationAccessTokenTests : IAsyncLifetime
{
    private readonly ManualTimeProvider _time = new();
    private readonly List<string> _usedTokens = [];
    private WebApplication _app = null!;
    private int _issuedCount;
    private string? _revokedToken;
    private string _lifetime = "3600";

    public async ValueTask InitializeAsync()
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        _app = builder.Build();
        _app.MapPost("/token", async (HttpContext context) =>
        {
            var form = await context.Request.ReadFormAsync();
            return form["grant_type"] == "client_credentials" && form["client_id"] == "id" && form["client_secret"] == "planted-secret"
                && form["scope"] == "s"
                ? Results.Text($$"""{"token_type":"Bearer","expires_in":{{_lifetime}},"access_token":"t{{++_issuedCount}}"}""", "application/json")
                : Results.BadRequest();
        });
        _app.MapPost("/logs", (HttpContext context) =>
        {
            _usedTokens.Add(context.Request.Headers.Authorization.ToString());
            return Results.StatusCode(_usedTokens[^1] == _revokedToken ? 401 : 204);
        });
        await _app.StartAsync();
    }

    public async ValueTask DisposeAsync() => await _app.DisposeAsync();

    [Fact]
    public async Task Deliver_TokenNearExpiry_FetchesNewToken()
    {
        using var client = CreateClient();
        (await DeliverToSentinelAsync(client)).Success.ShouldBeTrue();
        (await DeliverToSentinelAsync(client)).Success.ShouldBeTrue();
        _time.Advance(TimeSpan.FromMinutes(50));
        (await DeliverToSentinelAsync(client)).Success.ShouldBeTrue();

        _usedTokens.ShouldBe(["Bearer t1", "Bearer t1", "Bearer t2"]);
    }

    [Theory]
    [InlineData("20")]
    [InlineData("\"20\"")]
    public async Task Deliver_ShortLivedTokens_UsesValidTokenEachTime(string lifetime)
    {
        _lifetime = lifetime;
        using var client = CreateClient();
        for (var n = 0; n < 3; n++)
        {
            (await DeliverToSentinelAsync(client)).Success.ShouldBeTrue();
            _time.Advance(TimeSpan.FromSeconds(17));
        }

        _usedTokens.ShouldBe(["Bearer t1", "Bearer t2", "Bearer t3"]);
    }

    [Fact]
    public async Task Deliver_TokenRevoked_NextAttemptUsesNewToken()
    {
        using var client = CreateClient();
        _revokedToken = "Bearer t1";

        (await DeliverToSentinelAsync(client)).ShouldBe(new DeliveryOutcome(false, 401, "HTTP 401", MayRetry: true));
        (await DeliverToSentinelAsync(client)).Success.ShouldBeTrue();
    }

    [Fact]
    public async Task Deliver_TokenRequestRejected_SendsNothingAndHidesSecret()
    {
        using var client = CreateClient();

        var outcome = await DeliverToSentinelAsync(client, "wrong-secret");

        (outcome.Success, outcome.Status, outcome.MayRetry).ShouldBe((false, 400, false));
        outcome.Error!.ShouldNotContain("secret");
        _usedTokens.ShouldBeEmpty();
    }

    private NotificationClient CreateClient() =>
        TestNotificationClientFactory.Create(new EgressGuard([new Uri(_app.Urls.Single()).Authority]), TimeSpan.FromSeconds(20), _time);

    private Task<DeliveryOutcome> DeliverToSentinelAsync(NotificationClient client, string secret = "planted-secret")
    {
        var baseUrl = new Uri(_app.Urls.Single());
        var settings = new NotificationProviderSettings
        {
            Name = "siem",
            Type = "sentinel",
            Url = new Uri(baseUrl, "/logs"),
            OAuthClient = new(new Uri(baseUrl, "/token"), "id", secret, "s"),
        };
        return client.DeliverAsync(settings, new NotificationRequest("[]"u8.ToArray(), []), default);
    }
}
