using System.Net;
using Microsoft.AspNetCore.Authentication.OpenIdConnect;
using Microsoft.Extensions.Options;
using Microsoft.IdentityModel.Protocols.OpenIdConnect;

namespace Cavra.Actors.ApiHost.Http.SignIn;

/// <summary>Exchanges a refresh token for a new access token without user interaction (RFC 6749, section 6).</summary>
internal sealed partial class OidcTokenRefresher(IOptionsMonitor<OpenIdConnectOptions> oidcOptions, ILogger<OidcTokenRefresher> logger)
{
    /// <summary>Sends one refresh request, without retries. If the response has no new refresh token, the existing one remains valid.</summary>
    public async Task<TokenRefreshResult> RefreshTokensAsync(string refreshToken, CancellationToken cancellationToken)
    {
        var options = oidcOptions.Get(ConsoleAuthentication.OidcScheme);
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
            using var response = await options.Backchannel.SendAsync(request, cancellationToken);
            var text = await response.Content.ReadAsStringAsync(cancellationToken);
            if (response.IsSuccessStatusCode && ParseTokenResponse(text) is { } tokens)
                return new TokenRefreshResult(tokens, IsRefused: false);
            // Only `invalid_grant` means that the refresh token is no longer valid. Any other failure might be transient.
            var error = ParseTokenResponse(text)?.Error;
            var isRefused = response.StatusCode == HttpStatusCode.BadRequest && error == "invalid_grant";
            if (!isRefused) LogRefreshFailed($"it returned {(int)response.StatusCode} {IssuerEvents.SanitizeForLog(error ?? "")}");
            return new TokenRefreshResult(null, isRefused);
        }
        catch (Exception e) when (e is HttpRequestException or IOException or InvalidOperationException
            || (e is OperationCanceledException && !cancellationToken.IsCancellationRequested))
        {
            LogRefreshFailed(IssuerEvents.SanitizeForLog(e.Message));
            return new TokenRefreshResult(null, IsRefused: false);
        }
    }

    private static OpenIdConnectMessage? ParseTokenResponse(string json)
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
    private partial void LogRefreshFailed(string reason);
}

/// <summary>The result of a token refresh request.</summary>
/// <param name="Tokens">The new tokens, or null if the identity provider returned none.</param>
/// <param name="IsRefused">Whether the identity provider has ended the session. If false, the request can be retried.</param>
internal sealed record TokenRefreshResult(OpenIdConnectMessage? Tokens, bool IsRefused)
{
    /// <inheritdoc/>
    public override string ToString() => nameof(TokenRefreshResult);
}
