using Cavra.Actors.Installation.Network;
using Microsoft.AspNetCore.Authentication.OpenIdConnect;
using Microsoft.Extensions.Options;
using Microsoft.IdentityModel.Protocols.OpenIdConnect;

namespace Cavra.Actors.ApiHost.Http.SignIn;

/// <summary>Exchanges a refresh token for a new access token without user interaction (RFC 6749, section 6).</summary>
internal sealed partial class OidcTokenRefresher(IOptionsMonitor<OpenIdConnectOptions> oidcOptions, ILogger<OidcTokenRefresher> logger)
{
    /// <summary>Refreshes the tokens. If the response has no new refresh token, the existing one remains valid.</summary>
    public async Task<TokenRefreshResult> RefreshTokensAsync(string refreshToken, CancellationToken cancellationToken)
    {
        var options = oidcOptions.Get(ConsoleAuthentication.OidcScheme);
        try
        {
            var (status, response) = await SendAsync(options, refreshToken, string.Join(' ', options.Scope), cancellationToken);
            if (OAuthRefreshRules.ShouldRetryWithoutScope(response?.Error))
                (status, response) = await SendAsync(options, refreshToken, null, cancellationToken);
            if (status is >= 200 and < 300 && response is not null) return new TokenRefreshResult(response, IsRefused: false);
            // `invalid_grant` is the normal end of a session. Any other error can mean that the client is misconfigured.
            if (response?.Error != "invalid_grant")
                LogRefreshFailed(IssuerEvents.SanitizeForLog($"it returned {status} {response?.Error} {response?.ErrorDescription}".TrimEnd()));
            return new TokenRefreshResult(null, OAuthRefreshRules.IsLoginEnded(status, response?.Error));
        }
        catch (Exception e) when (e is HttpRequestException or IOException or InvalidOperationException
            || (e is OperationCanceledException && !cancellationToken.IsCancellationRequested))
        {
            LogRefreshFailed(IssuerEvents.GetRootCauseMessage(e));
            return new TokenRefreshResult(null, IsRefused: false);
        }
    }

    private static async Task<(int Status, OpenIdConnectMessage? Response)> SendAsync(
        OpenIdConnectOptions options, string refreshToken, string? scope, CancellationToken cancellationToken)
    {
        var configuration = await options.ConfigurationManager!.GetConfigurationAsync(cancellationToken);
        var form = new Dictionary<string, string>
        {
            ["grant_type"] = OpenIdConnectGrantTypes.RefreshToken,
            ["refresh_token"] = refreshToken,
            ["client_id"] = options.ClientId!,
        };
        if (scope is not null) form["scope"] = scope;
        using var request = new HttpRequestMessage(HttpMethod.Post, configuration.TokenEndpoint) { Content = new FormUrlEncodedContent(form) };
        using var response = await options.Backchannel.SendAsync(request, cancellationToken);
        return ((int)response.StatusCode, ParseTokenResponse(await response.Content.ReadAsStringAsync(cancellationToken)));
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
