using System.Net;
using Microsoft.AspNetCore.Authentication.OpenIdConnect;
using Microsoft.Extensions.Options;
using Microsoft.IdentityModel.Protocols.OpenIdConnect;

namespace Cavra.Actors.ApiHost.Http.SignIn;

/// <summary>Gets the next access token from the issuer, without the person (RFC 6749, section 6).</summary>
internal sealed partial class IssuerTokens(IOptionsMonitor<OpenIdConnectOptions> issuer, ILogger<IssuerTokens> logger)
{
    /// <summary>Asks once. Where the answer has no refresh token the one given stays good.</summary>
    public async Task<RenewedTokens> Renew(string refreshToken, CancellationToken cancellationToken)
    {
        var options = issuer.Get(ConsoleAuthentication.Issuer);
        try
        {
            var configuration = await options.ConfigurationManager!.GetConfigurationAsync(cancellationToken);
            using var request = new HttpRequestMessage(HttpMethod.Post, configuration.TokenEndpoint)
            {
                Content = new FormUrlEncodedContent(new Dictionary<string, string>
                {
                    ["grant_type"] = OpenIdConnectGrantTypes.RefreshToken,
                    ["refresh_token"] = refreshToken,
                    ["client_id"] = options.ClientId!,
                }),
            };
            using var answer = await options.Backchannel.SendAsync(request, cancellationToken);
            var text = await answer.Content.ReadAsStringAsync(cancellationToken);
            if (answer.IsSuccessStatusCode && Parse(text) is { } tokens) return new RenewedTokens(tokens, IsRefused: false);
            // Only this one says that the refresh token is over; every other failure may pass.
            var error = Parse(text)?.Error;
            var refused = answer.StatusCode == HttpStatusCode.BadRequest && error == "invalid_grant";
            if (!refused) Failed($"it returned {(int)answer.StatusCode} {IssuerEvents.Line(error ?? "")}");
            return new RenewedTokens(null, refused);
        }
        catch (Exception e) when (e is HttpRequestException or IOException or InvalidOperationException
            || (e is OperationCanceledException && !cancellationToken.IsCancellationRequested))
        {
            Failed(IssuerEvents.Line(e.Message));
            return new RenewedTokens(null, IsRefused: false);
        }
    }

    private static OpenIdConnectMessage? Parse(string json)
    {
        try
        {
            return new OpenIdConnectMessage(json);
        }
        catch (Exception e) when (e is System.Text.Json.JsonException or ArgumentException)
        {
            return null;
        }
    }

    [LoggerMessage(5111, LogLevel.Warning, "Failed to renew a console session with the identity provider: {Reason}")]
    private partial void Failed(string reason);
}

/// <summary>What the issuer gave.</summary>
/// <param name="Tokens">The new tokens; null when it gave none.</param>
/// <param name="IsRefused">Whether the issuer has ended the session; else it may be asked again.</param>
internal sealed record RenewedTokens(OpenIdConnectMessage? Tokens, bool IsRefused)
{
    /// <inheritdoc/>
    public override string ToString() => nameof(RenewedTokens);
}
