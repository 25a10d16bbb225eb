using System.Net;
using Microsoft.AspNetCore.Authentication.OpenIdConnect;
using Microsoft.Extensions.Options;
using Microsoft.IdentityModel.Protocols.OpenIdConnect;

namespace Cavra.Actors.ApiHost.Http.SignIn;

/// <summary>Exchanges a refresh token for a new access token without user interaction (RFC 6749, section 6).</summary>
internal sealed partial class IssuerTokens(IOptionsMonitor<OpenIdConnectOptions> issuer, ILogger<IssuerTokens> logger)
{
    /// <summary>Sends one refresh request, without retries. If the response has no new refresh token, the existing one remains valid.</summary>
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
            // Only `invalid_grant` means that the refresh token is no longer valid. Any other failure might be transient.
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

/// <summary>The result of a token refresh request.</summary>
/// <param name="Tokens">The new tokens, or null if the identity provider returned none.</param>
/// <param name="IsRefused">Whether the identity provider has ended the session. If false, the request can be retried.</param>
internal sealed record RenewedTokens(OpenIdConnectMessage? Tokens, bool IsRefused)
{
    /// <inheritdoc/>
    public override string ToString() => nameof(RenewedTokens);
}
