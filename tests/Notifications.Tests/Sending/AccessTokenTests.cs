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
public sealed class AccessTokenTests : IAsyncLifetime
{
    private readonly ManualTimeProvider _time = new();
    private readonly List<string> _used = [];
    private WebApplication _app = null!;
    private int _given;
    private string? _withdrawn;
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
                ? Results.Text($$"""{"token_type":"Bearer","expires_in":{{_lifetime}},"access_token":"t{{++_given}}"}""", "application/json")
                : Results.BadRequest();
        });
        _app.MapPost("/logs", (HttpContext context) =>
        {
            _used.Add(context.Request.Headers.Authorization.ToString());
            return Results.StatusCode(_used[^1] == _withdrawn ? 401 : 204);
        });
        await _app.StartAsync();
    }

    public async ValueTask DisposeAsync() => await _app.DisposeAsync();

    [Fact]
    public async Task TokensEnd_TheConnector_TakesANewOneBefore()
    {
        using var client = Client();
        (await Send(client)).Success.ShouldBeTrue();
        (await Send(client)).Success.ShouldBeTrue();
        _time.Advance(TimeSpan.FromMinutes(50));
        (await Send(client)).Success.ShouldBeTrue();

        _used.ShouldBe(["Bearer t1", "Bearer t1", "Bearer t2"]);
    }

    [Theory]
    [InlineData("20")]
    [InlineData("\"20\"")]
    public async Task TokensEndWithinSeconds_EachDeliveryHasOneThatIsGood(string lifetime)
    {
        _lifetime = lifetime;
        using var client = Client();
        for (var n = 0; n < 3; n++)
        {
            (await Send(client)).Success.ShouldBeTrue();
            _time.Advance(TimeSpan.FromSeconds(17));
        }

        _used.ShouldBe(["Bearer t1", "Bearer t2", "Bearer t3"]);
    }

    [Fact]
    public async Task ATokenIsWithdrawn_TheNextAttempt_HasAnother()
    {
        using var client = Client();
        _withdrawn = "Bearer t1";

        (await Send(client)).ShouldBe(new DeliveryOutcome(false, 401, "HTTP 401", MayRetry: true));
        (await Send(client)).Success.ShouldBeTrue();
    }

    [Fact]
    public async Task TheProviderRefuses_NothingIsSent_AndTheSecretIsNotSaid()
    {
        using var client = Client();

        var outcome = await Send(client, "wrong-secret");

        (outcome.Success, outcome.Status, outcome.MayRetry).ShouldBe((false, 400, false));
        outcome.Error!.ShouldNotContain("secret");
        _used.ShouldBeEmpty();
    }

    private NotificationClient Client() =>
        TestConnectorClient.Create(new EgressGuard([new Uri(_app.Urls.Single()).Authority]), TimeSpan.FromSeconds(20), _time);

    private Task<DeliveryOutcome> Send(NotificationClient client, string secret = "planted-secret")
    {
        var at = new Uri(_app.Urls.Single());
        var connector = new NotificationProviderSettings
        {
            Name = "siem",
            Type = "sentinel",
            Url = new Uri(at, "/logs"),
            OAuthClient = new(new Uri(at, "/token"), "id", secret, "s"),
        };
        return client.DeliverAsync(connector, new NotificationRequest("[]"u8.ToArray(), []), default);
    }
}
